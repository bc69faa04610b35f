package cluster

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/cluster/peer"
)

const (
	bootstrapPause   = 50 * time.Millisecond
	bootstrapTimeout = time.Second
)

// joinOrBootstrap makes a server without a log a member of a cluster. It either
// joins an existing cluster or creates a new one with other servers. While it
// waits, it logs the reason.
func (n *Node) joinOrBootstrap() error {
	g := n.newBootstrapper()
	n.mu.Lock()
	n.bootstrapper = g
	n.mu.Unlock()
	why := NewWarningThrottle()
	for n.ctx.Err() == nil {
		r := joinRound{agreed: map[string]bool{}}
		for _, addr := range n.joinAddresses(g, &r) {
			if err := n.contactServer(addr, g, &r); err != nil || n.admitted.Load() {
				return err
			}
		}
		g.searched.Store(true)
		if n.cfg.BootstrapExpect == 1 && len(r.others) == 0 {
			if err := g.fixAlone(); err != nil {
				return err
			}
		}
		if own := g.message(); !g.existing.Load() && r.agreesOn(own) {
			return n.writeBootstrapEntry(own)
		}
		if why.Due(r.problems()) {
			n.logNoCluster(g, &r)
		}
		n.rest(r.pause())
	}
	return nil
}

// joinRound is one pass over all known servers.
type joinRound struct {
	agreed  map[string]bool // servers that have fixed the same set as this one
	written bool            // another server has written this set as its first entry
	members int             // number of servers that belong to an existing cluster
	others  []string        // entries of --join that may be other servers
	faults  []joinFailure
}

// agreesOn reports whether all servers of this server's set have fixed it.
func (r *joinRound) agreesOn(own bootstrapMessage) bool {
	return own.Fixed != "" && (r.written || len(r.agreed) == len(own.Known)-1)
}

// joinFailure is the error of one server.
type joinFailure struct {
	addr string
	err  error
}

func (r *joinRound) fault(addr string, err error) {
	r.faults = append(r.faults, joinFailure{addr, err})
}

func (r *joinRound) problems() string {
	var text strings.Builder
	for _, f := range r.faults {
		text.WriteString(f.addr + ": " + Brief(f.err) + "\n")
	}
	return text.String()
}

func (r *joinRound) pause() time.Duration {
	if r.members > 0 {
		return joinPause
	}
	return bootstrapPause
}

// contactServer asks a server to add this one, or agrees with it on a new
// cluster.
func (n *Node) contactServer(addr string, g *bootstrapper, r *joinRound) error {
	ctx, cancel := context.WithTimeout(n.ctx, bootstrapTimeout)
	said, err := ask[bootstrapMessage](ctx, n, addr, callBootstrap, g.message())
	cancel()
	if err == nil && said.Member == "" {
		err = g.merge(said)
	}
	if err != nil {
		r.fault(addr, err)
		return nil
	}
	own := g.message()
	switch {
	case said.Self == own.Self:
		r.others = slices.DeleteFunc(r.others, func(a string) bool { return a == addr })
	case said.Member != "" && said.Member == own.Fixed:
		r.written = true
	case said.Member != "":
		g.existing.Store(true)
		r.members++
		if err := n.joinAt(addr); refused(err) {
			return fmt.Errorf("join %s: %w", addr, err)
		} else if err != nil {
			r.fault(addr, err)
		}
	case own.Fixed != "" && said.Fixed == own.Fixed:
		r.agreed[said.Self.ID] = true
	}
	return nil
}

// joinAddresses returns the addresses to contact: those of --join and those
// learned from other servers.
func (n *Node) joinAddresses(g *bootstrapper, r *joinRound) []string {
	list := g.addresses()
	for _, target := range n.cfg.Join {
		ctx, cancel := context.WithTimeout(n.ctx, bootstrapTimeout)
		addr, err := n.resolve(ctx, target)
		cancel()
		if err != nil {
			r.fault(target, err)
			r.others = append(r.others, target)
		} else if addr != n.cfg.RaftAddr {
			list = append(list, addr)
			r.others = append(r.others, addr)
		}
	}
	slices.Sort(list)
	list = slices.Compact(list)
	return slices.DeleteFunc(list, func(a string) bool { return a == n.cfg.RaftAddr })
}

// joinAt asks a server's cluster to add this one. It gets its vote later.
func (n *Node) joinAt(addr string) error {
	ctx, cancel := context.WithTimeout(n.ctx, changeLimit)
	defer cancel()
	answer, err := ask[joinResponse](ctx, n, addr, callJoin, joinRequest{Member: n.self(), Fresh: true})
	if err != nil {
		return err
	}
	if answer.Server != string(n.id) {
		return fmt.Errorf("%w: the leader admitted %q instead of %q", errWire, answer.Server, n.id)
	}
	var cluster peer.ClusterID
	if k, err := hex.Decode(cluster[:], []byte(answer.Cluster)); err != nil || k != len(cluster) {
		return fmt.Errorf("%w: cluster id %q", errWire, answer.Cluster)
	}
	if err := n.adopt(cluster); err != nil {
		return refuse("%v", err)
	}
	if err := n.cfg.Folder.ForgetFounders(); err != nil { // it may have fixed a set before it found this cluster
		return refuse("%v", err)
	}
	n.admitted.Store(true)
	n.log.Info("joined the cluster, receiving its state", "leader", answer.Leader)
	return nil
}

