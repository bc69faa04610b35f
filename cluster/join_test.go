package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
)

// TestAdmission_replacedDiskNeedsNoNodeID replaces the disk of a server whose
// id is random.
func TestAdmission_replacedDiskNeedsNoNodeID(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 2, Config{})
	s := mustStart(t, t.TempDir(), Config{Join: []string{c[0].addr}})
	c = append(c, s)
	c.waitVoters(3)
	c[0].mustPropose("x")
	old := s.ID()
	s.wipe()
	s.mustRestart()
	eventually(t, "the replaced server votes", func() bool {
		if err := s.Err(); err != nil {
			t.Fatal(err)
		}
		m, ok := c.leader().find(s.ID())
		return ok && m == s.server(raft.Voter)
	})
	if _, ok := c.leader().find(old); ok {
		t.Errorf("%s is still a member", old)
	}
	if got := c.same(); len(got) != 1 {
		t.Fatalf("commands: %q", got)
	}
}

// TestAdmission_claimedAddressRemovesNobody lets an empty server advertise the
// address of a member that does not answer at the moment.
func TestAdmission_claimedAddressRemovesNobody(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, Config{})
	c[2].crash()
	other := mustStart(t, t.TempDir(), Config{Join: []string{c[0].addr}, RaftAddr: c[2].addr})
	other.mustWait(`belongs to server \"n2\"`, "--advertise-raft")
	if _, ok := c.leader().find("n2"); !ok {
		t.Fatal("the member was removed")
	}
}

func TestWatchMembership_warnsIfTheLeaderCannotConnect(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 1, Config{})
	const wrong = "127.0.0.1:4"
	s := mustStart(t, t.TempDir(), Config{Join: []string{c[0].addr}, RaftAddr: wrong})
	eventually(t, "the server warns", func() bool { return s.warnings.has("raft_addr="+wrong, "--advertise-raft") })
}

// unanswered is a change that Raft answers only when the channel is closed.
type unanswered chan struct{}

func (u unanswered) Error() error { <-u; return nil }

func TestAwaitChange_endsWithTheNode(t *testing.T) {
	s := mustStart(t, t.TempDir(), Config{})
	n, change := s.Node, make(unanswered)
	defer close(change)
	s.crash()
	if err := n.awaitChange(change); err == nil {
		t.Error("an unanswered change counts as done")
	}
}
