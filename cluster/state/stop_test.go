package state

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// The attempts of a stopped namespace are stopped in several entries. A restart in between
// leaves none out, and what still runs cannot start child tasks.
func TestStop_manyAttemptsTakeSeveralEntries(t *testing.T) {
	const workers = 2 * maxTransitions / shareOfNewWork
	r := newRig(t)
	for n := range workers {
		r.worker(fmt.Sprint("w", n), 1)
	}
	run := childRun(1, workers, "mod")
	held := r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{run}}).Effects.Assigned
	for len(held) < workers {
		held = append(held, r.do(&command.Continue{}).Effects.Assigned...)
	}
	kills := len(r.do(&command.PutDocument{Kind: command.KindNamespace, Name: "default", Attributes: command.Attributes{Paused: true},
		Body: (&command.Namespace{}).Body()}).Effects.Kills)
	if kills == 0 || kills > maxTransitions/shareOfNewWork {
		t.Errorf("the first entry stops %d attempts", kills)
	}
	last := held[len(held)-1]
	v, _ := r.m.Task(last.ID)
	r.do(&command.Complete{Session: r.m.taskTable.byID[last.ID].assignment.session.id,
		Results: []command.TaskResult{{ID: last.ID, Fence: v.Fence, Outcome: queue.Outcome{OK: true}, Runs: []command.NewRun{childRun(2, 1, "mod")}}}})
	if len(r.m.runTable.byID) != 1 || r.m.taskTable.byID[last.ID] == nil {
		t.Error("an attempt of the stopped namespace starts child tasks")
	}
	r.reload()
	r.drain()
	running := 0
	for _, a := range held {
		if x := r.m.taskTable.byID[a.ID]; x.assignment != nil && !x.stopped() {
			running++
		}
	}
	if running > 0 {
		t.Errorf("%d attempts are not stopped", running)
	}
}

// Cancelling all runs of a workflow takes several entries if there are many. A restart in
// between leaves none out, and runs that start later continue.
func TestCancelRuns_manyTakeSeveralEntries(t *testing.T) {
	const runs = 100
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
	r.m.max.entryBudget = 25 * shareOfNewWork
	for n := range byte(runs) {
		r.start(n)
	}
	r.drain()
	r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionCancel})
	r.start(runs)
	cancelled := func(x *run) bool { return x.progress != nil && x.progress.Cancelled() }
	left := 0
	for _, x := range r.m.runTable.byID {
		if !cancelled(x) {
			left++
		}
	}
	if left < runs/4 {
		t.Errorf("%d of %d runs were cancelled at once", runs-left, runs)
	}
	r.reload()
	r.drain()
	for _, x := range r.m.runTable.byID {
		if cancelled(x) == (x.id == runNo(runs)) {
			t.Errorf("run %s is cancelled: %v", x.id, cancelled(x))
		}
	}
}
