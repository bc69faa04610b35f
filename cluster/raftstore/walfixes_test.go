package raftstore

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// fullFiles are files that accept only half of each write while full is set.
type fullFiles struct {
	types.VFS
	full bool
}

type fullFile struct {
	types.WritableFile
	files *fullFiles
}

func (v *fullFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := v.VFS.Create(dir, name, size)
	return fullFile{f, v}, err
}

func (v *fullFiles) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := v.VFS.OpenWriter(dir, name)
	return fullFile{f, v}, err
}

func (f fullFile) WriteAt(b []byte, at int64) (int, error) {
	if !f.files.full {
		return f.WritableFile.WriteAt(b, at)
	}
	n, err := f.WritableFile.WriteAt(b[:len(b)/2], at)
	return n, errors.Join(err, syscall.ENOSPC)
}

// TestDisk_equalsAList mixes writes, failed writes, deletions at both ends and restarts.
func TestDisk_equalsAList(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, files, random := t.TempDir(), &fullFiles{VFS: fs.New()}, rand.New(rand.NewPCG(1, 2))
	w, err := openWAL(dir, files, testSegment, hclog.NewNullLogger())
	must(err)
	defer func() { must(w.Close()) }()
	var want []*raft.Log
	next := uint64(1)
	for step := range uint64(400) {
		for range 1 + random.IntN(3) {
			l := &raft.Log{Index: next, Term: step, Data: bytes.Repeat([]byte{byte(step) | 0x80}, 1+random.IntN(testSegment/2))}
			if files.full = random.IntN(5) == 0; !files.full {
				must(w.StoreLog(l))
				want, next = append(want, l), next+1
			} else if err := w.StoreLog(l); !isFull(err) {
				t.Fatalf("step %d: a write to a full disk returns %v", step, err)
			}
		}
		if len(want) == 0 {
			continue
		}
		switch at := random.IntN(len(want)); random.IntN(3) {
		case 0:
			must(w.DeleteRange(want[0].Index, want[at].Index))
			want = want[at+1:]
		case 1:
			must(w.DeleteRange(want[at].Index, next-1))
			want, next = want[:at], want[at].Index
		default:
			must(errors.Join(w.Close(), checkTail(dir), finishRotation(dir)))
			w, err = openWAL(dir, files, testSegment, hclog.NewNullLogger())
			must(err)
		}
		var got raft.Log
		for _, l := range want {
			if err := w.GetLog(l.Index, &got); err != nil || got.Term != l.Term || !bytes.Equal(got.Data, l.Data) {
				t.Fatalf("step %d: entry %d has term %d, want %d: %v", step, l.Index, got.Term, l.Term, err)
			}
		}
		if err := w.GetLog(next, &got); !errors.Is(err, raft.ErrLogNotFound) {
			t.Fatalf("step %d: entry %d must not exist: %v", step, next, err)
		}
	}
}

func TestOpenDisk_refusesADamagedFileWithoutIndex(t *testing.T) {
	dir := t.TempDir()
	w, err := OpenDisk(dir, testSegment, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(w.StoreLog(logEntryOf(1, 100)), w.StoreLog(logEntryOf(2, 100)), w.DeleteRange(2, 2), w.Close())
	names, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err := errors.Join(err, os.Truncate(names[0], 64)); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenDisk(dir, testSegment, hclog.NewNullLogger()); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want ErrDamaged", err)
	}
}
