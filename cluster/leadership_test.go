package cluster

import (
	"errors"
	"slices"
	"testing"
)

// TestConfirmTerm_refusesAnOldTerm asks for a term after another server has led in a newer
// one. All servers answer heartbeats.
func TestConfirmTerm_refusesAnOldTerm(t *testing.T) {
	c := mustCluster(t, 3, Config{})
	// A busy machine can exceed readLimit, or change the leader.
	confirmed := func(what string) (lead *server, term uint64) {
		eventually(t, what, func() bool {
			lead = c.leader()
			l, _ := lead.Leadership()
			term = l.Term
			return lead.confirmTerm(term) == nil
		})
		return lead, term
	}
	old, before := confirmed("the leader is confirmed")
	c.transferTo(c[(slices.Index(c, old)+1)%len(c)])
	if err := old.confirmTerm(before); !errors.Is(err, ErrNotLeader) {
		t.Errorf("the old leader confirms itself: %v", err)
	}
	confirmed("the new leader is confirmed")
}
