package cluster

import (
	"errors"

	"github.com/hashicorp/raft"
)

// Complete returns an error until this server votes and has everything that was acknowledged when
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
				n.complete.Store(true)
				return
			}
		}
		n.rest(joinPause)
	}
}

// hasFinalSuffrage reports whether this server votes, or is not needed as a voter.
func (n *Node) hasFinalSuffrage() bool {
	s, ok := n.find(n.ID())
	return ok && s.ID == n.id && (s.Suffrage == raft.Voter || !n.mayVote(n.ID()))
}
