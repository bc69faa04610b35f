package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// freeAddress removes a member with another node id from the address of a new
// server. Without --node-id, a server with a replaced disk has a new id. The
// new server must answer at the address: a member that is silent may still run.
func (n *Node) freeAddress(ctx context.Context, q joinRequest) error {
	servers := n.servers()
	i := slices.IndexFunc(servers, func(s raft.Server) bool { return nodeOf(s.ID) != q.ID && string(s.Address) == q.RaftAddr })
	if i < 0 {
		return nil
	}
	old := servers[i]
	if _, member := n.find(q.ID); member || !q.Fresh || old.ID == n.id || n.answers(ctx, old) {
		return refuse("address %s belongs to server %q: remove it from the cluster first", q.RaftAddr, nodeOf(old.ID))
	}
	if !n.answers(ctx, raft.Server{ID: memberID(q.ID, q.Incarnation), Address: old.Address}) {
		return fmt.Errorf(
			"address %s belongs to server %q, and the leader cannot reach the new server there: check --advertise-raft and the firewall", q.RaftAddr, nodeOf(old.ID))
	}
	n.log.Warn("a new server has the address of a member: removing the member", "id", nodeOf(old.ID), "new_id", q.ID, "raft_addr", q.RaftAddr)
	return n.awaitChange(n.raft.RemoveServer(old.ID, 0, changeLimit))
}

// removeOldServer removes a server whose data directory was lost or replaced.
// To Raft, its new directory is another server, which has no vote in this
// removal.
func (n *Node) removeOldServer(ctx context.Context, old raft.Server, q joinRequest) error {
	if old.ID == n.id || string(old.Address) != q.RaftAddr && n.answers(ctx, old) {
		return refuse("two servers have the node id %q: %s and %s. Set another --node-id on one of them", q.ID, old.Address, q.RaftAddr)
	}
	n.log.Warn("server has a new data directory: removing its old vote before it joins again", "id", q.ID, "raft_addr", q.RaftAddr)
	return n.awaitChange(n.raft.RemoveServer(old.ID, 0, changeLimit))
}

// answers reports whether a server runs with the data directory that is named
// in the configuration.
func (n *Node) answers(ctx context.Context, s raft.Server) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	m, err := ask[Member](ctx, n, string(s.Address), callWhoami, nil)
	return err == nil && memberID(m.ID, m.Incarnation) == s.ID
}
