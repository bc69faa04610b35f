package cluster

import (
	"errors"
	"testing"
)

// TestConfirmTerm_refusesAnOldTerm asks for a term after another server has led in a newer
// one. All servers answer heartbeats.
func TestConfirmTerm_refusesAnOldTerm(t *testing.T) {
	c := mustCluster(t, 3, Config{})
	old := c.leader()
	before, _ := old.Leadership()
	if err := old.confirmTerm(before.Term); err != nil {
		t.Fatal(err)
	}
	c.transferTo(c.follower())
	if err := old.confirmTerm(before.Term); !errors.Is(err, ErrNotLeader) {
		t.Errorf("the old leader confirms itself: %v", err)
	}
	after := c.leader()
	if now, _ := after.Leadership(); after.confirmTerm(now.Term) != nil {
		t.Error("the new leader is refused")
	}
}
