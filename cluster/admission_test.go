package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/test/testnode"
)

// wipe replaces the data directory of a stopped server by an empty one. The
// server keeps its flags, as with a unit file.
func (s *server) wipe() {
	s.t.Helper()
	if s.Node != nil {
		s.crash()
	}
	s.dir = s.t.TempDir()
}

// mustFound starts servers that all have the same configuration, as with a unit
// file, and waits for a leader.
func mustFound(t *testing.T, count int) servers {
	t.Helper()
	return mustFoundWith(t, count, Config{})
}

func mustFoundWith(t *testing.T, count int, cfg Config) servers {
	t.Helper()
	var c servers
	var addrs []string
	for i := range count {
		s := &server{t: t, dir: t.TempDir(), name: fmt.Sprint("n", i), addr: testnode.FreeAddr(t), cfg: cfg}
		c, addrs = append(c, s), append(addrs, s.addr)
	}
	for _, s := range c {
		s.cfg.Join, s.cfg.BootstrapExpect = addrs, count
		s.mustRestart()
		t.Cleanup(s.stop)
	}
	c.leader()
	return c
}

// hasVote reports whether the leader's configuration has a vote for the
// server's current data directory.
func (s *server) hasVote(c servers) bool {
	m, ok := c.leader().find(s.name)
	return ok && m.Suffrage == raft.Voter && m.ID == s.id
}

// TestAdmission_emptyServerNeverOutvotesData repeats a fault that lost
// acknowledged commands. One server is behind, another one has an empty disk,
// and only the third one has all entries. A restart does not admit the empty one.
func TestAdmission_emptyServerNeverOutvotesData(t *testing.T) {
	t.Parallel()
	c := mustFound(t, 3)
	c[0].mustPropose("first")
	c.same()
	behind, emptied, full := c[2], c[1], c[0]
	behind.crash()
	for i := range 50 {
		emptied.mustPropose(fmt.Sprint("x", i))
	}
	full.crash()
	emptied.wipe()
	behind.mustRestart()
	emptied.mustRestart()
	emptied.mustRefuseRaft(behind)
	emptied.stop() // the files of its first start must not count as a log
	emptied.mustRestart()
	emptied.mustRefuseRaft(behind)
	emptied.mustWait("waiting to be admitted")
	if l, _ := behind.Leadership(); l.Self {
		t.Fatal("the server that is behind leads")
	}
	full.mustRestart()
	c.leader().mustPropose("last")
	if got := c.same(); len(got) != 52 {
		t.Fatalf("%d of 52 commands are left", len(got))
	}
	eventually(t, "the replaced server votes", func() bool { return emptied.hasVote(c) })
}

// mustRefuseRaft sends requests of a candidate and of a leader to a server,
// which must refuse them.
func (s *server) mustRefuseRaft(from *server) {
	s.t.Helper()
	head := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from.id), Addr: []byte(from.addr)}
	target := raft.ServerAddress(s.addr)
	var vote raft.RequestVoteResponse
	if err := from.transport.RequestVote(s.id, target, &raft.RequestVoteRequest{RPCHeader: head, Term: 99, LastLogIndex: 99, LastLogTerm: 99}, &vote); err == nil {
		s.t.Errorf("an empty server answers a candidate: %+v", vote)
	}
	var stored raft.AppendEntriesResponse
	if err := from.transport.AppendEntries(s.id, target, &raft.AppendEntriesRequest{RPCHeader: head, Term: 99}, &stored); err == nil {
		s.t.Errorf("an empty server acknowledges entries: %+v", stored)
	}
}

// TestAdmission_replacedDiskJoinsAgain replaces the disk of each of three
// servers in turn, with unchanged flags. It also covers a second loss during
// the admission.
func TestAdmission_replacedDiskJoinsAgain(t *testing.T) {
	t.Parallel()
	c := mustFound(t, 3)
	cluster := c[0].folder.Cluster()
	for i, s := range c {
		s.mustPropose(fmt.Sprint("before ", i))
		c.same() // like windrow cluster status --wait: see setStates
		s.wipe()
		s.mustRestart()
		if i == 1 { // lose the disk again during the admission
			eventually(t, "the server is admitted", s.admitted.Load)
			s.wipe()
			s.mustRestart()
		}
		if i == 2 { // restart with the data received so far
			eventually(t, "the server is admitted", s.admitted.Load)
			s.crash()
			s.mustRestart()
		}
		eventually(t, "the replaced server votes", func() bool { return s.hasVote(c) })
		if got := s.folder.Cluster(); got != cluster {
			t.Fatalf("it belongs to cluster %x, not %x", got, cluster)
		}
	}
	if got := c.same(); len(got) != 3 {
		t.Fatalf("commands: %q", got)
	}
	if members := c[0].Members(within(t)); len(members) != 3 || members[2].ID != "n2" {
		t.Fatalf("members: %+v", members)
	}
}

