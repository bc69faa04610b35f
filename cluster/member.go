package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/peer"
)

// Member is a server of the cluster.
type Member struct {
	ID       string      `json:"id"`
	State    MemberState `json:"state"`
	Voter    bool        `json:"voter"`
	Role     string      `json:"role"`
	RaftAddr string      `json:"raft_addr"`
	HTTPAddr string      `json:"http_addr"`
	Version  uint32      `json:"version"` // newest machine version that it supports
	Applied  uint64      `json:"applied"` // its newest applied entry
	// Incarnation identifies the contents of its data directory.
	Incarnation string `json:"incarnation,omitempty"`
	Problem     string `json:"problem,omitempty"`
	Program     string `json:"program,omitempty"` // version of its program
	Usage       Usage  `json:"usage,omitzero"`
	// VotesFor lists the servers that it could elect: the voters of its own configuration.
	VotesFor []raft.ServerID `json:"votes_for,omitempty"`
}

// Usage describes how busy a server's machine is. Zero fields are unknown.
type Usage struct {
	CPUPercent  float64 `json:"cpu_percent,omitempty"` // of all processors together
	MemoryBytes int64   `json:"memory_bytes,omitempty"`
	DiskFree    int64   `json:"disk_free,omitempty"` // of the data directory
	DiskTotal   int64   `json:"disk_total,omitempty"`
	HeapBytes   int64   `json:"heap_bytes,omitempty"`
	HeapLimit   int64   `json:"heap_limit,omitempty"` // from which the server refuses new work
}

// MemberState is the state of a member as seen from the node that was asked.
type MemberState string

// States of a member.
const (
	MemberLeader      MemberState = "leader"
	MemberFollower    MemberState = "follower"
	MemberJoining     MemberState = "joining"     // has no vote yet
	MemberUnreachable MemberState = "unreachable" // did not answer; other fields have their last known values
)

// memberLimit is the time for a member to answer.
const memberLimit = 300 * time.Millisecond

// Members returns the servers of the cluster, ordered by id. It asks each
// server for its current values.
func (n *Node) Members(ctx context.Context) []Member {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.scaled(memberLimit))
	defer cancel()
	leader, _ := n.Leadership()
	servers := n.servers()
	if len(servers) == 0 { // this server waits for a cluster
		m := n.self()
		m.State = MemberJoining
		return []Member{m}
	}
	answers := make([]chan Member, len(servers))
	for i, s := range servers {
		answers[i] = make(chan Member, 1)
		if s.ID == n.id {
			answers[i] <- n.self()
			continue
		}
		n.cfg.Net.Go(func() { answers[i] <- n.whois(ctx, s) })
	}
	list := make([]Member, len(servers))
	for i, s := range servers {
		list[i] = <-answers[i]
		list[i].ID, list[i].RaftAddr, list[i].Voter = nodeOf(s.ID), string(s.Address), s.Suffrage == raft.Voter
	}
	setStates(list, leader.ID)
	sortBy(list, func(m Member) string { return m.ID })
	return list
}

// setStates gives a state to the members that have answered. A new voter is still joining while another voter
// does not know of its vote: hashicorp/raft would not elect it there, so the cluster cannot yet lose a third server.
func setStates(list []Member, leader string) {
	electors := slices.DeleteFunc(slices.Clone(list), func(m Member) bool { return !m.Voter || m.State != "" || len(m.VotesFor) == 0 })
	for i := range list {
		m := &list[i]
		unaware := func(e Member) bool { return !slices.Contains(e.VotesFor, memberID(m.ID, m.Incarnation)) }
		switch {
		case m.State != "":
		case m.ID == leader:
			m.State = MemberLeader
		case m.Voter && !slices.ContainsFunc(electors, unaware):
			m.State = MemberFollower
		default:
			m.State, m.Voter = MemberJoining, false
		}
	}
}

// self returns this node's own values.
func (n *Node) self() Member {
	var usage Usage
	if n.cfg.Usage != nil {
		usage = n.cfg.Usage()
	}
	var voters []raft.ServerID
	for _, s := range n.servers() {
		if s.Suffrage == raft.Voter {
			voters = append(voters, s.ID)
		}
	}
	return Member{
		Usage: usage, VotesFor: voters,
		ID: n.ID(), Incarnation: n.cfg.Folder.Incarnation(), Role: n.cfg.Role, RaftAddr: n.cfg.RaftAddr, HTTPAddr: n.cfg.HTTPAddr,
		Version: n.cfg.Version, Program: n.cfg.Program, Applied: n.state.AppliedIndex(), Problem: n.problem(),
	}
}

func (n *Node) serveWhoami(context.Context, []byte) ([]byte, error) { return json.Marshal(n.self()) }

