package submit

import (
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// UploadQuota refuses blobs of namespaces that have used up their bytes. The state machine counts
// a blob only when something refers to it, and the bytes are on disk before any command. So each
// server counts the uploads that it stores, whichever server has received them.
type UploadQuota struct {
	quotas Quotas
	ledger uploadLedger
}

// CheckUpload refuses any upload of a namespace that has used up its bytes.
func (u *UploadQuota) CheckUpload(namespace string) error {
	v := u.quotas.Namespace(namespace)
	limit, used := v.Limits.Of(command.QuotaBytes), v.Used[command.QuotaBytes]
	if limit == 0 || u.ledger.isBelow(namespace, limit-used, time.Now(), u.countedIn(namespace)) {
		return nil
	}
	return Refuse(wire.CodeQuota, "quota %s of namespace %q is used up: %d of %d are used, unused uploads of the last hour not included: "+
		"delete finished tasks, or raise the quota with: windrow namespace set %s --quota %s=N",
		command.QuotaBytes, namespace, used, limit, namespace, command.QuotaBytes)
}

// Admit is CheckUpload for one blob. It accepts a blob that already exists, such as that of a
// repeated request. digest is called only if that matters.
func (u *UploadQuota) Admit(namespace string, digest func() string) error {
	refused := u.CheckUpload(namespace)
	if refused == nil {
		return nil
	}
	if d := digest(); u.ledger.has(namespace, d) || u.quotas.BlobCounted(namespace, d) {
		return nil
	}
	return refused
}

// Add records an uploaded blob until the quota counts it.
func (u *UploadQuota) Add(namespace, digest string, size int64) {
	if !u.quotas.BlobCounted(namespace, digest) {
		u.ledger.add(namespace, digest, size, time.Now(), u.countedIn(namespace))
	}
}

// Has reports whether a namespace has uploaded a blob during the last hour, as far as this server knows.
func (u *UploadQuota) Has(namespace, digest string) bool { return u.ledger.has(namespace, digest) }

func (u *UploadQuota) countedIn(namespace string) func(string) bool {
	return func(digest string) bool { return u.quotas.BlobCounted(namespace, digest) }
}

// WorkerUploads counts the blobs of a worker that is limited to some namespaces, until one of these
// refers to them.
type WorkerUploads struct {
	quota      *UploadQuota
	key        string // in the ledger; no namespace has this name
	namespaces []string
}

// minWorkerUploads is the least limit of a worker in bytes. Running tasks must be able to store
// their results, whatever the quota is.
const minWorkerUploads = 1 << 30

// OfWorker returns the uploads of a worker.
func (u *UploadQuota) OfWorker(name string, namespaces []string) WorkerUploads {
	return WorkerUploads{u, "worker/" + name, namespaces}
}

// Admit refuses another blob if the unused ones exceed the largest quota of the worker's namespaces.
func (w WorkerUploads) Admit() error {
	limit := int64(minWorkerUploads)
	for _, namespace := range w.namespaces {
		v := w.quota.quotas.Namespace(namespace)
		bytes := v.Limits.Of(command.QuotaBytes)
		if bytes == 0 {
			return nil
		}
		limit = max(limit, bytes)
	}
	if w.quota.ledger.isBelow(w.key, limit, time.Now(), w.counted) {
		return nil
	}
	return fmt.Errorf("this worker has stored %d MiB in the last hour that no task uses", limit>>20)
}

// Add records a blob that the worker has stored, or that it was told to load.
func (w WorkerUploads) Add(digest string, size int64) {
	w.quota.ledger.add(w.key, digest, size, time.Now(), w.counted)
}

// Has reports whether a blob was added during the last hour. It can forget one that is in use.
func (w WorkerUploads) Has(digest string) bool { return w.quota.ledger.has(w.key, digest) }

func (w WorkerUploads) counted(digest string) bool {
	return slices.ContainsFunc(w.namespaces, func(namespace string) bool { return w.quota.quotas.BlobCounted(namespace, digest) })
}
