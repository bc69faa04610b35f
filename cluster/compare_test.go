package cluster

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/command"
)

// TestCompare_serverThatDiffersRebuildsItself changes the state of a follower
// and of the leader while commands are proposed.
func TestCompare_serverThatDiffersRebuildsItself(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, Config{compareEvery: 10 * time.Millisecond})
	for round, pick := range []func() *server{c.follower, c.leader} {
		bad := pick()
		bad.state.corrupt()
		for i := range 200 {
			// On a busy machine, the leader can change. A command then has an unknown outcome, and can arrive twice.
			eventually(t, "a command is applied", func() bool {
				_, _, err := c[i%3].Propose(t.Context(), fmt.Appendf(nil, "%d-%d", round, i))
				if err != nil && !errors.Is(err, command.ErrUnknownOutcome) {
					t.Fatal(err)
				}
				return err == nil
			})
		}
		eventually(t, "all lists are equal", func() bool {
			want := c[0].state.all()
			return !slices.Contains(want, "corrupt") && slices.Equal(want, c[1].state.all()) && slices.Equal(want, c[2].state.all())
		})
		eventually(t, "it answers again", func() bool { return bad.Intact() == nil })
		if n := len(slices.Compact(slices.Sorted(slices.Values(c[0].state.all())))); n != 200*(round+1) {
			t.Errorf("%d commands, want %d", n, 200*(round+1))
		}
	}
}

// TestCompare_noMajorityKeepsAll uses two servers, so that nobody knows which
// one is right.
func TestCompare_noMajorityKeepsAll(t *testing.T) {
	c := mustCluster(t, 2, Config{compareEvery: 10 * time.Millisecond})
	c.follower().state.corrupt()
	if _, _, err := c[0].Propose(t.Context(), []byte("x")); err != nil {
		t.Fatal(err)
	}
	l := c.leader()
	eventually(t, "the leader tells", func() bool { return l.disputed.Load() != nil })
	if err := errors.Join(c[0].Intact(), c[1].Intact()); err != nil {
		t.Error(err)
	}
}

func TestVerdict(t *testing.T) {
	of := func(sums ...uint64) (all []serverChecksum) {
		for _, s := range sums {
			all = append(all, serverChecksum{raft.Server{Suffrage: raft.Voter}, s})
		}
		return all
	}
	follows := serverChecksum{raft.Server{Suffrage: raft.Nonvoter}, 9}
	for _, x := range []struct {
		name             string
		all              []serverChecksum
		right            uint64
		differ, complete bool
	}{
		{"equal", of(7, 7, 7), 7, false, true},
		{"one differs", of(7, 8, 7), 7, true, true},
		{"one silent", of(7, 0, 7), 7, false, false},
		{"two of three differ", of(7, 0, 8), 0, true, false},
		{"two differ", of(7, 8), 0, true, true},
		{"all old", of(0, 0, 0), 0, false, false},
		{"a non-voter differs", append(of(7, 7), follows), 7, true, true},
		{"a non-voter does not count", append(of(9, 8), follows), 0, true, true},
	} {
		right, differ, complete := majorityChecksum(x.all)
		if right != x.right || differ != x.differ || complete != x.complete {
			t.Errorf("%s: right %d, differ %v, complete %v", x.name, right, differ, complete)
		}
	}
}
