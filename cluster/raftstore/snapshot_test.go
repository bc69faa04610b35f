package raftstore

import (
	"context"
	"testing"

	"github.com/hashicorp/raft"
)

// TestSnapshotStore_keepsTheNewest lets a local snapshot end after a newer one
// was received.
func TestSnapshotStore_keepsTheNewest(t *testing.T) {
	s, err := OpenSnapshots(context.Background(), t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	create := func(index uint64) *snapshotSink {
		sink, err := s.Create(1, index, 1, raft.Configuration{}, 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		return sink.(*snapshotSink)
	}
	local, received := create(10), create(50)
	local.local = true
	if _, err := received.Write([]byte("state")); err != nil {
		t.Fatal(err)
	}
	if err := received.Close(); err != nil {
		t.Fatal(err)
	}
	if err := local.Close(); err == nil {
		t.Error("an outdated snapshot was taken")
	}
	if m, _ := s.Newest(); m.Index != 50 || m.File == "" {
		t.Errorf("newest snapshot: %+v", m)
	}
}
