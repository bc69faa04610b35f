package hostcalls

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/node/workernode"
	"github.com/windrow-dev/windrow/queue"
)

func TestRelaysFor_spreadsTasksWhicheverServerLeads(t *testing.T) {
	servers := []workernode.Server{{RaftAddr: "n1:8090"}, {RaftAddr: "n2:8090"}, {RaftAddr: "n3:8090"}}
	counts := map[string]int{}
	for i := range uint32(3000) {
		task := queue.ID{}.Plus(i)
		first := relaysFor(task, servers)[0].RaftAddr
		slices.Reverse(servers)
		if again := relaysFor(task, servers)[0].RaftAddr; again != first {
			t.Fatalf("task %d uses %s, and then %s", i, first, again)
		}
		counts[first]++
	}
	for _, s := range servers {
		if counts[s.RaftAddr] < 900 {
			t.Errorf("the tasks are spread unevenly: %v", counts)
		}
	}
}

func TestRelayed_drainLetsOpenAttemptsFinish(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r relayed
		old, other := queue.Fence{Index: 1}, queue.Fence{Index: 2}
		r.begin(old)
		left := make(chan int, 1)
		go func() { left <- r.drain(t.Context()) }()
		synctest.Wait()
		if r.begin(other) || !r.begin(old) {
			t.Fatal("a draining server must admit only the attempts that it already relays")
		}
		r.end(old)
		synctest.Wait()
		if len(left) > 0 {
			t.Fatal("the drain has ended before the last session")
		}
		r.end(old)
		if <-left != 0 || r.begin(old) {
			t.Error("a session remains after the drain")
		}
	})
}

func TestRelayed_drainEndsAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r relayed
		r.begin(queue.Fence{Index: 1})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if left := r.drain(ctx); left != 1 {
			t.Errorf("%d attempts are left", left)
		}
	})
}

func TestUntilLeaderless_endsOnlyWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cutOff := time.Now().Add(time.Hour)
		ctx := untilLeaderless(t.Context(), func() bool { return time.Now().Before(cutOff) })
		<-ctx.Done()
		if late := time.Since(cutOff); late < 0 || late > maxLag || !errors.Is(context.Cause(ctx), command.ErrNoLeader) {
			t.Errorf("ended %v after the loss of the leader, with %v", late, context.Cause(ctx))
		}
	})
}
