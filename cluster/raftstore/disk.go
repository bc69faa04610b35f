package raftstore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/internal/durable"
)

// Disk is the file with the log, the term and the vote. Raft uses it through Log and Terms.
//
// It adds two things to raft-boltdb: the log has no gaps, and the term and the vote have checksums.
// The file never shrinks, but new entries reuse the pages of deleted ones.
type Disk struct{ *raftboltdb.BoltStore }

const fileName = "log.db"

// lockTimeout limits the wait for bbolt's lock. The data directory is already locked, so only
// the child of a killed process can still hold it, and not for long.
const lockTimeout = 5 * time.Second

// errUnsynced reports a write that has failed after it became visible. Nobody knows whether the disk has it.
var errUnsynced = errors.New("the log could not be synced: check the disk and restart the server")

// OpenDisk checks and opens the file in a folder, and creates both if necessary.
func OpenDisk(dir string) (*Disk, error) {
	path := filepath.Join(dir, fileName)
	store, err := openChecked(path)
	switch {
	case isFull(err):
		return nil, fmt.Errorf("open log %s: %w: free some disk space", path, err)
	case errors.Is(err, ErrDamaged):
		return nil, fmt.Errorf("open log %s: %w: %s", path, err, folder.DamagedAdvice)
	case err != nil:
		return nil, fmt.Errorf("open log %s: %w; if it is damaged, %s", path, err, folder.DamagedAdvice)
	}
	return &Disk{store}, nil
}

func openChecked(path string) (*raftboltdb.BoltStore, error) {
	err := checkFile(path)
	if errors.Is(err, os.ErrNotExist) {
		err = createFile(path)
	}
	if err != nil {
		return nil, err
	}
	return openFile(path)
}

func openFile(path string) (*raftboltdb.BoltStore, error) {
	// A snapshot frees thousands of pages. Finding them once at the start is cheaper than writing their list with each entry.
	options := &bbolt.Options{NoFreelistSync: true, FreelistType: bbolt.FreelistMapType, Timeout: lockTimeout}
	return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: options, MsgpackUseNewTimeFormat: true})
}

// createFile creates an empty log under another name and renames it, so that a crash leaves no incomplete file.
func createFile(path string) error {
	dir, temporary := filepath.Dir(path), path+".new"
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.RemoveAll(temporary)); err != nil {
		return err
	}
	store, err := openFile(temporary)
	if err != nil {
		return err
	}
	if err := store.Close(); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return err
	}
	return errors.Join(durable.SyncFolder(dir), durable.SyncFolder(filepath.Dir(dir)))
}

// GetLog implements raft.LogStore.
func (d *Disk) GetLog(index uint64, l *raft.Log) error {
	*l = raft.Log{} // the decoder would write into its slices, which the cache of Log may share
	err := d.BoltStore.GetLog(index, l)
	switch {
	case errors.Is(err, raft.ErrLogNotFound), errors.Is(err, bolterrors.ErrDatabaseNotOpen):
		return err
	case err != nil:
		return fmt.Errorf("%w: entry %d: %w", ErrDamaged, index, err)
	case l.Index != index:
		return fmt.Errorf("%w: entry %d is stored as entry %d", ErrDamaged, l.Index, index)
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (d *Disk) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. The entries must continue the log, unless that is empty.
func (d *Disk) StoreLogs(logs []*raft.Log) error {
	last, err := d.LastIndex()
	if err != nil {
		return err
	}
	for _, l := range logs {
		if last != 0 && l.Index != last+1 {
			return fmt.Errorf("log entry %d cannot follow entry %d", l.Index, last)
		}
		last = l.Index
	}
	err = d.BoltStore.StoreLogs(logs)
	if err == nil {
		return nil
	}
	if visible, readErr := d.LastIndex(); readErr != nil || visible == last {
		return fmt.Errorf("%w: %w", errUnsynced, err)
	}
	return err
}

// Set implements raft.StableStore.
func (d *Disk) Set(key, value []byte) error { return d.BoltStore.Set(key, signValue(key, value)) }

// Get implements raft.StableStore. It returns nil for an unknown key.
func (d *Disk) Get(key []byte) ([]byte, error) {
	signed, err := d.BoltStore.Get(key)
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return verifyValue(key, signed)
}

// SetUint64 implements raft.StableStore.
func (d *Disk) SetUint64(key []byte, value uint64) error {
	return d.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// GetUint64 implements raft.StableStore. It returns 0 for an unknown key.
func (d *Disk) GetUint64(key []byte) (uint64, error) {
	value, err := d.Get(key)
	if err != nil || value == nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(value), nil
}

// LastEntry returns the term and the index of the newest entry in the folder of a stopped
// server. Both are 0 if it has no log.
func LastEntry(dir string) (term, index uint64, err error) {
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) {
		return 0, 0, nil
	}
	disk, err := OpenDisk(dir)
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()
	snapshots, err := OpenSnapshots(context.Background(), filepath.Join(dir, "snapshots"), nil)
	if err != nil {
		return 0, 0, err
	}
	return NewestEntry(disk, snapshots)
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
