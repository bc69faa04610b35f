package state

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// runID returns the id of the next run, in the format of the API.
func (g *generator) runID() queue.ID {
	g.runCount++
	return queue.ID{0, 0, 0, 0, 0, 1, 0x70, 1, 0x80, 0, byte(g.runCount >> 8), byte(g.runCount)}
}

// part returns nodes that continue a graph which already has before nodes.
func (g *generator) part(namespace string, before uint32, limit int) command.GraphPart {
	calls := g.calls(namespace, limit)
	g.ids = g.ids[:len(g.ids)-len(calls.List)]
	p := command.GraphPart{Specs: calls.Specs}
	for i := range calls.List {
		at := before + uint32(i)
		n := command.GraphNode{Call: calls.List[i]}
		n.Call.ID, n.Call.RetryOf, n.From = queue.ID{}, queue.ID{}, workflow.NoNode
		n.Kind = workflow.Kind(rapid.IntRange(0, 2).Draw(g.t, "kind"))
		n.Rule = workflow.Rule(rapid.IntRange(0, int(workflow.OwnFailed)).Draw(g.t, "rule"))
		n.Callback = g.pick("callback", "no", "no", "yes") == "yes"
		for u := range at {
			if g.pick("edge", "no", "yes") == "yes" {
				n.Ups = append(n.Ups, u)
			}
		}
		switch n.Kind {
		case workflow.Join:
			n.Call = command.Call{}
			n.Whole = g.pick("whole", "no", "yes") == "yes"
		case workflow.Map:
			n.Size = uint32(rapid.IntRange(0, 3).Draw(g.t, "size"))
			p.Items = append(p.Items, command.GraphItems{Node: at, Values: make([][]byte, n.Size)})
		}
		p.Nodes = append(p.Nodes, n)
	}
	return p
}

func (g *generator) newRun(namespace string) command.NewRun {
	c := command.NewRun{ID: g.runID(), Kind: "chain", TTL: rapid.Int64Range(1e9, 60e9).Draw(g.t, "ttl"), Meta: []byte("{}")}
	c.Part = g.part(namespace, 0, 6)
	g.runs = append(g.runs, c.ID)
	for i := range 6 {
		g.ids = append(g.ids, c.ID.Plus(uint32(i+1)))
	}
	return c
}

// runCommand creates a run, in one command or in stages, or controls one.
func (g *generator) runCommand() command.Command {
	switch g.pick("run", "submit", "submit", "stage", "stage", "staged", "control") {
	case "submit":
		ns := g.namespace()
		return &command.Submit{Namespace: ns, Runs: []command.NewRun{g.newRun(ns)}}
	case "stage":
		return g.stagePart()
	case "staged":
		return &command.SubmitStaged{Namespace: "default", Stage: g.staged.stage, Parts: g.staged.parts}
	}
	if len(g.runs) == 0 {
		return &command.Continue{}
	}
	return &command.ControlRun{Namespace: g.namespace(), ID: rapid.SampledFrom(g.runs).Draw(g.t, "run"),
		Action: command.RunAction(rapid.IntRange(1, 3).Draw(g.t, "do"))}
}

// mapCommand submits a run with a map of up to 40 items and other nodes.
func (g *generator) mapCommand() command.Command {
	ns := g.namespace()
	c := g.newRun(ns)
	c.Part.Nodes, c.Part.Items = c.Part.Nodes[:1], nil
	c.Part.Nodes[0].Kind, c.Part.Nodes[0].Size, c.Part.Nodes[0].Whole = workflow.Task, 0, false
	at := uint32(len(c.Part.Nodes))
	size := rapid.IntRange(5, 40).Draw(g.t, "items")
	n := command.GraphNode{Call: command.Call{Payload: []byte{1, 0}}}
	n.Kind, n.Size, n.From = workflow.Map, uint32(size), workflow.NoNode
	c.Part.Nodes = append(c.Part.Nodes, n)
	c.Part.Items = append(c.Part.Items, command.GraphItems{Node: at, Values: make([][]byte, size)})
	return &command.Submit{Namespace: ns, Runs: []command.NewRun{c}}
}

