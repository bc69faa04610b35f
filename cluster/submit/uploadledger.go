package submit

import (
	"maps"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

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
	bytes int64
	at    time.Time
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
	x := uploaded{max(size, leastUpload), now}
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
	l.mu.Lock()
	defer l.mu.Unlock()
	u := l.of[namespace]
	return u != nil && u.blobs[digest].bytes > 0
}
