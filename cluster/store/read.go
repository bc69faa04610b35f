package store

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"sync"

	"github.com/dgraph-io/badger/v4"
)

// Get returns the value of a key after the last applied entry, or ErrNotFound.
// The caller may keep and change the slice.
func (s *Store) Get(key []byte) ([]byte, error) {
	var before []byte
	for {
		value, stored, err := s.get(key)
		if errors.Is(err, errReplaced) && !bytes.Equal(before, stored) {
			before = stored // a checkpoint has replaced the value during the read
			continue
		}
		if err != nil && !errors.Is(err, ErrNotFound) && !errors.Is(err, ErrClosed) {
			err = fmt.Errorf("read %x: %w", key, err)
		}
		return value, err
	}
}

// get also returns the stored form of the value in Badger.
func (s *Store) get(key []byte) (value, stored []byte, err error) {
	s.mu.RLock()
	r, ok := s.open.get(key)
	if !ok {
		r, ok = s.flight.get(key)
	}
	s.mu.RUnlock()
	if ok {
		if r.deleted {
			return nil, nil, ErrNotFound
		}
		return bytes.Clone(r.value), nil, nil
	}
	if !s.life.enter() {
		return nil, nil, ErrClosed
	}
	defer s.life.leave()
	// Records that have left the overlay are in Badger. Reading the newest
	// version is right, and it cannot be discarded during the read.
	txn := s.db.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	item, err := txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, nil, ErrNotFound
	}
	if err == nil {
		stored, err = item.ValueCopy(nil)
	}
	if err == nil {
		value, err = whole(txn, stored)
	}
	return value, stored, err
}

// Scan calls fn for every key with a prefix, in key order, until fn returns
// false. With reverse it starts with the highest key. It starts at from,
// inclusive, if that is set. It shows the state after one log entry. The slices
// are valid only during the call of fn. fn must not block for long, because
// compactions keep all data that the scan may still read.
func (s *Store) Scan(prefix, from []byte, reverse bool, fn func(key, value []byte) bool) error {
	scan, err := s.OpenScan(Range{Prefix: prefix, From: from, Reverse: reverse})
	if err != nil {
		return err
	}
	defer scan.Close()
	return scan.Each(fn)
}

// Range selects the keys of a scan, like the arguments of Scan.
type Range struct {
	Prefix, From []byte
	Reverse      bool
}

// Scanner is a scan that has not started. It shows the state at the time of OpenScan.
type Scanner struct {
	store   *Store
	in      bounds
	version uint64
	open    []mutation // of the open generation
	flight  *generation
	release func()
}

// OpenScan returns a scanner for the state after the last applied entry. The caller must close it.
func (s *Store) OpenScan(r Range) (*Scanner, error) {
	if !s.life.enter() {
		return nil, ErrClosed
	}
	in := bounds{prefix: r.Prefix, from: r.From, reverse: r.Reverse}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return &Scanner{store: s, in: in, version: s.version, open: s.open.collect(nil, in), flight: s.flight, release: s.readers.take(s.version)}, nil
}

// Close lets the store discard the scanner's state.
func (s *Scanner) Close() {
	s.release()
	s.store.life.leave()
}

// Each calls fn as Scan does. It can be called once.
func (s *Scanner) Each(fn func(key, value []byte) bool) error {
	list := overlay(s.flight.collect(s.open, s.in), s.in.reverse)
	it := s.store.iterate(s.version, s.in)
	defer it.Close()
	for {
		key, value, ok, err := mergeNext(it, &list, s.in.reverse)
		if err != nil {
			return fmt.Errorf("scan %x: %w", s.in.prefix, err)
		}
		if !ok || !fn(key, value) {
			return nil
		}
	}
}

// Load calls fn for every key with one of the prefixes, prefix by prefix. It
// reads the last checkpoint, from which a machine starts. fn may keep the
// slices.
func (s *Store) Load(prefixes [][]byte, fn func(key, value []byte) error) error {
	if !s.life.enter() {
		return ErrClosed
	}
	defer s.life.leave()
	s.mu.RLock()
	version := s.version
	release := s.readers.take(version)
	s.mu.RUnlock()
	defer release()
	for _, p := range prefixes {
		if err := s.loadOne(version, p, fn); err != nil {
			return fmt.Errorf("load %x: %w", p, err)
		}
	}
	return nil
}

