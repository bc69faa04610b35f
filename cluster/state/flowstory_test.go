package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// flowRig drives runs of a workflow.
type flowRig struct {
	*rig
	worker queue.Fence
	runs   byte
}

func runNo(n byte) queue.ID { return queue.ID{0, 0, 0, 0, 0, 3, 0x70, 0, 0x80, 0, 0, n} }

// step returns a node with this name that runs the module's task. ups are its
// upstream nodes.
func step(name string, ups ...uint32) command.GraphNode {
	n := command.GraphNode{Call: command.Call{Payload: (&queue.Payload{}).Append(nil)}}
	n.Name, n.From, n.Ups = name, workflow.NoNode, ups
	return n
}

func newFlowRig(t *testing.T, f command.WorkflowOptions, nodes ...command.GraphNode) *flowRig {
	r := &flowRig{rig: newRig(t)}
	r.worker = r.rig.worker("w", 10)
	r.put("1", f, nodes...)
	return r
}

func (r *flowRig) put(digest string, f command.WorkflowOptions, nodes ...command.GraphNode) {
	r.t.Helper()
	r.runs++
	f.Plan = runNo(100 + r.runs)
	if f.TTL == 0 {
		f.TTL = 3600e9
	}
	r.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "etl", Digest: digest, Body: []byte("{}"), Workflow: &f,
		Graph: &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, Nodes: nodes}})
}

func (r *flowRig) start(n byte) []Assigned {
	r.t.Helper()
	a := r.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: runNo(n), LogicalDate: int64(n), Meta: []byte("{}")})
	return a.Effects.Assigned
}

func (r *flowRig) run(n byte) workflow.View {
	r.t.Helper()
	if v, ok := r.m.Run(runNo(n)); ok {
		return v
	}
	v, err := DecodeRun(r.sink[string(keys.EndedRun(runNo(n)))])
	if err != nil {
		r.t.Fatalf("run %d is nowhere", n)
	}
	return v
}

func (r *flowRig) want(n byte, state workflow.RunState) workflow.View {
	r.t.Helper()
	v := r.run(n)
	if v.State != state {
		r.t.Fatalf("run %d is %s, want %s: %+v", n, v.State, state, v)
	}
	return v
}

func TestRunsWaitForTheirTurn(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{MaxRuns: 1}, step("a"))
	first := r.start(1)
	if second := r.start(2); len(second) != 0 {
		t.Fatal("two runs are under way")
	}
	r.want(1, workflow.Running)
	r.want(2, workflow.Queued)
	r.reload()
	next := r.complete(r.worker, first[0], done("1")).Effects.Assigned
	r.want(1, workflow.Success)
	if len(next) != 1 || next[0].ID.Run() != runNo(2) {
		t.Fatalf("%+v", next)
	}
	r.want(2, workflow.Running)
}

func TestClearAfterTheEnd(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{TTL: 100e9}, step("a"), step("b", 0))
	a := r.start(1)[0]
	r.complete(r.worker, a, failed(queue.ErrTrap))
	was := r.want(1, workflow.Failed)
	r.reload()
	r.now += 50e9
	again := func() Applied {
		return r.entry(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{0, 1}, Ended: endedOf(r.sink, r.m, runNo(1))})
	}
	stale := endedOf(r.sink, r.m, runNo(1))
	anew := again().Effects.Assigned
	if len(anew) != 1 || anew[0].ID == a.ID {
		t.Fatalf("%+v", anew)
	}
	r.want(1, workflow.Running)
	r.now += 60e9 // after its records would have expired
	r.entry(&command.Continue{})
	r.m.WriteChanges()
	r.entry(&command.Continue{})
	last := r.complete(r.worker, anew[0], done("1")).Effects.Assigned
	r.complete(r.worker, last[0], done("2"))
	if v := r.want(1, workflow.Success); v.RemovedAt <= was.RemovedAt || v.Clears[0] != 1 {
		t.Fatalf("%+v", v)
	}
	old, _, err := DecodeTask(r.sink[string(keys.Finished(a.ID))])
	if err != nil || old.State != queue.Failure {
		t.Fatalf("the first attempt's record: %+v %v", old, err)
	}
	x := r.entry(&command.ClearNodes{Namespace: "default", ID: runNo(1), Nodes: []uint32{0}, Ended: stale})
	if x.Results[0].Code != command.CodeConflict {
		t.Fatalf("what was read before its last end was taken: %+v", x.Results[0])
	}
}

