package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func TestItems_expireWithTheirWorkflowRun(t *testing.T) {
	const ttl, blob = 100e9, "sha256:large"
	each := step("each")
	each.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{TTL: ttl}, each, step("other", 0))
	r.start(1)
	items := mapRun(1, 1)
	items.Kind = command.KindItems
	node := runNo(1).Plus(1)
	item := r.do(&command.Decide{ID: node, Resumes: 1, Suspend: &command.Suspend{Runs: []command.NewRun{items}}}).Effects.Assigned[0]
	r.do(&command.Complete{Session: r.worker, Results: []command.TaskResult{{ID: item.ID, Fence: item.Fence, Blobs: []string{blob},
		Outcome: queue.Outcome{OK: true, Blob: blob}}}})
	wantAfter := func(d int64, stored bool) {
		t.Helper()
		r.now += d
		r.entry(&command.Continue{})
		r.reload()
		if run, task := r.stored(keys.EndedRun(items.ID)), r.stored(keys.Finished(item.ID)); run != stored || task != stored || r.m.Referenced(blob) != stored {
			t.Fatalf("the run is stored: %v, its item: %v, and the result: %v", run, task, r.m.Referenced(blob))
		}
	}
	wantUndeletable := func() { // the workflow run still holds the item's blobs, and releases them when it ends
		t.Helper()
		if refused := r.delete(&command.DeleteFinished{Tasks: []command.FinishedTask{{ID: item.ID, Attempts: 1}}}); len(refused) != 1 {
			t.Error("the item was deleted while its workflow was running")
		}
	}
	wantUndeletable()
	wantAfter(1000*24*3600e9, true)
	r.finish(r.do(&command.Decide{ID: node, Resumes: 2, Outcome: queue.Outcome{OK: true}}).Effects.Assigned)
	for range 2 { // a repair keeps them until the run ends again
		r.want(1, workflow.Success)
		wantAfter(ttl-1, true)
		again := r.clear(1, 1)
		wantUndeletable()
		r.now += 2 * ttl
		r.entry(&command.Continue{})
		r.finish(again)
	}
	wantAfter(ttl-1, true)
	wantAfter(1, false)
}
