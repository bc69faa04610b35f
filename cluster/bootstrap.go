package cluster

import (
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/cluster/peer"
)

// bootstrapAlone creates a new cluster with only this node. It does nothing if
// the node has a log, has belonged to a cluster, or was given other servers to
// join.
func (n *Node) bootstrapAlone(conf *raft.Config) error {
	others := slices.ContainsFunc(n.cfg.Join, func(target string) bool { return target != n.cfg.RaftAddr })
	if n.admitted.Load() || n.cfg.Folder.WasMember() || others || n.cfg.BootstrapExpect > 1 {
		return nil
	}
	// the stored set distinguishes an interrupted start from a lost log
	if err := n.cfg.Folder.SaveBootstrapServers([]folder.BootstrapServer{n.bootstrapSelf()}); err != nil {
		return err
	}
	if err := n.adopt(peer.ClusterID(random(len(peer.ClusterID{})))); err != nil {
		return err
	}
	err := raft.BootstrapCluster(conf, n.logs, n.disk, n.snapshots, n.transport,
		raft.Configuration{Servers: []raft.Server{n.server(raft.Voter)}})
	if err != nil {
		return fmt.Errorf("create cluster: %w", err)
	}
	n.admitted.Store(true)
	return n.cfg.Folder.ForgetFounders()
}

// adopt makes this node a member of a cluster. A node without a log may replace
// the cluster id of an earlier attempt that did not create a cluster.
func (n *Node) adopt(id peer.ClusterID) error { return n.cfg.Folder.Adopt(id, !n.admitted.Load()) }

// server returns this node's entry in Raft's configuration.
func (n *Node) server(s raft.ServerSuffrage) raft.Server {
	return raft.Server{ID: n.id, Address: raft.ServerAddress(n.cfg.RaftAddr), Suffrage: s}
}

// electAlone saves a single server the election timeout: it asks its own Raft
// to start an election immediately.
func (n *Node) electAlone() {
	servers := n.servers()
	for _, s := range servers {
		if s.Suffrage == raft.Voter && s.ID != n.id {
			return
		}
	}
	self := raft.ServerAddress(n.cfg.RaftAddr)
	if len(servers) == 0 || n.raft.State() != raft.Follower {
		return
	}
	request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.id), Addr: []byte(self),
	}}
	if err := n.transport.toSelf(request); err != nil {
		n.log.Debug("start an election without other servers", "error", err) // the normal election timeout applies
	}
}

// servers returns the servers in Raft's newest configuration.
func (n *Node) servers() []raft.Server { return n.raft.GetConfiguration().Configuration().Servers }

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // cannot fail
	return b
}
