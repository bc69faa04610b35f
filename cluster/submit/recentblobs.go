package submit

import (
	"maps"
	"sync"
	"time"
)

// recentBlobs counts the bytes that each namespace has stored in the last hour. They are on the disk even if nothing refers to
// them any more: the outputs of failed attempts, replaced records, and the values of deleted tasks. Its zero value is empty.
type recentBlobs struct {
	mu      sync.Mutex
	periods map[time.Time]map[string]*storedBytes // by their start, and by namespace
}

// storedBytes is what one namespace has stored in one period.
type storedBytes struct {
	total int64
	large map[string]int64 // sizes by digest, so that storing one again does not count twice
}

const (
	// recentPeriod is the time for which blobs are counted together.
	recentPeriod = 10 * time.Minute
	// leastStored is the space that a smaller blob takes on a disk, in bytes.
	leastStored = 4 << 10
	// leastRemembered is the size from which a blob is known by its digest, in bytes. It limits the memory for digests.
	leastRemembered = 256 << 10
)

// add counts a blob, unless the namespace would then exceed limit. It reports whether it has done so. digest can be empty.
func (r *recentBlobs) add(namespace, digest string, size, limit int64, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	size = max(size, leastStored)
	periods := r.of(namespace, now)
	for _, p := range periods {
		limit -= p.total - p.large[digest]
	}
	if size > limit {
		return false
	}
	for _, p := range periods { // its hour begins again
		p.total -= p.large[digest]
		delete(p.large, digest)
	}
	p := r.current(namespace, now)
	p.total += size
	if digest != "" && size >= leastRemembered {
		p.large[digest] = size
	}
	return true
}

// total returns the bytes of a namespace.
func (r *recentBlobs) total(namespace string, now time.Time) (bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.of(namespace, now) {
		bytes += p.total
	}
	return bytes
}

// of drops the periods whose blobs have expired, and returns the others of a namespace. The caller holds the lock.
func (r *recentBlobs) of(namespace string, now time.Time) (periods []*storedBytes) {
	maps.DeleteFunc(r.periods, func(start time.Time, _ map[string]*storedBytes) bool { return now.Sub(start) >= recentPeriod+unusedFor })
	for _, namespaces := range r.periods {
		if p := namespaces[namespace]; p != nil {
			periods = append(periods, p)
		}
	}
	return periods
}

// current returns the period to which new blobs belong. The caller holds the lock.
func (r *recentBlobs) current(namespace string, now time.Time) *storedBytes {
	start := now.UTC().Truncate(recentPeriod)
	if r.periods == nil {
		r.periods = map[time.Time]map[string]*storedBytes{}
	}
	if r.periods[start] == nil {
		r.periods[start] = map[string]*storedBytes{}
	}
	if r.periods[start][namespace] == nil {
		r.periods[start][namespace] = &storedBytes{large: map[string]int64{}}
	}
	return r.periods[start][namespace]
}
