package state

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// answers checks the code with which the machine answers a command.
func (r *rig) answers(c command.Command, want command.Code) Applied {
	r.t.Helper()
	a := r.entry(c)
	if got := a.Results[0]; got.Code != want {
		r.t.Fatalf("%T: got %q %q, want %q", c, got.Code, got.Detail, want)
	}
	return a
}

func TestRuns_largeParametersAreLimited(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
	r.m.max.openMeta = 250 << 10
	start := func(n byte, size int) command.Command {
		return &command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(n), LogicalDate: int64(n), Meta: make([]byte, size)}
	}
	first := r.answers(start(1, 100<<10), command.OK).Effects.Assigned
	r.answers(start(2, 100<<10), command.OK)
	r.reload()
	r.answers(start(3, 100<<10), command.CodeQuota)
	r.answers(start(4, 100), command.OK)
	canvas := command.NewRun{ID: runNo(5), Kind: "chain", Meta: make([]byte, 100<<10),
		Part: command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, Nodes: []command.GraphNode{step("a")}}}
	r.answers(&command.Submit{Namespace: "default", Runs: []command.NewRun{canvas}}, command.CodeQuota)
	r.finish(first)
	r.answers(start(3, 100<<10), command.OK)
}

func TestWorkflowRuns_respectStopsAndQuotas(t *testing.T) {
	stop := func(kind, namespace, name string) func(*flowRig) {
		return func(r *flowRig) {
			r.do(&command.PutDocument{Kind: kind, Namespace: namespace, Name: name, Attributes: command.Attributes{Paused: true}})
		}
	}
	for want, prepare := range map[command.Code]func(*flowRig){
		command.CodeNamespaceStop: stop(command.KindNamespace, "", "default"),
		command.CodeModuleStop:    stop(command.KindModuleStop, "default", "mod"),
		command.CodeQuota: func(r *flowRig) {
			r.limits("default", map[command.Quota]int64{command.QuotaTasks: 1})
			r.start(2)
		},
	} {
		r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
		r.finish(r.start(1))
		prepare(r)
		r.answers(&command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(3), LogicalDate: 3}, want)
		r.answers(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{0}, Ended: endedOf(r.sink, r.m, runNo(1))}, want)
		r.want(1, workflow.Success)
	}
}

func TestBackfill_waitsForAStoppedModule(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{}, step("a"))
	r.do(&command.PutDocument{Kind: command.KindModuleStop, Namespace: "default", Name: "mod", Attributes: command.Attributes{Paused: true}})
	a := r.answers(&command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(1), LogicalDate: 1, Backfill: "b", BackfillRuns: 1}, command.OK)
	if len(a.Effects.Assigned) > 0 {
		t.Error("a task of the stopped module has started")
	}
}

func TestAssets_oneNamespaceCannotUseAll(t *testing.T) {
	r := newRig(t)
	r.m.assets.Limit = 4
	r.answers(&command.RecordAssetEvent{Namespace: "greedy", Name: "a"}, command.OK)
	r.answers(&command.RecordAssetEvent{Namespace: "greedy", Name: "b"}, command.OK)
	r.reload()
	r.answers(&command.RecordAssetEvent{Namespace: "greedy", Name: "c"}, command.CodeConflict)
	r.answers(&command.RecordAssetEvent{Namespace: "greedy", Name: "a"}, command.OK)
	r.answers(&command.RecordAssetEvent{Namespace: "other", Name: "a"}, command.OK)
}

func TestAssets_dataCountsAsStoredBytes(t *testing.T) {
	r := newRig(t)
	r.limits("greedy", map[command.Quota]int64{command.QuotaBytes: 2500})
	event := &command.RecordAssetEvent{Namespace: "greedy", Name: "a", Extra: make([]byte, 1000)}
	r.answers(event, command.OK)
	r.answers(event, command.OK)
	r.reload()
	r.answers(event, command.CodeQuota)
	r.do(&command.DeleteDocument{Kind: command.KindAsset, Namespace: "greedy", Name: "a"})
	r.answers(event, command.OK)
}

func TestKeys_workCanBeEndedAtTheirLimit(t *testing.T) {
	r := newRig(t)
	r.limits("default", map[command.Quota]int64{command.QuotaKeys: 1})
	r.keyed(1, "first")
	if got := r.keyed(2, "second"); got.Code != command.CodeIdempotencyFull {
		t.Fatalf("%+v", got)
	}
	r.answers(&command.Revoke{Namespace: "default", ID: id(1), Idem: &command.Idempotency{Route: "revoke", Key: "third"}}, command.OK)
	if _, waits := r.m.Task(id(1)); waits {
		t.Error("the task was not revoked")
	}
}

