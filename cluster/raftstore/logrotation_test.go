package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/types"
)

const testSegment = 64 << 10

// unrotated is the metadata of a server that stops before it notes its second file.
type unrotated struct{ metadb.BoltMetaDB }

func (m *unrotated) CommitState(s types.PersistentState) error {
	if len(s.Segments) > 1 {
		return errors.New("stopped")
	}
	return m.BoltMetaDB.CommitState(s)
}

func logEntryOf(index uint64, size int) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Data: bytes.Repeat([]byte{byte(index)}, size)}
}

// fullLog writes entries of which the last one fills the first file, and returns that file.
func fullLog(t *testing.T, dir string, entries uint64) string {
	t.Helper()
	meta := &unrotated{}
	w, err := wal.Open(dir, wal.WithSegmentSize(testSegment), wal.WithMetaStore(meta), wal.WithLogger(hclog.NewNullLogger()))
	if err != nil {
		t.Fatal(err)
	}
	for i := uint64(1); i < entries; i++ {
		err = errors.Join(err, w.StoreLog(logEntryOf(i, 100)))
	}
	if err := errors.Join(err, w.StoreLog(logEntryOf(entries, testSegment)), w.Close(), meta.Close()); err != nil {
		t.Fatal(err)
	}
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(names) != 1 {
		t.Fatal(names, err)
	}
	return names[0]
}

func TestOpenLog_continuesAfterAnInterruptedRotation(t *testing.T) {
	for name, c := range map[string]struct {
		change func(file []byte) []byte
		lost   uint64
	}{
		"complete":      {func(b []byte) []byte { return b }, 0},
		"no checksum":   {func(b []byte) []byte { return b[:len(b)-walFrameHead] }, 1},
		"partial entry": {func(b []byte) []byte { clear(b[8<<10 : 12<<10]); return b }, 1},
	} {
		for _, entries := range []uint64{1, 5} {
			t.Run(fmt.Sprint(name, " ", entries), func(t *testing.T) {
				dir := t.TempDir()
				file := fullLog(t, dir, entries)
				b, err := os.ReadFile(file)
				if err := errors.Join(err, os.WriteFile(file, c.change(b), 0o600)); err != nil {
					t.Fatal(err)
				}
				for want := entries - c.lost; want < entries+2; want++ {
					appendAfterOpen(t, dir, want)
				}
			})
		}
	}
}

// appendAfterOpen opens a log, reads all its entries and adds one.
func appendAfterOpen(t *testing.T, dir string, want uint64) {
	t.Helper()
	w, err := openLog(dir, testSegment, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	if last, err := w.LastIndex(); err != nil || last != want {
		t.Fatalf("the log ends at %d, want %d: %v", last, want, err)
	}
	for i := uint64(1); i <= want; i++ {
		var l raft.Log
		if err := w.GetLog(i, &l); err != nil || l.Data[0] != byte(i) {
			t.Fatalf("entry %d: %v", i, err)
		}
	}
	if err := errors.Join(w.StoreLog(logEntryOf(want+1, 100)), w.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestOpenLog_erasesNothingBeforeACompleteWrite(t *testing.T) {
	dir := t.TempDir()
	file := fullLog(t, dir, 5)
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	b[walFileHead] = walIndex
	if err := os.WriteFile(file, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openLog(dir, testSegment, hclog.NewNullLogger()); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want ErrDamaged", err)
	}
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
