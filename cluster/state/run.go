package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/workflow"
)

// run is an unfinished run: one execution of a graph. The ids of its tasks
// follow its own id, so neither needs a pointer to the other.
type run struct {
	id            queue.ID
	namespace     string
	kind          string
	meta          []byte
	ttl           int64
	keepUntil     int64 // its records are needed until this time, if that is longer than ttl
	created       int64
	parent        queue.ID             // the task that started it
	holder        queue.ID             // the task that can ask for its result, see heldRun
	ofFunction    bool                 // it descends from a function that waits, see leaveFamily
	early         []earlySignal        // oldest first
	root          queue.ID             // the task or run from which it descends, see family
	tasks         int64                // number of tasks that it can create
	bytes         int64                // size of its graph
	depth         uint32               // number of tasks above it that have started each other
	plan          *plan                // the graph that it executes
	progress      *workflow.Run        // nil until it starts
	specs         []*runSpec           // the plan's specs, with the module versions that they use
	holds         []*blobref.Retention // blobs of its ended tasks
	items         []*endedItems        // ended runs of its maps and loops, which expire with it
	due           int64                // when its records expire; 0 until it has ended
	retainedBlobs int                  // number of the plan's blobs that are already retained until due
	stage         *stage               // batch that it belongs to, until that is accepted
	paused        bool
	passing       nodeTask     // next task whose child runs are paused or resumed with the run
	order         uint64       // position among the jobs; 0 if it has nothing to do
	revoking      span         // tasks of a cancelled run that must still be revoked, by place
	revoked       []span       // tasks that were revoked before they were created, by place
	revokedDirty  bool         // revoked has changed since it was written
	dirty         bool         // must be written at the next checkpoint
	parentFault   string       // fault of the parent run that has cancelled it
	workflow      *workflowRun // nil for a canvas run

	countedMeta int64 // its part of quota.Amounts.Meta
}

type span struct{ at, end uint32 }

// runSpec is a spec of a run's calls, with the module version that must stay as
// long as a node may need it.
type runSpec struct {
	queue.Spec
	key    string // encoded spec
	module *command.Document
}

// admitRun checks whether the next part of a run can be accepted.
func (m *Machine) admitRun(c *command.NewRun, first bool) *command.Result {
	if refused := m.runs.admitRunID(c, first); refused != nil {
		return refused
	}
	if refused := m.admitSpecs(c.Part.Specs); refused != nil {
		return refused
	}
	if r := m.runs.byID[c.ID]; c.Kind == command.KindWorkflow || r != nil && r.plan.shared {
		return nil
	}
	for i := range c.Part.Specs {
		s := &c.Part.Specs[i]
		doc, _ := m.moduleOf(s)
		if doc == nil {
			return m.refuseBuiltin(s)
		}
		useVersion(s, doc)
	}
	return nil
}

func (rs *runs) admitRunID(c *command.NewRun, first bool) *command.Result {
	if c.ID != c.ID.Run() || first && (rs.byID[c.ID] != nil || rs.plans[c.ID] != nil) {
		return command.Refuse(command.CodeExists, "run_exists").About(c.ID)
	}
	return nil
}

// refuseBuiltin refuses node kinds that only workflows have.
func (m *Machine) refuseBuiltin(s *queue.Spec) *command.Result {
	return command.Refuse(command.CodeModuleNotFound, "no_builtin_task", s.Module, s.Task)
}

// admitSpecs checks that the queues, modules and pools of calls exist or can be
// created.
func (m *Machine) admitSpecs(specs []queue.Spec) *command.Result {
	if refused := m.admitQueues(specs); refused != nil {
		return refused
	}
	for i := range specs {
		var refused *command.Result
		if i == 0 || !sameTask(&specs[i-1], &specs[i]) {
			_, refused = m.moduleOf(&specs[i])
		}
		if refused == nil {
			refused = m.checkPool(&specs[i])
		}
		if refused != nil {
			return refused
		}
	}
	return nil
}

// sameTask reports whether two specs run the same task. A large graph has many such specs.
func sameTask(a, b *queue.Spec) bool {
	return a.Task == b.Task && a.Module == b.Module && a.Version == b.Version && a.Namespace == b.Namespace
}

