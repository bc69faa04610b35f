package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
)

// servers is a cluster in one process.
type servers []*server

// mustCluster creates a cluster of count servers. The first one starts alone,
// and the others join it.
func mustCluster(t testing.TB, count int, cfg Config) servers {
	t.Helper()
	var c servers
	for i := range count {
		s := &server{t: t, dir: t.TempDir(), name: fmt.Sprint("n", i), cfg: cfg}
		if i > 0 {
			s.cfg.Join = []string{c[0].addr}
		}
		if err := s.start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.stop)
		c = append(c, s)
	}
	c.waitVoters(count)
	return c
}

// waitVoters waits until all running servers know this number of voters. A
// configuration that only the leader has may be rolled back.
func (c servers) waitVoters(count int) {
	c[0].t.Helper()
	eventually(c[0].t, fmt.Sprint(count, " voters"), func() bool {
		for _, s := range c.running() {
			if len(s.Voters()) != count || s.raft.GetConfiguration().Index() > s.raft.CommitIndex() {
				return false
			}
		}
		return true
	})
}

func (c servers) running() servers {
	return slices.DeleteFunc(slices.Clone(c), func(s *server) bool { return s.Node == nil })
}

// leader waits for a leader and returns it.
func (c servers) leader() *server {
	c[0].t.Helper()
	var found *server
	eventually(c[0].t, "there is a leader", func() bool {
		for _, s := range c.running() {
			if l, _ := s.Leadership(); l.Self {
				found = s
				return true
			}
		}
		return false
	})
	return found
}

// follower returns a server that follows another one.
func (c servers) follower() *server {
	c[0].t.Helper()
	var found *server
	eventually(c[0].t, "a follower knows the leader", func() bool {
		for _, s := range c.running() {
			if l, _ := s.Leadership(); !l.Self && l.Addr != "" {
				found = s
				return true
			}
		}
		return false
	})
	return found
}

// same waits until all running servers have the same commands, and returns
// these.
func (c servers) same() []string {
	c[0].t.Helper()
	var want []string
	eventually(c[0].t, "all servers hold the same", func() bool {
		live := c.running()
		want = live[0].state.all()
		for _, s := range live[1:] {
			if !slices.Equal(want, s.state.all()) {
				return false
			}
		}
		return true
	})
	return want
}

func TestThreeServers(t *testing.T) {
	c := mustCluster(t, 3, Config{HTTPAddr: "127.0.0.1:1", Role: "all", Version: 7})
	for i, s := range c {
		s.mustPropose(fmt.Sprint("from ", i))
	}
	if got := c.same(); len(got) != 3 {
		t.Fatalf("commands: %q", got)
	}
	members := c[2].Members(within(t))
	if len(members) != 3 {
		t.Fatalf("members: %+v", members)
	}
	leaders := 0
	for i, m := range members {
		if m.ID != fmt.Sprint("n", i) || m.HTTPAddr == "" || m.RaftAddr != c[i].addr || m.Version != 7 || !m.Voter {
			t.Errorf("member %d: %+v", i, m)
		}
		if m.State == MemberLeader {
			leaders++
		}
	}
	if leaders != 1 {
		t.Errorf("%d leaders in %+v", leaders, members)
	}
}

func TestReadYourWritesAnywhere(t *testing.T) {
	c := mustCluster(t, 3, Config{})
	for i := range 30 {
		text := fmt.Sprint("w", i)
		writer, reader := c[i%3], c[(i+1)%3]
		_, index := writer.mustPropose(text)
		if i%2 == 0 {
			if err := reader.WaitIndex(within(t), index); err != nil {
				t.Fatal(err)
			}
		} else if _, err := reader.ReadIndex(within(t)); err != nil {
			t.Fatal(err)
		}
		if got := reader.state.all(); !slices.Contains(got, text) {
			t.Fatalf("%s is not there after it was acknowledged: %q", text, got)
		}
	}
}

func TestProposeAsLeader_neverForwards(t *testing.T) {
	c := mustCluster(t, 3, Config{})
	if _, err := c.follower().ProposeAsLeader(within(t), [][]byte{[]byte("late")}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("a server that does not lead got %v", err)
	}
	earlierTerm, end := context.WithCancel(t.Context())
	end()
	if _, err := c.leader().ProposeAsLeader(earlierTerm, [][]byte{[]byte("stale")}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("a decision of an earlier term got %v", err)
	}
	c.leader().mustPropose("current")
	if got := c.same(); !slices.Equal(got, []string{"current"}) {
		t.Errorf("the log has %q", got)
	}
}

