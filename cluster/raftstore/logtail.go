package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// The log on disk treats the first unreadable frame of its newest file as an
// incomplete write after a crash. It discards that frame and everything after
// it. An incomplete write can only be the last one. If a complete write
// follows, the frame is damaged instead, and discarding the rest would lose
// acknowledged entries.

// Format of raft-wal's segment files. A frame has a head of eight bytes and a
// body padded to eight bytes. Each write ends with a frame that holds its
// checksum.
const (
	walFileHead  = 32
	walFrameHead = 8
	walEntry     = 1
	walIndex     = 2
	walCommit    = 3
)

// tailBeyond is the distance after an unreadable frame in which a complete
// write is searched. It is longer than the longest entry.
const tailBeyond = 4 << 20

// checkTail returns an error if the log's newest file is damaged before its
// end.
func checkTail(dir string) error {
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(names) == 0 {
		return err
	}
	name := slices.Max(names) // the names start with the first index
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	last, end, err := tailEnd(&window{f: f})
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	if err := checkBeyond(f, end); err != nil || last == end {
		return err
	}
	return checkBeyond(f, last) // its length may be damaged, and lead past all other frames
}

// checkBeyond returns an error if a complete write follows an unreadable frame.
func checkBeyond(f *os.File, end int64) error {
	name, rest := f.Name(), make([]byte, tailBeyond)
	n, err := f.ReadAt(rest, end)
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %s: %w", name, err)
	}
	if at, found := wholeWrite(rest[:n]); found {
		return fmt.Errorf("%w: %s cannot be read at byte %d, but later data can, at byte %d", ErrDamaged, name, end, end+int64(at))
	}
	return nil
}

// window reads a file sequentially in large pieces.
type window struct {
	f  io.ReaderAt
	at int64
	b  []byte
}

// windowSize is large enough to make the cost of system calls negligible.
const windowSize = 1 << 20

// ReadAt implements io.ReaderAt.
func (w *window) ReadAt(p []byte, at int64) (int, error) {
	if at < w.at || at+int64(len(p)) > w.at+int64(len(w.b)) {
		b := w.b[:cap(w.b)]
		if len(b) == 0 {
			b = make([]byte, windowSize)
		}
		n, err := w.f.ReadAt(b, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		w.at, w.b = at, b[:n]
	}
	if n := copy(p, w.b[at-w.at:]); n < len(p) {
		return n, io.EOF
	}
	return len(p), nil
}

// tailEnd returns the end of the readable frames at the start of the file. last is the
// start of the last one, or equal to end if that frame ends a write.
func tailEnd(f io.ReaderAt) (last, end int64, err error) {
	var head [walFrameHead]byte
	for last, end = walFileHead, walFileHead; ; {
		if _, err := f.ReadAt(head[:], end); errors.Is(err, io.EOF) {
			return last, end, nil
		} else if err != nil {
			return 0, 0, err
		}
		size, ok := frameSize(head[:])
		if !ok {
			return last, end, nil
		}
		if last, end = end, end+size; head[0] == walCommit {
			last = end
		}
	}
}

// frameSize returns the size of a frame from its head, or false if the head is
// not valid.
func frameSize(head []byte) (int64, bool) {
	switch head[0] {
	case walCommit:
		return walFrameHead, true
	case walEntry, walIndex:
		body := int64(binary.LittleEndian.Uint32(head[4:]))
		return walFrameHead + (body+7)&^7, true
	}
	return 0, false
}

// wholeWrite searches for frames that end with a matching checksum. Frames
// start at multiples of eight.
func wholeWrite(b []byte) (int, bool) {
	for from := walFrameHead; from+walFrameHead <= len(b); from += walFrameHead {
		if b[from] != walEntry || b[from+1]|b[from+2]|b[from+3] != 0 {
			continue
		}
		for at := int64(from); at+walFrameHead <= int64(len(b)); {
			size, ok := frameSize(b[at:])
			if !ok {
				break
			}
			if b[at] == walCommit {
				if crc32.Checksum(b[from:at], castagnoli) == binary.LittleEndian.Uint32(b[at+4:]) {
					return from, true
				}
				break
			}
			at += size
		}
	}
	return 0, false
}
