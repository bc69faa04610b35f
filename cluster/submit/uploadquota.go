package submit

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// UploadQuota refuses blobs of namespaces that have used up their bytes. The state machine counts
// a blob only when something refers to it, and the bytes are on disk before any command. So each
// server counts the uploads that it stores, whichever server has received them.
type UploadQuota struct {
	quotas    Quotas
	ledger    uploadLedger
	recent    recentBlobs
	elsewhere func(ctx context.Context, namespace, digest string) bool // see Config.UploadedElsewhere
}

// CheckUpload refuses any upload of a namespace that has used up its bytes.
func (u *UploadQuota) CheckUpload(namespace string) error {
	v := u.quotas.Namespace(namespace)
	limit, used := v.Limits.Of(command.QuotaBytes), v.Used[command.QuotaBytes]
	if limit == 0 {
		return nil
	}
	if u.ledger.isBelow(namespace, limit-used, time.Now(), u.countedIn(namespace)) {
		if u.recent.total(namespace, time.Now()) >= command.HardLimit(limit) {
			return storedTooMuch(namespace, limit)
		}
		return nil
	}
	return refusal.New(wire.CodeQuota, "quota %s of namespace %q is used up: %d of %d are used, unused uploads of the last hour not included: "+
		"delete finished tasks, or raise the quota with: windrow namespace set %s --quota %s=N",
		command.QuotaBytes, namespace, used, limit, namespace, command.QuotaBytes)
}

func storedTooMuch(namespace string, quota int64) error {
	return refusal.New(wire.CodeQuota, "namespace %q would store more than twice its quota %s of %d, with the values of failed and deleted tasks, "+
		"which stay for an hour: store less, or raise the quota with: windrow namespace set %[1]s --quota %[2]s=N", namespace, command.QuotaBytes, quota)
}

// Reserve counts a blob that a worker is about to store for an attempt, or refuses it. digest is empty if it is not known yet.
// The hard limit applies to what a namespace refers to, and to what it has stored in the last hour.
func (u *UploadQuota) Reserve(namespace, digest string, size int64) error {
	v := u.quotas.Namespace(namespace)
	quota := v.Limits.Of(command.QuotaBytes)
	if quota == 0 || u.quotas.BlobCounted(namespace, digest) {
		return nil
	}
	if limit := command.HardLimit(quota); size > limit-v.Used[command.QuotaBytes] || !u.recent.add(namespace, digest, size, limit, time.Now()) {
		return storedTooMuch(namespace, quota)
	}
	return nil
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

// Add records an upload that a majority of servers has stored, until the quota counts it.
func (u *UploadQuota) Add(namespace, digest string, size int64) {
	u.AddCopy(namespace, digest, size)
	u.ledger.markReplicated(namespace, digest)
}

// AddCopy works like Add for an upload to another server, which can still fail to reach a majority.
func (u *UploadQuota) AddCopy(namespace, digest string, size int64) {
	if !u.quotas.BlobCounted(namespace, digest) {
		u.ledger.add(namespace, digest, size, time.Now(), u.countedIn(namespace))
		u.recent.add(namespace, digest, size, math.MaxInt64, time.Now()) // it is stored already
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

// uploadLedger lists the blobs that this server has stored and that do not count towards
// their namespace's quota yet, because nothing refers to them or their size is not replicated.
// Without it, a namespace could fill the disk with blobs that it never uses.
type uploadLedger struct {
	mu    sync.Mutex
	of    map[string]*spaceUploads
	swept time.Time // when namespaces without new uploads were last removed
}

type spaceUploads struct {
	blobs  map[string]uploaded // by digest
	bytes  int64
	tidyAt int       // number of blobs at which tidy runs
	tidied time.Time // when tidy last ran
	newest time.Time // time of the last upload
}

type uploaded struct {
	bytes      int64
	at         time.Time
	replicated bool // a majority of servers has it
}

const (
	// unusedFor is how long a blob is kept if nothing refers to it.
	unusedFor = time.Hour
	// leastUpload is the size that a smaller blob counts as. This limits the ledger.
	leastUpload = queue.MaxInline
	// quickTidy is the number of blobs up to which tidy always runs. With more it runs once a
	// second.
	quickTidy = 10_000
)

// add records an uploaded blob of a namespace.
func (l *uploadLedger) add(namespace, digest string, size int64, now time.Time, counted func(digest string) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.swept) > unusedFor {
		l.sweep(now)
	}
	u := l.of[namespace]
	if u == nil {
		u = &spaceUploads{blobs: map[string]uploaded{}, tidyAt: 100}
		l.of[namespace] = u
	}
	u.newest = now
	x := uploaded{bytes: max(size, leastUpload), at: now}
	u.bytes += x.bytes - u.blobs[digest].bytes
	u.blobs[digest] = x
	if len(u.blobs) >= u.tidyAt {
		l.tidy(namespace, now, counted)
	}
}

// isBelow reports whether a namespace has uploaded less than limit bytes, which its quota leaves.
func (l *uploadLedger) isBelow(namespace string, limit int64, now time.Time, counted func(digest string) bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.of[namespace]
	if u == nil || u.bytes < limit {
		return limit > 0
	}
	if len(u.blobs) <= quickTidy || now.Sub(u.tidied) >= time.Second {
		l.tidy(namespace, now, counted)
	}
	return u.bytes < limit
}

// sweep removes namespaces without uploads in the last hour.
func (l *uploadLedger) sweep(now time.Time) {
	if l.of == nil {
		l.of = map[string]*spaceUploads{}
	}
	maps.DeleteFunc(l.of, func(_ string, u *spaceUploads) bool { return now.Sub(u.newest) > unusedFor })
	l.swept = now
}

// tidy removes blobs that count towards the quota by now, and those that were deleted.
func (l *uploadLedger) tidy(namespace string, now time.Time, counted func(digest string) bool) {
	u := l.of[namespace]
	for digest, x := range u.blobs {
		if now.Sub(x.at) > unusedFor || counted(digest) {
			u.bytes -= x.bytes
			delete(u.blobs, digest)
		}
	}
	u.tidied, u.tidyAt = now, max(100, 2*len(u.blobs))
	if len(u.blobs) == 0 {
		delete(l.of, namespace)
	}
}

// has reports whether the ledger lists a blob.
func (l *uploadLedger) has(namespace, digest string) bool {
	_, ok := l.find(namespace, digest)
	return ok
}

func (l *uploadLedger) find(namespace, digest string) (x uploaded, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if u := l.of[namespace]; u != nil {
		x, ok = u.blobs[digest]
	}
	return x, ok
}

func (l *uploadLedger) markReplicated(namespace, digest string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.of[namespace]
	if u == nil {
		return
	}
	if x, ok := u.blobs[digest]; ok {
		x.replicated = true
		u.blobs[digest] = x
	}
}
