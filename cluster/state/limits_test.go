package state

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// A higher rate applies immediately, also to tasks that already wait for the
// old one.
func TestRate_raisedAppliesToWaitingTasks(t *testing.T) {
	hourly, fast := queue.Rate{N: 1, Per: 3600e9}, queue.Rate{N: 10, Per: 1e9}
	queueRate := func(r *rig, rate queue.Rate) {
		r.do(&command.PutDocument{Kind: command.KindQueue, Namespace: "default", Name: "default", Attributes: command.Attributes{RateN: rate.N, RatePer: rate.Per}})
	}
	taskRate := func(rate queue.Rate) func(*queue.Spec, *command.Call) {
		return func(s *queue.Spec, _ *command.Call) { s.Rate = rate }
	}
	for name, raise := range map[string]func(r *rig, before bool){
		"queue": func(r *rig, before bool) {
			if before {
				queueRate(r, hourly)
				r.submit(1, nil)
				r.submit(2, nil)
				return
			}
			queueRate(r, fast)
		},
		"task": func(r *rig, before bool) {
			if before {
				r.submit(1, taskRate(hourly))
				r.submit(2, taskRate(hourly))
				return
			}
			r.submit(3, taskRate(fast))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.worker("w", 10)
			raise(r, true)
			raise(r, false)
			r.reload()
			started, until := 0, r.now+1e9
			for due, ok := r.m.Due(); ok && due <= until && started == 0; due, ok = r.m.Due() {
				r.now = max(r.now, due)
				started += len(r.entry(&command.Continue{}).Effects.Assigned)
			}
			if started == 0 {
				t.Error("the next start waits for the old rate")
			}
		})
	}
}

// pooled returns a rig with a worker and a pool, and a function that submits a
// task which needs this number of the pool's slots.
func pooled(t *testing.T, slots uint32) (r *rig, session queue.Fence, submit func(n byte, slots uint32) []Assigned) {
	r = newRig(t)
	session = r.worker("w", 100)
	r.pool(slots)
	return r, session, func(n byte, slots uint32) []Assigned {
		r.now += 1e9
		return r.submit(n, func(s *queue.Spec, _ *command.Call) { s.Pool, s.PoolSlots = "p", slots }).Effects.Assigned
	}
}

func (r *rig) pool(slots uint32) []Assigned {
	return r.do(&command.PutDocument{Kind: command.KindPool, Namespace: "default", Name: "p", Attributes: command.Attributes{PoolSlots: slots}}).Effects.Assigned
}

// A free slot goes to the oldest task that fits, not to a new one.
func TestPool_freeSlotGoesToOldestThatFits(t *testing.T) {
	r, s, submit := pooled(t, 3)
	submit(1, 2)
	short := submit(2, 1)[0]
	submit(3, 3)
	submit(4, 1)
	a := r.complete(s, short, done("1")).Effects.Assigned
	if len(a) != 1 || a[0].ID != id(4) {
		t.Errorf("after an end %v begin, want task 4", a)
	}
	if a := submit(5, 1); len(a) != 0 {
		t.Error("a newer task passes")
	}
}

// Tasks that need more slots than a pool has after a change do not delay
// others.
func TestPool_shrunkBelowWaitingTask(t *testing.T) {
	r, s, submit := pooled(t, 3)
	first := submit(1, 3)[0]
	submit(2, 3)
	submit(3, 1)
	r.pool(2)
	if a := r.complete(s, first, done("1")).Effects.Assigned; len(a) != 1 || a[0].ID != id(3) {
		t.Errorf("%v begin, want task 3", a)
	}
	r.now += 100e9
	if a := submit(4, 1); len(a) != 1 {
		t.Error("a task waits for one that can never run")
	}
}

// A task that needs the whole pool runs even if smaller ones keep arriving.
func TestPool_largeTaskIsNotPassedForEver(t *testing.T) {
	r, s, submit := pooled(t, 2)
	running := submit(1, 1)
	submit(2, 2)
	for n := byte(3); n < 60; n++ {
		running = append(running, submit(n, 1)...)
		if len(running) == 0 {
			t.Fatal("nothing runs")
		}
		running = append(running[1:], r.complete(s, running[0], done("1")).Effects.Assigned...)
		for _, a := range running {
			if a.ID == id(2) {
				return
			}
		}
	}
	t.Error("57 small tasks passed a large one")
}

// A queue that no worker serves does not reserve slots of a pool.
func TestPool_unservedQueueKeepsNoSlots(t *testing.T) {
	leaves := map[string]func(r *rig, s queue.Fence){
		"ended":  func(r *rig, s queue.Fence) { r.do(&command.EndSession{Session: s}) },
		"paused": func(r *rig, s queue.Fence) { r.do(&command.SetLimit{Session: s, Seq: 2}) },
	}
	for name, leave := range leaves {
		for _, early := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " before the slot is free: ", early), func(t *testing.T) {
				r := newRig(t)
				r.pool(1)
				open := func(name string, slots uint32) queue.Fence {
					s := r.do(&command.OpenSession{Worker: name, Queues: []string{name}}).Results[0].Session
					r.do(&command.SetLimit{Session: s, Seq: 1, Running: slots})
					return s
				}
				a, b := open("a", 2), open("b", 1)
				submit := func(n byte, name string) []Assigned {
					return r.submit(n, func(s *queue.Spec, _ *command.Call) { s.Pool, s.PoolSlots, s.Queue = "p", 1, name }).Effects.Assigned
				}
				first := submit(1, "a")[0]
				submit(2, "b")
				submit(3, "a")
				if early {
					leave(r, b)
				} else { // task 2 has the reserved slot, but must wait for another task of its queue
					r.submit(4, func(s *queue.Spec, _ *command.Call) { s.Queue = "b" })
				}
				r.complete(a, first, done("1"))
				if !early {
					leave(r, b)
				}
				r.reload()
				r.entry(&command.Continue{})
				if v := r.state(3); v.State != queue.Received {
					t.Errorf("task 3 is %s beside a free slot", v.State)
				}
			})
		}
	}
}
