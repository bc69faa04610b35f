package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// child returns a rig for the task of a child run.
func (r *functionRig) child(n byte) *functionRig {
	return &functionRig{rig: r.rig, session: r.session, id: childID(n).Plus(1)}
}

func waitOutcome(d queue.Deferral) queue.Outcome {
	return queue.Outcome{OK: true, Defer: &d, Record: &queue.OpaqueRecord{Data: []byte("record")}}
}

// startsUnawaited starts children, and waits only for signals.
func (r *functionRig) startsUnawaited(children ...byte) {
	r.t.Helper()
	var runs []command.NewRun
	for _, n := range children {
		runs = append(runs, childRun(n, 1, "mod"))
	}
	r.finish(r.id, waitOutcome(forSignals), runs...)
}

func (r *functionRig) wantInterrupted(want bool) {
	r.t.Helper()
	_, kills := r.m.Outstanding(r.session)
	got := false
	for _, k := range kills {
		got = got || k.ID == r.id && (k.Interrupt || k.Terminate)
	}
	if got != want {
		r.t.Fatalf("task %s: interrupted is %v", r.id, got)
	}
}

func TestCancellation_cancelsWaitingChildrenFirst(t *testing.T) {
	r := newFunctionRig(t)
	r.startsUnawaited(1, 2, 3)
	sleeper, lateSleeper, plain := r.child(1), r.child(2), r.child(3)
	sleeper.waits(forSignals)
	r.revoke()
	lateSleeper.waits(forSignals)
	for _, child := range []*functionRig{sleeper, lateSleeper} {
		r.signal("a", "1")
		r.want("deferred")
		child.want("cancelled")
		child.finish(child.id, done("1"))
	}
	r.want("cancelled")

	r.finish(r.id, waitOutcome(queue.Deferral{Cancelled: true, Signals: []string{"a"}}), childRun(4, 1, "mod"))
	r.child(4).waits(forSignals)
	r.finish(r.id, done("1"))
	r.want("revoked")
	r.child(4).want("deferred")
	plain.wantInterrupted(false)
}

func TestCancellation_waitsForChildrenForALimitedTime(t *testing.T) {
	r := newFunctionRig(t)
	r.waits(forSignals, 1)
	r.revoke()
	r.reload()
	r.after(childCleanupTime - 1e9)
	r.want("deferred")
	r.after(1e9)
	r.want("cancelled")
}

func TestCancellation_interruptsAParentAfterItsChildren(t *testing.T) {
	root := newFunctionRig(t)
	root.startsUnawaited(9)
	r := root.child(9)
	r.signal("a", "1")
	r.startsUnawaited(1)
	r.child(1).waits(forSignals)
	r.revoke()
	r.child(1).want("deferred") // the parent may end before its next wait

	r.do(&command.ControlRun{Namespace: "default", ID: childID(9), Action: command.ActionCancel})
	r.wantInterrupted(false)
	r.child(1).wantInterrupted(false) // it is cleaning up
	r.finish(r.child(1).id, done("1"))
	r.wantInterrupted(true)
	r.finish(r.id, queue.Outcome{OK: true, Interruption: queue.ErrRevoked})
	r.want("revoked")
}

func TestCancellation_failedCleanupIsAFailure(t *testing.T) {
	r := newFunctionRig(t)
	r.waits(forSignals)
	r.revoke()
	r.fails(queue.Error{Type: "ConnectionError"})
	r.want("failure")
}

func TestCancellation_timeLimitsFailAfterTheCleanup(t *testing.T) {
	r := newFunctionRig(t)
	interrupted := waitOutcome(queue.Deferral{Cancelled: true, After: 1})
	interrupted.Interruption = queue.ErrTimeout
	r.finish(r.id, interrupted)
	r.after(minSleep)
	r.finish(r.id, done("1"))
	r.want("failure")

	r.id = id(2)
	r.submit(2, func(s *queue.Spec, _ *command.Call) { s.TotalTimeout = 60e9 })
	r.waits(forSignals)
	r.after(59e9)
	r.want("deferred")
	r.after(1e9)
	r.want("cancelled")
	r.finish(r.id, done("1"))
	r.want("failure")
	r.wantNothingLeft()
}

func TestTerminate_skipsOnlyItsOwnCleanup(t *testing.T) {
	r := newFunctionRig(t)
	r.startsUnawaited(1)
	r.child(1).waits(forSignals)
	r.do(&command.Revoke{Namespace: "default", ID: r.id, Terminate: true})
	r.want("revoked")
	r.child(1).want("cancelled")
}

func TestChildren_refusalIsRaisedBeforeACancellation(t *testing.T) {
	r := newFunctionRig(t)
	r.revoke()
	r.finish(r.id, waitOutcome(forSignals), childRun(1, 1, "missing"), childRun(2, 1, "mod"))
	if c := r.m.Continuation(r.id); c.Refusal == nil || c.Cancelled {
		t.Fatalf("%+v", c)
	}
	r.child(2).want("first line")
	r.waits(forSignals)
	r.want("cancelled")
}

func TestChildren_stagedOnesStartOnlyWithTheResult(t *testing.T) {
	r := newFunctionRig(t)
	runs := []command.NewRun{childRun(1, 1, "mod"), childRun(2, 1, "missing"), childRun(3, 1, "mod")}
	result := r.entry(&command.Stage{Namespace: "default", Stage: r.id, Runs: runs, Children: true}).Results[0]
	r.reload()
	if len(result.Refused) != 1 || result.Refused[0] != 1 || r.m.Alive(r.child(1).id) {
		t.Fatalf("%+v", result)
	}
	failed := queue.Outcome{Error: &queue.Error{Type: queue.ErrFatal}}
	r.do(&command.Complete{Results: []command.TaskResult{{ID: r.id, Fence: r.state(1).Fence, Outcome: failed, StagedParts: 1}}})
	r.child(1).want("first line")
	r.child(3).want("first line")
}

func TestChildren_onlyTheParentCancelsThem(t *testing.T) {
	r := newFunctionRig(t)
	r.startsUnawaited(1, 2)
	r.child(1).waits(queue.Deferral{After: 1, CancelRun: childID(2)})
	r.child(2).wantInterrupted(false)
	r.child(1).waits(queue.Deferral{After: 1, Send: &queue.Signal{To: r.id, Name: "a", Value: []byte("7")}})
	r.want("a=7")
	r.waits(queue.Deferral{After: 1, CancelRun: childID(2)})
	r.child(2).wantInterrupted(true)
}