func TestLeaderStops(t *testing.T) {
	c := mustCluster(t, 3, Config{})
	c[0].mustPropose("before")
	old := c.leader()
	old.stop()
	c.leader().mustPropose("after")
	if err := old.start(); err != nil {
		t.Fatal(err)
	}
	if got := c.same(); !slices.Equal(got, []string{"before", "after"}) {
		t.Fatalf("commands: %q", got)
	}
	old.mustPropose("from the old one")
}

func TestTransferAndRemove(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, Config{})
	c[1].mustPropose("x")
	eventually(t, "n2 leads", func() bool {
		// Raft gives up after an election timeout, which a busy machine can exceed.
		err := c[2].Transfer(within(t), "n2")
		if err != nil && !strings.Contains(err.Error(), "transfer leadership:") {
			t.Fatal(err)
		}
		l, _ := c[2].Leadership()
		return err == nil && l.Self
	})
	if err := c[1].Transfer(within(t), "n9"); err == nil {
		t.Fatal("leadership went to a server that does not exist")
	}
	if err := c[0].Remove(within(t), "n2"); err != nil {
		t.Fatal(err)
	}
	c[:2].waitVoters(2)
	c[:2].leader().mustPropose("y")
	t.Log(c[2].mustFail())
}

// TestEveryServerAtOnce proposes on all servers while the leadership changes.
// Acknowledged commands must exist once, in the same order, and refused ones
// must not exist.
func TestEveryServerAtOnce(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, Config{})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	var mu sync.Mutex
	acked, refused := map[string]bool{}, map[string]bool{}
	var work sync.WaitGroup
	stop := make(chan struct{})
	for i := range 24 {
		s := c[i%3]
		work.Go(func() {
			for k := 0; ; k++ {
				select {
				case <-stop:
					return
				default:
				}
				text := fmt.Sprint(i, "-", k)
				_, _, err := s.Propose(ctx, []byte(text))
				mu.Lock()
				switch {
				case err == nil:
					acked[text] = true
				case errors.Is(err, ErrNotLeader) || errors.Is(err, command.ErrNoLeader):
					refused[text] = true
				case !errors.Is(err, command.ErrUnknownOutcome):
					t.Error(err)
				}
				mu.Unlock()
			}
		})
	}
	for range 4 {
		want := func() int { mu.Lock(); defer mu.Unlock(); return len(acked) + 200 }()
		eventually(t, "work goes on", func() bool { mu.Lock(); defer mu.Unlock(); return len(acked) >= want })
		if err := c.leader().Transfer(ctx, ""); err != nil {
			t.Log(err)
		}
	}
	close(stop)
	work.Wait()
	all := c.same()
	seen := map[string]bool{}
	for _, text := range all {
		if seen[text] {
			t.Fatalf("%s was applied twice", text)
		}
		seen[text] = true
		if refused[text] {
			t.Errorf("%s was refused and yet applied", text)
		}
	}
	for text := range acked {
		if !seen[text] {
			t.Errorf("%s was acknowledged and is lost", text)
		}
	}
	t.Logf("%d acknowledged, %d refused, %d applied", len(acked), len(refused), len(all))
}

func TestCommandsWaitForALeader(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, Config{})
	c[0].mustPropose("x")
	c[0].stop()
	c[1].stop()
	ctx, cancel := context.WithTimeout(t.Context(), 700*time.Millisecond)
	defer cancel()
	if _, _, err := c[2].Propose(ctx, []byte("lonely")); !errors.Is(err, command.ErrNoLeader) && !errors.Is(err, command.ErrUnknownOutcome) {
		t.Fatalf("a minority took a command: %v", err)
	}
	if _, err := c[2].ReadIndex(ctx); err == nil {
		t.Fatal("a minority read")
	}
	done := make(chan error, 1)
	go func() {
		_, _, err := c[2].Propose(within(t), []byte("patient"))
		done <- err
	}()
	if err := c[0].start(); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}