func TestNodesWaitForTheLeader(t *testing.T) {
	ask, branch := step("a"), step("pick", 0)
	ask.Decide, branch.Decide = workflow.DecideBeforeTask, workflow.DecideAfterTask
	r := newFlowRig(t, command.WorkflowOptions{Leaves: true}, ask, branch, step("yes", 1), step("no", 1))
	if a := r.start(1); len(a) != 0 {
		t.Fatal("it did not wait")
	}
	v := r.m.Deciding()[0]
	payload := (&queue.Payload{Input: []byte("7")}).Append(nil)
	a := r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, StartTask: &command.StartTask{Payload: payload}}).Effects.Assigned
	if x := r.entry(&command.Decide{ID: v.ID, Resumes: v.Decisions, StartTask: &command.StartTask{}}); x.Results[0].Code != command.CodeEnded {
		t.Fatal("decided twice")
	}
	a = r.complete(r.worker, a[0], done("1")).Effects.Assigned
	r.complete(r.worker, a[0], done(`"yes"`))
	v = r.m.Deciding()[0]
	if !v.ResultPending || string(r.sink[string(keys.Result(v.ID))]) != `"yes"` {
		t.Fatalf("%+v", v)
	}
	r.reload()
	a = r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Outcome: queue.Outcome{OK: true, Result: []byte(`"yes"`), Skip: []uint32{3}}}).Effects.Assigned
	if len(a) != 1 || a[0].ID != runNo(1).Plus(3) {
		t.Fatalf("%+v", a)
	}
	r.complete(r.worker, a[0], done("1"))
	r.want(1, workflow.Success)
	no, _, _ := DecodeTask(r.sink[string(keys.Finished(runNo(1).Plus(4)))])
	if no.State != queue.Skipped || no.Cause != v.ID {
		t.Fatalf("%+v", no)
	}
}

// An answer counts only for the request against which it was checked. A server may have seen none yet, or an older one.
func TestAnswer_needsTheCheckedRequest(t *testing.T) {
	wait := step("wait")
	wait.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{}, wait)
	r.start(1)
	v, request := r.m.Deciding()[0], []byte(`{"assignees":["boss"]}`)
	r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Open: true, DecisionState: request}})
	r.reload()
	answer := command.Answer{Namespace: "default", Run: runNo(1), Task: v.ID, Result: []byte("true")}
	for _, checked := range []string{"", "{}"} {
		answer.Request = command.RequestDigest([]byte(checked))
		if x := r.entry(&answer).Results[0]; x.Code != command.CodeConflict {
			t.Errorf("checked against %q: %+v", checked, x)
		}
	}
	answer.Request = command.RequestDigest(request)
	r.do(&answer)
	r.want(1, workflow.Success)
}

