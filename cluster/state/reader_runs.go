package state

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// runReader answers reads of runs and schedules. It is safe for concurrent use.
type runReader struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable
	mu        *sync.RWMutex
	schedules *schedules
}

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
func (rd *runReader) Run(id queue.ID) (workflow.View, bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	r := rd.runTable.byID[id]
	if r == nil || r.hidden() {
		return workflow.View{}, false
	}
	return r.viewWithModules(), true
}

// Runs returns all unfinished runs, ordered by id.
func (rd *runReader) Runs() []workflow.View {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var out []workflow.View
	for _, r := range rd.runTable.inOrder() {
		if !r.hidden() {
			out = append(out, r.view())
		}
	}
	return out
}

// NewestRuns returns up to limit unfinished runs that wanted selects, newest
// first. wanted must not block, because the machine is locked.
func (rd *runReader) NewestRuns(limit int, wanted func(*workflow.View) bool) []workflow.View {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var list []*run
	older := func(a *run, id queue.ID) int { return id.Compare(a.id) }
	for _, r := range rd.runTable.byID { // order: by their ids
		if r.hidden() || len(list) == limit && (limit == 0 || r.id.Compare(list[limit-1].id) < 0) {
			continue
		}
		if v := r.view(); !wanted(&v) {
			continue
		}
		at, _ := slices.BinarySearchFunc(list, r.id, older)
		list = slices.Insert(list, at, r)
		if len(list) > limit {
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
func (rd *runReader) RunGraph(id queue.ID) (RunGraph, bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	r := rd.runTable.byID[id]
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
func (rd *runReader) PlanGraph(plan queue.ID) (RunGraph, bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	p := rd.runTable.plans[plan]
	if p == nil {
		return RunGraph{}, false
	}
	return RunGraph{Graph: p.graph(), Parts: p.parts, Plan: p.id}, true
}

// NodeState returns the state of a node in an unfinished run, and the task that
// made it fail, if any. The state is 0 while the node waits for others.
func (rd *runReader) NodeState(id queue.ID, node uint32) (state queue.State, cause queue.ID) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	r := rd.runTable.byID[id]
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
func (rd *runReader) IsUpcoming(id queue.ID) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	r := rd.runTable.byID[id.Run()]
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
func (rd *runReader) FindShort(namespace, text string, runs bool, limit int) (ids []queue.ID, all bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	add := func(id queue.ID, in string, unfinished bool) {
		if unfinished && len(ids) < limit && in == namespace && id.IsShort(text) {
			ids = append(ids, id)
		}
	}
	if runs {
		list := slices.Values(rd.dirty.runs)
		all = len(rd.runTable.byID) <= shortVisits
		if all {
			list = maps.Values(rd.runTable.byID) // order: sorted below
		}
		for r := range list {
			add(r.id, r.namespace, all || rd.runTable.byID[r.id] == r)
		}
	} else {
		list := slices.Values(rd.dirty.tasks)
		all = len(rd.taskTable.byID) <= shortVisits
		if all {
			list = maps.Values(rd.taskTable.byID) // order: sorted below
		}
		for t := range list {
			add(t.id, t.spec.Namespace, all || rd.taskTable.byID[t.id] == t)
		}
	}
	slices.SortFunc(ids, queue.ID.Compare)
	return ids, all
}

// HoldsRun reports whether an ended run stays although its time is over.
func (rd *runReader) HoldsRun(id queue.ID) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	return rd.runTable.holds(id)
}

// UpcomingTasks returns tasks of a namespace's unfinished runs that do not
// exist yet and were not revoked, ordered by id. wanted selects them by their
// spec. One call visits a limited number of nodes: continue with the id that it
// returns, until that is zero.
func (rd *runReader) UpcomingTasks(namespace string, next queue.ID, wanted func(*queue.Spec) bool) (list []queue.Range, _ queue.ID) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var runs []*run
	for _, r := range rd.runTable.byID { // order: sorted below
		if r.namespace == namespace && !r.hidden() && r.id.Compare(next.Run()) >= 0 {
			runs = append(runs, r)
		}
	}
	slices.SortFunc(runs, func(a, b *run) int { return a.id.Compare(b.id) })
	for visits, i := 0, 0; i < len(runs); i++ {
		visits += runs[i].plan.size()
		if i > 0 && visits > aheadVisits {
			return list, runs[i].id
		}
		list = runs[i].ahead(list, wanted)
	}
	return list, queue.ID{}
}

// UpcomingRevoked reports whether a task was revoked that does not exist yet.
func (rd *runReader) UpcomingRevoked(id queue.ID) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	r := rd.runTable.byID[id.Run()]
	if r == nil || id.Ordinal() == 0 {
		return false
	}
	_, ok := r.revokedAt(id.Ordinal() - 1)
	return ok
}

// ChildrenTakeNewCode reports whether a task is a durable function that has waited, and may give new code to its children.
func (rd *runReader) ChildrenTakeNewCode(id queue.ID) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	t := rd.taskTable.byID[id]
	return t != nil && t.extra.lastWait() != nil && mayTakeNewCode(rd.taskTable, rd.runTable, t.ref())
}

