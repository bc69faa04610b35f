package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/raftstore"
)

// compactRetry is the pause after a failed snapshot.
const compactRetry = time.Second

// finalSnapshot is the number of log bytes since the last snapshot from which a
// closing node takes another one. A restart reads fewer bytes quickly.
const finalSnapshot = 256 << 10

// compactor takes a snapshot whenever the log has grown enough. This limits the
// log that a restart must read, and the disk space.
type compactor struct {
	raft      *raft.Raft
	logs      *raftstore.Log
	snapshots *raftstore.Snapshots
	log       *slog.Logger

	snapshotBytes int64 // see Config.SnapshotBytes
	trailingBytes int64 // see Config.TrailingBytes
}

// run takes the snapshots until ctx ends.
func (c *compactor) run(ctx context.Context) {
	for {
		select {
		case <-c.logs.Grown():
		case <-ctx.Done():
			return
		}
		if err := c.snapshot(c.snapshotBytes); err != nil {
			c.log.Warn("failed to create a snapshot", "error", err)
			select {
			case <-time.After(compactRetry):
			case <-ctx.Done():
				return
			}
		}
	}
}

// snapshot takes a snapshot if the log has grown by at least this number of
// bytes since the last one.
func (c *compactor) snapshot(grown int64) error {
	meta, _ := c.snapshots.Newest()
	if c.logs.BytesAfter(meta.Index) < grown {
		return nil
	}
	last, err := c.logs.LastIndex()
	if err != nil {
		return err
	}
	conf := c.raft.ReloadableConfig()
	conf.TrailingLogs = c.logs.Trailing(last, c.trailingBytes)
	if err := c.raft.ReloadConfig(conf); err != nil {
		return fmt.Errorf("set trailing logs: %w", err)
	}
	if err := c.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return err
	}
	return nil
}
