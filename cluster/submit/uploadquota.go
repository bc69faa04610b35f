package submit

import (
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// UploadQuota refuses blobs of namespaces that have used up their bytes. The state machine counts
// a blob only when something refers to it, so uploads need a check of their own.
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

// Has reports whether a namespace has uploaded a blob through this node during the last hour.
func (u *UploadQuota) Has(namespace, digest string) bool { return u.ledger.has(namespace, digest) }

func (u *UploadQuota) countedIn(namespace string) func(string) bool {
	return func(digest string) bool { return u.quotas.BlobCounted(namespace, digest) }
}
