package cluster

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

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

// Several servers create a cluster in two steps. First, each tells the others
// which servers it knows. A server with --bootstrap-expect N that knows N
// servers fixes this set and stores it. The other servers fix the first set
// that they receive and belong to. Second, once all servers of a set have fixed
// it, each writes it as the first configuration of its log. A server fixes only
// one set in its life, so the servers can never create two clusters.
//
// A server that knows of an existing cluster takes no part in this. It fixes no
// set, confirms none to the others, and writes no first configuration.

// bootstrapMessage is exchanged between a server without a cluster and other
// servers.
type bootstrapMessage struct {
	Self   folder.BootstrapServer   `json:"self"`
	Expect int                      `json:"expect"` // 0 to accept the number that the others expect
	Known  []folder.BootstrapServer `json:"known"`
	// Fixed identifies the set in Known once it is fixed. It becomes the
	// cluster's id.
	Fixed string `json:"fixed,omitempty"`
	// Member is the id of the cluster to which the server already belongs.
	Member string `json:"member,omitempty"`
}

// bootstrapper holds what a server without a cluster knows about the others.
type bootstrapper struct {
	store func(set []folder.BootstrapServer) error // stores a fixed set; called before other servers can learn of it

	searched atomic.Bool // this server has asked all its addresses for an existing cluster
	existing atomic.Bool // this server knows of an existing cluster; never reset

	mu     sync.Mutex
	self   folder.BootstrapServer
	expect int
	known  map[string]folder.BootstrapServer // servers that have contacted this one themselves, by id
	fixed  string
	others []string // addresses learned from other servers
}

func (n *Node) bootstrapSelf() folder.BootstrapServer {
	return folder.BootstrapServer{ID: n.ID(), Addr: n.cfg.RaftAddr, Incarnation: n.cfg.Folder.Incarnation()}
}

func (n *Node) newBootstrapper() *bootstrapper {
	self := n.bootstrapSelf()
	g := &bootstrapper{self: self, expect: n.cfg.BootstrapExpect,
		known: map[string]folder.BootstrapServer{self.ID: self}, store: n.cfg.Folder.SaveBootstrapServers}
	g.existing.Store(n.cfg.Folder.WasMember())
	if set := n.cfg.Folder.BootstrapServers(); len(set) > 0 {
		for _, f := range set {
			g.known[f.ID] = f
		}
		g.fixed = fixedName(set)
	}
	return g
}

// message returns the message that this server sends to the others.
func (g *bootstrapper) message() bootstrapMessage {
	g.mu.Lock()
	defer g.mu.Unlock()
	return bootstrapMessage{Self: g.self, Expect: g.expect, Known: g.set(), Fixed: g.fixed}
}

// set returns the known servers, sorted. The caller holds g.mu.
func (g *bootstrapper) set() []folder.BootstrapServer {
	list := slices.AppendSeq(make([]folder.BootstrapServer, 0, len(g.known)), maps.Values(g.known))
	sortBy(list, func(f folder.BootstrapServer) string { return f.ID })
	return list
}

// merge processes another server's message, and fixes a set if it is complete.
// An error means that the operator must act before the servers can create a
// cluster.
func (g *bootstrapper) merge(o bootstrapMessage) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if o.Self == g.self {
		return nil // --join also names this server
	}
	if g.existing.Load() {
		return nil
	}
	if o.Expect != 0 && g.expect != 0 && o.Expect != g.expect {
		return fmt.Errorf("server %q has --bootstrap-expect %d, but this one has %d: set the same number on all servers", o.Self.ID, o.Expect, g.expect)
	}
	if g.fixed != "" {
		return g.checkConflict(o)
	}
	if o.Fixed != "" {
		if !slices.Contains(o.Known, g.self) {
			return nil // this server joins their cluster later
		}
		return g.fix(o.Known)
	}
	for _, f := range o.Known { // learn only the addresses: a server counts once it has contacted this one itself
		if !slices.Contains(g.others, f.Addr) {
			g.others = append(g.others, f.Addr)
		}
	}
	if old, ok := g.known[o.Self.ID]; ok && old.Addr != o.Self.Addr {
		return fmt.Errorf("two servers have the node id %q: %s and %s. Set another --node-id on one of them", o.Self.ID, old.Addr, o.Self.Addr)
	}
	g.known[o.Self.ID] = o.Self
	if len(g.known) == g.expect {
		return g.fix(g.set())
	}
	return nil
}

// checkConflict returns an error if the other server makes the fixed set
// impossible. The caller holds g.mu.
func (g *bootstrapper) checkConflict(o bootstrapMessage) error {
	mine, ok := g.known[o.Self.ID]
	switch {
	case !ok:
		return nil // it joins later
	case mine.Incarnation != o.Self.Incarnation:
		return fmt.Errorf("server %q lost its data directory while the cluster was created: empty the data directories of all %d servers and start them again",
			o.Self.ID, len(g.known))
	case o.Fixed != "" && o.Fixed != g.fixed:
		return fmt.Errorf("server %q has already agreed to create a cluster with other servers: "+
			"set --bootstrap-expect to the number of servers, empty their data directories and start them again", o.Self.ID)
	}
	return nil
}

// fixAlone fixes the set that contains only this server, unless it has fixed a
// set or knows of an existing cluster.
func (g *bootstrapper) fixAlone() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.fixed != "" || g.existing.Load() {
		return nil
	}
	return g.fix([]folder.BootstrapServer{g.self})
}

// fix stores a set permanently. The caller holds g.mu.
func (g *bootstrapper) fix(set []folder.BootstrapServer) error {
	if err := g.store(set); err != nil {
		return err
	}
	clear(g.known)
	for _, f := range set {
		g.known[f.ID] = f
	}
	g.fixed = fixedName(set)
	return nil
}

// fixedName returns a hash of the set, which becomes the cluster's id.
func fixedName(set []folder.BootstrapServer) string {
	var text strings.Builder
	for _, f := range set {
		fmt.Fprintf(&text, "%s %s %s\n", f.ID, f.Addr, f.Incarnation)
	}
	sum := sha256.Sum256([]byte(text.String()))
	return hex.EncodeToString(sum[:16])
}

// addresses returns the addresses of all other servers that this one has heard
// of.
func (g *bootstrapper) addresses() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	list := slices.Clone(g.others)
	for _, f := range g.known {
		if f.ID != g.self.ID {
			list = append(list, f.Addr)
		}
	}
	return list
}

// invite adds the address of a server that belongs to a cluster.
func (g *bootstrapper) invite(addr string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !slices.Contains(g.others, addr) {
		g.others = append(g.others, addr)
	}
}

func sortBy[T any](list []T, key func(T) string) {
	slices.SortFunc(list, func(a, b T) int { return strings.Compare(key(a), key(b)) })
}
