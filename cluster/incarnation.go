package cluster

import (
	"fmt"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/raftstore"
)

// A server can keep its node id after it has lost its disk, but it must not
// keep its vote. Before the loss it may have voted and acknowledged entries. So
// each data directory has its own incarnation, and Raft's configuration
// identifies a server by its node id and its incarnation. To Raft, a server
// with a new disk is a new server.
//
// A server without a log is not admitted: it refuses all Raft connections, so
// it neither votes nor acknowledges entries. It is admitted when it writes the
// first configuration of a new cluster, or when the leader has replaced its old
// incarnation by the new one. DESIGN.md explains why this is enough.

// incarnationMark separates the node id from the incarnation. Node ids cannot
// contain it.
const incarnationMark = "~"

// memberID returns the id of a server in Raft's configuration.
func memberID(node, incarnation string) raft.ServerID {
	return raft.ServerID(node + incarnationMark + incarnation)
}

// nodeOf returns the node id of a server in Raft's configuration.
func nodeOf(id raft.ServerID) string {
	node, _, _ := strings.Cut(string(id), incarnationMark)
	return node
}

// identify determines the id under which this data directory takes part in
// Raft.
func (n *Node) identify() error {
	old, err := raft.HasExistingState(n.logs, n.disk, n.snapshots)
	if err != nil {
		return fmt.Errorf("check for a log: %w", err)
	}
	var logged *string
	if old && n.cfg.Folder.Cluster() == (peer.ClusterID{}) { // the log exists, but the identity file was lost
		conf, err := storedConfiguration(n.logs, n.snapshots)
		if err != nil {
			return err
		}
		for _, s := range conf.Servers {
			if nodeOf(s.ID) == n.ID() {
				_, own, _ := strings.Cut(string(s.ID), incarnationMark)
				logged = &own
			}
		}
	}
	if err := n.cfg.Folder.Incarnate(old, logged); err != nil {
		return err
	}
	n.admitted.Store(old)
	n.id = memberID(n.ID(), n.cfg.Folder.Incarnation())
	if old {
		n.logLastEntry()
	}
	return nil
}

// logLastEntry logs the index and term of the newest entry. Operators compare
// the servers by it when they recover a lost majority.
func (n *Node) logLastEntry() {
	if term, index, err := raftstore.NewestEntry(n.logs, n.snapshots); err == nil { // Raft reports errors when it starts
		n.log.Info("opened the log", "term", term, "index", index)
	}
}
