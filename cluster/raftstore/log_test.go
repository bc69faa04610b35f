package raftstore

import (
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