func TestMembers_voterIsJoiningUntilTheOthersKnowIt(t *testing.T) {
	a, b, c := memberID("a", "1"), memberID("b", "2"), memberID("c", "1")
	for name, row := range map[string]struct {
		state    MemberState
		votesFor []raft.ServerID // of c
		want     MemberState     // of b
	}{
		"c knows":                 {"", []raft.ServerID{a, b, c}, MemberFollower},
		"c lacks the promotion":   {"", []raft.ServerID{a, c}, MemberJoining},
		"c knows the old disk":    {"", []raft.ServerID{a, memberID("b", "1"), c}, MemberJoining},
		"c has no configuration":  {"", nil, MemberFollower},
		"c does not answer":       {MemberUnreachable, []raft.ServerID{a, c}, MemberFollower},
		"c has lost its disk too": {MemberJoining, []raft.ServerID{a, c}, MemberFollower},
	} {
		list := []Member{
			{ID: "a", Incarnation: "1", Voter: true, VotesFor: []raft.ServerID{a, b, c}},
			{ID: "b", Incarnation: "2", Voter: true, VotesFor: []raft.ServerID{a, b, c}},
			{ID: "c", Incarnation: "1", Voter: true, VotesFor: row.votesFor, State: row.state},
		}
		setStates(list, "a")
		if list[0].State != MemberLeader || list[1].State != row.want || list[1].Voter != (row.want == MemberFollower) || !list[2].Voter {
			t.Errorf("%s: %+v", name, list)
		}
	}
}

// TestAdmission_firstServerNeedsNoJoin replaces a first server that was started
// without --join. The leader must contact it.
func TestAdmission_firstServerNeedsNoJoin(t *testing.T) {
	t.Parallel()
	first := &server{t: t, dir: t.TempDir(), name: "n0", cfg: Config{BootstrapExpect: 3}}
	first.mustRestart()
	t.Cleanup(first.stop)
	c := servers{first}
	for i := range 2 {
		s := &server{t: t, dir: t.TempDir(), name: fmt.Sprint("n", i+1), cfg: Config{Join: []string{first.addr}}}
		s.mustRestart()
		t.Cleanup(s.stop)
		c = append(c, s)
	}
	c.leader().mustPropose("x")
	c.same()
	first.wipe()
	first.mustRestart()
	eventually(t, "the first server votes again", func() bool { return first.hasVote(c) })
	c.same()
	// A fourth server with the same flags joins, too.
	late := &server{t: t, dir: t.TempDir(), name: "n3", cfg: Config{BootstrapExpect: 3, Join: []string{first.addr}}}
	late.mustRestart()
	t.Cleanup(late.stop)
	c = append(c, late)
	eventually(t, "the fourth votes", func() bool { return late.hasVote(c) })
	c.same()
}

// TestAdmission_twoDisksLost checks that one of three servers cannot admit
// others, and that it loses nothing while it waits for the operator.
func TestAdmission_twoDisksLost(t *testing.T) {
	t.Parallel()
	c := mustFound(t, 3)
	c[0].mustPropose("x")
	c.same()
	for _, s := range c[1:] {
		s.wipe()
	}
	for _, s := range c[1:] {
		s.mustRestart()
	}
	eventually(t, "the server that is left leads no longer", func() bool { l, _ := c[0].Leadership(); return !l.Self })
	c[1].mustRefuseRaft(c[0])
	c[2].mustRefuseRaft(c[0])
	eventually(t, "both have answered that they are empty", func() bool {
		return c[0].missing() == "n1 has an empty data directory, n2 has an empty data directory"
	})
	c[0].crash()
	c[0].writePeers(c[0])
	c[0].mustRestart()
	eventually(t, "all vote again", func() bool { return c[1].hasVote(c) && c[2].hasVote(c) })
	c.leader().mustPropose("y")
	if got := c.same(); !slices.Equal(got, []string{"x", "y"}) {
		t.Fatalf("commands: %q", got)
	}
}

