package state

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

func TestRepeats_dependOnCauseAndOptions(t *testing.T) {
	end := func(reason string, begun bool) func(Assigned) command.Command {
		return func(a Assigned) command.Command {
			c := &command.EndSession{Session: a.Session, Reason: reason}
			if begun {
				c.Begun = []queue.Fence{a.Fence}
			}
			return c
		}
	}
	report := func(e queue.Error) func(Assigned) command.Command {
		return func(a Assigned) command.Command {
			return &command.Complete{Session: a.Session, Results: []command.TaskResult{{ID: a.ID, Fence: a.Fence, Outcome: queue.Outcome{Error: &e}}}}
		}
	}
	options := map[string]func(*queue.Spec, *command.Call){
		"defaults":     nil,
		"early ack":    func(s *queue.Spec, _ *command.Call) { s.AckEarly = true },
		"one delivery": func(s *queue.Spec, _ *command.Call) { s.MaxDeliveries = 1 },
	}
	for _, c := range []struct {
		name       string
		lose       func(Assigned) command.Command
		repeat     string // cause, and whether it is known to have started
		deliveries uint32
		failure    string // of a task that runs at most once
	}{
		{"lost worker", end("", true), "worker_lost true", 1, queue.ErrWorkerLost},
		{"lost worker, start unknown", end("", false), "worker_lost false", 0, queue.ErrWorkerLost},
		{"shutdown", report(queue.Error{Type: queue.ErrWorkerLost, Loss: queue.LossShutdown}), "worker_shutdown true", 0, queue.ErrWorkerLost},
		{"shutdown during an upload", end(command.ReasonLeft, true), "worker_shutdown true", 0, queue.ErrWorkerLost},
		{"shutdown before the start", end(command.ReasonLeft, false), "", 0, ""},
		{"crash", report(queue.Error{Type: queue.ErrCrashed}), "sandbox_crashed true", 1, queue.ErrWorkerLost},
		{"unknown cause", report(queue.Error{Type: queue.ErrTrap, Loss: 200}), "worker_lost true", 1, queue.ErrWorkerLost},
		{"eviction", report(queue.Error{Type: queue.ErrOutOfMemory, Loss: queue.LossMemory}), "low_memory true", 0, queue.ErrOutOfMemory},
		{"harmless eviction", report(queue.Error{Type: queue.ErrOutOfMemory, Loss: queue.LossMemory, NoSideEffects: true}), "low_memory true", 0, ""},
	} {
		for name, option := range options {
			t.Run(c.name+"/"+name, func(t *testing.T) {
				r := newRig(t)
				r.worker("w", 1)
				counted := r.do(c.lose(r.submit(1, option).Effects.Assigned[0])).Effects.Repeats
				v := r.state(1)
				if option != nil && c.failure != "" {
					if v.State != queue.Failure || v.Error.Type != c.failure || v.Repeats != nil || len(counted) > 0 {
						t.Fatalf("want a failure with %s: %+v", c.failure, v)
					}
					return
				}
				repeat := ""
				if v.Repeats != nil {
					repeat = fmt.Sprint(counted[0], " ", v.Repeats.Recent[0].Started)
				}
				if v.State == queue.Failure || repeat != c.repeat || v.Delivery != c.deliveries {
					t.Errorf("%s with the repeat %q after %d deliveries", v.State, repeat, v.Delivery)
				}
			})
		}
	}
}

func TestRepeats_evictionsAreLimited(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	applied := r.submit(1, nil)
	for n := range uint32(queue.MaxEvictions + 1) {
		a := applied.Effects.Assigned[0]
		if a.Evictions != (queue.Evictions{Count: n, MemoryBytes: int64(n)}) || a.Repeated != (n > 0) {
			t.Fatalf("assignment %d: %+v", n, a)
		}
		applied = r.complete(s, a, queue.Outcome{Error: &queue.Error{Type: queue.ErrOutOfMemory, Loss: queue.LossMemory}, Usage: queue.Usage{MemoryBytes: int64(n + 1)}})
	}
	if v := r.state(1); !v.Dead || v.Error.Type != queue.ErrOutOfMemory {
		t.Errorf("%+v", v)
	}
}

func TestRepeats_shutdownsNeverEndATask(t *testing.T) {
	const shutdowns = 2 * queue.MaxRepeats
	r := newRig(t)
	s := r.worker("w", 1)
	a := r.submit(1, nil).Effects.Assigned[0]
	for range shutdowns {
		a = r.complete(s, a, queue.Outcome{Error: &queue.Error{Type: queue.ErrWorkerLost, Loss: queue.LossShutdown}}).Effects.Assigned[0]
	}
	r.complete(s, a, queue.Outcome{OK: true})
	if v := r.state(1); v.State != queue.Success || v.Repeats.Count != shutdowns || len(v.Repeats.Recent) != queue.MaxRepeats {
		t.Errorf("%s with %+v", v.State, v.Repeats)
	}
}

func TestOpenSession_refusesAnotherLock(t *testing.T) {
	r := newRig(t)
	r.do(&command.OpenSession{Worker: "w", LockID: "a"})
	if result := r.entry(&command.OpenSession{Worker: "w", LockID: "b"}).Results[0]; result.Code != command.CodeConflict {
		t.Errorf("%+v", result)
	}
	r.do(&command.OpenSession{Worker: "w", LockID: "a"})
}
