package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// TestWaitForPast_waitsForRepairs checks a node that waits as long as it has not succeeded in the
// run before. Its run must not end meanwhile, although its last node runs after any end.
func TestWaitForPast_waitsForRepairs(t *testing.T) {
	load, report := step("load"), step("report", 0)
	load.Past, report.Rule = workflow.PastSame|workflow.PastWaits, workflow.AllDone
	for name, repair := range map[string]func(r *flowRig) []Assigned{
		"clear": func(r *flowRig) []Assigned { return r.clear(1, 0, 1) },
		"mark":  func(r *flowRig) []Assigned { return r.mark(1, 0, queue.Success) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newFlowRig(t, command.WorkflowOptions{TTL: 1e15, Leaves: true}, load, report)
			first := r.startFor(1, 3, false)
			r.finish(r.complete(r.worker, first[0], failed(queue.ErrTrap)).Effects.Assigned)
			r.finish(r.startFor(2, 4, false))
			r.finish(r.startFor(3, 5, false))
			r.want(2, workflow.Running)
			if v, ok := r.m.Task(runNo(2).Plus(1)); !ok || v.WaitsFor != "the run before" {
				t.Errorf("the node is %+v", v)
			}
			r.finish(repair(r))
			r.want(2, workflow.Success)
			r.want(3, workflow.Success)
		})
	}
}
