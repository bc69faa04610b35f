package replica

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/windrow-dev/windrow/cluster/store"
)

// An object is spread over the machine's memory and several records of the store, and a log entry
// can change all of them. A read that looks at some parts before an entry and at others after it
// returns a state that never existed, such as a successful task without its result. So only a
// reader can look at them, and reader.atOneIndex prevents this.

// gate separates readers from the entry that is being applied.
type gate struct {
	mu sync.RWMutex
	// changes grows before and after each entry. It is odd in between.
	changes atomic.Uint64
}

func (g *gate) close() {
	g.mu.Lock()
	g.changes.Add(1)
}

func (g *gate) open() {
	g.changes.Add(1)
	g.mu.Unlock()
}

// caches holds what readers share.
type caches struct {
	graphs graphCache
	lists  listCache
	loaded budget
	dates  runDates
}

// reader reads a machine and its store.
type reader struct {
	*generation
	*caches
	opt  *Options
	gate *gate
	// fixed is set inside of atOneIndex.
	fixed bool
}

func (r *Replica) reader() reader {
	return reader{generation: r.now.Load(), caches: &r.caches, opt: &r.opt, gate: &r.gate}
}

// unlockedTries is how often a read runs without making log entries wait.
const unlockedTries = 2

// atOneIndex calls read so that all its looks at memory and store see the same log index. It
// repeats read if an entry was applied in the meantime, so read must set all its results each time.
// The last try makes entries wait. So read must be short, and must not open blobs.
func (r reader) atOneIndex(read func(reader) error) error {
	if r.fixed {
		return read(r)
	}
	r.fixed = true
	for range unlockedTries {
		before := r.gate.changes.Load()
		if before%2 == 1 {
			break
		}
		if err := read(r); r.gate.changes.Load() == before {
			return err
		}
	}
	r.gate.mu.RLock()
	defer r.gate.mu.RUnlock()
	return read(r)
}

// read calls a function at one index of the current generation. See atOneIndex.
func (r *Replica) read(read func(reader) error) error {
	return r.readInSteps(func(r reader) error { return r.atOneIndex(read) })
}

// readInSteps is for reads that take too long to make entries wait: lists, and values that are
// assembled from blobs. They read what can change with atOneIndex or openScans. After that, they
// only use what they have read, and records that never change.
//
// If Restore closes the store in the meantime, readInSteps calls read again with the new one.
func (r *Replica) readInSteps(read func(reader) error) error {
	for {
		r.swap.RLock()
		swaps, current := r.swaps.Load(), r.reader()
		r.swap.RUnlock()
		if err := read(current); r.swaps.Load() == swaps {
			return err
		}
	}
}

// openScans calls readMemory, and opens a scan for each range at the same index. The scans keep
// that index while later entries are applied. The caller must call done, also after an error.
func (r reader) openScans(readMemory func(reader) error, ranges ...store.Range) (scans []*store.Scanner, done func(), err error) {
	done = func() {
		for _, s := range scans {
			s.Close()
		}
	}
	err = r.atOneIndex(func(r reader) error {
		done()
		scans = nil
		for _, in := range ranges {
			s, err := r.store.OpenScan(in)
			if err != nil {
				return err
			}
			scans = append(scans, s)
		}
		return readMemory(r)
	})
	return scans, done, err
}

// get returns a value from the store, or nil if there is none.
func (r reader) get(key []byte) ([]byte, error) {
	v, err := r.store.Get(key)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil
	}
	return v, err
}
