package raftstore

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/folder"
)

// Log wraps the log on disk. It keeps the newest entries in memory, up to
// a limit in bytes. It counts the written bytes, which triggers snapshots. And
// it refuses to delete entries whose effects the state machine has not stored durably.
type Log struct {
	raft.LogStore
	// Dispensable returns an error unless everything up to an entry is stored
	// durably elsewhere.
	Dispensable func(index uint64) error
	grown       chan struct{} // signals that the log has grown by markEvery
	markEvery   int64         // distance between two marks in bytes
	Stored      func(last uint64)
	Damaged     func(error) // called with the error for a damaged entry
	Full        func()      // called when the disk is full
	// Applied returns the newest entry that the state contains.
	Applied func() uint64
	writes  writeWatch
	// broken is set after the end of the log could not be deleted. The file
	// may then differ from what Raft believes it contains.
	broken atomic.Pointer[error]

	mu     sync.Mutex
	recent []*raft.Log // consecutive entries
	bytes  int         // size of recent
	limit  int
	marks  []logMark
	total  int64 // estimated number of bytes ever stored
}

// RebuildAdvice tells the operator what to do about a server whose state cannot
// be right.
const RebuildAdvice = "empty the data directory and start the server again; it gets all data from the other servers. " +
	"If no other server has the data, see \"Recover a lost majority\" in docs/guides/cluster.md"

// logMark holds the number of bytes that were stored up to and including an
// entry.
type logMark struct {
	index uint64
	total int64
}

// marksPerSnapshot is the number of marks between two snapshots.
const marksPerSnapshot = 16

// entryOverhead is the approximate size of an entry without its data.
const entryOverhead = 64

// NewLog wraps a log. It keeps cacheBytes in memory, and expects a snapshot every snapshotBytes.
// The caller sets the callbacks before the first use.
func NewLog(disk raft.LogStore, cacheBytes int, snapshotBytes int64) (*Log, error) {
	s := &Log{LogStore: disk, limit: cacheBytes, markEvery: snapshotBytes / marksPerSnapshot, grown: make(chan struct{}, 1)}
	first, err := disk.FirstIndex()
	if err != nil {
		return nil, fmt.Errorf("read log: %w", err)
	}
	last, err := disk.LastIndex()
	if err != nil {
		return nil, fmt.Errorf("read log: %w", err)
	}
	s.marks = []logMark{{index: max(first, 1) - 1}}
	if last > 0 {
		if err := s.estimateMarks(first, last); err != nil {
			return nil, err
		}
		if err := s.GetLog(last, &raft.Log{}); err != nil { // Raft would report this without advice
			return nil, fmt.Errorf("%w: %s", err, folder.DamagedAdvice)
		}
	}
	return s, nil
}

// samples is the number of entries that estimateMarks reads.
const samples = 256

// estimateMarks sets marks throughout an existing log, from the sizes of a few entries. The log is only truncated at a
// mark, so without them a server that restarts often would keep all its old entries.
func (s *Log) estimateMarks(first, last uint64) error {
	step := (last-first)/samples + 1
	for from := first; from <= last; from += step {
		var l raft.Log
		if err := s.LogStore.GetLog(from, &l); err != nil {
			return fmt.Errorf("%w: read entry %d: %w: %s", ErrDamaged, from, err, folder.DamagedAdvice)
		}
		to := min(from+step-1, last)
		s.total += int64(len(l.Data)+entryOverhead) * int64(to-from+1)
		s.marks = append(s.marks, logMark{index: to, total: s.total})
	}
	return nil
}

// IsMonotonic implements raft.MonotonicLogStore. The log on disk does not allow
// gaps, so Raft must empty it after it has installed a snapshot.
func (s *Log) IsMonotonic() bool { return true }

// GetLog implements raft.LogStore.
func (s *Log) GetLog(index uint64, l *raft.Log) error {
	s.mu.Lock()
	if n := len(s.recent); n > 0 {
		if first := s.recent[0].Index; index >= first && index < first+uint64(n) {
			*l = *s.recent[index-first]
			s.mu.Unlock()
			return nil
		}
	}
	s.mu.Unlock()
	err := s.LogStore.GetLog(index, l)
	if err == nil {
		err = verify(l)
	}
	if errors.Is(err, ErrDamaged) && s.Damaged != nil {
		s.Damaged(err)
	}
	return err
}

