package replica

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func TestExplain_namesTheResponsibleNode(t *testing.T) {
	each := command.GraphNode{Node: workflow.Node{Name: "first", Kind: workflow.Map, From: workflow.NoNode, InputMode: workflow.InputWhole, Size: 2}}
	first := task(workflow.NoNode, 0)
	first.Name = "first"
	branch := first
	branch.Decide = workflow.DecideAfterTask
	fail := func(g *graphRig, id queue.ID) { g.end(id, queue.Outcome{Error: &queue.Error{Type: "x"}}) }
	for _, c := range []struct {
		node command.GraphNode
		end  func(g *graphRig, last queue.ID) // ends the tasks of the node
		want string
	}{
		{first, fail, "not run because step first did not succeed"},
		{each, func(g *graphRig, last queue.ID) {
			g.end(last.Run().Plus(1), queue.Outcome{OK: true})
			fail(g, last)
		}, "not run because item 1 of step first did not succeed"},
		{branch, func(g *graphRig, last queue.ID) {
			g.end(last, queue.Outcome{OK: true})
			g.do(&command.Decide{ID: last, Resumes: 1, Outcome: queue.Outcome{OK: true, Skip: []uint32{1}}})
		}, "not chosen by step first"},
	} {
		g := newGraphRig(t)
		run := queue.ID{5: 7, 6: 0x70, 8: 0x80}
		p := command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, Nodes: []command.GraphNode{c.node, task(workflow.NoNode, 0, 0)}}
		for i := range p.Nodes {
			p.Nodes[i].Call.Payload = (&queue.Payload{}).Append(nil)
		}
		if c.node.Kind == workflow.Map {
			p.Items = []command.GraphItems{{Values: [][]byte{[]byte("1"), []byte("2")}}}
			g.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{{ID: run, Kind: "chain", TTL: 1e12, Part: p}}})
		} else {
			g.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: "default", Name: "etl", Digest: "1", Body: []byte("{}"), Graph: &p,
				Workflow: &command.WorkflowOptions{Plan: queue.ID{5: 8, 6: 0x70, 8: 0x80}, TTL: 1e12}})
			g.do(&command.StartRun{Namespace: "default", Workflow: "etl", ID: run, Meta: []byte("{}")})
		}
		cause := run.Plus(max(c.node.Size, 1))
		c.end(g, cause)
		want := c.want + " (task " + cause.String() + ")"
		if d, _, err := g.Task("default", run.Plus(cause.Ordinal()+1)); err != nil || d.Error == nil || d.Error.Message != want {
			t.Errorf("the task has %+v, want %q; %v", d.Error, want, err)
		}
		nodes, _, err := g.RunTasks("default", run, cause.Ordinal(), 1)
		if err != nil || len(nodes) != 1 || nodes[0].Task.Error == nil || nodes[0].Task.Error.Message != want {
			t.Errorf("the run has %+v, want %q; %v", nodes, want, err)
		}
	}
}

// A failed run has the error of the task that failed, so it needs no text with that task's id.
func TestFailedRun_hasTheErrorOfItsTask(t *testing.T) {
	g := newGraphRig(t)
	run := g.begin(task(workflow.NoNode, 0), task(workflow.NoNode, 0, 0))
	g.end(run.Plus(1), queue.Outcome{Error: &queue.Error{Type: "no_stock", Message: "sold out"}})
	v, _, err := g.Run("default", run)
	if err != nil || v.State != workflow.Failed || v.Error == nil || v.Error.Message != "sold out" {
		t.Errorf("the run is %s with %+v, %v", v.State, v.Error, err)
	}
	list, _, err := g.Runs(t.Context(), workflow.Filter{Namespace: "default", Limit: 1})
	if err != nil || len(list) != 1 || list[0].Error == nil || list[0].Error.Message != "sold out" {
		t.Errorf("the list is %+v, %v", list, err)
	}
	if x, _, err := (assembler{g.reader()}).resumedRun("default", run, maxResume); err != nil || x.Error == nil || x.Error.Message != "sold out" {
		t.Errorf("a waiting task gets %+v, %v", x.Error, err)
	}
}