// whois asks a member for its values. If it does not answer, the last known
// ones are returned.
func (n *Node) whois(ctx context.Context, s raft.Server) Member {
	m, err := ask[Member](ctx, n, string(s.Address), callWhoami, nil)
	if err == nil && m.ID != nodeOf(s.ID) {
		err = fmt.Errorf("the address of %[2]q belongs to node %[1]q", m.ID, nodeOf(s.ID))
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if err == nil {
		if memberID(m.ID, m.Incarnation) != s.ID { // it has a new data directory
			m.State = MemberJoining
		}
		n.known[m.ID] = m
		return m
	}
	m = n.known[nodeOf(s.ID)]
	m.State = MemberUnreachable
	return m
}

// Remove removes a server from the cluster permanently. A leader that removes
// itself first transfers the leadership.
func (n *Node) Remove(ctx context.Context, id string) error {
	_, err := throughLeader[string, struct{}](ctx, n, callRemove, id, n.expel)
	return err
}

// Transfer transfers the leadership to another server. If id is empty, the
// leader chooses one.
func (n *Node) Transfer(ctx context.Context, id string) error {
	_, err := throughLeader[string, struct{}](ctx, n, callTransfer, id, n.transfer)
	return err
}

// throughLeader executes a request on the leader, which may be this or another
// node. It waits for a leader until ctx ends.
func throughLeader[Q, A any](ctx context.Context, n *Node, method string, q Q, here func(context.Context, Q) (A, error)) (A, error) {
	for {
		var a A
		err := ErrNotLeader
		l, changed := n.Leadership()
		switch {
		case l.Self:
			a, err = here(ctx, q)
		case l.Addr != "":
			a, err = ask[A](ctx, n, l.Addr, method, q)
		}
		if !errors.Is(err, ErrNotLeader) {
			return a, err
		}
		if err := n.waitLeader(ctx, changed); err != nil {
			return a, err
		}
	}
}

// changeLimit is the time limit for a configuration change.
const changeLimit = 10 * time.Second

// refuse returns an error that reaches the calling node unchanged.
func refuse(format string, args ...any) error {
	return &peer.Error{Code: codeRefused, Message: fmt.Sprintf(format, args...)}
}

// find returns the member with a node id, whatever its incarnation.
func (n *Node) find(id string) (raft.Server, bool) {
	for _, s := range n.servers() {
		if nodeOf(s.ID) == id {
			return s, true
		}
	}
	return raft.Server{}, false
}

// expel removes a server. Only the leader can do this.
func (n *Node) expel(ctx context.Context, id string) (struct{}, error) {
	if l, _ := n.Leadership(); !l.Self {
		return struct{}{}, ErrNotLeader
	}
	s, ok := n.find(id)
	switch {
	case !ok:
		return struct{}{}, refuse("no server %q in the cluster", id)
	case s.ID == n.id && len(n.servers()) == 1:
		return struct{}{}, refuse("%q is the only server", id)
	case s.ID == n.id: // the caller retries with the next leader
		if _, err := n.transfer(ctx, ""); err != nil {
			return struct{}{}, err
		}
		return struct{}{}, ErrNotLeader
	}
	return struct{}{}, n.awaitChange(n.raft.RemoveServer(s.ID, 0, changeLimit))
}

// changeError converts the error of a configuration change, like proposalError.
func changeError(err error) error {
	if err == nil {
		return nil
	}
	return proposalError(err)
}

// transfer transfers the leadership. Only the leader can do this.
func (n *Node) transfer(_ context.Context, id string) (struct{}, error) {
	if l, _ := n.Leadership(); !l.Self {
		return struct{}{}, ErrNotLeader
	}
	if id == n.ID() {
		return struct{}{}, nil
	}
	future := n.raft.LeadershipTransfer
	if id != "" {
		s, ok := n.find(id)
		if !ok || s.Suffrage != raft.Voter {
			return struct{}{}, refuse("%q is not a voting server of the cluster", id)
		}
		future = func() raft.Future { return n.raft.LeadershipTransferToServer(s.ID, s.Address) }
	}
	if err := future().Error(); err != nil {
		return struct{}{}, refuse("transfer leadership: %v", err)
	}
	return struct{}{}, nil
}

// handOver transfers the leadership to another voter before this node stops.
func (n *Node) handOver() {
	if n.raft.State() != raft.Leader || n.alone() {
		return
	}
	if err := inTime(func() error { return n.raft.LeadershipTransfer().Error() }); err != nil {
		n.log.Info("transfer leadership before shutdown", "error", err)
	}
	n.drainForwarders() // a transfer that has timed out can still succeed
}

// awaitChange waits for a change of the configuration. Raft may never answer one that
// was running at its shutdown, so the wait also ends with the node.
func (n *Node) awaitChange(f raft.Future) error {
	done := make(chan error, 1)
	go receiveChange(f, done)
	select {
	case err := <-done:
		return changeError(err)
	case <-n.ctx.Done():
		return changeError(raft.ErrRaftShutdown)
	}
}

func receiveChange(f raft.Future, done chan<- error) { done <- f.Error() }

// Voters returns the voting servers from the newest configuration. It does not
// contact them.
func (n *Node) Voters() []Member {
	var out []Member
	for _, s := range n.servers() {
		if s.Suffrage == raft.Voter {
			out = append(out, Member{ID: nodeOf(s.ID), RaftAddr: string(s.Address), Voter: true})
		}
	}
	return out
}

// Admit adds a server on behalf of that server. It gets a vote once it has
// caught up and asks for it.
func (n *Node) Admit(ctx context.Context, m Member) error {
	m.Version = n.cfg.Version // the server sends its own version when it asks for a vote
	_, err := throughLeader(ctx, n, callJoin, joinRequest{Member: m}, n.admit)
	return err
}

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
