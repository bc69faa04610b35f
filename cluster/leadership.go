package cluster

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// Leadership describes the current leader, as far as this node knows.
type Leadership struct {
	Term uint64
	// Self reports that this node leads. It has applied all entries from before
	// Term and may propose. Its clock sets the time of new entries.
	Self bool
	// ID and Addr are the leader's id and Raft address. They are empty if no
	// leader is known.
	ID, Addr string
	// LostAt is the time when the last known leader was lost. It is zero while there is one, and before the first.
	LostAt time.Time
}

// leadershipFunc is [Node.Leadership], for the parts of a node that follow it.
type leadershipFunc func() (Leadership, <-chan struct{})

// Leadership returns the current leadership, and a channel that is closed when
// it changes.
func (n *Node) Leadership() (Leadership, <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leadership, n.changed
}

func (n *Node) publish(l Leadership) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case n.ctx.Err() != nil:
		l = Leadership{}
	case l.ID == "" && n.leadership.ID != "":
		l.LostAt = time.Now()
	case l.ID == "":
		l.LostAt = n.leadership.LostAt
	}
	if l == n.leadership {
		return
	}
	n.leadership = l
	n.redirect(l)
	close(n.changed)
	n.changed = make(chan struct{})
}

// watchLeadership follows the changes of leadership that Raft reports.
func (n *Node) watchLeadership() {
	seen := make(chan raft.Observation, 16)
	observer := raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	n.raft.RegisterObserver(observer)
	defer n.raft.DeregisterObserver(observer)
	n.follow()
	for {
		select {
		case won := <-n.notify:
			if won {
				n.lead()
			} else {
				n.proposer.close()
				n.follow()
			}
		case <-seen: // a full channel drops observations, but those that remain have the same effect
			if l, _ := n.Leadership(); !l.Self {
				n.follow()
			}
		case <-n.ctx.Done():
			n.proposer.close()
			return
		}
	}
}

// follow publishes that another node leads, or that there is no leader.
func (n *Node) follow() {
	addr, id := n.raft.LeaderWithID()
	if id == n.id { // lead publishes this node's own leadership once it is ready
		addr, id = "", ""
	}
	n.publish(Leadership{Term: n.raft.CurrentTerm(), ID: nodeOf(id), Addr: string(addr)})
}

// readyPoll is the interval at which a new leader checks whether its first
// entry is committed. This takes about as long as one write.
const readyPoll = 200 * time.Microsecond

// lead publishes this node's leadership after a won election. Before that, an
// entry of the new term must be committed, which also commits all earlier ones,
// and all of them must be applied.
func (n *Node) lead() {
	term := n.raft.CurrentTerm()
	ticker := time.NewTicker(readyPoll)
	defer ticker.Stop()
	for !n.committedIn(term) {
		select {
		case <-ticker.C:
			if n.raft.State() != raft.Leader || n.raft.CurrentTerm() != term {
				return
			}
		case <-n.ctx.Done():
			return
		}
	}
	if !n.caughtUp(n.ctx, term) || !n.passRestored() {
		return
	}
	if n.wrong.Load() { // rebuildFrom triggers lead again if no other server can lead
		n.work.Go(n.stepAside)
		return
	}
	n.timekeeper.start(n.ctx, n.state.Time())
	if n.raft.State() != raft.Leader || n.raft.CurrentTerm() != term {
		return
	}
	n.proposer.open(term)
	n.publish(Leadership{Term: term, Self: true, ID: n.ID(), Addr: n.cfg.RaftAddr})
	n.log.Info("this node is the leader", "term", term)
}

// committedIn reports whether an entry of this term is committed.
func (n *Node) committedIn(term uint64) bool {
	commit := n.raft.CommitIndex()
	if commit == 0 {
		return false
	}
	var l raft.Log
	return n.logs.GetLog(commit, &l) == nil && l.Term == term
}

// caughtUpPoll is the interval at which a new leader checks whether it still
// leads while it applies a long log.
const caughtUpPoll = 50 * time.Millisecond

// caughtUp waits until all entries committed so far are applied. It returns
// false if the leadership is lost before that.
func (n *Node) caughtUp(ctx context.Context, term uint64) bool {
	index, err := n.logs.LastCommand(n.raft.CommitIndex(), n.state.AppliedIndex())
	for err == nil {
		wait, cancel := context.WithTimeout(ctx, caughtUpPoll)
		waited := n.applied.wait(wait, index)
		cancel()
		if waited == nil {
			return true
		}
		if ctx.Err() != nil || n.raft.State() != raft.Leader || n.raft.CurrentTerm() != term {
			return false
		}
	}
	n.log.Error("failed to read the log", "error", err)
	return false
}

// passRestored appends empty entries to the log until it is as long as the
// state. A received snapshot may be newer than its index. After a
// manual recovery, a server may lead with such a snapshot but without the
// entries behind it. New commands must not get the indexes of those entries,
// because the state machine would skip them.
func (n *Node) passRestored() bool {
	for n.raft.LastIndex() < n.state.AppliedIndex() {
		if err := n.raft.Barrier(0).Error(); err != nil {
			return false
		}
	}
	return true
}

// confirmTerm returns nil if no server has led in a newer term before the call. For this,
// it asks the other voters for their terms. Raft's VerifyLeader would not be enough: it
// also counts late answers to older heartbeats. After a pause of the process or of the
// network, an old leader would find them and confirm itself.
func (n *Node) confirmTerm(term uint64) error {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.scaled(readLimit))
	defer cancel()
	voters, asked, agreed := 0, 0, 0
	servers := n.servers()
	answers := make(chan error, len(servers))
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == n.id {
			agreed++
			continue
		}
		asked++
		n.work.Go(func() { answers <- n.askTerm(ctx, s, term) })
	}
	var last error
	for agreed <= voters/2 {
		if asked == 0 {
			return fmt.Errorf("%w: no majority confirms it: %w", ErrNotLeader, last)
		}
		asked--
		if err := <-answers; err != nil {
			last = err
		} else {
			agreed++
		}
	}
	if n.raft.State() != raft.Leader || n.raft.CurrentTerm() != term { // it has counted itself, and may have voted since
		return ErrNotLeader
	}
	return nil
}

// askTerm returns nil if a voter has not voted in a newer term.
func (n *Node) askTerm(ctx context.Context, s raft.Server, term uint64) error {
	b, err := n.cfg.Net.Call(ctx, string(s.Address), callTerm, nil)
	if err != nil {
		return err
	}
	newest, size := binary.Uvarint(b)
	switch {
	case size <= 0:
		return errWire
	case string(b[size:]) != string(s.ID): // it has lost its disk, and with it its vote
		return fmt.Errorf("server %q has the address of %q", b[size:], s.ID)
	case newest > term:
		return fmt.Errorf("server %q is in term %d", s.ID, newest)
	}
	return nil
}

// serveTerm returns this server's term and id. A server enters a newer term before it votes
// in it.
func (n *Node) serveTerm(context.Context, []byte) ([]byte, error) {
	return append(binary.AppendUvarint(nil, n.raft.CurrentTerm()), n.id...), nil
}
