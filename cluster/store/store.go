package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// Errors of a store. ErrNoSpace from Health disappears once there is enough
// disk space.
var (
	ErrNotFound = errors.New("not found")
	ErrClosed   = errors.New("the store is closed")
	ErrNoSpace  = errors.New("not enough disk space for a checkpoint")
)

// Store holds the records of one node, on disk and on their way to it.
//
// One goroutine applies log entries. For each entry it calls Begin, then Put,
// Delete and Expire any number of times, and then Applied, or Publish and Wait.
// All other methods are safe for concurrent use.
type Store struct {
	opt     Options
	log     *slog.Logger
	db      *badger.DB
	wal     *walFiles
	reserve *reserve

	// turn separates entries and checkpoints. The goroutine that has put a token into
	// it holds the turn.
	turn chan struct{}
	// pending, expiring and arena belong to the holder of the turn. They
	// contain the changes of the current entry.
	pending  []mutation
	expiring []expiry
	arena    arena
	rewound  bool // pending replaces the open generation
	// dirty is the last estimate of the bytes that WriteChanges would write.
	dirty atomic.Int64

	// mu protects the overlay. Readers copy from it and never wait for the disk
	// while they hold it.
	mu     sync.RWMutex
	open   *generation
	flight *generation // nil while no checkpoint is being written
	// version is Badger's timestamp of the last complete checkpoint, and last
	// is its metadata. Only the flusher changes them.
	version uint64
	last    meta

	life readerGate

	applied, appliedTerm, durable atomic.Uint64
	deleted                       atomic.Int64 // number of deleted tasks since the last Compact
	compacting                    atomic.Bool
	fault                         atomic.Pointer[error] // permanent error
	writeFault                    atomic.Pointer[error] // set until Rewind
	short                         atomic.Pointer[error] // temporary error: not enough disk space

	slot    chan *generation // passes a closed generation to the flusher
	wake    chan struct{}    // the open generation got its first entry
	trim    chan struct{}    // requests to reduce the resident memory
	retired chan struct{}    // a checkpoint has ended
	quit    chan struct{}
	stopped chan struct{}
	closing sync.Once

	readers views
	sweep   sweeper
	values  largeValues
	// flushing is what WaitIdle knows about Badger's flushes.
	flushing memtableFlush
	// appliedTime is the machine's time after the last entry.
	appliedTime atomic.Int64
}

var _ keys.Sink = (*Store)(nil)

// Open opens the store in a directory or creates one. If it cannot read an
// existing store, it does not change it.
func Open(opt Options) (*Store, error) {
	if err := opt.fill(); err != nil {
		return nil, fmt.Errorf("open store: %w", err)
	}
	s := &Store{
		opt: opt, log: opt.Logger,
		turn: make(chan struct{}, 1), open: newGeneration(0),
		slot: make(chan *generation, 1), wake: make(chan struct{}, 1), trim: make(chan struct{}, 1), retired: make(chan struct{}, 1),
		quit: make(chan struct{}), stopped: make(chan struct{}),
		values: largeValues{plain: opt.plain, piece: opt.piece},
	}
	if err := s.openFiles(); err != nil {
		return nil, fmt.Errorf("open store %s: %w", opt.Dir, err)
	}
	go s.flusher()
	return s, nil
}

// Begin starts a log entry. No checkpoint starts until Applied. The machine may
// change only in between.
func (s *Store) Begin() { s.turn <- struct{}{} }

// Put implements keys.Sink. It copies its arguments. It accepts values of any
// size, because everything in the log must be stored.
func (s *Store) Put(key, value []byte) {
	mustBeForeign(key)
	s.pending = append(s.pending, mutation{key: s.arena.copy(key), value: s.arena.copy(value)})
}

// Delete implements keys.Sink. It copies its argument.
func (s *Store) Delete(key []byte) {
	mustBeForeign(key)
	s.pending = append(s.pending, mutation{key: s.arena.copy(key), deleted: true})
}

// Expire implements keys.Sink. It cannot be undone: the keys are deleted even
// if they are written again in the meantime.
func (s *Store) Expire(at int64, id queue.ID, attempts uint32) {
	s.expiring = append(s.expiring, expiry{minute: dueMinute(at), attempts: attempts, id: id})
}

// ExpireRun implements keys.Sink. A run that was reopened is kept.
func (s *Store) ExpireRun(at int64, id queue.ID, tasks uint32) {
	s.expiring = append(s.expiring, expiry{minute: dueMinute(at), attempts: tasks, id: id, run: true})
}

// Applied ends a log entry. now is the machine's time. All changes of the entry
// become readable together. Applied starts a checkpoint if one is due, and
// blocks while too much data is waiting for the disk. It combines Publish and
// Wait.
func (s *Store) Applied(index, term uint64, now int64) {
	s.Publish(index, term, now)
	s.Wait()
}