// RunVersions returns the versions for the tasks and runs that an unfinished task starts. They are
// those of the task itself, of its run, and of the runs above it.
func (rd *runReader) RunVersions(id queue.ID) (list command.Versions) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	seen := map[*command.Document]bool{nil: true}
	add := func(d *command.Document) {
		if !seen[d] && (d.Kind != command.KindModule || d.Name != queue.Builtin) {
			seen[d], list = true, append(list, documentVersion(d))
		}
	}
	for t := rd.taskTable.byID[id]; t != nil; {
		add(t.spec.module)
		r := rd.runTable.runOf(t.ref())
		if r == nil {
			break
		}
		if r.workflow != nil {
			for _, d := range r.workflow.code {
				add(d)
			}
		} else {
			for _, s := range r.specs {
				add(s.module)
			}
		}
		t = rd.taskTable.byID[r.parent]
	}
	return list
}

// RunCounts returns how many runs of a workflow are running and waiting, including those of backfills and maps.
func (rd *runReader) RunCounts(namespace, name string) workflow.RunCounts {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var c workflow.RunCounts
	for n, l := range rd.runTable.queues { // order: it adds them up
		if n.namespace != namespace || n.workflow != name {
			continue
		}
		if n.backfill == "" {
			c.Paused, c.Failures = l.paused, l.failures
		}
		c.Running, c.Queued = c.Running+uint32(len(l.running)), c.Queued+uint32(l.waiting)
	}
	return c
}

func (rd *runReader) scheduleView(s *schedule) workflow.ScheduleView {
	v := workflow.ScheduleView{ScheduleName: s.name, Version: s.doc.Version, Body: s.doc.Body, CreatedAt: s.doc.CreatedAt,
		RunTemplate: s.doc.Attributes.RunTemplate,
		NextTickRun: s.doc.Attributes.NextTickRun, Wants: s.wants, Asked: s.asked, Asking: rd.runTable.byID[s.asked] != nil, Paused: s.paused, Next: s.next,
		LastTick: s.seen, LastRun: s.last,
		Fired: s.fired, Skipped: s.skipped, Missed: s.missed, Failed: s.failed, EventsSince: s.heard}
	if s.fault != nil {
		v.LastError = queue.ClipText(s.fault.Summary(), maxFault)
	}
	if s.buffered != nil {
		v.Buffered = s.buffered.tick
	}
	return v
}

// Schedule returns one schedule, and false if there is none with this name. Even then, LastTick is
// that of a schedule which an upload has removed, because a new one continues from there.
func (rd *runReader) Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	s := rd.schedules.byName[name]
	if s == nil {
		return workflow.ScheduleView{LastTick: rd.schedules.lastTick(name)}, false
	}
	return rd.scheduleView(s), true
}

// Schedules returns the schedules of a namespace, or of all if namespace is
// empty, ordered by namespace and name.
func (rd *runReader) Schedules(namespace string) []workflow.ScheduleView {
	return readInParts(rd.mu, func() map[workflow.ScheduleName]*schedule { return rd.schedules.byName },
		func(n workflow.ScheduleName, _ *schedule) bool { return namespace == "" || n.Namespace == namespace },
		compareScheduleNames, rd.scheduleView)
}
