package store

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// WaitIdle writes much, but not each small change.
func TestWaitIdle_writesLargeChanges(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	entry(s, 1, "t1", "a")
	s.WaitIdle(t.Context())
	if d := s.DurableIndex(); d != 0 {
		t.Errorf("a small change led to a checkpoint of entry %d", d)
	}
	entry(s, 2, "t2", strings.Repeat("a", smallCheckpoint))
	s.WaitIdle(t.Context())
	if d := s.DurableIndex(); d != 2 {
		t.Errorf("entry %d is on disk, want 2", d)
	}
}

// WaitIdle counts what the state machine still has to write.
func TestWaitIdle_countsTheMachinesChanges(t *testing.T) {
	o := small(t.TempDir())
	o.Dirty = func() int { return smallCheckpoint }
	s := mustOpen(t, o)
	entry(s, 1, "t1", "a")
	s.WaitIdle(t.Context())
	if d := s.DurableIndex(); d != 1 {
		t.Errorf("entry %d is on disk, want 1", d)
	}
}

func TestWaitIdle_endsWithItsContext(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	log := filepath.Join(t.TempDir(), "00001.mem")
	if err := os.WriteFile(log, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.flushing.begin(log, time.Now().Add(time.Hour))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	s.WaitIdle(ctx) // hangs otherwise
}

// A flush ends when Badger deletes the log, or after its time limit.
func TestMemtableFlush_ends(t *testing.T) {
	log, now := filepath.Join(t.TempDir(), "00001.mem"), time.Now()
	if err := os.WriteFile(log, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var f memtableFlush
	if f.active(now) {
		t.Error("active before the first flush")
	}
	f.begin(log, now)
	if !f.active(now) {
		t.Error("not active although the log exists")
	}
	if f.active(now.Add(2 * longestFlush)) {
		t.Error("active for ever")
	}
	f.begin(log, now)
	if err := os.Remove(log); err != nil {
		t.Fatal(err)
	}
	if f.active(now) {
		t.Error("active although the log is deleted")
	}
}

// A full memtable counts as a flush.
func TestWaitIdle_knowsFullMemtables(t *testing.T) {
	s := mustOpen(t, small(t.TempDir()))
	for i := uint64(1); s.flushing.log.Load() == nil; i++ {
		if i > 100 {
			t.Fatal("no flush after 50 MB")
		}
		entry(s, i, "t", strings.Repeat("a", 500<<10))
		mustCheckpoint(t, s)
	}
	s.WaitIdle(t.Context())
}