// Publish works like Applied but never waits for the disk. Use it if the caller
// holds a lock that readers need, because the wait can be long on a full disk.
func (s *Store) Publish(index, term uint64, now int64) {
	defer s.endTurn()
	first := s.publish(func(g *generation) {
		g.index, g.term, g.time = index, term, now
		if g.opened.IsZero() {
			g.opened = s.opt.now()
		}
	})
	s.applied.Store(index)
	s.appliedTerm.Store(term)
	s.appliedTime.Store(now)
	s.askDirty()
	if first {
		signal(s.wake)
	}
	if s.due() {
		s.rotate()
	}
}

// askDirty asks the machine how much WriteChanges still has to write.
func (s *Store) askDirty() {
	if s.opt.Dirty != nil {
		s.dirty.Store(int64(s.opt.Dirty()))
	}
}

// Wait blocks the applying goroutine before its next Begin while too much data
// is waiting for the disk.
func (s *Store) Wait() {
	for s.pressed() {
		select {
		case <-s.retired:
		case <-s.stopped:
			return
		}
	}
}

// AppliedIndex returns the index of the last applied entry. After a restart it
// is the last one on disk.
func (s *Store) AppliedIndex() uint64 { return s.applied.Load() }

// AppliedTerm returns the term of the entry at AppliedIndex.
func (s *Store) AppliedTerm() uint64 { return s.appliedTerm.Load() }

// DurableIndex returns the index up to which everything is on disk and synced.
// The log may be truncated only up to this index.
func (s *Store) DurableIndex() uint64 { return s.durable.Load() }

// Health returns the error that prevents checkpoints, or nil. ErrNoSpace
// disappears once there is enough space. All other errors are permanent.
func (s *Store) Health() error {
	if p := s.fault.Load(); p != nil {
		return *p
	}
	if p := s.short.Load(); p != nil {
		return *p
	}
	return nil
}

// Checkpoint writes everything that was applied and returns when it is synced.
// Do not call it between Begin and Applied, or from WriteChanges.
func (s *Store) Checkpoint(ctx context.Context) error {
	target := s.applied.Load()
	for s.durable.Load() < target {
		if err := s.WriteChangesFailed(); err != nil {
			return err
		}
		select {
		case s.turn <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		case <-s.stopped:
			return s.gone()
		}
		s.rotate() // does nothing while another checkpoint is being written
		done := s.inFlight()
		s.endTurn()
		if done == nil {
			continue
		}
		select {
		case <-done:
		case <-ctx.Done():
			return ctx.Err()
		case <-s.stopped:
			return s.gone()
		}
	}
	return nil
}

// Trim requests to release the memory of recently used pages. It returns
// immediately. The pages stay in the system's page cache.
func (s *Store) Trim() { signal(s.trim) }

// Close writes everything that was applied, if the disk allows it, and closes
// the files. The applying goroutine must have stopped.
func (s *Store) Close() error {
	err := ErrClosed
	s.closing.Do(func() { err = s.close() })
	return err
}

// closePatience is the time limit for the last checkpoint. The log contains
// everything that it would write.
const closePatience = 5 * time.Second

func (s *Store) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closePatience)
	defer cancel()
	if err := s.Checkpoint(ctx); err != nil {
		s.log.Warn("the last checkpoint was not written: see the log", "dir", s.opt.Dir, "error", err)
	}
	close(s.quit)
	<-s.stopped
	s.life.end()
	if err := s.closeFiles(); err != nil {
		return fmt.Errorf("close store %s: %w", s.opt.Dir, err)
	}
	return nil
}

// gone returns the reason why the flusher has stopped.
func (s *Store) gone() error {
	if p := s.fault.Load(); p != nil {
		return *p
	}
	return ErrClosed
}

func (s *Store) endTurn() { <-s.turn }

// signal puts a token into a channel of capacity one, unless it already has
// one.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// ownPrefix starts the keys of the store's own records. No kind of the state machine does.
const ownPrefix = "\xff\xff"

// Kinds of the store's own records.
const (
	ownMeta   = 'm' // applied index, term and time
	ownHead   = 'h' // progress of the deletion of expired records
	ownExpiry = 'x' // lists of expiring tasks, by minute and checkpoint
	ownRedo   = 'r' // part of a checkpoint that is too large for one transaction
	ownPiece  = 'v' // piece of a large value
)

func ownKey(kind byte) []byte {
	return append([]byte(ownPrefix), kind)
}

// IsOwn reports whether a record belongs to the store itself. Such records differ between servers.
func IsOwn(key []byte) bool { return bytes.HasPrefix(key, []byte(ownPrefix)) }

func mustBeForeign(key []byte) {
	if len(key) == 0 || len(key) > maxKey || IsOwn(key) {
		panic("store: a key is empty, too long, or reserved for the store")
	}
}
