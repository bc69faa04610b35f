package replica

import (
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// flow creates a workflow with nodes named a, b and so on, and starts a run of
// it.
func (g *graphRig) flow(flow command.WorkflowOptions, nodes ...command.GraphNode) queue.ID {
	g.t.Helper()
	p := &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}
	for i, n := range nodes {
		n.Name, n.Call.Payload = string(rune('a'+i)), (&queue.Payload{Input: []byte("0")}).Append(nil)
		p.Nodes = append(p.Nodes, n)
	}
	flow.Plan, flow.TTL, flow.Leaves = queue.ID{5: 8, 6: 0x70, 8: 0x80}, 1e12, true
	g.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "etl", Digest: "1", Body: []byte("{}"), Graph: p, Workflow: &flow})
	return g.start(1)
}

func (g *graphRig) start(n byte) queue.ID {
	g.t.Helper()
	id := queue.ID{5: 9, 6: 0x70, 8: 0x80, 11: n}
	g.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: id, Meta: []byte("{}"), LogicalDate: int64(n)})
	return id
}

// The values for the leader's decisions are available during a run and after
// it.
func TestReadsOfNodes(t *testing.T) {
	g := newGraphRig(t)
	asked := task(workflow.NoNode, 0, 0)
	asked.Decide, asked.Logic = workflow.DecideBeforeTask|workflow.DecideAfterTask, []byte(`{"when":"true"}`)
	run := g.flow(command.WorkflowOptions{}, task(workflow.NoNode, 0), asked)
	long := `"` + strings.Repeat("x", 3000) + `"`
	g.end(run.Plus(1), queue.Outcome{OK: true, Result: []byte(long)})
	graph, err := g.Graph(run)
	if err != nil {
		t.Fatal(err)
	}
	n, err := g.Node(&graph, 1)
	if err != nil || string(n.Logic) != `{"when":"true"}` {
		t.Fatalf("%+v, %v", n, err)
	}
	b := run.Plus(2)
	if d := g.Machine().Deciding(); len(d) != 1 || d[0].ID != b || d[0].WaitsFor != queue.WaitsForDecision || d[0].Decisions != 1 {
		t.Fatalf("%+v", d)
	}
	if r, err := g.NodeResult(run, 0); err != nil || string(r.JSON) != long {
		t.Errorf("%s, %v", r.JSON, err)
	}
	if r, err := g.NodeResult(run, 1); err != nil || r.JSON != nil {
		t.Errorf("a node that waits gives %s, %v", r.JSON, err)
	}
	g.do(&command.Decide{ID: b, Resumes: 1,
		Suspend: &command.Suspend{Open: true, Signal: "go", Until: 2e18, DecisionState: []byte(`{"n":1}`), Wait: []queue.ID{run}}})
	if note, runs, err := g.DecisionState(b); err != nil || string(note) != `{"n":1}` || !slices.Equal(runs, []queue.ID{run}) {
		t.Errorf("%s %v %v", note, runs, err)
	}
	if v, _ := g.Machine().Task(b); v.WaitsFor != "signal go" {
		t.Errorf("%+v", v)
	}
	g.do(&command.Answer{Namespace: "default", Run: run, Signal: "go", Result: []byte("7")})
	for range 2 { // the run has ended now
		if s, _, err := g.NodeState(run, 1); err != nil || s != queue.Success {
			t.Errorf("%s, %v", s, err)
		}
		if r, err := g.NodeResult(run, 1); err != nil || string(r.JSON) != "7" {
			t.Errorf("%s, %v", r.JSON, err)
		}
		if v, ok, err := g.RunFor("default", "etl", 1); err != nil || !ok || v.ID != run {
			t.Errorf("%+v, %v", v, err)
		}
	}
	if _, ok, err := g.RunFor("default", "etl", 2); ok || err != nil {
		t.Error("a run for another date", err)
	}
	g.start(2)
	if all, err := g.RunStates("default", "etl"); err != nil || len(all) != 2 || all[1] != workflow.Success || all[2] != workflow.Running {
		t.Errorf("%v, %v", all, err)
	}
}

// Readers learn why a node has not started.
func TestWhyNodesWait(t *testing.T) {
	g := newGraphRig(t)
	run := g.flow(command.WorkflowOptions{MaxRuns: 1}, task(workflow.NoNode, 0), task(workflow.NoNode, 0), task(workflow.NoNode, 0, 0, 1))
	why := func(run queue.ID) string {
		nodes, _, err := g.RunTasks("default", run, 0, 10)
		if err != nil || len(nodes) != 3 {
			t.Fatalf("%+v, %v", nodes, err)
		}
		return strings.TrimSpace(nodes[2].Task.WaitsFor + " " + strings.Join(nodes[2].Upstream, ","))
	}
	if got := why(run); got != "upstream a,b" {
		t.Error(got)
	}
	g.end(run.Plus(1), queue.Outcome{OK: true})
	if got := why(run); got != "upstream b" {
		t.Error(got)
	}
	if got := why(g.start(2)); got != "turn of the run" {
		t.Error(got)
	}
	g.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionPause})
	if got := why(g.start(3)); got != "paused workflow" {
		t.Error(got)
	}
	g.do(&command.ControlRun{Namespace: "default", ID: run, Action: command.ActionPause})
	if got := why(run); got != "paused run" {
		t.Error(got)
	}
}

// RunFor returns the newest run for a date, including runs that ended since the
// last call. It reads the other runs only once.
func TestRunFor_findsWhatHasEndedSince(t *testing.T) {
	g := newGraphRig(t)
	first := g.flow(command.WorkflowOptions{}, task(workflow.NoNode, 0))
	want := func(date int64, run queue.ID) {
		t.Helper()
		if v, ok, err := g.RunFor("default", "etl", date); err != nil || v.ID != run || ok != !run.IsZero() {
			t.Errorf("for date %d: %s %v, %v; want %s", date, v.ID, ok, err, run)
		}
	}
	want(1, first)
	g.end(first.Plus(1), queue.Outcome{OK: true})
	want(1, first)
	want(7, queue.ID{})
	second := g.start(7)
	want(7, second)
	g.end(second.Plus(1), queue.Outcome{OK: true})
	third := queue.ID{5: 9, 6: 0x70, 8: 0x80, 11: 8}
	g.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: third, Meta: []byte("{}"), LogicalDate: 7})
	want(7, third)
	g.end(third.Plus(1), queue.Outcome{OK: true})
	for range 2 {
		want(7, third)
		want(1, first)
		g.dates.missed() // then all runs are read again
	}
	if _, ok, err := g.RunFor("default", "other", 1); ok || err != nil {
		t.Error(ok, err)
	}
}
