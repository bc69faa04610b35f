package state

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// The runs below one that timed out, or that failed fast, say so, on every level and also
// after a restart.
func TestChildRuns_sayWhyTheirParentStoppedThem(t *testing.T) {
	for name, c := range map[string]struct {
		options command.WorkflowOptions
		stop    func(r *flowRig, other Assigned)
		want    string
	}{
		"timeout": {command.WorkflowOptions{Timeout: 60e9}, func(r *flowRig, _ Assigned) {
			r.now += 61e9
			r.entry(&command.Continue{})
		}, "parent run exceeded its timeout"},
		"fail_fast": {command.WorkflowOptions{FailFast: true}, func(r *flowRig, other Assigned) {
			r.complete(r.worker, other, failed("x"))
		}, "parent run failed and its workflow has fail_fast"},
		"cancelled": {command.WorkflowOptions{}, func(r *flowRig, _ Assigned) {
			r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
		}, "the run was cancelled"},
	} {
		t.Run(name, func(t *testing.T) {
			node := step("map")
			node.Decide = workflow.DecideBeforeTask
			r := newFlowRig(t, c.options, node, step("other"))
			other := r.start(1)[0]
			v := r.m.Deciding()[0]
			item := r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Runs: []command.NewRun{childRun(1, 1, "mod")}}}).Effects.Assigned[0]
			r.defers(r.worker, item, queue.Deferral{Wait: []queue.ID{childID(2)}}, childRun(2, 1, "mod"))
			c.stop(r, other)
			r.reload()
			r.drain()
			if got := r.m.runTable.byID[childID(2)].revokedError().Message; !strings.Contains(got, c.want) {
				t.Errorf("the grandchild says %q", got)
			}
			ended, err := DecodeRun(r.sink[string(keys.EndedRun(childID(1)))])
			if err != nil || ended.State != workflow.Cancelled {
				t.Fatalf("%+v, %v", ended, err)
			}
			if e := ended.Error; (e != nil) != (name != "cancelled") || e != nil && !strings.Contains(e.Message, c.want) {
				t.Errorf("the child run says %+v", e)
			}
			task, _, err := DecodeTask(r.sink[string(keys.Finished(item.ID))])
			if err != nil || task.Error == nil || !strings.Contains(task.Error.Message, c.want) {
				t.Errorf("its task says %+v, %v", task.Error, err)
			}
		})
	}
}

// A child run that ended before its parent failed must not change. Its record is not
// written again, so a restarted server would have another state.
func TestCancelChild_leavesEndedRunsUnchanged(t *testing.T) {
	node := step("map")
	node.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{FailFast: true}, node, step("other"))
	r.start(1)
	v := r.m.Deciding()[0]
	r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Runs: []command.NewRun{childRun(1, 1, "mod")}}})
	parent, child := r.m.runTable.byID[runNo(1)], r.m.runTable.byID[childID(1)]
	parent.workflow.fault, child.due = faultFailFast, r.now+1
	r.m.WriteChanges()
	before := string(child.record())
	r.m.runs.cancelChild(child, parent)
	if len(r.m.dirty.runs) > 0 || string(child.record()) != before {
		t.Errorf("the record changed from %q to %q", before, child.record())
	}
}
