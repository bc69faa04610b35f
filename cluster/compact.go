package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// compactRetry is the pause after a failed snapshot.
const compactRetry = time.Second

// finalSnapshot is the number of log bytes since the last snapshot from which a
// closing node takes another one. A restart reads fewer bytes quickly.
const finalSnapshot = 256 << 10

// compact takes a snapshot whenever the log has grown enough. This limits the
// log that a restart must read, and the disk space.
func (n *Node) compact() {
	for {
		select {
		case <-n.logs.Grown():
		case <-n.ctx.Done():
			return
		}
		if err := n.snapshot(n.cfg.SnapshotBytes); err != nil {
			n.log.Warn("failed to create a snapshot", "error", err)
			select {
			case <-time.After(compactRetry):
			case <-n.ctx.Done():
				return
			}
		}
	}
}

// snapshot takes a snapshot if the log has grown by at least this number of
// bytes since the last one.
func (n *Node) snapshot(grown int64) error {
	meta, _ := n.snapshots.Newest()
	if n.logs.BytesAfter(meta.Index) < grown {
		return nil
	}
	last, err := n.logs.LastIndex()
	if err != nil {
		return err
	}
	conf := n.raft.ReloadableConfig()
	conf.TrailingLogs = n.logs.Trailing(last, n.cfg.TrailingBytes)
	if err := n.raft.ReloadConfig(conf); err != nil {
		return fmt.Errorf("set trailing logs: %w", err)
	}
	if err := n.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return err
	}
	return nil
}
