package host

import (
	"errors"
	"sync"
	"time"
)

// errUnwanted ends a compilation or import before it starts, because all of its
// callers have given up.
var errUnwanted = errors.New("nobody waits for the module any more")

// refusals remembers for a while which imports were refused. Otherwise each task
// of such a module would try again.
type refusals struct {
	mu     sync.Mutex
	recent map[string]recentRefusal // by directory of the image
}

type recentRefusal struct {
	err   refusal
	until time.Time
}

const (
	// rememberRefusal is the time after which a refused import can run again.
	rememberRefusal = 5 * time.Minute
	// maxRefusals limits the memory for refusals, whose texts can be long.
	maxRefusals = 256
)

// find returns the error of a recent import, or nil.
func (r *refusals) find(dir string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if found, ok := r.recent[dir]; ok && time.Now().Before(found.until) {
		return found.err
	}
	return nil
}

// add remembers the error of an import if it is a refusal.
func (r *refusals) add(dir string, err error) {
	refused, ok := errors.AsType[refusal](err)
	if !ok {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for old, found := range r.recent {
		if len(r.recent) >= maxRefusals || now.After(found.until) {
			delete(r.recent, old)
		}
	}
	r.recent[dir] = recentRefusal{refused, now.Add(rememberRefusal)}
}