// controlCommand cancels, pauses or resumes an unfinished run.
func (g *generator) controlCommand() command.Command {
	list := g.unfinished()
	if len(list) == 0 {
		return &command.Continue{}
	}
	v := list[len(list)-1] // most likely still creating its tasks
	if g.pick("older", "no", "no", "yes") == "yes" {
		v = rapid.SampledFrom(list).Draw(g.t, "controlled")
	}
	return &command.ControlRun{Namespace: v.Namespace, ID: v.ID, Action: command.RunAction(rapid.IntRange(1, 3).Draw(g.t, "do"))}
}

// stagePart continues a batch of runs and tasks, or starts a new one.
func (g *generator) stagePart() *command.Stage {
	s := &g.staged
	if s.parts == 0 || g.pick("new", "no", "no", "yes") == "yes" {
		*s = stagedRun{stage: g.id()}
	}
	c := &command.Stage{Namespace: "default", Stage: s.stage, Part: s.parts}
	if g.pick("tasks too", "no", "no", "yes") == "yes" {
		c.Calls = g.calls("default", 2)
	}
	for range rapid.IntRange(1, 3).Draw(g.t, "runs") {
		var r command.NewRun
		if s.nodes > 0 && g.pick("go on", "no", "yes") == "yes" {
			r = command.NewRun{ID: s.run, Part: g.part("default", s.nodes, 3)}
		} else {
			r = g.newRun("default")
			s.run, s.nodes = r.ID, 0
		}
		s.nodes += uint32(len(r.Part.Nodes))
		c.Runs = append(c.Runs, r)
	}
	s.parts++
	return c
}

// deferral lets an attempt start a child run and wait for it, or wait for a
// time.
func (g *generator) deferral(a Assigned, r *command.TaskResult) {
	d := &queue.Deferral{State: []byte("{}")}
	if g.pick("after", "no", "yes") == "yes" {
		d.After = rapid.Int64Range(1, 5e9).Draw(g.t, "afterns")
	}
	if g.pick("child", "no", "yes", "yes") == "yes" {
		c := g.newRun(a.Spec.Namespace)
		r.Runs = []command.NewRun{c}
		d.Wait = []queue.ID{c.ID}
		d.Replace = d.After == 0 && g.pick("replace", "no", "yes") == "yes"
	}
	if g.pick("waits", "no", "yes", "yes") == "yes" {
		r.Outcome.Defer = d
	}
}

type stagedRun struct {
	stage, run   queue.ID
	parts, nodes uint32
}

// runsOf describes a machine's state of its runs.
func runsOf(m *Machine, b *strings.Builder) {
	for _, v := range m.Deciding() {
		fmt.Fprintf(b, "deciding %s\n", v.ID)
	}
	for _, r := range m.runTable.inOrder() {
		for _, t := range slices.SortedFunc(slices.Values(m.taskTable.awaiting[r.id]), func(a, b *task) int { return int(a.Seq) - int(b.Seq) }) { // as notifyWaiters
			fmt.Fprintf(b, "awaited by %s, which waits for %d\n", t.id, len(t.extra.deferral.wait))
		}
		fmt.Fprintf(b, "run %s %s parts %d blobs %d holds %d order %d paused %v\n", r.id, r.kind, len(r.plan.parts), len(r.plan.blobs), len(r.holds), r.order,
			r.paused)
		if r.progress == nil {
			continue
		}
		fmt.Fprintf(b, "  due %d kept %d cancelled %v up to %d revoking %v\n", r.due, r.retainedBlobs, r.progress.Cancelled(), r.progress.CancelPlace(), r.revoking)
		if r.order == 0 && (!r.paused || r.progress.Cancelled()) { // any wake-up would do these steps
			fmt.Fprintf(b, "  has steps left: %v\n", r.progress.Pending())
		}
		for n := range uint32(r.plan.size()) {
			state, made, cause := r.progress.State(n)
			if state == 0 {
				cause = 0
			}
			fmt.Fprintf(b, "  node %d %s made %d cause %d\n", n, state, made, cause)
		}
	}
}
