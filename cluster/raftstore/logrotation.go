package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/windrow-dev/windrow/internal/durable"
)

// raft-wal ends a full file with an index, and notes the next file in its metadata a
// moment later. If the server stops in between, raft-wal opens the log again, but
// refuses all entries for ever with "segment is sealed".

// openLog opens the log for writing. Its files have about segmentBytes each.
func openLog(dir string, segmentBytes int, log hclog.Logger) (*fixedWAL, error) {
	return Guarded(func() (*fixedWAL, error) {
		if err := finishRotation(dir); err != nil {
			return nil, err
		}
		return openWAL(dir, logFiles{fs.New()}, segmentBytes, log)
	})
}

func openWAL(dir string, files types.VFS, segmentBytes int, log hclog.Logger) (*fixedWAL, error) {
	meta := &metadb.BoltMetaDB{}
	w, err := wal.Open(dir, wal.WithLogger(log), wal.WithSegmentSize(segmentBytes), wal.WithMetaStore(meta),
		wal.WithSegmentFiler(segments{segment.NewFiler(dir, files)}))
	if err != nil {
		return nil, errors.Join(err, meta.Close())
	}
	return &fixedWAL{WAL: w, meta: meta}, nil
}

// logFiles creates the next file on a full disk, too, because raft-wal tries that only
// once. Writes to this file then fail until there is space.
type logFiles struct{ types.VFS }

// Create implements types.VFS.
func (l logFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := l.VFS.Create(dir, name, size)
	if !isFull(err) {
		return f, err
	}
	if err := l.Delete(dir, name); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return l.VFS.Create(dir, name, 0)
}

// finishRotation repairs such a log before it is opened. It adds the next file to the
// metadata, or erases the write with the index if that is incomplete.
func finishRotation(dir string) (err error) {
	var meta metadb.BoltMetaDB
	defer func() { err = errors.Join(err, meta.Close()) }()
	files, err := meta.Load(dir)
	if err != nil || len(files.Segments) == 0 {
		return err
	}
	tail := &files.Segments[len(files.Segments)-1]
	f, err := os.OpenFile(filepath.Join(dir, segment.FileName(*tail)), os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) { // raft-wal creates it
		return nil
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	w, found, err := findIndex(&window{f: f})
	if err != nil || !found || !tail.SealTime.IsZero() {
		return err
	}
	if complete, err := w.isComplete(f); err != nil {
		return err
	} else if !complete {
		return w.erase(f)
	}
	if err := errors.Join(f.Sync(), durable.SyncFolder(dir)); err != nil { // a killed process may not have done so
		return err
	}
	tail.SealTime, tail.MaxIndex, tail.IndexStart = time.Now(), tail.BaseIndex+w.entries-1, uint64(w.index+walFrameHead)
	next := types.SegmentInfo{ID: files.NextSegmentID, BaseIndex: tail.MaxIndex + 1, MinIndex: tail.MaxIndex + 1,
		SizeLimit: tail.SizeLimit, Codec: tail.Codec, CreateTime: tail.SealTime}
	return meta.CommitState(types.PersistentState{NextSegmentID: next.ID + 1, Segments: append(files.Segments, next)})
}

// indexWrite is the write that adds the index to a file. Positions are in bytes.
type indexWrite struct {
	start, index, commit int64
	entries              uint64 // in the whole file
}

// findIndex returns the write with the index, if the file has one.
func findIndex(f io.ReaderAt) (w indexWrite, found bool, err error) {
	var head [walFrameHead]byte
	for at := int64(walFileHead); ; {
		if _, err := f.ReadAt(head[:], at); errors.Is(err, io.EOF) {
			return w, false, nil
		} else if err != nil {
			return w, false, err
		}
		size, ok := frameSize(head[:])
		switch {
		case !ok:
			return w, false, nil
		case head[0] == walEntry:
			w.entries++
		case head[0] == walCommit:
			w.start = at + size
		default:
			w.index, w.commit = at, at+size
			return w, true, nil
		}
		at += size
	}
}

// isComplete reports whether the write ends with its checksum.
func (w indexWrite) isComplete(f io.ReaderAt) (bool, error) {
	var head [walFrameHead]byte
	if _, err := f.ReadAt(head[:], w.commit); errors.Is(err, io.EOF) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	sum := crc32.New(castagnoli)
	if _, err := io.Copy(sum, io.NewSectionReader(f, w.start, w.commit-w.start)); err != nil {
		return false, err
	}
	return w.entries > 0 && head[0] == walCommit && binary.LittleEndian.Uint32(head[4:]) == sum.Sum32(), nil
}

// erase removes an incomplete write. Its entries were never acknowledged.
func (w indexWrite) erase(f *os.File) error {
	if err := checkBeyond(f, w.index); err != nil { // a damaged frame can look like an index
		return err
	}
	from := max(w.start, walFileHead) // the first write includes the head of the file
	if _, err := f.WriteAt(make([]byte, w.index+walFrameHead-from), from); err != nil {
		return fmt.Errorf("erase an incomplete write: %w", err)
	}
	return f.Sync()
}