func (s *Store) loadOne(version uint64, prefix []byte, fn func(key, value []byte) error) error {
	it := s.iterate(version, bounds{prefix: prefix})
	defer it.Close()
	for ; it.Valid(); it.Next() {
		item := it.Item()
		v, err := item.ValueCopy(nil)
		if err == nil {
			v, err = whole(it.txn, v)
		}
		if err != nil {
			return err
		}
		if err := fn(item.KeyCopy(nil), v); err != nil {
			return err
		}
	}
	return nil
}

// mergeNext returns the next key from the overlay and Badger. If both have the
// key, the overlay's record is used.
func mergeNext(it *cursor, list *[]mutation, reverse bool) (key, value []byte, ok bool, err error) {
	for len(*list) > 0 {
		r := (*list)[0]
		if it.Valid() {
			c := bytes.Compare(r.key, it.Item().Key())
			if reverse {
				c = -c
			}
			if c > 0 {
				break
			}
			if c == 0 {
				it.Next()
			}
		}
		*list = (*list)[1:]
		if !r.deleted {
			return r.key, r.value, true, nil
		}
	}
	if !it.Valid() {
		return nil, nil, false, nil
	}
	item := it.Item()
	it.key = item.KeyCopy(it.key)
	it.value, err = item.ValueCopy(it.value)
	it.Next()
	if err != nil {
		return nil, nil, false, err
	}
	value, err = whole(it.txn, it.value)
	return it.key, value, true, err
}

// bounds selects the keys of a scan.
type bounds struct {
	prefix, from []byte
	reverse      bool
}

func (b bounds) has(key []byte) bool {
	if !bytes.HasPrefix(key, b.prefix) {
		return false
	}
	if b.from == nil {
		return true
	}
	c := bytes.Compare(key, b.from)
	return c == 0 || (c < 0) == b.reverse
}

// start returns the key at which a Badger iterator starts.
func (b bounds) start() []byte {
	if !b.reverse {
		if bytes.Compare(b.from, b.prefix) > 0 {
			return b.from
		}
		return b.prefix
	}
	end := append(bytes.Clone(b.prefix), aboveAll[:]...)
	if b.from != nil && bytes.Compare(b.from, end) < 0 {
		return b.from
	}
	return end
}

// aboveAll, appended to a prefix, sorts after every key with that prefix. Ids
// are shorter, and text does not contain these bytes.
var aboveAll = [64]byte(bytes.Repeat([]byte{0xff}, 64))

// cursor is a Badger iterator within bounds, with buffers for one key and
// value.
type cursor struct {
	*badger.Iterator
	txn        *badger.Txn
	key, value []byte
}

// iterate reads only Badger, at a version that the caller has reserved.
func (s *Store) iterate(version uint64, in bounds) *cursor {
	txn := s.db.NewTransactionAt(version, false)
	opt := badger.DefaultIteratorOptions
	// Prefetching starts a goroutine for each value, which inline values do not
	// need.
	opt.PrefetchValues = false
	opt.Reverse = in.reverse
	opt.Prefix = in.prefix
	c := &cursor{Iterator: txn.NewIterator(opt), txn: txn}
	c.Seek(in.start())
	return c
}

// Close closes the iterator and its transaction.
func (c *cursor) Close() {
	c.Iterator.Close()
	c.txn.Discard()
}

// readerGate counts the readers of Badger. Closing it waits for them and
// refuses new ones.
type readerGate struct {
	mu      sync.Mutex
	readers int
	over    bool
	empty   chan struct{} // created by end, closed by the last reader
}

func (l *readerGate) enter() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.over {
		l.readers++
	}
	return !l.over
}

func (l *readerGate) leave() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.readers--
	if l.readers == 0 && l.over {
		close(l.empty)
	}
}

func (l *readerGate) end() {
	l.mu.Lock()
	l.over, l.empty = true, make(chan struct{})
	if l.readers == 0 {
		close(l.empty)
	}
	l.mu.Unlock()
	<-l.empty
}

// views counts the readers of each version, so that compactions keep these
// versions.
type views struct {
	mu sync.Mutex
	at map[uint64]int
}

func (v *views) take(version uint64) (release func()) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.at == nil {
		v.at = map[uint64]int{}
	}
	v.at[version]++
	return func() {
		v.mu.Lock()
		defer v.mu.Unlock()
		v.at[version]--
		if v.at[version] == 0 {
			delete(v.at, version)
		}
	}
}

// oldest returns the lowest version in use, or newest if none is lower.
func (v *views) oldest(newest uint64) uint64 {
	v.mu.Lock()
	defer v.mu.Unlock()
	for version := range v.at {
		newest = min(newest, version)
	}
	return newest
}