// writePeers writes the recovery file with the servers that remain.
func (s *server) writePeers(list ...*server) {
	s.t.Helper()
	var peers []map[string]string
	for _, p := range list {
		peers = append(peers, map[string]string{"id": p.name, "address": p.addr})
	}
	b, err := json.Marshal(peers)
	if err == nil {
		err = os.MkdirAll(filepath.Join(s.dir, "raft"), 0o700)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(s.dir, "raft", recoveryName), b, 0o600)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// TestAdmission_refusesASecondServerOfTheSameName checks this while the first
// server runs, and for an old data directory after the server was replaced.
func TestAdmission_refusesASecondServerOfTheSameName(t *testing.T) {
	t.Parallel()
	c := mustFound(t, 3)
	twin := &server{t: t, dir: t.TempDir(), name: "n1", cfg: Config{Join: []string{c[0].addr}}}
	twin.mustRestart()
	t.Cleanup(twin.stop)
	if err := twin.mustFail(); !strings.Contains(err.Error(), `two servers have the node id "n1"`) {
		t.Fatalf("reason: %v", err)
	}
	other := mustStart(t, t.TempDir(), Config{Join: []string{c[0].addr}, RaftAddr: c[1].addr})
	if err := other.mustFail(); !strings.Contains(err.Error(), `belongs to server "n1"`) {
		t.Fatalf("reason: %v", err)
	}
	old := &server{t: t, dir: c[1].dir, name: "n1", cfg: c[1].cfg}
	c[1].wipe()
	c[1].mustRestart()
	eventually(t, "the replaced server votes", func() bool { return c[1].hasVote(c) })
	old.mustRestart() // on another address
	t.Cleanup(old.stop)
	if err := old.mustFail(); !strings.Contains(err.Error(), "replaced") {
		t.Fatalf("reason: %v", err)
	}
	c.leader().mustPropose("x")
	c.same()
}

// TestCheckState_refusesStateAheadOfLog uses a server that has lost its log but
// not its state.
func TestCheckState_refusesStateAheadOfLog(t *testing.T) {
	t.Parallel()
	c := mustFound(t, 3)
	c[0].mustPropose("x")
	c.same()
	s := c[1]
	s.stop()
	if err := os.RemoveAll(filepath.Join(s.dir, "raft")); err != nil {
		t.Fatal(err)
	}
	if err := s.start(); err == nil || !strings.Contains(err.Error(), "empty the data directory") {
		t.Fatalf("it runs: %v", err)
	}
	if err := errors.Join(s.net.Close(), s.folder.Close()); err != nil && !strings.Contains(err.Error(), "already closed") {
		t.Fatal(err)
	}
	s.Node = nil
	t.Run("rebuilt from the others", func(t *testing.T) {
		s.wipe()
		s.mustRestart()
		eventually(t, "the server votes again", func() bool { return s.hasVote(c) })
		c.same()
	})
	t.Run("all that is left", func(t *testing.T) {
		for _, s := range c {
			s.stop()
		}
		last := c[2]
		if err := os.RemoveAll(filepath.Join(last.dir, "raft")); err != nil {
			t.Fatal(err)
		}
		last.writePeers(last)
		last.mustRestart()
		last.waitLead()
		last.mustPropose("y")
		if got := last.state.all(); !slices.Equal(got, []string{"x", "y"}) {
			t.Fatalf("commands: %q", got)
		}
	})
}

// TestIdentify_lostIdentityIsInTheLog deletes only node.json.
func TestIdentify_lostIdentityIsInTheLog(t *testing.T) {
	s := mustStart(t, t.TempDir(), Config{})
	s.waitLead()
	s.mustPropose("x")
	s.name = s.ID()
	s.stop()
	if err := os.Remove(filepath.Join(s.dir, "node.json")); err != nil {
		t.Fatal(err)
	}
	s.mustRestart()
	s.waitLead()
	s.mustPropose("y")
}
