// Package blobs connects the blob files of a node to the API, the leader and the worker, and
// deletes those that nothing needs.
package blobs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/blob"
)

// Store keeps modules and large values on this node and on the other servers.
type Store struct {
	*blob.Replicator
	limit int64
	log   *slog.Logger

	// inUse is read-locked while a backup needs blobs that may have become
	// unreferenced. While blobs are deleted, it is write-locked.
	inUse sync.RWMutex
	// restoredAt is the time of the last request of a restore, in Unix nanoseconds. Its
	// blobs have no references yet.
	restoredAt atomic.Int64
}

// New returns the store for local files. limit is the size of the largest blob in bytes.
func New(local *blob.Store, peers blob.Peers, limit int64, log *slog.Logger) *Store {
	return &Store{Replicator: blob.NewReplicator(local, peers, limit, log), limit: limit, log: log}
}

// Put implements modules.Blobs.
func (b *Store) Put(ctx context.Context, body io.Reader, want string) (string, int64, error) {
	info, err := b.Replicator.Put(ctx, body, want, b.limit)
	return info.Digest, info.Size, APIError(err)
}

// APIError converts an error of package blob to one that the API knows.
func APIError(err error) error {
	switch {
	case errors.Is(err, blob.ErrMismatch):
		return fmt.Errorf("%w: %w", endpoint.ErrDigest, err)
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w: %w", endpoint.ErrDiskFull, err)
	case errors.Is(err, blob.ErrNotFound):
		return fmt.Errorf("%w: %w", endpoint.ErrNotFound, err)
	case errors.Is(err, blob.ErrNoQuorum), errors.Is(err, blob.ErrClosed):
		return fmt.Errorf("%w: %w", endpoint.ErrBusy, err)
	}
	return err
}

// Open implements modules.Blobs.
func (b *Store) Open(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	r, size, err := b.Replicator.Open(ctx, digest)
	return r, size, APIError(err)
}

// File returns the path of a blob's file. It loads the blob from another server if
// necessary.
func (b *Store) File(ctx context.Context, digest string) (string, error) {
	path, err := b.Local.Path(digest)
	if !errors.Is(err, blob.ErrNotFound) {
		return path, err
	}
	if err := b.Fetch(ctx, digest); err != nil {
		return "", err
	}
	return b.Local.Path(digest)
}

// Size returns the size of a blob that this node has.
func (b *Store) Size(digest string) (int64, error) {
	info, err := b.Local.Stat(digest)
	return info.Size, err
}

// OpenValue implements replica.Values.
func (b *Store) OpenValue(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	return b.Open(ctx, digest)
}

// KeepValue implements replica.Values. The value has no references, so it is deleted
// after an hour.
func (b *Store) KeepValue(ctx context.Context, r io.Reader) (string, error) {
	info, err := b.Local.Put(ctx, r, "", b.limit)
	if err != nil {
		return "", fmt.Errorf("store a value to pass on: %w", APIError(err))
	}
	return info.Digest, nil
}

// KeepAll implements lead.Values.
func (b *Store) KeepAll(ctx context.Context, value []byte) (string, error) {
	digest, _, err := b.Put(ctx, bytes.NewReader(value), "")
	return digest, err
}

// Keep protects a blob from Sweep for a while, and reports whether any server has it. With replicate, it returns once a
// majority has it.
func (b *Store) Keep(ctx context.Context, digest string, replicate bool) (bool, error) {
	err := b.Local.Touch(digest)
	if errors.Is(err, blob.ErrNotFound) {
		err = b.Fetch(ctx, digest)
	}
	if errors.Is(err, blob.ErrNotFound) {
		return false, nil
	}
	if err == nil && replicate {
		err = b.Ensure(ctx, digest)
	}
	return err == nil, APIError(err)
}

// HasValue implements replica.Values.
func (b *Store) HasValue(digest string) bool { return b.Local.Touch(digest) == nil }

// Blobs without references are kept for an hour, because the command that refers to them
// may still be running.
const (
	sweepEvery = 10 * time.Minute
	KeepUnused = time.Hour
)

// Sweep regularly deletes the blobs that are not needed, until ctx ends.
func (b *Store) Sweep(ctx context.Context, needed func(digest string) bool) {
	tick := time.NewTicker(sweepEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		b.forget(needed)
		if time.Since(time.Unix(0, b.restoredAt.Load())) < KeepUnused || !b.inUse.TryLock() {
			continue
		}
		removed, bytes, err := b.Local.Sweep(needed, KeepUnused)
		b.inUse.Unlock()
		if err != nil {
			b.log.Warn("failed to delete unreferenced blobs", "err", err)
		}
		if removed > 0 {
			b.log.Info("deleted unreferenced blobs", "blobs", removed, "bytes", bytes)
		}
	}
}

// forget no longer fetches missing blobs that are not needed any more. A new server replays
// old entries of the log, whose blobs can be deleted everywhere.
func (b *Store) forget(needed func(digest string) bool) {
	for _, digest := range b.Wanted() {
		if needed(digest) {
			continue
		}
		b.Forget(digest)
		if needed(digest) { // an entry has referred to it in the meantime
			b.Want(digest)
		}
	}
}

// Missing returns the needed blobs that this node must still fetch.
func (b *Store) Missing(needed func(digest string) bool) []string {
	b.forget(needed)
	return b.Wanted()
}

// KeepForBackup prevents the deletion of blobs until the caller calls done.
func (b *Store) KeepForBackup() (done func()) {
	b.inUse.RLock()
	return b.inUse.RUnlock
}

// KeepForRestore prevents the deletion of blobs for the time KeepUnused.
func (b *Store) KeepForRestore() { b.restoredAt.Store(time.Now().UnixNano()) }