// StoreLog implements raft.LogStore.
func (s *Log) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (s *Log) StoreLogs(logs []*raft.Log) error {
	if err := s.broken.Load(); err != nil {
		return *err
	}
	for _, l := range logs {
		if err := sign(l); err != nil {
			return err
		}
	}
	s.writes.begin()
	err := s.LogStore.StoreLogs(logs)
	s.writes.end(err)
	if isFull(err) {
		s.Full() // Raft retries
	}
	if errors.Is(err, errUnsynced) {
		s.Damaged(err)
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	for _, l := range logs {
		s.keep(l)
	}
	s.mu.Unlock()
	s.Stored(logs[len(logs)-1].Index)
	return nil
}

func (s *Log) keep(l *raft.Log) {
	size := len(l.Data) + entryOverhead
	if n := len(s.recent); n > 0 && s.recent[n-1].Index+1 != l.Index {
		s.recent, s.bytes = nil, 0
	}
	s.recent = append(s.recent, l)
	s.bytes += size
	drop := 0
	for s.bytes > s.limit && drop < len(s.recent)-1 {
		s.bytes -= len(s.recent[drop].Data) + entryOverhead
		s.recent[drop] = nil
		drop++
	}
	s.recent = s.recent[drop:]
	s.total += int64(size)
	if s.total-s.marks[len(s.marks)-1].total >= s.markEvery {
		s.marks = append(s.marks, logMark{index: l.Index, total: s.total})
		select {
		case s.grown <- struct{}{}:
		default:
		}
	}
}

// Trim removes the oldest entries from memory until at most this number of
// bytes is left. They remain on disk.
func (s *Log) Trim(bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	drop := 0
	for ; s.bytes > bytes && drop < len(s.recent); drop++ {
		s.bytes -= len(s.recent[drop].Data) + entryOverhead
	}
	s.recent = slices.Clone(s.recent[drop:])
}

// DeleteRange implements raft.LogStore. Raft deletes the start of the log after
// a snapshot, and the end if it conflicts with the leader's log.
func (s *Log) DeleteRange(from, to uint64) error {
	if err := s.broken.Load(); err != nil {
		return *err
	}
	last, err := s.LogStore.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	first, err := s.LogStore.FirstIndex()
	if err != nil {
		return err
	}
	if from <= first {
		if err := s.Dispensable(min(to, last)); err != nil {
			return fmt.Errorf("drop log entries up to %d: %w", to, err)
		}
	} else if have := s.Applied(); from <= have {
		err := fmt.Errorf("the leader's log differs from entry %d on, but the state here contains entries up to %d: %s", from, have, RebuildAdvice)
		s.Damaged(err)
		return err
	}
	s.forget(from, to, from <= first)
	if err = s.LogStore.DeleteRange(from, to); err != nil && from > first {
		err = fmt.Errorf("delete the log from entry %d on: %w: check the disk and restart the server", from, err)
		s.broken.Store(&err)
		s.Damaged(err)
	}
	return err
}

// forget removes a range of entries from memory.
func (s *Log) forget(from, to uint64, prefix bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var kept []*raft.Log
	s.bytes = 0
	for _, l := range s.recent {
		if l.Index < from || l.Index > to {
			kept = append(kept, l)
			s.bytes += len(l.Data) + entryOverhead
		}
	}
	s.recent = kept
	for prefix && len(s.marks) > 1 && s.marks[1].index <= to {
		s.marks = s.marks[1:]
	}
	for n := len(s.marks); !prefix && n > 1 && s.marks[n-1].index >= from; n-- {
		s.total = s.marks[n-2].total
		s.marks = s.marks[:n-1]
	}
}

// BytesAfter estimates the size in bytes of all entries after index.
func (s *Log) BytesAfter(index uint64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := len(s.marks) - 1; i >= 0; i-- {
		if s.marks[i].index <= index {
			return s.total - s.marks[i].total
		}
	}
	return s.total - s.marks[0].total
}

// Trailing returns the number of newest entries up to last that have about this
// size in bytes.
func (s *Log) Trailing(last uint64, bytes int64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := len(s.marks) - 1; i >= 0; i-- {
		if s.total-s.marks[i].total >= bytes {
			return last - min(s.marks[i].index, last)
		}
	}
	return last - min(s.marks[0].index, last)
}

// LastCommand returns the newest entry at or below index that reaches the
// state machine, or applied if there is none after it. Raft's own entries never reach
// the state machine, so waiting for them would never end.
func (s *Log) LastCommand(index, applied uint64) (uint64, error) {
	for i := index; i > applied; i-- {
		var l raft.Log
		switch err := s.GetLog(i, &l); {
		case errors.Is(err, raft.ErrLogNotFound): // compacted, and therefore applied
			return applied, nil
		case err != nil:
			return 0, err
		case l.Type == raft.LogCommand:
			return i, nil
		}
	}
	return min(index, applied), nil
}

// Command returns the commands of an entry, or nil for one of Raft's own
// entries.
func (s *Log) Command(index uint64) (entry []byte, term uint64, err error) {
	var l raft.Log
	if err := s.GetLog(index, &l); err != nil {
		return nil, 0, err
	}
	if l.Type != raft.LogCommand {
		return nil, l.Term, nil
	}
	return l.Data, l.Term, nil
}

// Grown returns a channel that signals when the log has grown by a part of the distance between two snapshots.
func (s *Log) Grown() <-chan struct{} { return s.grown }

// WriteTime returns how long the current write has taken so far, or 0 if there is none.
func (s *Log) WriteTime() time.Duration { return s.writes.stuck() }

// WriteErr returns the error of the last write.
func (s *Log) WriteErr() error {
	if err := s.writes.err.Load(); err != nil {
		return *err
	}
	return nil
}

// writeWatch observes the writes to the log.
type writeWatch struct {
	began atomic.Int64 // start of the current write in Unix nanoseconds; 0 for none
	err   atomic.Pointer[error]
}

func (w *writeWatch) begin() { w.began.Store(time.Now().UnixNano()) }

func (w *writeWatch) end(err error) {
	w.began.Store(0)
	if err == nil {
		w.err.Store(nil)
	} else {
		w.err.Store(&err)
	}
}

// stuck returns how long the current write has taken so far.
func (w *writeWatch) stuck() time.Duration {
	if began := w.began.Load(); began != 0 {
		return time.Since(time.Unix(0, began))
	}
	return 0
}