func TestAnswersAndTimeouts(t *testing.T) {
	wait := step("wait")
	wait.Decide = workflow.DecideBeforeTask
	r := newFlowRig(t, command.WorkflowOptions{Timeout: 100e9}, wait)
	hold := func(n byte, h command.Suspend) queue.View {
		r.start(n)
		v := r.m.Deciding()[0]
		r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &h})
		r.reload()
		return v
	}
	v := hold(1, command.Suspend{Open: true})
	r.do(&command.Answer{Namespace: "default", Run: runNo(1), Task: v.ID, Result: []byte("true")})
	r.want(1, workflow.Success)

	hold(2, command.Suspend{Open: true, Signal: "go", Until: r.now + 10e9, OnTimeout: &queue.Outcome{Error: &queue.Error{Type: queue.ErrTimeout}}})
	r.now += 10e9
	r.entry(&command.Continue{})
	r.want(2, workflow.Failed)

	r.start(3) // a signal that arrives too early is stored
	r.do(&command.Answer{Namespace: "default", Run: runNo(3), Signal: "go", Result: []byte("1")})
	v = r.m.Deciding()[0]
	r.do(&command.Decide{ID: v.ID, Resumes: v.Decisions, Suspend: &command.Suspend{Open: true, Signal: "go"}})
	r.want(3, workflow.Success)

	hold(4, command.Suspend{Open: true})
	r.now += 100e9
	r.drain()
	if v := r.want(4, workflow.Failed); v.Error == nil || v.Error.Type != queue.ErrTimeout {
		t.Fatalf("%+v", v.Error)
	}
}

func TestLateNodes(t *testing.T) {
	slow, quick := step("slow"), step("quick")
	slow.Deadline, quick.Deadline = 10e9, 10e9
	r := newFlowRig(t, command.WorkflowOptions{}, slow, quick)
	a := r.start(1)
	r.complete(r.worker, a[1], done("1"))
	r.reload()
	r.now += 10e9
	moves := r.entry(&command.Continue{}).Effects.Transitions
	if len(moves) != 1 || moves[0].ID != a[0].ID || moves[0].Type() != "task.late" {
		t.Fatalf("%+v", moves)
	}
	r.complete(r.worker, a[0], done("1"))
	r.want(1, workflow.Success)
}

func TestDependsOnPast(t *testing.T) {
	n := step("load")
	n.Past = workflow.PastSame
	r := newFlowRig(t, command.WorkflowOptions{}, n)
	first := r.start(1)
	if second := r.start(2); len(second) != 0 {
		t.Fatal("it did not wait for the run before")
	}
	r.reload()
	second := r.complete(r.worker, first[0], done("1")).Effects.Assigned
	if len(second) != 1 {
		t.Fatal("it went on waiting")
	}
	r.complete(r.worker, second[0], failed(queue.ErrTrap))
	r.start(3)
	if v := r.want(3, workflow.Failed); v.Cause != runNo(3).Plus(1) {
		t.Fatalf("%+v", v)
	}
}

func TestPauseAfterFailures(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{PauseAfter: 2}, step("a"))
	for n := range byte(2) {
		r.complete(r.worker, r.start(n + 1)[0], failed(queue.ErrTrap))
	}
	r.start(3)
	r.want(3, workflow.Queued)
	a := r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionResume}).Effects.Assigned
	if len(a) != 1 {
		t.Fatal("it did not go on")
	}
}

func TestTeardownRunsThoughCancelled(t *testing.T) {
	up, down := step("up"), step("down", 0, 1)
	up.Setup, down.Teardown, down.Rule = true, true, workflow.SetupSuccess
	r := newFlowRig(t, command.WorkflowOptions{}, up, step("work", 0), down)
	r.complete(r.worker, r.start(1)[0], done("1"))
	r.do(&command.ControlRun{Namespace: "default", ID: runNo(1), Action: command.ActionCancel})
	r.drain()
	v, _ := r.m.Task(runNo(1).Plus(2))
	a := r.entry(&command.Complete{Session: r.worker,
		Results: []command.TaskResult{{ID: v.ID, Fence: v.Fence, Outcome: failed(queue.ErrRevoked)}}}).Effects.Assigned
	if len(a) != 1 || a[0].ID != runNo(1).Plus(3) {
		t.Fatalf("%+v", a)
	}
	r.complete(r.worker, a[0], done("1"))
	r.want(1, workflow.Cancelled)
}
