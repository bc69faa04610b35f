package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"runtime"
	"runtime/debug"

	"github.com/dgraph-io/badger/v4"

	"github.com/windrow-dev/windrow/internal/codec"
)

// flush writes and retires a generation. It returns false if the flusher must
// stop.
func (s *Store) flush(g *generation) bool {
	start := s.opt.now()
	w, err := s.write(g)
	if errors.Is(err, ErrClosed) {
		return false
	}
	if err != nil {
		s.fail(fmt.Errorf("write checkpoint %d: %w", g.index, err))
		return false
	}
	s.retire(g, w.Version)
	w.Took = s.opt.now().Sub(start)
	s.opt.Observe(w)
	s.refill()
	return true
}

// tidy deletes expired records when no generation has to be written.
func (s *Store) tidy() bool {
	start := s.opt.now()
	w, err := s.write(&generation{index: s.last.index, term: s.last.term, time: s.last.time})
	if errors.Is(err, ErrClosed) {
		return false
	}
	if err != nil {
		s.fail(fmt.Errorf("delete expired records: %w", err))
		return false
	}
	s.mu.Lock()
	s.version = w.Version
	s.mu.Unlock()
	s.db.SetDiscardTs(s.readers.oldest(w.Version))
	w.Took = s.opt.now().Sub(start)
	s.opt.Observe(w)
	return true
}

// fail records a permanent error. After a failed sync the content of the disk
// is unknown, so the write is not retried and the durable index does not
// advance.
func (s *Store) fail(err error) {
	s.fault.Store(&err)
	s.log.Error("no more checkpoints can be written", "dir", s.opt.Dir, "error", err)
	if s.opt.Failed != nil {
		s.opt.Failed(err)
	}
}

// write writes a generation, its metadata and the deletion of some expired
// records to Badger, all or none. It returns once they are synced.
func (s *Store) write(g *generation) (w Written, err error) {
	b := &batch{ops: make([]mutation, 0, len(g.records)+16), values: &s.values}
	for i, r := range g.records {
		giveWay(i)
		if !r.deleted {
			b.put(r.key, r.value)
		} else if s.present(r.key) {
			b.delete(r.key)
		}
	}
	sw := swept{head: s.sweep.head, next: s.sweep.next.Load()}
	if s.sweep.due(g.time) {
		if sw, err = s.addSweep(b, g.time); err != nil {
			return w, err
		}
	}
	next := min(sw.next, b.addLists(g.expiries, g.time, s.version+1))
	m := meta{index: g.index, term: g.term, time: g.time}
	b.put(ownKey(ownMeta), m.encode())
	if w.Version, err = s.commit(b, s.version); err != nil { // only the flusher changes s.version
		return w, err
	}
	s.mu.Lock()
	s.last = m
	s.mu.Unlock()
	s.sweep.head = sw.head
	s.deleted.Add(int64(sw.tasks))
	s.sweep.next.Store(next)
	return w, nil
}

// giveWay lets other goroutines run after every few hundred records [about 0.5 ms]. Go would
// let them wait for 10 ms, and those of an urgent task need a processor many times.
func giveWay(mutation int) {
	if mutation%256 == 255 {
		runtime.Gosched()
	}
}

// present reports whether Badger may have a key. Most tasks end before their
// first checkpoint, and the machine then deletes a record that was never
// written. A lookup, which bloom filters usually answer, is cheaper than a
// tombstone that compactions move through all levels.
func (s *Store) present(key []byte) bool {
	txn := s.db.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	_, err := txn.Get(key)
	return !errors.Is(err, badger.ErrKeyNotFound)
}

// storeFormat is the first byte of the metadata. It stands for the layout of all keys and records.
const storeFormat = 2

// metaRecord is the stored form of meta.
type metaRecord struct {
	Index, Term uint64
	Time        int64
}

func (m meta) encode() []byte {
	return codec.Append([]byte{storeFormat}, &metaRecord{Index: m.index, Term: m.term, Time: m.time})
}

func decodeMeta(b []byte) (meta, error) {
	if len(b) == 0 || b[0] != storeFormat {
		return meta{}, errors.New("the store has a format that this program cannot read: run the program that wrote it")
	}
	r, err := codec.Decode[metaRecord](b[1:])
	return meta{index: r.Index, term: r.Term, time: r.Time}, err
}

// reader decodes the fields of a record.
type reader struct {
	b   []byte
	bad bool
}

func (r *reader) uint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.bad, r.b = true, nil
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *reader) int() int64 {
	v := r.uint()
	return int64(v>>1) ^ -int64(v&1) // as binary.Varint
}

func (r *reader) bytes(n uint64) []byte {
	if n > uint64(len(r.b)) {
		r.bad, r.b = true, nil
		return nil
	}
	out := r.b[:n]
	r.b = r.b[n:]
	return out
}

// ErrWriteChanges reports a panic while the machine's records were written. The store
// writes no checkpoints until Rewind is called.
var ErrWriteChanges = errors.New("writing the state machine's records panicked")

// WriteChangesFailed returns nil, or an error that wraps ErrWriteChanges, with the panic and its
// stack. The applying goroutine checks it after Begin.
func (s *Store) WriteChangesFailed() error {
	if p := s.writeFault.Load(); p != nil {
		return *p
	}
	return nil
}

// callWriteChanges calls Options.WriteChanges and reports whether that wrote the last part.
// It returns false after a panic.
func (s *Store) callWriteChanges() (last bool) {
	defer func() {
		if fault := recover(); fault != nil {
			err := fmt.Errorf("%w: %v\n%s", ErrWriteChanges, fault, debug.Stack())
			s.writeFault.Store(&err)
		}
	}()
	return s.opt.WriteChanges == nil || s.opt.WriteChanges()
}

// Rewind returns to the newest checkpoint. Call it between Begin and Applied.
// It returns the checkpoint's index, and Load then reads this checkpoint.
// Readers see the old state until Applied. Then everything written since Rewind
// replaces everything written after the checkpoint.
func (s *Store) Rewind() (index uint64, err error) {
	for done := s.inFlight(); done != nil; done = s.inFlight() {
		select {
		case <-done:
		case <-s.stopped:
			return 0, s.gone()
		}
	}
	s.dropPending()
	s.rewound = true
	s.writeFault.Store(nil)
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.last.index, nil
}

// Abort ends an entry and discards its changes.
func (s *Store) Abort() {
	s.dropPending()
	s.endTurn()
}

func (s *Store) dropPending() {
	clear(s.pending)
	s.pending, s.expiring = s.pending[:0], s.expiring[:0]
}