func TestQuota_limitsStoredDefinitions(t *testing.T) {
	for _, q := range []command.Quota{command.QuotaDefinitionBytes, command.QuotaBytes} {
		r := newRig(t)
		r.limits("default", map[command.Quota]int64{q: 25_000})
		put := func(kind string, n byte) Applied {
			c := &command.PutDocument{Kind: kind, Namespace: "default", Name: string('a' + rune(n)), Digest: "sha256:01", Body: make([]byte, 10_000)}
			if kind == command.KindWorkflow {
				c.Workflow = &command.WorkflowOptions{Plan: queue.ID{0, 0, 0, 0, 0, 9, 0x70, 0, 0x80, 0, 0, n}}
				c.Graph = &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, Nodes: []command.GraphNode{step("a")}}
			}
			return r.entry(c)
		}
		put(command.KindWorkflow, 1)
		put(command.KindModule, 2)
		refuses(t, put(command.KindWorkflow, 3), command.CodeQuota, q)
		refuses(t, put(command.KindModule, 3), command.CodeQuota, q)
		r.do(&command.DeleteDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "b"})
		if got := put(command.KindWorkflow, 3).Results[0]; got.Code != command.OK {
			t.Errorf("after a workflow was deleted: %+v", got)
		}
	}
}

// gate stores a workflow with one node that waits for a decision, and starts a run.
func (r *rig) gate(assignees ...string) (run queue.ID) {
	node := step("gate")
	node.Decide, node.Assignees = workflow.DecideBeforeTask, assignees
	r.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "gated", Digest: "1", Body: []byte("{}"),
		Workflow: &command.WorkflowOptions{Plan: runNo(1), TTL: 1e12},
		Graph:    &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, Nodes: []command.GraphNode{node}}})
	r.do(&command.StartRun{Namespace: "default", Workflow: "gated", ID: runNo(2)})
	return runNo(2)
}

func TestDecisions_waitWhileTheNamespaceIsStopped(t *testing.T) {
	r := newRig(t)
	r.gate()
	for _, stopped := range []bool{true, false} {
		a := r.do(&command.PutDocument{Kind: command.KindNamespace, Name: "default", Attributes: command.Attributes{Paused: stopped}})
		if open := r.m.Deciding(); (len(open) == 0) != stopped || a.Effects.Decide == stopped {
			t.Errorf("stopped is %v: %d decisions, and the leader is woken: %v", stopped, len(open), a.Effects.Decide)
		}
	}
}

func TestMark_ofAnApprovalNeedsAnAssignee(t *testing.T) {
	r := newRig(t)
	mark := &command.ClearNodes{Namespace: "default", ID: r.gate("ann"), Nodes: []uint32{0}}
	for range 2 { // the second time, the run has ended
		for _, mark.Mark = range []queue.State{queue.Success, queue.Skipped, queue.Failure} {
			mark.By = "bob"
			r.answers(mark, command.CodeNotAssigned)
		}
		if _, open := r.m.runTable.byID[mark.ID]; open != (mark.Ended == nil) {
			t.Fatal("a refused mark has ended or reopened the run")
		}
		mark.By = "ann"
		r.answers(mark, command.OK)
		r.m.WriteChanges()
		mark.Ended = endedOf(r.sink, r.m, mark.ID)
	}
}

func TestBackfills_oneNamespaceCannotUseAll(t *testing.T) {
	r := newRig(t)
	put := func(n int, owner string) *command.PutDocument {
		return &command.PutDocument{Kind: command.KindBackfill, Name: fmt.Sprint(n), Body: make([]byte, maxSettingBytes/32), Attributes: command.Attributes{Owner: owner}}
	}
	for n := range 32 {
		r.do(put(n, "greedy"))
	}
	r.do(put(0, "")) // the leader stores its progress
	r.answers(put(32, "greedy"), command.CodeSettingsFull)
	r.answers(put(32, "other"), command.OK)
}

// Otherwise, a namespace's administrator who resumes it could erase the quotas that it is just getting.
func TestPutDocument_firstVersionReplacesNone(t *testing.T) {
	r := newRig(t)
	first := &command.PutDocument{Kind: command.KindNamespace, Name: "team", IfVersion: command.NoVersion}
	r.answers(first, command.OK)
	r.answers(first, command.CodeConflict)
}
