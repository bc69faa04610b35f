package state

import (
	"encoding/binary"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// many submits n tasks and continues until the machine has no work left.
func (r *rig) many(n int) {
	r.t.Helper()
	c := &command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}}
	for i := range n {
		call := command.Call{ID: queue.ID{6: 0x70, 8: 0x80}, Payload: []byte{1, 0}}
		binary.BigEndian.PutUint32(call.ID[10:], uint32(i+1))
		c.Calls.List = append(c.Calls.List, call)
	}
	r.do(c)
	r.drain()
}

// drain continues the machine's work and returns the number of entries that
// this took.
func (r *rig) drain() (entries int) {
	for {
		if due, ok := r.m.Due(); !ok || due > r.now {
			return entries
		}
		r.entry(&command.Continue{})
		entries++
	}
}

// TestPurgeOfRunningTasksIsBounded checks that a purge skips only a limited
// number of running tasks per entry, and continues at the same place after a
// reload.
func TestPurgeOfRunningTasksIsBounded(t *testing.T) {
	const running, waiting = 5 * maxTransitions, 10
	r := newRig(t)
	r.worker("w", running)
	r.many(running + waiting)
	if q, _ := r.m.Queue("default", "default"); q.Running != running || q.Pending != waiting {
		t.Fatalf("%+v", q)
	}
	r.do(&command.Purge{Namespace: "default", Queue: "default"})
	if q, _ := r.m.Queue("default", "default"); q.Pending != waiting {
		t.Fatalf("one entry looked at more than %d tasks: %+v", running, q)
	}
	r.m.WriteChanges()
	r.m = emptyLike(r.m, r.sink)
	if err := r.m.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	if n := r.drain(); n < 4*shareOfWork || n > 8*shareOfWork {
		t.Errorf("%d entries for the rest", n)
	}
	if q, _ := r.m.Queue("default", "default"); q.Running != running || q.Pending != 0 {
		t.Fatalf("%+v", q)
	}
}

// TestContinue_budget checks that an entry handles as much of the backlog as
// its Continue allows, and never more than the limit of an entry.
func TestContinue_budget(t *testing.T) {
	for _, c := range []struct {
		budget       uint32
		least, limit int
	}{{0, 1, 2 * maxTransitions / shareOfWork}, {500, 400, 600}, {1<<32 - 1, maxTransitions / 2, maxTransitions + 100}} {
		r := newRig(t)
		r.many(3 * maxTransitions)
		r.do(&command.Purge{Namespace: "default", Queue: "default"})
		before, _ := r.m.Queue("default", "default")
		r.entry(&command.Continue{Budget: c.budget})
		after, _ := r.m.Queue("default", "default")
		if n := before.Pending - after.Pending; n < c.least || n > c.limit {
			t.Errorf("budget %d: %d tasks purged, want %d to %d", c.budget, n, c.least, c.limit)
		}
	}
}