// writeBootstrapEntry writes the first log entry. It is the same on all servers
// that create the cluster.
func (n *Node) writeBootstrapEntry(g bootstrapMessage) error {
	var cluster peer.ClusterID
	if _, err := hex.Decode(cluster[:], []byte(g.Fixed)); err != nil {
		return err
	}
	var conf raft.Configuration
	for _, f := range g.Known {
		conf.Servers = append(conf.Servers, raft.Server{
			ID: memberID(f.ID, f.Incarnation), Address: raft.ServerAddress(f.Addr), Suffrage: raft.Voter,
		})
	}
	if err := n.adopt(cluster); err != nil {
		return err
	}
	if err := n.raft.BootstrapCluster(conf).Error(); err != nil {
		return fmt.Errorf("create cluster: %w", err)
	}
	if err := n.cfg.Folder.ForgetFounders(); err != nil {
		return err
	}
	n.admitted.Store(true)
	n.log.Info("created a cluster", "servers", len(conf.Servers))
	return nil
}

func (n *Node) serveBootstrap(_ context.Context, b []byte) ([]byte, error) {
	var said bootstrapMessage
	if err := json.Unmarshal(b, &said); err != nil {
		return nil, err
	}
	if n.admitted.Load() {
		cluster := n.cfg.Folder.Cluster()
		return json.Marshal(bootstrapMessage{Self: folder.BootstrapServer{ID: n.ID()}, Member: hex.EncodeToString(cluster[:])})
	}
	n.mu.Lock()
	g := n.bootstrapper
	n.mu.Unlock()
	switch {
	case g == nil || !g.searched.Load():
		return nil, refuse("server %q is starting", n.ID())
	case g.existing.Load():
		return nil, refuse("server %q waits for an existing cluster and creates no new one: see its log", n.ID())
	}
	if err := g.merge(said); err != nil {
		return nil, refuse("%v", err)
	}
	return json.Marshal(g.message())
}

// invitation is sent by a leader to a member that does not answer to Raft. So a
// server with an empty data directory finds its cluster without --join.
type invitation struct {
	Addr string `json:"addr"` // Raft address of the leader
}

func (n *Node) serveInvite(_ context.Context, i invitation) (struct{}, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.bootstrapper != nil && !n.admitted.Load() {
		n.bootstrapper.invite(i.Addr)
	}
	return struct{}{}, nil
}

// inviteEvery is the interval at which a leader contacts a member that does not
// answer.
const inviteEvery = time.Second

// inviteLost contacts members that Raft cannot reach.
func (n *Node) inviteLost() {
	lost := make(chan raft.Observation, 16)
	observer := raft.NewObserver(lost, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.FailedHeartbeatObservation)
		return ok
	})
	n.raft.RegisterObserver(observer)
	defer n.raft.DeregisterObserver(observer)
	last := map[raft.ServerID]time.Time{}
	strangers := map[raft.ServerID]*WarningThrottle{}
	for {
		select {
		case o := <-lost:
			failed, ok := o.Data.(raft.FailedHeartbeatObservation)
			if !ok {
				continue
			}
			id := failed.PeerID
			if time.Since(last[id]) < inviteEvery {
				continue
			}
			last[id] = time.Now()
			if s, ok := n.find(nodeOf(id)); !ok || !errors.Is(n.invite(s), peer.ErrOtherCluster) {
				continue
			}
			if strangers[id] == nil {
				strangers[id] = NewWarningThrottle()
			}
			if strangers[id].Due("") {
				n.log.Warn("the server belongs to another cluster now: start it with an empty data directory and --join", "id", nodeOf(id))
			}
		case <-n.ctx.Done():
			return
		}
	}
}

func (n *Node) invite(s raft.Server) error {
	ctx, cancel := context.WithTimeout(n.ctx, bootstrapTimeout)
	defer cancel()
	_, err := ask[struct{}](ctx, n, string(s.Address), callInvite, invitation{Addr: n.cfg.RaftAddr})
	return err
}

// logNoCluster logs why this server has no cluster yet, and how to fix it.
func (n *Node) logNoCluster(g *bootstrapper, r *joinRound) {
	own := g.message()
	var known []string
	for _, f := range own.Known {
		known = append(known, f.ID)
	}
	attrs := []any{"servers", strings.Join(known, ",")}
	text := "waiting for a cluster"
	switch {
	case r.members > 0:
		text = "waiting to be admitted to the cluster"
		attrs = append(attrs, "fix", "if most of its servers have lost their data, see \"Recover a lost majority\" in docs/guides/cluster.md")
	case g.existing.Load():
		text = "waiting for the existing cluster"
		attrs = append(attrs, "fix", "start its servers and list them in --join. To create a new cluster instead, empty the data directory and restart this server")
	case own.Expect == 1:
		text = "waiting for the other servers in --join, which may have a cluster"
		attrs = append(attrs, "others", strings.Join(r.others, ","), "fix", "start their cluster, or remove them from --join to create a cluster alone")
	case own.Expect > 0:
		attrs = append(attrs, "expected", own.Expect)
		text = "waiting for more servers to create a cluster"
	case len(r.faults) == 0:
		attrs = append(attrs, "fix", "set --bootstrap-expect to the number of servers on one of them")
	}
	var problems []string
	for _, f := range r.faults {
		problems = append(problems, f.addr+": "+Brief(f.err)+n.cfg.Explain(n.ctx, f.addr))
	}
	if len(problems) > 0 {
		attrs = append(attrs, "problems", strings.Join(problems, "; "))
	}
	n.log.Warn(text, attrs...) //nolint:sloglint // the text is one of few constants
}
