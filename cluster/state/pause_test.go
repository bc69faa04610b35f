package state

import (
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// A paused run starts no more tasks. The same applies to the runs that its
// nodes wait for.
func TestPause_holdsTheItemsOfMaps(t *testing.T) {
	n := step("map")
	n.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{}, n, step("after", 0))
	r.start(1)
	pause := func(do command.RunAction) []Assigned {
		return r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: do}).Effects.Assigned
	}
	child := mapRun(9, 2)
	child.Part.Nodes = append(child.Part.Nodes, canvasNode(workflow.Task, 1, 0)) // downstream of the items
	v := r.m.Deciding()[0]
	held := r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Runs: []command.NewRun{child}}}).Effects.Assigned
	pause(command.ActionPause)
	for _, a := range held {
		if x := r.complete(r.worker, a, done("1")).Effects.Assigned; len(x) > 0 {
			t.Fatal("the paused run goes on")
		}
	}
	r.reload()
	if x := pause(command.ActionResume); len(x) != 1 {
		t.Fatalf("%d tasks go on", len(x))
	}

	r.start(2)
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(2), Action: command.ActionPause})
	v = r.m.Deciding()[0]
	late := mapRun(8, 2)
	if x := r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Runs: []command.NewRun{late}}}).Effects.Assigned; len(x) > 0 {
		t.Error("a run that begins for a paused one is not paused")
	}
}

// A run with many nodes is paused in several entries, and a restart in between changes
// nothing.
func TestPause_largeRunTakesSeveralEntries(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 2)
	run := wideRun(nil)
	run.Part.Nodes = append(run.Part.Nodes, canvasNode(workflow.Task, 1))
	a := r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{run}}).Effects.Assigned
	for len(a) < 2 {
		a = append(a, r.do(&command.Continue{}).Effects.Assigned...)
	}
	r.defers(s, a[1], queue.Deferral{Wait: []queue.ID{childID(2)}}, childRun(2, 1, "mod"))
	r.drain()
	for _, action := range []command.RunAction{command.ActionPause, command.ActionResume} {
		before := r.m.runTable.byID[childID(2)].paused
		r.do(&command.ControlRun{Namespace: "default", ID: run.ID, Action: action})
		if r.m.runTable.byID[childID(2)].paused != before {
			t.Errorf("%d nodes were looked at in one entry", smallMany)
		}
		r.reload()
		r.drain()
		if r.m.runTable.byID[childID(2)].paused == before {
			t.Errorf("the child run's pause stays %v", before)
		}
	}
}

func TestPause_holdsItemsThatAreAlreadyQueued(t *testing.T) {
	n := step("map")
	n.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{}, n)
	r.start(1)
	v := r.m.Deciding()[0]
	const items = 14
	running := r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Runs: []command.NewRun{mapRun(9, items)}}}).Effects.Assigned
	for len(running) < 10 { // the slots of the worker
		running = append(running, r.do(&command.Continue{}).Effects.Assigned...)
	}
	r.drain()
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionPause})
	for _, a := range running {
		if started := r.complete(r.worker, a, done("1")).Effects.Assigned; len(started) > 0 {
			t.Fatalf("the paused run has started %d items", len(started))
		}
	}
	r.drain()
	r.reload()
	resumed := r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionResume}).Effects.Assigned
	for range items {
		resumed = append(resumed, r.do(&command.Continue{}).Effects.Assigned...)
	}
	if len(running)+len(resumed) != items {
		t.Errorf("%d items ran before the pause and %d after it, want %d in total", len(running), len(resumed), items)
	}
}

// Revoking a large map takes several entries, and none of them may start an item.
func TestPause_holdsItemsUntilACancelHasRevokedThem(t *testing.T) {
	r := newRig(t)
	run := mapRun(1, 50)
	r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{run}})
	r.drain()
	r.do(&command.ControlRun{Namespace: "default", ID: run.ID, Action: command.ActionPause})
	r.worker("w", 10)
	r.drain()

	r.m.max.entryBudget = 80
	started := r.do(&command.ControlRun{Namespace: "default", ID: run.ID, Action: command.ActionCancel}).Effects.Assigned
	for range 20 {
		started = append(started, r.do(&command.Continue{Budget: 20}).Effects.Assigned...)
	}
	if len(started) > 0 {
		t.Errorf("the cancel has started %d items", len(started))
	}
	if _, open := r.m.Run(run.ID); open {
		t.Error("the run has not ended")
	}
}

func TestPause_doesNotHoldTheTeardownMapOfACancelledRun(t *testing.T) {
	for _, cancelFirst := range []bool{true, false} {
		setup, teardown := step("setup"), step("teardown", 0)
		setup.Setup = true
		teardown.Teardown, teardown.Rule, teardown.Decide = true, workflow.SetupSuccess, workflow.DecideBeforeTask
		r := newFlowRig(t, command.WorkflowOptions{}, setup, teardown)
		r.complete(r.worker, r.start(1)[0], done("1"))
		r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionPause})

		v := r.m.Deciding()[0]
		commands := []command.Command{
			&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Runs: []command.NewRun{mapRun(9, 2)}}},
			&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel},
		}
		if cancelFirst {
			slices.Reverse(commands)
		}
		started := 0
		for _, c := range commands {
			started += len(r.do(c).Effects.Assigned)
		}
		if started != 2 {
			t.Errorf("cancel first %v: %d items of the teardown have started, want 2", cancelFirst, started)
		}
	}
}

// A resume finds only the child runs that a task waits for, so any other would stay paused forever.
func TestPause_sparesChildRunsThatNoTaskWaitsFor(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"), step("b", 0))
	a := r.start(1)[0]
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionPause})
	result := command.TaskResult{ID: a.ID, Fence: a.Fence, Runs: []command.NewRun{childRun(2, 1, "mod")}, Outcome: done("1")}
	started := r.do(&command.Complete{Session: r.worker, Results: []command.TaskResult{result}}).Effects.Assigned
	if len(started) != 1 || started[0].ID.Run() != childID(2) {
		t.Errorf("got %d tasks, want only the task of the child run", len(started))
	}
}
