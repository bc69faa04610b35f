package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Run returns a run, finished or not.
func (r *Replica) Run(namespace string, id queue.ID) (v workflow.View, ok bool, err error) {
	err = r.read(func(r reader) (err error) { v, ok, err = r.run(id); return err })
	return v, ok && v.Namespace == namespace, err
}

// RunExists reports whether any namespace has a run with this id. An expired run counts until its records are deleted.
func (r *Replica) RunExists(id queue.ID) (exists bool, err error) {
	err = r.read(func(r reader) error {
		_, unfinished := r.machine.Run(id)
		ended, err := r.get(keys.EndedRun(id))
		exists = unfinished || ended != nil
		return err
	})
	return exists, err
}

func (r reader) run(id queue.ID) (workflow.View, bool, error) {
	v, ok, err := r.findRun(id)
	if ok && err == nil && v.Workflow != "" {
		var note []byte
		note, err = r.get(keys.DecisionState(id))
		v.Note = string(note)
	}
	if ok && err == nil {
		r.blame(&v)
	}
	return v, ok, err
}

// blame sets a run's error to that of the task that made it fail. It keeps a
// timeout, which says more than the errors of the revoked tasks.
func (r reader) blame(v *workflow.View) {
	if v.Cause.IsZero() || v.Error != nil && v.Error.Type == queue.ErrTimeout {
		return
	}
	if t, _, found, err := r.find(v.Cause); err == nil && found {
		r.explain(&t)
		v.Error = t.Error
	}
}

// findRun returns the record of a run from memory or from disk.
func (r reader) findRun(id queue.ID) (v workflow.View, ok bool, err error) {
	err = r.atOneIndex(func(r reader) (err error) { v, ok, err = r.findRunNow(id); return err })
	return v, ok, err
}

func (r reader) findRunNow(id queue.ID) (workflow.View, bool, error) {
	if v, ok := r.machine.Run(id); ok {
		return v, true, nil
	}
	raw, err := r.get(keys.EndedRun(id))
	if raw == nil || err != nil {
		return workflow.View{}, false, err
	}
	v, err := state.DecodeRun(raw)
	return v, err == nil && (v.RemovedAt > r.machine.Now() || r.machine.HoldsRun(id)), err
}

// Runs returns a page of runs, newest first. next is the cursor for the next
// page, zero at the end. A page may be shorter than the limit even if next is
// set.
func (r *Replica) Runs(ctx context.Context, f workflow.Filter) (items []workflow.View, next queue.ID, err error) {
	err = r.readInSteps(func(r reader) (err error) {
		items, next, err = r.runs(ctx, &f)
		for i := range items {
			r.blame(&items[i])
		}
		return err
	})
	return items, next, err
}

func (r reader) runs(ctx context.Context, f *workflow.Filter) ([]workflow.View, queue.ID, error) {
	var now int64
	var live []workflow.View
	ended, done, err := r.openScans(func(r reader) error {
		now = r.machine.Now()
		live = r.machine.NewestRuns(f.Limit+1, func(v *workflow.View) bool { return matchesRun(f, v, now) })
		return nil
	}, r.newestFirst(keys.EndedRun, f.Before))
	defer done()
	if err != nil {
		return nil, queue.ID{}, err
	}
	found := map[queue.ID]workflow.View{}
	for i := range live {
		found[live[i].ID] = live[i]
	}
	var floor queue.ID
	seen, hits := 0, 0
	err = ended[0].Each(func(_, raw []byte) bool {
		v, err := state.DecodeRun(slices.Clone(raw))
		if err == nil && matchesRun(f, &v, now) {
			found[v.ID] = v
			hits++
		}
		seen++
		if hits > f.Limit || seen >= visits || ctx.Err() != nil {
			floor = v.ID
			return false
		}
		return true
	})
	if err = errors.Join(err, ctx.Err()); err != nil {
		return nil, floor, err
	}
	var items []workflow.View
	for id, v := range found {
		if id.Compare(floor) >= 0 {
			items = append(items, v)
		}
	}
	slices.SortFunc(items, func(a, b workflow.View) int { return b.ID.Compare(a.ID) })
	if len(items) > f.Limit {
		return items[:f.Limit], items[f.Limit-1].ID, nil
	}
	return items, floor, nil
}

func matchesRun(f *workflow.Filter, v *workflow.View, now int64) bool {
	switch {
	case v.Namespace != f.Namespace,
		f.Kind != "" && v.Kind != f.Kind,
		f.Workflow != "" && v.Workflow != f.Workflow,
		f.TopLevel && !v.Parent.IsZero(),
		f.NoItems && v.Kind == command.KindItems,
		!f.Before.IsZero() && v.ID.Compare(f.Before) >= 0,
		f.Since != 0 && v.CreatedAt < f.Since,
		f.Until != 0 && v.CreatedAt >= f.Until,
		v.RemovedAt != 0 && v.RemovedAt <= now:
		return false
	}
	return len(f.States) == 0 || slices.Contains(f.States, v.State)
}

