package state

import (
	"fmt"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func (r *run) view() workflow.View {
	v := workflow.View{ID: r.id, Namespace: r.namespace, Kind: r.kind, State: workflow.Running, Paused: r.paused, Parent: r.parent, CreatedAt: r.created,
		Meta: r.meta, Nodes: uint32(r.plan.size()), Open: uint32(r.plan.size()), Tasks: r.plan.build.Tasks()}
	if r.workflow != nil {
		r.workflowView(&v)
	}
	if r.progress != nil {
		v.Open = uint32(r.progress.Open())
		if _, cause := r.progress.Outcome(); cause != workflow.NoNode {
			v.Cause = r.id.Plus(cause + 1)
		}
		if r.parentFault != "" && r.progress.Cancelled() {
			v.Error = r.revokedError()
		}
	}
	return v
}

func (r *run) viewWithModules() workflow.View {
	v, used := r.view(), runCode{}
	if r.workflow != nil {
		used = slices.Clone(r.workflow.code)
	}
	for _, s := range r.specs {
		used = append(used, s.module)
	}
	for _, d := range used {
		if d != nil && d.Workflow == nil && d.Name != queue.Builtin {
			v.Modules = append(v.Modules, fmt.Sprintf("%s@%d", d.Name, d.Version))
		}
	}
	v.Modules = slices.Compact(slices.Sorted(slices.Values(v.Modules)))
	return v
}

// hidden reports whether a run belongs to a batch that is not accepted yet.
func (r *run) hidden() bool { return r.progress == nil && r.workflow == nil && !r.stage.accepted }

// clears maps each cleared node to the number of times it was cleared. The map
// is immutable.
func (r *run) clears() map[uint32]uint32 {
	if r.workflow == nil {
		return nil
	}
	return r.workflow.clears
}

// Run returns an unfinished run. Ended runs are in the store.
func (m *Machine) Run(id queue.ID) (workflow.View, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.runs.byID[id]
	if r == nil || r.hidden() {
		return workflow.View{}, false
	}
	return r.viewWithModules(), true
}

// Runs returns all unfinished runs, ordered by id.
func (m *Machine) Runs() []workflow.View {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []workflow.View
	for _, r := range m.runs.inOrder() {
		if !r.hidden() {
			out = append(out, r.view())
		}
	}
	return out
}

// NewestRuns returns up to limit unfinished runs that wanted selects, newest
// first. wanted must not block, because the machine is locked.
func (m *Machine) NewestRuns(limit int, wanted func(*workflow.View) bool) []workflow.View {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var list []*run
	older := func(a *run, id queue.ID) int { return id.Compare(a.id) }
	for _, r := range m.runs.byID { // order: by their ids
		if r.hidden() || len(list) == limit && (limit == 0 || r.id.Compare(list[limit-1].id) < 0) {
			continue
		}
		if v := r.view(); !wanted(&v) {
			continue
		}
		at, _ := slices.BinarySearchFunc(list, r.id, older)
		if list = slices.Insert(list, at, r); len(list) > limit {
			list = list[:limit]
		}
	}
	out := make([]workflow.View, len(list))
	for i, r := range list {
		out[i] = r.viewWithModules()
	}
	return out
}

// RunGraph returns the graph of an unfinished run.
func (m *Machine) RunGraph(id queue.ID) (RunGraph, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.runs.byID[id]
	if r == nil || r.hidden() {
		return RunGraph{}, false
	}
	g := RunGraph{Parts: r.plan.parts, Plan: r.plan.id, Clears: r.clears()}
	if r.progress == nil && r.workflow == nil { // it is about to start
		g.Graph = r.plan.build.Peek()
	} else {
		g.Graph = r.plan.graph()
	}
	return g, true
}

// PlanGraph returns the graph of a workflow version.
func (m *Machine) PlanGraph(plan queue.ID) (RunGraph, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	p := m.runs.plans[plan]
	if p == nil {
		return RunGraph{}, false
	}
	return RunGraph{Graph: p.graph(), Parts: p.parts, Plan: p.id}, true
}

// NodeState returns the state of a node in an unfinished run, and the task that
// made it fail, if any. The state is 0 while the node waits for others.
func (m *Machine) NodeState(id queue.ID, node uint32) (state queue.State, cause queue.ID) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.runs.byID[id]
	if r == nil || r.progress == nil || node >= uint32(r.plan.size()) {
		return 0, queue.ID{}
	}
	state, _, by := r.progress.State(node)
	if by != workflow.NoNode {
		cause = id.Plus(by + 1)
	}
	return state, cause
}

// IsUpcoming reports whether a task may still be created by its node. If the
// node ends without creating it, a transition of the task reports that.
func (m *Machine) IsUpcoming(id queue.ID) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.runs.byID[id.Run()]
	if r == nil || r.hidden() || id.Ordinal() == 0 {
		return false
	}
	if r.progress == nil {
		return id.Ordinal() <= r.plan.build.Tasks()
	}
	g := r.progress.Graph()
	n, _ := g.At(id.Ordinal() - 1)
	if n == workflow.NoNode || g.Kind(n) != workflow.Task {
		return false
	}
	if base, _ := g.Ordinals(n); workflow.PlaceOf(base, r.clears()[n]) != id.Ordinal()-1 {
		return false // replaced when the node was cleared
	}
	state, made, _ := r.progress.State(n)
	return state == 0 && made == 0
}

// shortVisits limits the unfinished tasks among which a short id is looked up, because Apply
// has to wait meanwhile.
const shortVisits = 20_000

// FindShort returns the ids of unfinished tasks or runs with a short id, at most limit. If
// there are very many, all is false, and it looks only at those that the store may not have yet.
func (m *Machine) FindShort(namespace, text string, runs bool, limit int) (ids []queue.ID, all bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	add := func(id queue.ID, in string, unfinished bool) {
		if unfinished && len(ids) < limit && in == namespace && id.IsShort(text) {
			ids = append(ids, id)
		}
	}
	if runs {
		list := slices.Values(m.dirty.runs)
		if all = len(m.runs.byID) <= shortVisits; all {
			list = maps.Values(m.runs.byID) // order: sorted below
		}
		for r := range list {
			add(r.id, r.namespace, all || m.runs.byID[r.id] == r)
		}
	} else {
		list := slices.Values(m.dirty.tasks)
		if all = len(m.tasks.byID) <= shortVisits; all {
			list = maps.Values(m.tasks.byID) // order: sorted below
		}
		for t := range list {
			add(t.id, t.spec.Namespace, all || m.tasks.byID[t.id] == t)
		}
	}
	slices.SortFunc(ids, queue.ID.Compare)
	return ids, all
}
