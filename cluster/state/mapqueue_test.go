package state

import (
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/workflow"
)

// startItem starts run n for an item of a map with max_parallel.
func (r *flowRig) startItem(n byte, node string, maxParallel uint32) []Assigned {
	r.t.Helper()
	return r.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(n), Meta: []byte("{}"), Backfill: "map of " + node,
		BackfillRuns: maxParallel}).Effects.Assigned
}

func TestMapQueue_sharesMaxActiveRuns(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{MaxRuns: 1}, step("a"))
	held := slices.Concat(r.startItem(1, "y", 5), r.startItem(2, "y", 5), r.start(3), r.startItem(4, "x", 5), r.startItem(5, "y", 5), r.start(6))
	for n := byte(1); n <= 6; n++ {
		if len(held) != 1 || held[0].ID.Run() != runNo(n) {
			t.Fatalf("%d runs have started, want only run %d: %+v", len(held), n, held)
		}
		if c := r.m.RunCounts("default", "etl"); c.Running != 1 || c.Queued != uint32(6-n) {
			t.Errorf("while run %d is running: %+v", n, c)
		}
		r.reload()
		held = r.complete(r.worker, held[0], done("1")).Effects.Assigned
	}
}

func TestMapQueue_keepsMaxParallel(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{MaxRuns: 3}, step("a"))
	first := slices.Concat(r.startItem(1, "x", 1), r.startItem(2, "x", 1), r.start(3))
	r.want(2, workflow.Queued)
	r.want(3, workflow.Running)
	r.complete(r.worker, first[0], done("1"))
	r.want(2, workflow.Running)
}

func TestMapQueue_waitsWhileTheWorkflowIsPaused(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
	r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionPause})
	r.startItem(1, "x", 5)
	r.startItem(2, "x", 5)
	r.reload()
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
	r.want(1, workflow.Cancelled)
	r.want(2, workflow.Queued)
	r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionResume})
	r.want(2, workflow.Running)
}
