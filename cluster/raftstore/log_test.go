package raftstore

import (
	"bytes"
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// TestLogStore_trimKeepsEntries reads entries from the disk that were removed
// from memory.
func TestLogStore_trimKeepsEntries(t *testing.T) {
	s, err := NewLog(raft.NewInmemStore(), 1<<20, 16<<20)
	if err != nil {
		t.Fatal(err)
	}
	s.Stored = func(uint64) {}
	const entries = 100
	for i := range uint64(entries) {
		if err := s.StoreLog(&raft.Log{Index: i + 1, Term: 1, Data: make([]byte, 100)}); err != nil {
			t.Fatal(err)
		}
	}
	s.Trim(1000)
	if s.bytes > 1000 || len(s.recent) == 0 || len(s.recent) == entries {
		t.Fatalf("%d entries of %d bytes are in memory", len(s.recent), s.bytes)
	}
	for i := range uint64(entries) {
		var l raft.Log
		if err := s.GetLog(i+1, &l); err != nil || l.Index != i+1 {
			t.Fatalf("entry %d: %+v, %v", i+1, l, err)
		}
	}
}

func TestLogStore_canBeTruncatedAfterARestart(t *testing.T) {
	const entries, size = 1000, 1000
	disk := raft.NewInmemStore()
	for i := range uint64(entries) {
		l := logEntryOf(i+1, size-entryOverhead)
		if err := errors.Join(sign(l), disk.StoreLog(l)); err != nil {
			t.Fatal(err)
		}
	}
	s, err := NewLog(disk, 1<<20, 16<<20)
	if err != nil {
		t.Fatal(err)
	}
	if kept := s.Trailing(entries, 100*size); kept < 100 || kept > 110 {
		t.Errorf("a snapshot keeps %d entries, want about 100", kept)
	}
	if bytes := s.BytesAfter(900); bytes < 100*size || bytes > 110*size {
		t.Errorf("the last 100 entries have %d bytes", bytes)
	}
}

func logEntryOf(index uint64, size int) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Data: bytes.Repeat([]byte{byte(index)}, size)}
}

// failsOnce is a log whose first deletion fails.
type failsOnce struct {
	raft.LogStore
	failed bool
}

func (l *failsOnce) DeleteRange(from, to uint64) error {
	if !l.failed {
		l.failed = true
		return errors.New("no space")
	}
	return l.LogStore.DeleteRange(from, to)
}

func TestLogStore_stopsAfterAFailedDeletionOfItsEnd(t *testing.T) {
	s, err := NewLog(&failsOnce{LogStore: raft.NewInmemStore()}, 1<<20, 16<<20)
	if err != nil {
		t.Fatal(err)
	}
	stopped := false
	s.Stored, s.Applied, s.Damaged = func(uint64) {}, func() uint64 { return 0 }, func(error) { stopped = true }
	if err := s.StoreLogs([]*raft.Log{logEntryOf(1, 1), logEntryOf(2, 1)}); err != nil {
		t.Fatal(err)
	}
	first, second := s.DeleteRange(2, 2), s.DeleteRange(2, 2)
	if first == nil || second == nil || s.StoreLogs([]*raft.Log{logEntryOf(3, 1)}) == nil || !stopped {
		t.Errorf("deletions: %v, %v; stopped: %v", first, second, stopped)
	}
}
