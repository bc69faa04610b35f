package state

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// commits reports the number of exactly_once commits since the last wait, and returns their series.
func (r *functionRig) commits(n uint32) uint32 {
	v, _ := r.m.Task(r.id)
	a := r.do(&command.SaveRecord{ID: r.id, Fence: v.Fence, Record: queue.OpaqueRecord{Data: []byte("place"), Commits: n}})
	r.reload()
	return a.Results[0].Version
}

func (r *functionRig) sleeps() {
	r.waits(queue.Deferral{After: minSleep})
	r.after(minSleep)
}

func TestFunction_countsLostSandboxesFromItsLastProgress(t *testing.T) {
	r := newFunctionRig(t)
	for _, progress := range []func(){func() { r.commits(1) }, r.sleeps, func() { r.commits(1) }, func() { r.commits(2) }} {
		progress()
		r.fails(queue.Error{Type: queue.ErrCrashed})
		r.want("0 of 0")
	}
	r.commits(1)
	r.commits(2) // it crashes at the same commit again
	r.fails(queue.Error{Type: queue.ErrCrashed})
	if v := r.state(1); !v.Dead || v.Retries != 0 || v.Error.Type != queue.ErrWorkerLost {
		t.Fatalf("%+v", v)
	}
}

func TestFunction_isRetriedOnlyIfNothingWouldRepeat(t *testing.T) {
	for name, c := range map[string]struct {
		before func(*functionRig)
		want   string
	}{
		"waited":        {(*functionRig).sleeps, "failure"},
		"committed":     {func(r *functionRig) { r.commits(1) }, "failure"},
		"commit failed": {func(r *functionRig) { r.commits(1); r.commits(0) }, "first line"},
		"restartable":   {func(r *functionRig) { r.waits(queue.Deferral{After: 1, Restartable: true}); r.after(minSleep) }, "first line"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFunctionRig(t)
			c.before(r)
			r.fails(queue.Error{Type: "E", Message: "down"})
			if e := r.state(1).Error; c.want == "failure" && (e.Type != "E" || e.Reason.Code != "not_retried" || !strings.HasPrefix(e.Message, "down\n")) {
				t.Errorf("%+v", e)
			}
			r.after(60e9)
			r.want(c.want)
		})
	}
}

func TestFunction_waitsForItsDatabaseForALimitedTime(t *testing.T) {
	r := newFunctionRig(t)
	for range 2 {
		r.sleeps()
		for range queue.OutageBackoff().Max {
			r.fails(queue.Error{Type: queue.ErrOutage})
			r.after(60e9)
			r.want("0 of 0")
		}
	}
	r.fails(queue.Error{Type: queue.ErrOutage})
	r.want("failure")
}

func TestFunction_numbersOnlySeriesWithCommits(t *testing.T) {
	r := newFunctionRig(t)
	for want := range uint32(3) {
		if got := r.commits(1); got != want {
			t.Fatalf("series %d, want %d", got, want)
		}
		r.sleeps()
		r.sleeps()
	}
}

// retriedAs retries the failed function by hand, and continues with the new task.
func (r *functionRig) retriedAs(n byte, resume bool) command.Code {
	a := r.submit(n, func(_ *queue.Spec, c *command.Call) { c.RetryOf, c.Resume = r.id, resume })
	r.reload()
	r.id = id(n)
	return a.Results[0].Code
}

func TestFailedCall_isResumedWithAllThatItHad(t *testing.T) {
	r := newFunctionRig(t)
	r.do(&command.SaveTaskCheckpoint{ID: r.id, Fence: r.state(1).Fence, Value: []byte("7")})
	r.signal("a", "1")
	r.signal("b", "2")
	r.waits(forSignals, 1)
	r.fails(queue.Error{Type: "E"})
	r.finish(childID(1).Plus(1), done("1"))
	r.after(resumableFor / 2)
	r.retriedAs(2, true)
	r.want("a=1")
	r.waits(forSignals)
	for range queue.DefaultMaxDeliveries { // so that it becomes a dead letter
		r.fails(queue.Error{Type: queue.ErrCrashed})
	}
	r.retriedAs(3, true)
	r.want("b=2")
	if keeps, _ := r.m.HasTaskCheckpoint(r.id, r.state(3).Fence); !keeps || !r.stored(keys.EndedRun(childID(1))) {
		t.Error("the checkpoint or the child's result is lost")
	}
	r.waits(forSignals)
	r.do(&command.SignalTask{Namespace: "default", ID: id(1), Name: "a", Value: []byte("3")})
	r.want("a=3")
	r.finish(r.id, done("1"))
	r.id = id(1)
	r.wantNothingLeft()
}

func TestFailedCall_isDeleted(t *testing.T) {
	for name, end := range map[string]func(*functionRig){
		"expired":        func(r *functionRig) { r.after(resumableFor) },
		"from the start": func(r *functionRig) { r.retriedAs(2, false); r.want("first line"); r.finish(r.id, done("1")) },
		"with its task": func(r *functionRig) {
			r.do(&command.DeleteFinished{Namespace: "default", Tasks: []command.FinishedTask{{ID: r.id, Attempts: 2}}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFunctionRig(t)
			r.signal("a", "1")
			r.waits(forSignals)
			r.fails(queue.Error{Type: "E"})
			end(r)
			r.id = id(1)
			if r.m.Referenced("code") || r.retriedAs(3, true) != command.CodeConflict {
				t.Error("the call is still there")
			}
			r.id = id(1)
			r.wantNothingLeft()
		})
	}
}

func TestFailedCall_endsAsRevokedAfterItsCleanup(t *testing.T) {
	r := newFunctionRig(t)
	r.waits(forSignals)
	r.revoke()
	r.fails(queue.Error{Type: "E"})
	r.retriedAs(2, true)
	r.want("cancelled")
	r.finish(r.id, done("1"))
	r.want("revoked")
}
