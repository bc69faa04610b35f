package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// The overlap policy can cancel a run that waits in its run queue.
func TestOverlapCancelsAQueuedRun(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{MaxRuns: 1}, step("a"))
	plan := command.NewRun{Workflow: "etl"}
	r.do(&command.PutDocument{Kind: command.KindSchedule, Namespace: "default", Name: "s", Body: []byte("{}"), Digest: "1",
		Attributes: command.Attributes{RunTemplate: codec.Encode(&plan), Overlap: command.OverlapCancel}})
	for n := byte(1); n < 5; n++ {
		r.do(&command.Fire{Namespace: "default", Name: "s", Manual: true, Run: runNo(n), Meta: []byte("{}")})
	}
}

// A node that depends on a past run without such a node continues when that run
// ends.
func TestNodeThatTheRunBeforeHadNot(t *testing.T) {
	past := func(name string) command.GraphNode {
		s := step(name)
		s.Past = workflow.PastSame
		return s
	}
	r := newFlowRig(t, command.WorkflowOptions{}, past("a"))
	a := r.start(1)
	r.put("2", command.WorkflowOptions{}, past("b"))
	if b := r.start(2); len(b) != 0 {
		t.Fatal("began")
	}
	x := r.complete(r.worker, a[0], done("1"))
	r.want(1, workflow.Success)
	r.entry(&command.Continue{})
	if len(x.Effects.Assigned) == 0 {
		t.Fatal("b of run 2 waits for ever for run 1, which has ended")
	}
}

// Clearing a running node that is named twice clears it once.
func TestClearANodeTwice(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"), step("b", 0))
	r.start(1)
	r.entry(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{0, 0}})
}

// Clearing a scheduled node that is named twice clears it once.
func TestClearANodeThatWaitsTwice(t *testing.T) {
	s := step("a")
	s.Call.Countdown = 1000e9
	r := newFlowRig(t, command.WorkflowOptions{}, s, step("b", 0))
	r.start(1)
	r.entry(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{0, 0}})
}

// A timeout that occurs while a run releases its blobs blocks nothing.
func TestTimeoutWhileFinishing(t *testing.T) {
	nodes := []command.GraphNode{}
	for i := range 20 {
		nodes = append(nodes, step("n"+string(rune('a'+i))))
	}
	r := &flowRig{rig: newRig(t)}
	r.worker = r.rig.worker("w", 100)
	r.put("1", command.WorkflowOptions{Timeout: 100e9}, nodes...)
	as := r.start(1)
	for _, a := range as[:19] {
		x := &command.Complete{Session: r.worker,
			Results: []command.TaskResult{{ID: a.ID, Fence: a.Fence, Outcome: done("1"), Blobs: []string{"sha256:" + a.ID.String()}}}}
		r.do(x)
	}
	r.m.max.entryBudget = 5
	r.complete(r.worker, as[19], done("1"))
	r.now += 200e9
	for range 100 {
		r.entry(&command.Continue{})
	}
	if _, ok := r.m.Run(runNo(1)); ok {
		t.Fatal("the run never ends, and neither does anything else that costs budget")
	}
}

// Old versions are deleted to make room for new ones, except those that a run
// uses.
func TestVersionsOfAWorkflow(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
	r.start(1)
	for n := range 2 * keptVersions {
		r.put("version "+string(rune('a'+n)), command.WorkflowOptions{}, step("a"))
	}
	list := r.m.Versions(command.KindWorkflow, "default", "etl")
	if len(list) != keptVersions+1 || list[0].Version != 1 || r.m.runTable.planNodes != keptVersions+1 {
		t.Fatalf("%d versions from %d on, %d nodes", len(list), list[0].Version, r.m.runTable.planNodes)
	}
	r.reload()
	r.m.max.planNodes = r.m.runTable.planNodes
	if r.m.max.planNodes != keptVersions+1 {
		t.Fatalf("%d nodes after a load", r.m.max.planNodes)
	}
	f := command.WorkflowOptions{Plan: runNo(250), TTL: 1}
	x := r.entry(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "other", Digest: "1", Body: []byte("{}"), Workflow: &f,
		Graph: &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, Nodes: []command.GraphNode{step("a")}}})
	if x.Results[0].Code != command.CodeConflict {
		t.Fatalf("%+v", x.Results[0])
	}
}

// The ticks of a paused workflow are skipped.
func TestTicksOfAPausedWorkflow(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
	plan := command.NewRun{Workflow: "etl"}
	r.do(&command.PutDocument{Kind: command.KindSchedule, Namespace: "default", Name: "s", Body: []byte("{}"), Digest: "1",
		Attributes: command.Attributes{RunTemplate: codec.Encode(&plan), Next: 10}})
	for n := byte(1); n <= 2; n++ {
		r.do(&command.Fire{Namespace: "default", Name: "s", Version: 1, Expected: int64(n) * 10, Tick: int64(n) * 10, Next: int64(n+1) * 10, Run: runNo(n),
			Meta: []byte("{}")})
		r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionPause})
	}
	if v, _ := r.m.Schedule(workflow.ScheduleName{Namespace: "default", Name: "s"}); v.Fired != 1 || v.Skipped != 1 || len(r.m.Runs()) != 1 {
		t.Fatalf("%+v", v)
	}
}

// The result of a revoked attempt is not evaluated. Otherwise a sensor would
// continue forever.
func TestRevokedAttempt_isNotEvaluated(t *testing.T) {
	n := step("poll")
	n.Decide = workflow.DecideAfterTask
	r := newFlowRig(t, command.WorkflowOptions{}, n)
	a := r.start(1)[0]
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
	r.complete(r.worker, a, done("false"))
	r.drain()
	r.want(1, workflow.Cancelled)
}

// A node does not wait for a run that has ended between the leader's read and
// its decision.
func TestWaitForARunThatHasEnded(t *testing.T) {
	n := step("wait")
	n.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{}, n)
	r.start(1)
	v := r.m.Deciding()[0]
	r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Wait: []queue.ID{runNo(9)}, Until: r.now + 100e9}})
	if list := r.m.Deciding(); len(list) != 1 || list[0].Decisions != v.Decisions+1 {
		t.Fatalf("%+v", list)
	}
}
