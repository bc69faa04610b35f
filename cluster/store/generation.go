package store

import (
	"bytes"
	"slices"
	"time"
	"unsafe"

	"github.com/windrow-dev/windrow/queue"
)

// mutation is the new value of a key, or its deletion. Its slices point into an
// arena's chunk and never change.
type mutation struct {
	key, value []byte
	deleted    bool
}

// expiry is a task or run to delete. minute is the first full minute since the
// Unix epoch at which this may happen.
type expiry struct {
	minute   int64
	attempts uint32 // for a run, the number of its tasks
	id       queue.ID
	run      bool // id is that of a run
}

// recordCost is the overhead in bytes of a record in memory, in Badger's
// memtable and in its log.
const recordCost = 48

// generation holds the newest value of each key that was written between two
// checkpoints. It is filled while the store's lock is held, and never changes after
// it is closed.
type generation struct {
	records  []mutation
	at       map[string]int32 // maps keys to indexes in records; the keys alias the arena
	kinds    []kindRecords
	expiries []expiry
	bytes    int
	// index, term and time are those of its last entry.
	index, term uint64
	time        int64
	// opened is when its first entry was applied, or zero if it has none.
	opened time.Time
	// done is closed when the generation is on disk, or when it never will be.
	done chan struct{}
}

// kindRecords holds the indexes of all records whose keys start with the same
// byte. So a scan for the attempts of a task need not check every record.
type kindRecords struct {
	kind byte
	at   []int32
}

// newGeneration returns an empty generation with space for this number of keys.
func newGeneration(keys int) *generation {
	return &generation{records: make([]mutation, 0, keys), at: make(map[string]int32, keys), done: make(chan struct{})}
}

func (g *generation) add(r mutation) {
	if i, ok := g.at[unsafe.String(unsafe.SliceData(r.key), len(r.key))]; ok {
		g.bytes += len(r.value) - len(g.records[i].value)
		g.records[i] = r
		return
	}
	i := int32(len(g.records)) // #nosec G115 -- the size in bytes is limited long before
	g.at[unsafe.String(unsafe.SliceData(r.key), len(r.key))] = i
	k := g.kind(r.key)
	k.at = append(k.at, i)
	g.records = append(g.records, r)
	g.bytes += len(r.key) + len(r.value) + recordCost
}

// get returns the record of a key. ok is false if this generation does not
// contain the key.
func (g *generation) get(key []byte) (r mutation, ok bool) {
	if g == nil {
		return mutation{}, false
	}
	i, ok := g.at[string(key)]
	if !ok {
		return mutation{}, false
	}
	return g.records[i], true
}

// kind returns the records of the same kind as the key, and creates the list if
// necessary. There are only a few kinds.
func (g *generation) kind(key []byte) *kindRecords {
	for i := range g.kinds {
		if g.kinds[i].kind == key[0] {
			return &g.kinds[i]
		}
	}
	g.kinds = append(g.kinds, kindRecords{kind: key[0]})
	return &g.kinds[len(g.kinds)-1]
}

// collect appends the records whose keys are in the bounds, in no particular
// order.
func (g *generation) collect(dst []mutation, in bounds) []mutation {
	if g == nil {
		return dst
	}
	for i := range g.kinds {
		k := &g.kinds[i]
		if len(in.prefix) > 0 && k.kind != in.prefix[0] {
			continue
		}
		for _, at := range k.at {
			if in.has(g.records[at].key) {
				dst = append(dst, g.records[at])
			}
		}
	}
	return dst
}

// overlay sorts records for a scan. If a key occurs several times, the first
// record in the list remains.
func overlay(list []mutation, reverse bool) []mutation {
	slices.SortStableFunc(list, func(a, b mutation) int {
		if reverse {
			a, b = b, a
		}
		return bytes.Compare(a.key, b.key)
	})
	return slices.CompactFunc(list, func(a, b mutation) bool { return bytes.Equal(a.key, b.key) })
}

// arena copies keys and values into chunks. So a generation does not keep log
// entries in memory, and its size is known exactly. Each byte of a chunk is
// written only once, because readers may use the published part while the
// applying goroutine appends to the chunk.
type arena struct{ free []byte }

const chunkSize = 256 << 10

func (a *arena) copy(b []byte) []byte {
	n := len(b)
	if n > len(a.free) {
		if n > chunkSize/8 {
			return bytes.Clone(b)
		}
		a.free = make([]byte, chunkSize)
	}
	out := a.free[:n:n]
	a.free = a.free[n:]
	copy(out, b)
	return out
}