// RunTasks returns the tasks of a run's nodes in the order of the graph,
// starting at the ordinal after.
func (r *Replica) RunTasks(namespace string, id queue.ID, after uint32, limit int) (nodes []workflow.NodeView, more bool, err error) {
	err = r.read(func(r reader) (err error) { nodes, more, err = r.runTasks(namespace, id, after, limit); return err })
	return nodes, more, err
}

func (r reader) runTasks(namespace string, id queue.ID, after uint32, limit int) ([]workflow.NodeView, bool, error) {
	v, ok, err := r.findRun(id)
	if err != nil || !ok || v.Namespace != namespace {
		return nil, false, err
	}
	g, err := r.graph(id)
	if err != nil {
		return nil, false, err
	}
	var out []workflow.NodeView
	for o := after; o < g.Tasks(); o++ {
		if len(out) == limit {
			return out, true, nil
		}
		n, err := r.nodeView(&v, g, o)
		if err != nil {
			return nil, false, err
		}
		out = append(out, n)
	}
	return out, false, nil
}

func (r reader) nodeView(run *workflow.View, g state.RunGraph, ordinal uint32) (workflow.NodeView, error) {
	node, index := g.At(ordinal)
	n, at := g.NodePart(node)
	part, err := r.part(g.Plan, n)
	if err != nil {
		return workflow.NodeView{}, err
	}
	of := &part.Nodes[at]
	out := workflow.NodeView{Node: node, Name: of.Name, Callback: of.Callback}
	if of.Kind == workflow.Map {
		out.Name = fmt.Sprintf("%s-%d", of.Name, index)
	}
	id := run.ID.Plus(workflow.PlaceOf(ordinal, g.Clears[node]) + 1)
	t, result, ok, err := r.find(id)
	if err != nil {
		return out, err
	}
	if ok {
		r.explain(&t)
		out.Task = t
		out.Result = result
		if result == nil && t.State == queue.Success && t.ResultBlob == "" {
			out.Result, err = r.longResult(id)
		}
		if err == nil && out.Result == nil && t.State == queue.Success && g.Clears[node] > 0 {
			err = r.addMarkedResult(&out, g)
		}
		return out, err
	}
	out.Task = queue.View{ID: id, Run: run.ID, Spec: part.Specs[of.Call.Spec], State: queue.Pending, CreatedAt: run.CreatedAt, WaitsFor: "upstream"}
	if of.Kind == workflow.Task {
		out.Task.Client = of.Call.Client
	}
	if end, cause, err := r.nodeEnd(run.ID, node); err != nil {
		return out, err
	} else if end != 0 { // a map that did not run
		out.Task.State = end
		out.Task.WaitsFor = ""
		out.Task.Error = state.NotRun(end, cause)
		out.Task.Cause = cause
		r.explain(&out.Task)
		return out, nil
	}
	if r.machine.UpcomingRevoked(id) {
		out.Task.State, out.Task.WaitsFor, out.Task.Error = queue.Revoked, "", &queue.Error{Type: queue.ErrRevoked, Message: "revoked before it started"}
		return out, nil
	}
	out.Task.WaitsFor, out.Upstream, err = r.blocked(run, g, node)
	return out, err
}

// addMarkedResult adds the result that a node keeps after a mark, if any.
func (r reader) addMarkedResult(n *workflow.NodeView, g state.RunGraph) error {
	task, err := r.resultTask(n.Task.Run, g, n.Node)
	if err != nil || task == n.Task.ID {
		return err
	}
	v, err := r.resultOf(task)
	n.Result, n.Task.ResultBlob = v.json, v.blob
	return err
}

// RunResult returns the result of a run that the caller has seen succeed. It fails if the run was
// cleared or deleted since.
func (r *Replica) RunResult(namespace string, id queue.ID) (workflow.Result, error) {
	d, ok, err := r.RunDetail(namespace, id, -1)
	if err == nil && (!ok || d.State != workflow.Success) {
		err = fmt.Errorf("run %s has no result any more: it was cleared or deleted", id)
	}
	return d.Result, err
}

// RunDetail returns a run with its result. It includes the tasks if there are at most maxTasks.
func (r *Replica) RunDetail(namespace string, id queue.ID, maxTasks int) (d workflow.RunDetail, ok bool, err error) {
	err = r.assemble(func(r assembler) error {
		var g state.RunGraph
		err := r.atOneIndex(func(r reader) (err error) {
			d = workflow.RunDetail{}
			d.View, g, ok, err = r.runWithResult(namespace, id)
			if ok && int(d.Tasks) <= maxTasks {
				d.Nodes, _, err = r.runTasks(namespace, id, 0, maxTasks)
			}
			return err
		})
		if err == nil && ok && d.State == workflow.Success {
			d.Result, err = asResult(r.resultOfRun(id, g))
		}
		return err
	})
	return d, ok && err == nil, err
}

// runWithResult returns a run. If it has succeeded, g says which tasks have its result. Call it at one
// index, because a clear replaces these tasks.
func (r reader) runWithResult(namespace string, id queue.ID) (v workflow.View, g state.RunGraph, ok bool, err error) {
	if v, ok, err = r.run(id); !ok || err != nil || v.Namespace != namespace {
		return workflow.View{}, g, false, err
	}
	if v.State == workflow.Success {
		g, err = r.graph(id)
	}
	return v, g, err == nil, err
}

