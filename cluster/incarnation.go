package cluster

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/peer"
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

// memberID returns the id of a server in Raft's configuration. Data directories
// of older versions have no incarnation.
func memberID(node, incarnation string) raft.ServerID {
	if incarnation == "" {
		return raft.ServerID(node)
	}
	return raft.ServerID(node + incarnationMark + incarnation)
}

// nodeOf returns the node id of a server in Raft's configuration.
func nodeOf(id raft.ServerID) string {
	node, _, _ := strings.Cut(string(id), incarnationMark)
	return node
}

// newIncarnation returns 64 random bits in hex.
func newIncarnation() string { return hex.EncodeToString(random(8)) }

// identify determines the id under which this data directory takes part in
// Raft.
func (n *Node) identify() error {
	old, err := raft.HasExistingState(n.logs, n.wal, n.snapshots)
	if err != nil {
		return fmt.Errorf("check for a log: %w", err)
	}
	var logged *string
	if old && n.cfg.Folder.Cluster() == (peer.ClusterID{}) { // the log exists, but the identity file was lost
		conf, err := n.storedConfiguration()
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
	if err := n.cfg.Folder.incarnate(old, logged); err != nil {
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
	if term, index, err := newestEntry(n.logs, n.snapshots); err == nil { // Raft reports errors when it starts
		n.log.Info("opened the log", "term", term, "index", index)
	}
}

// incarnate gives the folder a new incarnation if its log is new or lost. If
// only the identity file was lost, the incarnation comes from the log.
func (f *Folder) incarnate(hasLog bool, logged *string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.id
	switch {
	case hasLog: // the cluster that this server helped to create exists
		next.Founders = nil
		if logged != nil {
			next.Incarnation = *logged
		}
	case len(f.id.Founders) > 0: // restarted while the cluster is being created
	case f.id.Incarnation == "" || f.id.ClusterID != "":
		next.Incarnation = newIncarnation()
	}
	if next.Incarnation == f.id.Incarnation && len(next.Founders) == len(f.id.Founders) {
		return nil
	}
	return f.change(next)
}

// forgetFounders ends the creation of the cluster, because the log exists now.
// If the log is lost later, the folder gets a new incarnation.
func (f *Folder) forgetFounders() error { return f.saveBootstrapServers(nil) }

// wasMember reports whether this server has joined a cluster, or has finished
// creating one.
func (f *Folder) wasMember() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id.ClusterID != "" && len(f.id.Founders) == 0
}

// Incarnation returns the identifier of the folder's contents. An emptied
// folder gets a new one.
func (f *Folder) Incarnation() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id.Incarnation
}

// bootstrapServers returns the set of servers with which this one creates a
// cluster.
func (f *Folder) bootstrapServers() []bootstrapServer {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.id.Founders
}

// saveBootstrapServers stores the set of servers with which this one creates a
// cluster.
func (f *Folder) saveBootstrapServers(set []bootstrapServer) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := f.id
	next.Founders = set
	return f.change(next)
}
