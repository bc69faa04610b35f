package cluster

import "testing"

// TestAdmission_lostLogVotesAnew uses a server that helped to create the
// cluster and never restarted. It loses its log and its state but not its
// identity, and its old vote must not count.
func TestAdmission_lostLogVotesAnew(t *testing.T) {
	t.Parallel()
	c := mustFound(t, 3)
	c[0].mustPropose("x")
	c.same()
	s := c[1]
	old := s.id
	s.loseData()
	s.mustRestart()
	if s.id == old {
		t.Fatalf("it votes as %s again, without its log", old)
	}
	eventually(t, "the server votes anew", func() bool { return s.hasVote(c) })
	c.same()
}

// TestAskOthers_strangerAtAnAddress replaces a server by one of another
// cluster. The remaining servers must not stop because of it.
func TestAskOthers_strangerAtAnAddress(t *testing.T) {
	c := mustCluster(t, 3, Config{})
	c[0].wipe()
	c[0].cfg.Join = nil
	c[0].mustRestart()
	c[0].waitLead() // a cluster of its own
	for _, s := range c[1:] {
		if err := s.askOthers(); err != nil {
			t.Errorf("%s: %v", s.name, err)
		}
	}
}
