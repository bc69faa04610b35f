package raftstore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
)

// TestTail damages each group of eight bytes of a log in turn. If the head of a
// frame is damaged, the log would silently lose everything after it. This must
// be reported, except in the last write, which a crash may have interrupted.
func TestTail(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	disk, err := OpenDisk(dir, testSegment, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(32) {
		err = errors.Join(err, disk.StoreLog(logEntryOf(i+1, 200)))
	}
	if err := errors.Join(err, disk.Close()); err != nil {
		t.Fatal(err)
	}
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(names) != 1 {
		t.Fatal(names, err)
	}
	if err := checkTail(dir); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(names[0])
	if err != nil {
		t.Fatal(err)
	}
	end := len(whole)
	for whole[end-1] == 0 {
		end--
	}
	whole = whole[:end+4096] // without the preallocated part
	last := lastWrite(whole)
	found := 0
	for at := walFileHead; at < end; at += walFrameHead {
		hurt := append([]byte(nil), whole...)
		hurt[at] ^= 0x5a
		if err := os.WriteFile(names[0], hurt, 0o600); err != nil {
			t.Fatal(err)
		}
		err := checkTail(dir)
		if isHead(whole, at) && at < last {
			found++
			if !errors.Is(err, ErrDamaged) {
				t.Errorf("a frame's head at %d of %d: %v", at, end, err)
			}
		} else if err != nil {
			t.Errorf("no frame's head but %d of %d: %v", at, end, err)
		}
	}
	if found < 60 {
		t.Errorf("%d heads of frames", found)
	}
	// After a crash, any part of the last write may be missing.
	for cut := last; cut < end; cut += 3 {
		torn := append([]byte(nil), whole...)
		clear(torn[cut:])
		if err := os.WriteFile(names[0], torn, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := checkTail(dir); err != nil {
			t.Errorf("torn at %d of %d..%d: %v", cut, last, end, err)
		}
	}
}

// isHead reports whether a frame starts at a place.
func isHead(b []byte, place int) bool {
	for at := int64(walFileHead); ; {
		size, ok := frameSize(b[at:])
		if !ok || at >= int64(place) {
			return at == int64(place) && ok
		}
		at += size
	}
}

// lastWrite returns the start of the last write.
func lastWrite(b []byte) (from int) {
	begin := walFileHead
	for at := int64(walFileHead); ; {
		size, ok := frameSize(b[at:])
		if !ok {
			return from
		}
		if b[at] == walCommit {
			from, begin = begin, int(at+size)
		}
		at += size
	}
}

func TestTail_findsADamagedLength(t *testing.T) {
	dir := t.TempDir()
	file := fullLog(t, dir, 5)
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	b[walFileHead+7] ^= 0x5a // the first entry now ends after the file
	if err := os.WriteFile(file, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := checkTail(dir); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want ErrDamaged", err)
	}
}
