package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/folder"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustOpen(t *testing.T, dir string) *Disk {
	t.Helper()
	d, err := OpenDisk(dir)
	must(t, err)
	return d
}

// TestDisk_equalsAList mixes writes, deletions at both ends and restarts.
func TestDisk_equalsAList(t *testing.T) {
	t.Parallel()
	dir, random := t.TempDir(), rand.New(rand.NewPCG(1, 2))
	d := mustOpen(t, dir)
	defer func() { must(t, d.Close()) }()
	var want []*raft.Log
	next := uint64(1)
	for step := range uint64(150) {
		stored := len(want)
		for range 1 + random.IntN(1<<random.IntN(10)) {
			want = append(want, &raft.Log{Index: next, Term: step, Data: bytes.Repeat([]byte{byte(step)}, 1<<random.IntN(14))})
			next++
		}
		must(t, d.StoreLogs(want[stored:]))
		if d.StoreLog(logEntryOf(next+1, 1)) == nil || d.StoreLog(logEntryOf(next-1, 1)) == nil {
			t.Fatalf("step %d: an entry that does not continue the log is accepted", step)
		}
		switch at := random.IntN(len(want)); random.IntN(7) {
		case 0, 1:
			must(t, d.DeleteRange(want[0].Index, want[at].Index))
			want = want[at+1:]
		case 2, 3:
			must(t, d.DeleteRange(want[at].Index, next-1))
			want, next = want[:at], want[at].Index
		case 4:
			must(t, d.DeleteRange(want[0].Index, next-1))
			want, next = nil, next+100
		}
		must(t, d.Close())
		d = mustOpen(t, dir)
		var got raft.Log
		for _, l := range want {
			if err := d.GetLog(l.Index, &got); err != nil || got.Term != l.Term || !bytes.Equal(got.Data, l.Data) {
				t.Fatalf("step %d: entry %d has term %d, want %d: %v", step, l.Index, got.Term, l.Term, err)
			}
		}
		if err := d.GetLog(next, &got); !errors.Is(err, raft.ErrLogNotFound) {
			t.Fatalf("step %d: entry %d must not exist: %v", step, next, err)
		}
	}
}

// TestDisk_staysBoundedUnderSteadyLoad writes entries of very different sizes, which fragment the free pages.
func TestDisk_staysBoundedUnderSteadyLoad(t *testing.T) {
	t.Parallel()
	const kept, rounds = 1 << 20, 40
	dir, random := t.TempDir(), rand.New(rand.NewPCG(1, 2))
	d := mustOpen(t, dir)
	next := uint64(1)
	for range rounds {
		snapshot := next - 1
		for size := 0; size < kept; next += 2 {
			logs := []*raft.Log{logEntryOf(next, random.IntN(128<<10)), logEntryOf(next+1, random.IntN(4<<10))}
			must(t, d.StoreLogs(logs))
			size += len(logs[0].Data) + len(logs[1].Data)
		}
		must(t, d.DeleteRange(0, snapshot))
	}
	must(t, d.Close())
	info, err := os.Stat(filepath.Join(dir, fileName))
	must(t, err)
	if info.Size() > 8*kept { // the log has up to 2 MiB, and bbolt doubles a small file
		t.Errorf("the file has %d bytes after %d MiB of entries", info.Size(), rounds)
	}
}

// TestOpenDisk_noticesDamage changes the bytes of a file in turn. Reading it must fail, or return all that was written.
func TestOpenDisk_noticesDamage(t *testing.T) {
	t.Parallel()
	const entries, term = 7, 42
	dir := t.TempDir()
	d := mustOpen(t, dir)
	var logs []*raft.Log
	for i := range uint64(entries) {
		logs = append(logs, &raft.Log{Index: i + 1, Term: 1, Data: bytes.Repeat([]byte{'.'}, 1200)})
		must(t, sign(logs[i]))
	}
	must(t, errors.Join(d.StoreLogs(logs), d.SetUint64([]byte(keyTerm), term), d.Close()))
	must(t, mustOpen(t, dir).Close()) // one more commit, because damage to the last one looks like a power failure
	path := filepath.Join(dir, fileName)
	whole, err := os.ReadFile(path)
	must(t, err)
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	must(t, err)
	defer file.Close()

	read := func() error {
		d, err := OpenDisk(dir)
		if err != nil {
			return err
		}
		defer func() { _ = d.Close() }()
		for _, want := range logs {
			var got raft.Log
			if err := (&Log{LogStore: d}).GetLog(want.Index, &got); err != nil {
				return err
			}
			if got.Term != want.Term || !bytes.Equal(got.Data, want.Data) {
				return fmt.Errorf("entry %d has changed", want.Index)
			}
		}
		if got, _ := d.GetUint64([]byte(keyTerm)); got != term {
			return fmt.Errorf("the term is %d", got)
		}
		return nil
	}
	must(t, read())
	for at := range whole {
		if around := whole[max(at-8, 0) : at+1]; bytes.Count(around, around[:1]) == 9 {
			continue // unused space, or the middle of an entry
		}
		for _, mask := range []byte{1, 0x5a} {
			whole[at] ^= mask
			_, err := file.WriteAt(whole, 0)
			must(t, err)
			whole[at] ^= mask
			if err := read(); err != nil && !errors.Is(err, ErrDamaged) {
				t.Errorf("byte %d changed by %#x: %v", at, mask, err)
			}
		}
	}
	for _, size := range []int{3 * os.Getpagesize(), os.Getpagesize(), 100, 0} {
		must(t, file.Truncate(int64(size)))
		if err := read(); err == nil || !strings.Contains(err.Error(), folder.DamagedAdvice) {
			t.Errorf("cut to %d bytes: %v", size, err)
		}
	}
}
