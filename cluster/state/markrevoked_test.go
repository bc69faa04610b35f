package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func TestMark_keepsRevokedNodes(t *testing.T) {
	for _, queued := range []bool{false, true} {
		r := newFlowRig(t, command.WorkflowOptions{}, step("a"), step("deploy", 0), step("report", 0))
		if queued {
			r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionPause})
		}
		held := r.start(1)
		r.do(&command.Revoke{Namespace: "default", ID: runNo(1).Plus(2)})
		held = append(held, r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionResume}).Effects.Assigned...)
		r.reload()
		r.complete(r.worker, held[0], failed(queue.ErrTrap))
		r.want(1, workflow.Failed)
		if again := r.mark(1, 0, queue.Success); len(again) != 1 || again[0].ID != runNo(1).Plus(workflow.PlaceOf(2, 1)+1) {
			t.Errorf("queued %v: %d tasks run, want only report", queued, len(again))
		}
		for k := range r.sink {
			if k[0] == keys.KindRevoked {
				t.Errorf("queued %v: a record of revoked tasks is left", queued)
			}
		}
	}
}

func TestRevokedNode_leavesTheSameChecksumAfterACheckpoint(t *testing.T) {
	sum := func(checkpoint bool) uint64 {
		r := newFlowRig(t, command.WorkflowOptions{}, step("a"), step("deploy", 0))
		r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionPause})
		r.start(1)
		r.do(&command.Revoke{Namespace: "default", ID: runNo(1).Plus(2)})
		held := r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionResume}).Effects.Assigned
		if checkpoint {
			r.m.WriteChanges()
		}
		r.complete(r.worker, held[0], failed(queue.ErrTrap))
		return r.m.Checksum()
	}
	if sum(true) != sum(false) {
		t.Error("the checksums differ")
	}
}

// wasInterrupted reports whether a mark would run a task that has ended as revoked.
func (r *rig) wasInterrupted(id queue.ID) bool {
	r.t.Helper()
	v, _, err := DecodeTask(r.sink[string(keys.Finished(id))])
	if err != nil || v.State != queue.Revoked {
		r.t.Fatal(v.State, err)
	}
	return Interrupted(v.Error)
}

func TestCancel_keepsWhoRevokedANodeOfAQueuedRun(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"), step("deploy", 0))
	r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionPause})
	r.start(1)
	r.do(&command.Revoke{Namespace: "default", ID: runNo(1).Plus(2)})
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
	r.drain()
	if !r.wasInterrupted(runNo(1).Plus(1)) || r.wasInterrupted(runNo(1).Plus(2)) {
		t.Error("a mark would run the wrong nodes")
	}
}

func TestCancel_interruptsTheTaskOfALostWorker(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
	r.start(1)
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
	r.do(&command.EndSession{Session: r.worker})
	r.drain()
	if !r.wasInterrupted(runNo(1).Plus(1)) {
		t.Error("the task counts as revoked by a user")
	}
}
