package store

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"sync/atomic"
	"time"
)

const (
	// smallCheckpoint is the size in bytes from which WaitIdle writes a checkpoint
	// [about 1,500 records: 5 ms of CPU time; 3 MB: up to 30 ms].
	smallCheckpoint = 256 << 10
	// flushPoll is the time between two looks at the flush of a memtable.
	flushPoll = 2 * time.Millisecond
	// longestFlush limits how long a flush counts [100 to 300 ms]. A reader can
	// keep the log of a memtable for longer.
	longestFlush = time.Second
)

// WaitIdle returns when nothing large is being written, or when ctx ends. If much
// has changed since the last checkpoint, it writes one. Work that is not urgent
// calls it between its steps. So checkpoints stay small, and neither Badger nor
// the next step occupies all processors: Go lets a goroutine that computes run
// for 10 ms before others, and an urgent task needs a processor many times.
func (s *Store) WaitIdle(ctx context.Context) {
	s.mu.RLock()
	large := s.open.bytes+int(s.dirty.Load()) >= smallCheckpoint
	s.mu.RUnlock()
	if large {
		if s.Checkpoint(ctx) != nil {
			return // ctx has ended, or Failed and Health report the error
		}
	} else if done := s.inFlight(); done != nil {
		select {
		case <-done:
		case <-ctx.Done():
			return
		case <-s.stopped:
			return
		}
	}
	for s.flushing.active(s.opt.now()) {
		select {
		case <-time.After(flushPoll):
		case <-ctx.Done():
			return
		}
	}
}

// memtableFlush is the flush of the last full memtable to a table. It is safe
// for concurrent use.
type memtableFlush struct{ log atomic.Pointer[fullLog] }

// fullLog is the log of a full memtable. Badger deletes it after the flush.
type fullLog struct {
	path  string
	since time.Time
}

func (f *memtableFlush) begin(path string, now time.Time) { f.log.Store(&fullLog{path, now}) }

// active reports whether Badger is still writing the table.
func (f *memtableFlush) active(now time.Time) bool {
	l := f.log.Load()
	if l == nil {
		return false
	}
	_, err := os.Stat(l.path)
	if errors.Is(err, fs.ErrNotExist) || now.Sub(l.since) > longestFlush {
		f.log.CompareAndSwap(l, nil)
		return false
	}
	return true
}
