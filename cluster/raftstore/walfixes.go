package raftstore

import (
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// This file corrects four faults of raft-wal 0.4.0. Version 0.4.2 has none of them, but
// our builds cannot download it. After an upgrade, only segments.Open is needed, for old files.

// fixedWAL closes its metadata, and deletes no entries while it changes to its next file.
type fixedWAL struct {
	*wal.WAL
	meta    types.MetaStore
	writing sync.Mutex
}

// StoreLog implements raft.LogStore.
func (w *fixedWAL) StoreLog(l *raft.Log) error { return w.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (w *fixedWAL) StoreLogs(logs []*raft.Log) error {
	w.writing.Lock()
	defer w.writing.Unlock()
	return w.WAL.StoreLogs(logs)
}

// DeleteRange implements raft.LogStore.
func (w *fixedWAL) DeleteRange(from, to uint64) error {
	w.writing.Lock()
	defer w.writing.Unlock()
	last, err := w.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	// Only a write waits for the next file. This one is then refused, because its index exists.
	_ = w.WAL.StoreLog(&raft.Log{Index: last})
	return w.WAL.DeleteRange(from, to)
}

// Close implements io.Closer.
func (w *fixedWAL) Close() error { return errors.Join(w.WAL.Close(), w.meta.Close()) }

// segments opens the files of the log.
type segments struct{ *segment.Filer }

// Create implements types.SegmentFiler.
func (s segments) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	return withRollback(s.Filer.Create(info))
}

// RecoverTail implements types.SegmentFiler.
func (s segments) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	return withRollback(s.Filer.RecoverTail(info))
}

// Open implements types.SegmentFiler. A file whose last entries were deleted has no index,
// so it is scanned like the newest file.
func (s segments) Open(info types.SegmentInfo) (types.SegmentReader, error) {
	if info.IndexStart != 0 {
		return s.Filer.Open(info)
	}
	r, err := s.Filer.RecoverTail(info)
	if err == nil && r.LastIndex() < info.MaxIndex {
		return nil, errors.Join(fmt.Errorf("%w: %s ends before entry %d", ErrDamaged, segment.FileName(info), info.MaxIndex), r.Close())
	}
	return r, err
}

// rollbackWriter forgets a write that has failed, so that Raft can repeat it.
type rollbackWriter struct {
	*segment.Writer
	rollback sync.RWMutex // excludes readers
}

func withRollback(w types.SegmentWriter, err error) (types.SegmentWriter, error) {
	if err != nil {
		return nil, err
	}
	return &rollbackWriter{Writer: w.(*segment.Writer)}, nil //nolint:forcetypeassert // a Filer has no other writer
}

// Append implements types.SegmentWriter.
func (w *rollbackWriter) Append(entries []types.LogEntry) error {
	before := *w.Writer // a shallow copy is enough, because it only appends to its slices
	err := w.Writer.Append(entries)
	if err != nil {
		w.rollback.Lock()
		*w.Writer = before
		w.rollback.Unlock()
	}
	return err
}

// GetLog implements types.SegmentReader.
func (w *rollbackWriter) GetLog(index uint64) (*types.PooledBuffer, error) {
	w.rollback.RLock()
	defer w.rollback.RUnlock()
	return w.Writer.GetLog(index)
}

// LastIndex implements types.SegmentWriter.
func (w *rollbackWriter) LastIndex() uint64 {
	w.rollback.RLock()
	defer w.rollback.RUnlock()
	return w.Writer.LastIndex()
}
