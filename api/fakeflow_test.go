package api

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// fakeFlows holds the workflows of the fake node: their graphs by run template,
// whether they are paused, and the notes of waiting nodes.
type fakeFlows struct {
	plans  map[queue.ID][]command.GraphPart
	paused map[string]bool
	notes  map[queue.ID][]byte
}

func (f *fake) applyFlow(c command.Command) (command.Result, bool) {
	if f.flows.plans == nil {
		f.flows = fakeFlows{plans: map[queue.ID][]command.GraphPart{}, paused: map[string]bool{}, notes: map[queue.ID][]byte{}}
	}
	switch c := c.(type) {
	case *command.PutDocument:
		if c.Kind != command.KindWorkflow {
			return command.Result{}, false
		}
		return f.putFlow(c), true
	case *command.StartRun:
		return f.once(c.Namespace, c.Idem, func() command.Result { return f.startRun(c) }), true
	case *command.RecordAssetEvent: // tests read it from proposed
	case *command.ControlWorkflowRuns:
		f.flows.paused[c.Workflow] = c.Action == command.ActionPause
	case *command.ClearNodes:
		r := f.findRun(c.Namespace, c.ID)
		r.progress.Clear(c.Nodes, c.Mark != 0)
		for _, n := range c.Nodes {
			if c.Mark != 0 {
				r.progress.Mark(n, c.Mark)
			}
		}
		r.State = workflow.Running
		f.stepRun(r)
	case *command.Answer:
		t := f.tasks[c.Task]
		for id, note := range f.flows.notes {
			if c.Signal != "" && string(note) == c.Signal {
				t = f.tasks[id]
			}
		}
		if t == nil || t.State.Final() || c.Request != command.RequestDigest(f.flows.notes[c.Task]) {
			return command.Result{Code: command.CodeConflict, Detail: "it waits for no answer"}, true
		}
		t.Result = c.Result
		f.end(t, queue.Success)
	default:
		return command.Result{}, false
	}
	return command.Result{}, true
}

func (f *fake) putFlow(c *command.PutDocument) command.Result {
	r := f.put(c)
	if !r.Created {
		return r
	}
	if c.Graph != nil {
		f.flows.plans[c.Workflow.Plan] = []command.GraphPart{*c.Graph}
	}
	k := docKey(c.Kind, c.Namespace, c.Name)
	f.docs[k][len(f.docs[k])-1].Workflow = c.Workflow
	return r
}

func (f *fake) startRun(c *command.StartRun) command.Result {
	vs := f.docs[docKey(command.KindWorkflow, c.Namespace, c.Workflow)]
	d := vs[len(vs)-1]
	if c.Version != 0 {
		d = vs[c.Version-1]
	}
	var r *fakeRun
	for _, part := range f.flows.plans[d.Workflow.Plan] {
		var refused command.Result
		if r, refused = f.addRun(c.Namespace, r, &command.NewRun{ID: c.ID, Kind: command.KindWorkflow, Meta: c.Meta, Part: part}); refused.Code != command.OK {
			return refused
		}
	}
	r.Workflow, r.Version, r.LogicalDate = d.Name, d.Version, c.LogicalDate
	f.beginRun(r)
	return command.Result{IDs: []queue.ID{c.ID}}
}

func (f *fake) RunCounts(_, name string) workflow.RunCounts {
	f.mu.Lock()
	defer f.mu.Unlock()
	return workflow.RunCounts{Paused: f.flows.paused[name]}
}

func (f *fake) RunProgress(namespace string, id queue.ID) (workflow.RunProgress, bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := f.findRun(namespace, id)
	if r == nil || r.Workflow == "" {
		return workflow.RunProgress{}, false, nil
	}
	c := workflow.RunProgress{View: r.View, Graph: r.progress.Graph()}
	for n := range r.nodes {
		state, _, cause := r.progress.State(uint32(n))
		c.Nodes = append(c.Nodes, workflow.NodeStatus{Name: r.nodes[n].Name, State: state, Cause: cause, Clears: r.progress.Cleared(uint32(n))})
	}
	if r.State.Final() {
		c.Record = []byte("record")
	}
	return c, true, nil
}

// Upstream implements Workflows.
func (f *fake) Upstream(graph queue.ID) (map[string][]string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var nodes []command.GraphNode
	for _, part := range f.flows.plans[graph] {
		nodes = append(nodes, part.Nodes...)
	}
	if r := f.findRun(queue.DefaultNamespace, graph); r != nil {
		nodes = r.nodes
	}
	up := map[string][]string{}
	for i := range nodes {
		for _, u := range nodes[i].Ups {
			up[nodes[i].Name] = append(up[nodes[i].Name], nodes[u].Name)
		}
	}
	return up, nil
}

func (f *fake) DecisionState(task queue.ID) ([]byte, []queue.ID, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.flows.notes[task], nil, nil
}