// asResult converts an assembled value.
func asResult(v value, err error) (workflow.Result, error) {
	if isTooLarge(err) {
		return workflow.Result{TooLarge: true}, nil
	}
	return workflow.Result{JSON: v.json, Blob: v.blob}, err
}

func (r assembler) resultOfRun(id queue.ID, g state.RunGraph) (value, error) {
	if g.Plan == id {
		return r.valueOf(id, g, g.Exit())
	}
	exits := g.Exits()
	if len(exits) == 1 {
		return r.valueOf(id, g, exits[0])
	}
	return r.byName(id, g, exits)
}

// byName returns the result of a workflow run with several last nodes: an
// object with the result of each.
func (r assembler) byName(run queue.ID, g state.RunGraph, nodes []uint32) (value, error) {
	return r.put(queue.MaxInline, each(len(nodes)+1, func(i int) ([]value, error) {
		if i == len(nodes) {
			return []value{inline("}")}, nil
		}
		part, at := g.NodePart(nodes[i])
		p, err := r.part(g.Plan, part)
		if err != nil {
			return nil, err
		}
		name, err := json.Marshal(p.Nodes[at].Name)
		if err != nil {
			return nil, err
		}
		before := ","
		if i == 0 {
			before = "{"
		}
		v, err := r.valueOf(run, g, nodes[i])
		return []value{inline(before + string(name) + ":"), v}, err
	}))
}

// isTooLarge reports whether an error means that a value exceeds the limit of
// the server.
func isTooLarge(err error) bool {
	var l *queue.PermanentError
	return errors.As(err, &l) && l.Err.Type == queue.ErrInputTooLarge
}

// WaitRun returns nil when the run has ended or does not exist in the applied
// state. Otherwise it returns ctx's error.
func (r *Replica) WaitRun(ctx context.Context, id queue.ID) error {
	return r.wait(ctx, id, func(m *state.Machine) bool { _, alive := m.Run(id); return alive })
}

// RunProgress returns the state of a workflow run and of all its nodes. It
// returns false if there is no such run.
func (r *Replica) RunProgress(namespace string, id queue.ID) (c workflow.RunProgress, ok bool, err error) {
	err = r.read(func(r reader) (err error) { c, ok, err = r.runProgress(namespace, id); return err })
	return c, ok, err
}

func (r reader) runProgress(namespace string, id queue.ID) (c workflow.RunProgress, ok bool, err error) {
	v, ok, err := r.findRun(id)
	if err != nil || !ok || v.Namespace != namespace || v.Workflow == "" {
		return c, false, err
	}
	c.View = v
	if v.State.Final() {
		if c.Record, err = r.get(keys.EndedRun(id)); err != nil {
			return c, false, err
		}
		if c.ItemRecords, err = itemRecords(r, id); err != nil {
			return c, false, err
		}
	}
	g, err := r.graph(id)
	if err != nil {
		return c, false, err
	}
	c.Graph, c.Nodes = g.Graph, make([]workflow.NodeStatus, 0, g.Len())
	for n := range g.Parts {
		part, err := r.part(g.Plan, n)
		if err != nil {
			return c, false, err
		}
		for i := range part.Nodes {
			node := uint32(len(c.Nodes))
			s := workflow.NodeStatus{Name: part.Nodes[i].Name, Cause: workflow.NoNode, Clears: g.Clears[node], Logic: part.Nodes[i].Logic}
			if err := r.nodeStatus(&s, &v, g, node); err != nil {
				return c, false, err
			}
			c.Nodes = append(c.Nodes, s)
		}
	}
	return c, true, nil
}

// maxItemRuns limits the runs of maps and loops that a repair keeps, newest first, so that its command stays small.
const maxItemRuns = 2000

// itemRecords returns the stored records of the runs of an ended run's maps and loops.
func itemRecords(r reader, run queue.ID) (records [][]byte, err error) {
	prefix := keys.ItemsOf(run)
	var ids []queue.ID
	err = r.store.Scan(prefix, nil, true, func(key, _ []byte) bool {
		ids = append(ids, queue.ID(key[len(prefix):]))
		return len(ids) < maxItemRuns
	})
	for i := 0; i < len(ids) && err == nil; i++ {
		var record []byte
		if record, err = r.get(keys.EndedRun(ids[i])); record != nil {
			records = append(records, record)
		}
	}
	return records, err
}

// nodeStatus sets the state of a node.
func (r reader) nodeStatus(s *workflow.NodeStatus, run *workflow.View, g state.RunGraph, node uint32) error {
	t, _, ok, err := r.find(g.Task(run.ID, node))
	if !ok || err != nil {
		return err
	}
	s.State, s.Interrupted = t.State, t.State == queue.Revoked && state.Interrupted(t.Error)
	if !t.Cause.IsZero() {
		s.Cause = t.Cause.Ordinal() - 1
	}
	return nil
}