// newRun creates a run without a graph. extend adds the parts.
func (rs *runs) newRun(namespace string, c *command.NewRun) *run {
	r := &run{id: c.ID, namespace: namespace, kind: c.Kind, meta: slices.Clone(c.Meta), ttl: c.TTL, created: rs.entry.Now,
		plan: &plan{id: c.ID, shared: c.Kind == command.KindWorkflow}}
	rs.byID[r.id] = r
	return r
}

// extend adds a part to a run's graph, after admitRun has accepted it.
func (m *Machine) extend(r *run, p *command.GraphPart) *command.Result {
	first := r.plan.size()
	if refused := m.keepPart(r.plan, p); refused != nil {
		return refused
	}
	if !r.plan.shared {
		m.pin(r, p.Specs)
		m.nameNodes(r, p, first)
	}
	m.dirty.run(r) // even if a quota refuses it, because it stays until its stage is dropped
	return m.measureRun(r)
}

// pin keeps the modules of specs in use by a run. A spec without a version uses
// the module's newest one.
func (m *Machine) pin(r *run, specs []queue.Spec) {
	var module *command.Document
	for i := range specs {
		m.usePool(&specs[i], 1)
		if i == 0 || !sameTask(&specs[i-1], &specs[i]) {
			module, _ = m.moduleOf(&specs[i])
		}
		if module != nil {
			module.Live++
		}
		if i < len(r.plan.pinned) && r.plan.pinned[i].module == module { // share the spec with the previous run
			r.specs = append(r.specs, r.plan.pinned[i])
			continue
		}
		s := &runSpec{Spec: specs[i], module: module}
		if module != nil {
			useVersion(&s.Spec, module)
		}
		s.key = string(command.AppendSpec(nil, &s.Spec))
		r.specs = append(r.specs, s)
	}
	if r.plan.shared {
		r.plan.pinned = r.specs
	}
}

// unpin releases the pools and the code of a run.
func (m *Machine) unpin(r *run) {
	for _, s := range r.specs {
		m.usePool(&s.Spec, -1)
		if s.module != nil {
			s.module.Live--
		}
	}
	if r.workflow != nil {
		r.workflow.code.release()
	}
}

// usePool counts the specs of runs that need a pool.
func (m *Machine) usePool(s *queue.Spec, by int) {
	if s.Pool != "" {
		m.limits.Need(limit.Name{Kind: limit.Pool, Namespace: s.Namespace, Name: s.Pool}).Refs += by
	}
}

// beginRun starts a run whose graph is complete.
func (m *Machine) beginRun(r *run) {
	r.stage = nil
	r.progress = workflow.NewRun(r.plan.graph())
	m.entry.Charge(r.plan.size())
	m.recordRunTransition(r, queue.Started, nil)
	m.wakeRun(r)
}

// begun reports whether a run has started, and is not waiting to be reopened.
func (r *run) begun() bool { return r.progress != nil && !r.reopens() }

// reopens reports whether a run that had ended waits for its turn to continue.
func (r *run) reopens() bool { return r.workflow != nil && r.workflow.again }

// wakeRun queues a run's next steps.
func (m *Machine) wakeRun(r *run) {
	if r.order == 0 {
		r.later(m)
	}
}

// dropRun deletes a run that was not accepted, with its plan.
func (m *Machine) dropRun(r *run) {
	m.dropAliases(r)
	m.dropPlan(r.plan)
	m.forgetRun(r)
}

// forgetRun removes a run from memory.
func (m *Machine) forgetRun(r *run) {
	m.entry.Charge(len(r.plan.parts) + len(r.specs))
	m.unpin(r)
	m.forgetRevoked(r)
	for _, s := range r.early {
		s.drop(m, r.namespace, s.task)
	}
	m.runs.leaveFamily(r)
	m.remeasureRun(r, 0, 0, 0)
	delete(m.runs.byID, r.id)
	m.entry.Delete(keys.ByID(m.entry.Shard, keys.KindRun, r.id))
}

// recordRunTransition adds a run's transition to the effects. It uses the
// closest task state; workflow.EventOf translates it.
func (m *Machine) recordRunTransition(r *run, to queue.State, err *queue.Error) {
	mv := entry.Transition{ID: r.id, Namespace: r.namespace, Task: r.kind, To: to, Run: true, Repeats: r.kind == command.KindItems}
	if err != nil {
		mv.Error = err.Type
	}
	m.addTransition(mv)
}
