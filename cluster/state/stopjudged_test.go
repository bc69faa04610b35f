package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// If a namespace is stopped after a node's attempt has succeeded, the node
// keeps its result. This also applies if the leader still has to evaluate the
// result, which it does once the namespace is resumed.
func TestStop_keepsResultsOfDecidedNodes(t *testing.T) {
	a := step("a")
	a.Decide = workflow.DecideAfterTask
	r := newFlowRig(t, command.WorkflowOptions{}, a)
	held := r.start(1)[0]
	r.do(&command.PutDocument{Kind: command.KindNamespace, Name: "default", Attributes: command.Attributes{Paused: true}, Body: (&command.Namespace{}).Body()})
	r.complete(r.worker, held, done("1"))
	r.reload()
	r.do(&command.DeleteDocument{Kind: command.KindNamespace, Name: "default"})
	asked := r.m.Deciding()
	if len(asked) != 1 {
		t.Fatalf("the leader is not asked about the result: the task is %s", r.stateOf(held.ID))
	}
	r.do(&command.Decide{ID: held.ID, Resumes: 1, Outcome: queue.Outcome{OK: true, Result: []byte("1")}})
	r.want(1, workflow.Success)
}
