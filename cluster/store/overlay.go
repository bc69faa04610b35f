package store

import (
	"bytes"
	"cmp"
	"io"
	"maps"
	"slices"
)

// A Patch replaces all records of a snapshot whose keys have a prefix. It can be used once.
type Patch struct {
	prefix []byte
	old    map[string][]byte                              // receives the replaced records, unless it is nil
	each   func(yield func(key, value []byte) bool) error // the new records, in the order of their keys
}

// Keep returns a patch with the records that the store has now. Their values must be small.
func (s *Store) Keep(prefix []byte) Patch {
	return Patch{prefix: prefix, each: func(yield func(key, value []byte) bool) error { return s.Scan(prefix, nil, false, yield) }}
}

// Edit returns a patch that lets a function change the snapshot's own records, which it gets by key. They must be few and
// small, and new keys must have the prefix.
func Edit(prefix []byte, edit func(records map[string][]byte) error) Patch {
	records := map[string][]byte{}
	return Patch{prefix: prefix, old: records, each: func(yield func(key, value []byte) bool) error {
		if err := edit(records); err != nil {
			return err
		}
		for _, key := range slices.Sorted(maps.Keys(records)) {
			if !yield([]byte(key), records[key]) {
				break
			}
		}
		return nil
	}}
}

// precedes reports whether all keys of the patch sort before a key.
func (p Patch) precedes(key []byte) bool {
	return bytes.Compare(p.prefix, key) < 0 && !bytes.HasPrefix(key, p.prefix)
}

// Overlay copies a snapshot with patches, and returns the uncompressed size of the copy in bytes. No prefix may
// begin with another one.
func Overlay(to io.Writer, snapshot io.Reader, patches ...Patch) (size int64, err error) {
	sw := newSnapshotWriter(to)
	left := slices.SortedFunc(slices.Values(patches), func(a, b Patch) int { return bytes.Compare(a.prefix, b.prefix) })
	begun := false
	// insert writes what comes before a key of the snapshot: the head and the patches. nil is its end.
	insert := func(h snapshotHead, key []byte) error {
		if !begun {
			sw.head(h)
			begun = true
		}
		for ; len(left) > 0 && (key == nil || left[0].precedes(key)); left = left[1:] {
			err := left[0].each(func(k, v []byte) bool { return sw.pair(k, v) == nil })
			if err := cmp.Or(err, sw.err); err != nil {
				return err
			}
		}
		return nil
	}
	h, err := readSnapshot(snapshot, func(h snapshotHead, key, value []byte) error {
		if err := insert(h, key); err != nil {
			return err
		}
		if len(left) == 0 || !bytes.HasPrefix(key, left[0].prefix) {
			return sw.pair(key, value)
		}
		if old := left[0].old; old != nil {
			old[string(key)] = bytes.Clone(value)
		}
		return nil
	})
	if err == nil {
		err = insert(h, nil)
	}
	if err == nil {
		err = sw.finish()
	}
	return sw.size, err
}
