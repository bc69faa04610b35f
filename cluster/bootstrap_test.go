package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/test/testnode"
)

// mustLoseMajority grows a cluster from three to five servers, and then empties
// the first three. These are stopped, and list all five in --join.
func mustLoseMajority(t *testing.T) (emptied, survivors servers) {
	t.Helper()
	c := mustFound(t, 3)
	for i := 3; i < 5; i++ {
		s := &server{t: t, dir: t.TempDir(), name: fmt.Sprint("n", i), cfg: c[0].cfg}
		s.mustRestart()
		t.Cleanup(s.stop)
		c = append(c, s)
	}
	c.waitVoters(5)
	for _, s := range c[:3] {
		s.wipe()
		s.cfg.Join = []string{c[0].addr, c[1].addr, c[2].addr, c[3].addr, c[4].addr}
	}
	return c[:3], c[3:]
}

// TestBootstrap_neverBesideAnExistingCluster starts as many empty servers as
// --bootstrap-expect asks for, while their cluster has no leader.
func TestBootstrap_neverBesideAnExistingCluster(t *testing.T) {
	t.Parallel()
	t.Run("all reach the survivors", func(t *testing.T) {
		emptied, survivors := mustLoseMajority(t)
		for _, s := range emptied {
			s.mustRestart()
		}
		for _, s := range emptied {
			s.mustWait("waiting to be admitted", "Recover a lost majority")
		}
		survivors[1].crash()
		last := survivors[0]
		last.crash()
		last.writePeers(last)
		last.mustRestart()
		append(servers{last}, emptied...).waitVoters(4)
	})
	t.Run("only one lists the survivors", func(t *testing.T) {
		emptied, _ := mustLoseMajority(t)
		for _, s := range emptied[:2] {
			s.cfg.Join = s.cfg.Join[:3]
		}
		for _, s := range emptied {
			s.mustRestart()
		}
		for _, s := range emptied[:2] {
			s.mustWait("waits for an existing cluster")
		}
	})
	t.Run("the survivors have stopped since", func(t *testing.T) {
		emptied, survivors := mustLoseMajority(t)
		emptied[0].mustRestart()
		emptied[0].mustWait("waiting to be admitted")
		for _, s := range survivors {
			s.crash()
		}
		for _, s := range emptied[1:] {
			s.mustRestart()
		}
		for _, s := range emptied[1:] {
			s.mustWait("waits for an existing cluster")
		}
	})
}

// loseData deletes the log and the state of a server, but not its identity.
func (s *server) loseData() {
	s.t.Helper()
	s.crash()
	for _, name := range []string{"raft", "list"} {
		if err := os.RemoveAll(filepath.Join(s.dir, name)); err != nil {
			s.t.Fatal(err)
		}
	}
}

// TestBootstrap_formerMemberWaitsForItsCluster uses a first server without
// --join that has lost everything except node.json.
func TestBootstrap_formerMemberWaitsForItsCluster(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, Config{})
	c[0].mustPropose("x")
	c.same()
	c[1].crash()
	c[2].crash()
	c[0].loseData()
	c[0].mustRestart()
	c[0].mustWait("waiting for the existing cluster", "empty the data directory")
	c[1].mustRestart()
	c[2].mustRestart()
	eventually(t, "the first server votes again", func() bool { return c[0].hasVote(c) })
	c[0].mustPropose("y")
	if got := c.same(); !slices.Equal(got, []string{"x", "y"}) {
		t.Fatalf("commands: %q", got)
	}
}

// TestBootstrap_interruptedFirstStartContinues fails a start after it has stored
// the cluster's id, and before it has a log.
func TestBootstrap_interruptedFirstStartContinues(t *testing.T) {
	s := &server{t: t, dir: t.TempDir(), cfg: Config{wrapLog: func(_ string, log raft.LogStore) raft.LogStore {
		disk := &fullDisk{LogStore: log}
		disk.full.Store(true)
		return disk
	}}}
	if err := s.start(); err == nil {
		t.Fatal("it starts on a full disk")
	}
	if err := os.RemoveAll(filepath.Join(s.dir, "raft")); err != nil { // Raft has stored its term
		t.Fatal(err)
	}
	s.cfg = Config{}
	s.mustRestart()
	t.Cleanup(s.stop)
	s.waitLead()
}

// alias returns another name of a loopback address.
func alias(addr string) string { return strings.Replace(addr, "127.0.0.1", "localhost", 1) }

func TestBootstrap_expectOneRecognizesItsOtherName(t *testing.T) {
	t.Parallel()
	addr := testnode.FreeAddr(t)
	early := mustStart(t, t.TempDir(), Config{Join: []string{addr}})
	s := &server{t: t, dir: t.TempDir(), addr: addr, cfg: Config{BootstrapExpect: 1, Join: []string{alias(addr)}}}
	s.mustRestart()
	t.Cleanup(s.stop)
	s.waitLead()
	servers{s, early}.waitVoters(2)
}

// TestBootstrap_expectOneWaitsForOtherAddresses checks this because a server
// that does not answer may have the cluster's data.
func TestBootstrap_expectOneWaitsForOtherAddresses(t *testing.T) {
	t.Parallel()
	var c servers
	for _, other := range []string{"127.0.0.1:4", "http://unresolved"} {
		addr := testnode.FreeAddr(t)
		s := &server{t: t, dir: t.TempDir(), addr: addr, cfg: Config{BootstrapExpect: 1, Join: []string{alias(addr), other}}}
		s.mustRestart()
		t.Cleanup(s.stop)
		c = append(c, s)
	}
	for _, s := range c {
		s.mustWait("remove them from --join", s.cfg.Join[1])
	}
}
