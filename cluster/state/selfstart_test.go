package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// A workflow whose node starts the same workflow three times is stopped by the
// quota of descendants.
func TestDescendants_boundWorkflowThatStartsItself(t *testing.T) {
	node := step("again")
	node.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{}, node)
	r.limits("default", map[command.Quota]int64{command.QuotaDescendants: 50})
	r.start(1)
	made, refused, held := 0, 0, map[queue.ID]bool{}
	for views := r.m.Deciding(); len(views) > 0; views = r.m.Deciding() {
		v := views[0]
		if held[v.ID] { // its runs have ended
			r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Outcome: queue.Outcome{OK: true}})
			continue
		}
		held[v.ID] = true
		h := &command.Suspend{}
		for range 3 {
			made++
			id := queue.ID{0, 0, 0, 0, byte(made >> 8), byte(made), 0x70, 0, 0x80, 2}
			h.Starts = append(h.Starts, command.StartRun{Namespace: "default", Workflow: "etl", ID: id, Meta: []byte("{}")})
		}
		r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: h})
		if e := r.stateError(v.ID); e == string(command.CodeQuota) {
			made -= 3
			refused++
		} else if e != "" || made > 50 {
			t.Fatalf("%d runs were started, %s", made, e)
		}
		r.reload()
	}
	if made != 48 || refused == 0 {
		t.Errorf("%d runs were started and %d nodes refused, want 48 runs", made, refused)
	}
	if len(r.m.runTable.byID) != 0 || len(r.m.runTable.families) != 0 {
		t.Errorf("%d runs and %d families are left", len(r.m.runTable.byID), len(r.m.runTable.families))
	}
}

// stateError returns the error type of a finished task, or "".
func (r *rig) stateError(id queue.ID) string {
	v, _, err := DecodeTask(r.sink[string(keys.Finished(id))])
	if err != nil || v.Error == nil {
		return ""
	}
	return v.Error.Type
}
