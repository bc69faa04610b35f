package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// diskLimit is the time limit for a write to the log. Raft's heartbeats do not
// need the disk, so without this limit a leader with a hanging disk would lead
// forever.
const diskLimit = 10 * time.Second

// watchDisk stops the node if its log can no longer be written, so that another
// server can lead.
func (n *Node) watchDisk() {
	slow := false
	for n.ctx.Err() == nil {
		n.rest(time.Second)
		if was := slow; n.logs.WriteTime() > slowWrite {
			slow = true
			if !was {
				n.log.Warn("the log's disk does not respond", "for", n.logs.WriteTime().Round(time.Second))
			}
		} else {
			slow = false
		}
		if took := n.logs.WriteTime(); took > n.cfg.diskLimit {
			n.fail(fmt.Errorf("the log's disk has not responded for %v", took.Round(time.Second)))
			if err := n.transport.mute(); err != nil {
				n.log.Warn("failed to close Raft's connections", "error", err)
			}
			return
		}
	}
}

// slowWrite is the duration from which a write is reported as a problem.
const slowWrite = 2 * time.Second

// Health returns nil if this node can do its part: it has not failed, and its
// log can be written.
func (n *Node) Health() error {
	if err := n.Err(); err != nil {
		return err
	}
	if n.ctx.Err() != nil {
		return ErrClosed
	}
	if took := n.logs.WriteTime(); took > slowWrite {
		return errors.New("the log's disk does not respond")
	}
	if err := n.terms.Err(); err != nil {
		return err
	}
	if err := n.logs.WriteErr(); err != nil {
		return fmt.Errorf("write log: %w", err)
	}
	return nil
}

// restBytes is the size of the newest log entries that an idle node keeps in
// memory.
const restBytes = 1 << 20

// TrimLog removes all but the newest log entries from memory. If a follower
// needs older ones, they are read from the disk.
func (n *Node) TrimLog() { n.logs.Trim(restBytes) }

// Stats holds figures of the log for metrics.
type Stats struct {
	Term, Committed, Applied, Durable uint64
	First                             uint64 // index of the first entry in the log
	Queued                            int    // waiting commands
}

// Stats returns the current figures.
func (n *Node) Stats() Stats {
	s := Stats{
		Term: n.raft.CurrentTerm(), Committed: n.raft.CommitIndex(),
		Applied: n.state.AppliedIndex(), Durable: n.state.DurableIndex(),
	}
	if first, err := n.logs.FirstIndex(); err == nil { // Health reports errors
		s.First = first
	}
	n.proposer.mu.Lock()
	s.Queued = n.proposer.queue.count
	n.proposer.mu.Unlock()
	return s
}

// Complete returns an error until the reachable voters know of this server's vote, and it has
// everything that was acknowledged when
// it started. Kubernetes restarts or evicts the next server once this one is ready. Without this
// check, it could remove the last copy of the data while new servers still receive it.
func (n *Node) Complete() error {
	if !n.complete.Load() {
		return errors.New("the server does not have all data yet")
	}
	return nil
}

// watchComplete sets complete, once.
func (n *Node) watchComplete() {
	for n.ctx.Err() == nil {
		if n.hasFinalSuffrage() {
			if _, err := n.ReadIndex(n.ctx); err == nil {
				if n.cfg.CatchUp != nil {
					n.cfg.CatchUp(n.ctx)
				}
				n.complete.Store(true)
				return
			}
		}
		n.rest(joinPause)
	}
}

// hasFinalSuffrage reports whether this server could be elected, or is not needed as a voter. See setStates.
func (n *Node) hasFinalSuffrage() bool {
	s, ok := n.find(n.ID())
	if !ok || s.ID != n.id {
		return false
	}
	if s.Suffrage != raft.Voter {
		return !n.mayVote(n.ID())
	}
	return slices.ContainsFunc(n.Members(n.ctx), func(m Member) bool { return m.ID == n.ID() && m.Voter })
}
