package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// waits returns the number of waiting tasks by reason.
func (r *rig) waits() map[string]int {
	out := map[string]int{}
	for _, w := range r.m.Waits("default") {
		out[w.Reason] += w.Count
	}
	return out
}

func (r *rig) wantWaits(want map[string]int) {
	r.t.Helper()
	got := r.waits()
	for reason, n := range want {
		if got[reason] != n {
			r.t.Errorf("%d tasks wait for %q, want %d: %v", got[reason], reason, n, got)
		}
		delete(got, reason)
	}
	if len(got) > 0 {
		r.t.Errorf("other reasons: %v", got)
	}
}

func TestWaits_namesTheReason(t *testing.T) {
	r := newRig(t)
	r.do(&command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: "p", Attributes: command.Attributes{PoolSlots: 1}})
	r.do(&command.PutDocument{Kind: command.KindQueue, Namespace: "default", Name: "mail", Attributes: command.Attributes{RateN: 60, RatePer: 60e9}})
	r.do(&command.PutDocument{Kind: command.KindQueue, Namespace: "default", Name: "held", Attributes: command.Attributes{Paused: true}})
	r.submit(1, nil)
	r.wantWaits(map[string]int{queue.WaitsForWorker: 1})
	r.worker("w", 100)
	r.wantWaits(nil)
	n := byte(10)
	in := func(name string, count int, change func(*queue.Spec, *command.Call)) {
		for range count {
			n++
			r.submit(n, func(s *queue.Spec, c *command.Call) {
				s.Queue = name
				if change != nil {
					change(s, c)
				}
			})
		}
	}
	in("mail", 5, nil)
	if v, _ := r.m.Task(id(n)); v.WaitsFor != "rate_limit" {
		t.Errorf("a task behind its queue's rate limit waits for %q", v.WaitsFor)
	}
	in("held", 3, nil)
	in("default", 4, func(s *queue.Spec, _ *command.Call) { s.Pool, s.PoolSlots = "p", 1 })
	in("default", 2, func(_ *queue.Spec, c *command.Call) { c.Countdown = 60e9 })
	r.wantWaits(map[string]int{queue.WaitsForRate: 4, queue.WaitsForQueue: 3, queue.WaitsForPool: 3, queue.WaitsForTime: 2})
}

// A queue with many dead letters reports its oldest waiting task.
func TestQueue_oldestTaskIsBehindDeadLetters(t *testing.T) {
	r := newRig(t)
	r.kill(1, nil)
	dead := r.m.taskTable.byID[id(1)]
	for n := byte(2); n < 6; n++ {
		r.kill(n, nil)
	}
	r.now += 1e9
	r.submit(9, nil)
	if l := dead.list; l.first != r.m.taskTable.byID[id(9)] {
		t.Errorf("the search for the oldest task starts at %v", l.first)
	}
	if v, _ := r.m.Queue("default", "default"); v.OldestReadyAt != r.now {
		t.Errorf("%+v", v)
	}
}

func TestLostWorker_isListedUntilItReturns(t *testing.T) {
	r := newRig(t)
	r.do(&command.EndSession{Session: r.worker("left", 1), Reason: command.ReasonLeft})
	r.do(&command.EndSession{Session: r.worker("lost", 1), Reason: "the worker sent no heartbeats"})
	r.m.WriteChanges()
	r.m = emptyLike(r.m, r.sink)
	if err := r.m.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	if list := r.m.LostWorkers(); len(list) != 1 || list[0].Worker != "lost" || list[0].LostAt != r.now {
		t.Fatalf("%+v", list)
	}
	r.worker("lost", 1)
	if list := r.m.LostWorkers(); len(list) != 0 {
		t.Errorf("a worker that has returned is lost: %+v", list)
	}
}
