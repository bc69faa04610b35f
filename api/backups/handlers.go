// Package backups serves the endpoints that back up and restore a cluster.
package backups

import (
	"context"
	"io"
	"time"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Position says where an interrupted download of a backup continues.
type Position struct {
	After string    // digest of the last complete blob; empty for a new backup
	Since time.Time // start of the first download
}

// Backend backs up and restores the cluster.
type Backend interface {
	// WriteBackup writes a backup. It contains everything that was acknowledged
	// before the call. A continuation leaves out the blobs that the client has.
	WriteBackup(ctx context.Context, w io.Writer, from Position) error
	// CheckRestore returns an error if the cluster cannot restore the backup.
	// Otherwise it returns those of the given blobs that the node lacks.
	CheckRestore(ctx context.Context, c *wire.RestoreCheck) (missing []string, err error)
	// PutRestored stores a blob of a backup on a majority of the servers.
	PutRestored(ctx context.Context, digest string, body io.Reader) error
	// Restore replaces the state of the whole cluster.
	Restore(ctx context.Context, r *wire.Restore) error
}

// Handlers serves the endpoints.
type Handlers struct {
	backend   Backend
	submitter *submit.Submitter
	maxModule int64 // in bytes
}

// New returns the handlers of a node. maxModule is the limit of a module, in bytes.
func New(backend Backend, submitter *submit.Submitter, maxModule int64) *Handlers {
	return &Handlers{backend, submitter, maxModule}
}
