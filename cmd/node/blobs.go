package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/upload"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// blobs stores large values on this node and on the other servers.
type blobs struct {
	*blob.Replicator
	most int64
}

// Put implements modules.Blobs.
func (b blobs) Put(ctx context.Context, body io.Reader, want string) (string, int64, error) {
	info, err := b.Replicator.Put(ctx, body, want, b.most)
	return info.Digest, info.Size, blobError(err)
}

// blobError converts an error of package blob to one that the API knows.
func blobError(err error) error {
	switch {
	case errors.Is(err, blob.ErrMismatch):
		return fmt.Errorf("%w: %w", api.ErrDigest, err)
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("%w: %w", api.ErrDiskFull, err)
	case errors.Is(err, blob.ErrNotFound):
		return fmt.Errorf("%w: %w", api.ErrNotFound, err)
	case errors.Is(err, blob.ErrNoQuorum), errors.Is(err, blob.ErrClosed):
		return fmt.Errorf("%w: %w", api.ErrBusy, err)
	}
	return err
}

// Open implements modules.Blobs.
func (b blobs) Open(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	r, size, err := b.Replicator.Open(ctx, digest)
	return r, size, blobError(err)
}

// File returns the path of a blob's file. It loads the blob from another server if
// necessary.
func (b blobs) File(ctx context.Context, digest string) (string, error) {
	path, err := b.Local.Path(digest)
	if !errors.Is(err, blob.ErrNotFound) {
		return path, err
	}
	if err := b.Fetch(ctx, digest); err != nil {
		return "", err
	}
	return b.Local.Path(digest)
}

// otherServers returns the addresses of the other servers, which store blobs, too.
func (n *node) otherServers() []string {
	if n.servers != nil {
		return n.servers.RaftAddrs()
	}
	c := n.voting.Load()
	if c == nil { // the node is starting
		return nil
	}
	var out []string
	for _, m := range c.Voters() {
		if m.ID != c.ID() {
			out = append(out, m.RaftAddr)
		}
	}
	return out
}

// votes reports whether this node is one of the servers that count for a majority.
func (n *node) votes() bool {
	c := n.voting.Load()
	if c == nil { // a worker, or the node is starting
		return n.servers == nil
	}
	return slices.ContainsFunc(c.Voters(), func(m cluster.Member) bool { return m.ID == c.ID() })
}

// blobSize returns the size of a blob that this node has.
func (n *node) blobSize(digest string) (int64, error) {
	info, err := n.blobs.Local.Stat(digest)
	return info.Size, err
}

// Put implements modules.Blobs.
func (n *node) Put(ctx context.Context, body io.Reader, want string) (string, int64, error) {
	if err := n.checkSpaceForUpload(ctx); err != nil {
		return "", 0, err
	}
	return n.blobs.Put(ctx, body, want)
}

// Open implements modules.Blobs.
func (n *node) Open(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	return n.blobs.Open(ctx, digest)
}

// Accept implements modules.Node.
func (n *node) Accept(ctx context.Context, namespace, name string, body io.Reader) (wire.Module, error) {
	if err := n.checkSpaceForUpload(ctx); err != nil {
		return wire.Module{}, err
	}
	r := upload.Receiver{Blobs: n.blobs, Host: n.host, Limits: n.cfg.moduleLimits()}
	m, err := r.Receive(ctx, namespace, name, body)
	if invalid, ok := errors.AsType[*upload.InvalidError](err); ok {
		return m, submit.Refuse(wire.CodeInvalidModule, "%v", invalid)
	}
	if errors.Is(err, host.ErrClosed) || errors.Is(err, host.ErrBusy) {
		return m, fmt.Errorf("%w: %w", api.ErrBusy, err)
	}
	return m, err
}
