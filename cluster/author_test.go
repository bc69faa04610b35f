package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/store"
)

// The programs of these tests. The faulty one panics at variables whose name begins with "poison".
const (
	faulty   = "1.0.0"
	repaired = "1.0.1"
)

// faultyState is a real replica with this bug: it gets a name that no key of the store can have.
type faultyState struct{ *replica.Replica }

func poisoned(entry []byte) []byte {
	b, err := command.DecodeBatch(entry)
	if err != nil {
		return entry
	}
	var encoded [][]byte
	for _, c := range b.Commands {
		if d, ok := c.(*command.PutDocument); ok && strings.HasPrefix(d.Name, "poison") {
			d.Name = strings.Repeat("x", 70_000)
		}
		encoded = append(encoded, command.Encode(c))
	}
	return command.EncodeBatch(b.T, encoded...)
}

func (f faultyState) Apply(index, term uint64, entry []byte) []command.Result {
	return f.Replica.Apply(index, term, poisoned(entry))
}

func (f faultyState) UseLog(read func(uint64) ([]byte, uint64, error)) {
	f.Replica.UseLog(func(index uint64) ([]byte, uint64, error) {
		entry, term, err := read(index)
		return poisoned(entry), term, err
	})
}

// mixedServer is a server with the real state machine, whose program can change.
type mixedServer struct {
	*server
	replica *replica.Replica
}

// run starts the server with a program.
func (s *mixedServer) run(program string) {
	s.t.Helper()
	s.halt()
	var err error
	s.replica, err = replica.Open(replica.Options{Isolated: filepath.Join(s.dir, "isolated"),
		Store: store.Options{Dir: filepath.Join(s.dir, "state"), MemTable: 8 << 20}})
	if err != nil {
		s.t.Fatal(err)
	}
	s.cfg.Program, s.program = program, s.replica
	if program == faulty {
		s.program = faultyState{s.replica}
	}
	if err := s.start(); err != nil {
		s.t.Fatal(err)
	}
}

func (s *mixedServer) halt() {
	if s.Node != nil {
		s.stop()
		_ = s.replica.Close()
	}
}

func mixedCluster(t *testing.T, programs ...string) (c []*mixedServer) {
	var all servers
	for i, program := range programs {
		s := &mixedServer{server: &server{t: t, dir: t.TempDir(), name: fmt.Sprint("n", i)}}
		if i > 0 {
			s.cfg.Join = []string{c[0].addr}
		}
		s.run(program)
		t.Cleanup(s.halt)
		c, all = append(c, s), append(all, s.server)
	}
	all.waitVoters(len(c))
	return c
}

// put stores a variable with this server as the leader, and returns the result.
func (s *mixedServer) put(name string) command.Code {
	s.t.Helper()
	for ctx := within(s.t); ; {
		if s.Transfer(ctx, s.ID()) != nil && ctx.Err() == nil {
			continue
		}
		s.waitLead()
		r, _, err := s.Propose(ctx, command.Encode(&command.PutDocument{Kind: command.KindVariable, Namespace: "default", Name: name}))
		if err == nil {
			return r.Code
		} else if !errors.Is(err, command.ErrUnknownOutcome) {
			s.t.Fatal(err)
		}
	}
}

// wantState checks a server at the newest entry of another one. It must not have needed a repair.
func (s *mixedServer) wantState(other *mixedServer, name string, exists bool) {
	s.t.Helper()
	index := other.AppliedIndex()
	eventually(s.t, "the server has caught up", func() bool { return s.AppliedIndex() >= index })
	_, ok := s.replica.Machine().Variable("default", name)
	if ok != exists || s.replica.Checksum(index) != other.replica.Checksum(index) || s.Differences() > 0 {
		s.t.Errorf("%s has %s: %v, or another checksum, or it differed %d times", s.ID(), name, ok, s.Differences())
	}
}

func TestUpgrade_repairedServerSkipsWhatTheLeaderSkips(t *testing.T) {
	c := mixedCluster(t, faulty, faulty, faulty)
	c[0].put("first")
	c[2].halt()
	if code := c[0].put("poison-1"); code != command.CodeIsolated {
		t.Fatalf("the faulty program returns %q", code)
	}
	c[2].run(repaired) // it reads the entry from the log
	c[2].wantState(c[0], "poison-1", false)
	c[0].put("poison-2") // it gets the entry together with the others
	c[2].wantState(c[0], "poison-2", false)
	c[1].wantState(c[0], "poison-2", false)
}

func TestUpgrade_faultyServerStopsInsteadOfSkipping(t *testing.T) {
	c := mixedCluster(t, repaired, repaired, faulty)
	if code := c[0].put("poison"); code != command.OK {
		t.Fatalf("the repaired program returns %q", code)
	}
	if err := c[2].mustFail(); !strings.Contains(err.Error(), "start this server with that version") || len(c[2].replica.Isolated()) > 0 {
		t.Errorf("it stops with %v, or has skipped something", err)
	}
	_ = c[2].Close() // its last snapshot fails
	c[2].run(repaired)
	c[2].wantState(c[0], "poison", true)
}

// No server has the old program any more, and none has a checkpoint with the entry.
func TestUpgrade_allServersAtOnceKeepTheSkip(t *testing.T) {
	c := mixedCluster(t, faulty, faulty, faulty)
	c[0].put("poison")
	for _, s := range c {
		s.wantState(c[0], "poison", false)
	}
	for i, s := range c {
		s.halt()
		lost := []string{"state", "raft/snapshots", "isolated"}
		if i > 0 { // the first server had not applied the entry yet
			lost = lost[:2]
		}
		for _, name := range lost {
			if err := os.RemoveAll(filepath.Join(s.dir, name)); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, s := range c {
		s.run(repaired)
	}
	if code := c[0].put("poison-2"); code != command.OK {
		t.Errorf("the repaired program returns %q", code)
	}
	for _, s := range c {
		s.wantState(c[0], "poison", false)
	}
}
