package replica

import (
	"errors"
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// maxUpstream is the limit of Upstream, in bytes of names.
const maxUpstream = 4 << 20

// Upstream returns, for each node of a graph that has upstream nodes, their
// names. A graph is that of a run, or of a workflow version by its plan. The map
// is nil if there is no such graph, or if its names are longer than 4 MiB
// together.
func (r *Replica) Upstream(id queue.ID) (up map[string][]string, err error) {
	err = r.readInSteps(func(r reader) (err error) { up, err = r.upstream(id); return err })
	return up, err
}

func (r reader) upstream(id queue.ID) (map[string][]string, error) {
	g, ok := r.machine.PlanGraph(id)
	if !ok {
		var err error
		g, err = r.graph(id)
		if errors.Is(err, errNoRun) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
	}
	names, err := r.nodeNames(g)
	if err != nil {
		return nil, err
	}
	up, size := map[string][]string{}, 0
	for n, name := range names {
		for _, u := range g.Ups(uint32(n)) {
			size += len(names[u])
			if size > maxUpstream {
				return nil, nil
			}
			up[name] = append(up[name], names[u])
		}
	}
	return up, nil
}

// nodeNames reads the names of a graph's nodes.
func (r reader) nodeNames(g state.RunGraph) ([]string, error) {
	names := make([]string, 0, g.Len())
	for n := range g.Parts {
		part, err := r.part(g.Plan, n)
		if err != nil {
			return nil, err
		}
		for i := range part.Nodes {
			names = append(names, part.Nodes[i].Name)
		}
	}
	return names, nil
}

// maxBlockers is the limit of upstream nodes in a task's description.
const maxBlockers = 10

// blocked returns the reason why a node has not started: its run, or unfinished
// upstream nodes.
func (r reader) blocked(run *workflow.View, g state.RunGraph, node uint32) (by string, names []string, err error) {
	obeysWorkflow := run.Backfill == "" || strings.HasPrefix(run.Backfill, command.MapQueuePrefix)
	switch {
	case run.State == workflow.Queued && obeysWorkflow && r.machine.RunCounts(run.Namespace, run.Workflow).Paused:
		return "paused workflow", nil, nil
	case run.State == workflow.Queued:
		return "turn of the run", nil, nil
	case run.Paused:
		return queue.WaitsForResume, nil, nil
	}
	for _, up := range g.Ups(node) {
		if len(names) == maxBlockers {
			break
		}
		if s, _ := r.machine.NodeState(run.ID, up); s.Final() {
			continue
		}
		n, err := r.node(&g, up)
		if err != nil {
			return "", nil, err
		}
		names = append(names, n.Name)
	}
	return "upstream", names, nil
}

// explain adds the name of the responsible node to the error of a task that did
// not run. The state machine knows only the id of that node's task. If the name
// is not known, the error stays as it is.
func (r reader) explain(v *queue.View) {
	if v.Error == nil || v.Cause.IsZero() || v.Cause == v.ID || v.Run.IsZero() {
		return
	}
	var text string
	switch v.State {
	case queue.UpstreamFailed:
		text = "not run because %s did not succeed (task %s)"
	case queue.Skipped:
		text = "not chosen by %s (task %s)"
	default:
		return
	}
	name, err := r.nodeName(v.Cause)
	if err != nil {
		return
	}
	e := *v.Error
	e.Message = fmt.Sprintf(text, name, v.Cause)
	v.Error = &e
}

// nodeName describes the node of a task. For a map it includes the item's
// index.
func (r reader) nodeName(task queue.ID) (string, error) {
	g, err := r.graph(task.Run())
	if err != nil {
		return "", err
	}
	node, index := g.At(task.Ordinal() - 1)
	if node == workflow.NoNode {
		return "", errNoRun
	}
	n, err := r.node(&g, node)
	if err != nil {
		return "", err
	}
	if n.Kind == workflow.Map {
		return fmt.Sprintf("item %d of step %s", index, n.Name), nil
	}
	return "step " + n.Name, nil
}
