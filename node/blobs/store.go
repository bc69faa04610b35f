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

// HasValue implements replica.Values.
func (b *Store) HasValue(digest string) bool { return b.Local.Touch(digest) == nil }
