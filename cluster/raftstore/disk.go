package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"

	"github.com/windrow-dev/windrow/cluster/folder"
)

// Disk holds the files of the log, the term and the vote. Raft uses it through Log and Terms.
type Disk interface {
	raft.LogStore
	raft.StableStore
	io.Closer
}

// OpenDisk opens the files in a folder, and creates them if necessary. Each file of the log has about segmentBytes.
func OpenDisk(dir string, segmentBytes int, log hclog.Logger) (Disk, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create log directory: %w", err)
	}
	if err := checkTail(dir); err != nil {
		return nil, fmt.Errorf("open log: %w: %s", err, folder.DamagedAdvice)
	}
	w, err := openLog(dir, segmentBytes, log)
	if isFull(err) {
		return nil, fmt.Errorf("open log %s: %w: free some disk space", dir, err)
	} else if err != nil {
		return nil, fmt.Errorf("open log %s: %w; if it is damaged, %s", dir, err, folder.DamagedAdvice)
	}
	return w, nil
}

// LastEntry returns the term and the index of the newest entry in the folder of a stopped
// server. Both are 0 if it has no log.
func LastEntry(dir string, log hclog.Logger) (term, index uint64, err error) {
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return 0, 0, nil
	}
	if err := checkTail(dir); err != nil {
		return 0, 0, fmt.Errorf("open log: %w", err)
	}
	w, err := Guarded(func() (*fixedWAL, error) { return openWAL(dir, fs.New(), wal.DefaultSegmentSize, log) })
	if err != nil {
		return 0, 0, fmt.Errorf("open log: %w", err)
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	snapshots, err := OpenSnapshots(context.Background(), filepath.Join(dir, "snapshots"), nil)
	if err != nil {
		return 0, 0, err
	}
	return NewestEntry(w, snapshots)
}

// NewestEntry returns the term and the index of the newest entry in the log or
// the snapshot.
func NewestEntry(logs raft.LogStore, snapshots *Snapshots) (term, index uint64, err error) {
	meta, _ := snapshots.Newest()
	last, err := logs.LastIndex()
	if err != nil || last <= meta.Index {
		return meta.Term, meta.Index, err
	}
	var l raft.Log
	if err := logs.GetLog(last, &l); err != nil {
		return 0, 0, fmt.Errorf("read log entry %d: %w", last, err)
	}
	return l.Term, last, nil
}
