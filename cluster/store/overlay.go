package store

import (
	"bytes"
	"cmp"
	"io"
	"slices"
)

// Overlay copies a snapshot, but replaces all keys with one of the prefixes by those that the store
// has now. No prefix may begin with another one, and their values must be small.
func Overlay(to io.Writer, snapshot io.Reader, s *Store, prefixes ...[]byte) error {
	sw := newSnapshotWriter(to)
	left := slices.SortedFunc(slices.Values(prefixes), bytes.Compare)
	begun := false
	// insert writes what comes before a key of the snapshot: the head and the store's keys. nil is its end.
	insert := func(h snapshotHead, key []byte) error {
		if !begun {
			sw.head(h)
			begun = true
		}
		for ; len(left) > 0 && (key == nil || bytes.Compare(left[0], key) <= 0); left = left[1:] {
			err := s.Scan(left[0], nil, false, func(k, v []byte) bool { return sw.pair(k, v) == nil })
			if err := cmp.Or(err, sw.err); err != nil {
				return err
			}
		}
		return nil
	}
	h, err := readSnapshot(snapshot, func(h snapshotHead, key, value []byte) error {
		if err := insert(h, key); err != nil || slices.ContainsFunc(prefixes, func(p []byte) bool { return bytes.HasPrefix(key, p) }) {
			return err
		}
		return sw.pair(key, value)
	})
	if err == nil {
		err = insert(h, nil)
	}
	if err != nil {
		return err
	}
	return sw.finish()
}
