package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// runs executes the graphs of canvases and workflows: it creates a task for each node that
// becomes ready, and ends the run when nothing is left to do.
type runs struct {
	*ledger
	taskTable   *taskTable
	runTable    *runTable
	failedCalls *failedCalls
	assets      *asset.Store
	queues      *queues
	admission   *admission
	tasks       *tasks
	workflows   workflowObserver
	schedules   scheduleObserver
}

// workflowObserver learns when a run leaves its run queue.
type workflowObserver interface {
	workflowRunEnded(r *run, v *workflow.View)
	cancelQueuedRun(r *run) bool
}

// scheduleObserver learns when a run has ended, because a schedule may be waiting for that.
type scheduleObserver interface {
	startBufferedRun(ended queue.ID)
}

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
	holder        queue.ID             // the call that can ask for its result, see heldRun
	lineage       queue.ID             // set if an attempt has started it, see runTable.lineageOf
	ofFunction    bool                 // it descends from a durable function, see leaveFamily
	tied          bool                 // it is cancelled with the task that started it, see runTable.tie
	early         []earlySignal        // oldest first
	root          queue.ID             // the task or run from which it descends, see family
	tasks         int64                // number of tasks that it can create
	bytes         int64                // size of its graph
	stored        int64                // size of the records of its ended tasks, nodes and items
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

func (rt *runTable) admitRunID(c *command.NewRun, first bool) *command.Result {
	if c.ID != c.ID.Run() || first && (rt.byID[c.ID] != nil || rt.plans[c.ID] != nil) {
		return command.Refuse(command.CodeExists, "run_exists").About(c.ID)
	}
	return nil
}

// sameTask reports whether two specs run the same task. A large graph has many such specs.
func sameTask(a, b *queue.Spec) bool {
	return a.Task == b.Task && a.Module == b.Module && a.Version == b.Version && a.Namespace == b.Namespace
}

// newRun creates a run without a graph. extend adds the parts.
func (rt *runTable) newRun(namespace string, c *command.NewRun) *run {
	r := &run{id: c.ID, namespace: namespace, kind: c.Kind, meta: slices.Clone(c.Meta), ttl: c.TTL, created: rt.entry.Now,
		plan: &plan{id: c.ID, shared: c.Kind == command.KindWorkflow}}
	rt.byID[r.id] = r
	return r
}

// extend adds a part to a run's graph, after admitRun has accepted it.
func (rs *runs) extend(r *run, p *command.GraphPart) *command.Result {
	first := r.plan.size()
	if refused := rs.savePart(r.plan, p); refused != nil {
		return refused
	}
	if !r.plan.shared {
		rs.pin(r, p.Specs)
		rs.admission.nameNodes(r, p, first)
	}
	rs.dirty.run(r) // even if a quota refuses it, because it stays until its stage is dropped
	return rs.admission.measureRun(r)
}

// pin keeps the modules of specs in use by a run. A spec without a version uses
// the module's newest one.
func (rs *runs) pin(r *run, specs []queue.Spec) {
	var module *command.Document
	for i := range specs {
		rs.queues.usePool(&specs[i], 1)
		if i == 0 || !sameTask(&specs[i-1], &specs[i]) {
			module, _ = rs.admission.moduleOf(&specs[i])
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
		s.key = string(codec.Encode(&s.Spec))
		r.specs = append(r.specs, s)
	}
	if r.plan.shared {
		r.plan.pinned = r.specs
	}
}

// unpin releases the pools and the code of a run.
func (rs *runs) unpin(r *run) {
	for _, s := range r.specs {
		rs.queues.usePool(&s.Spec, -1)
		if s.module != nil {
			s.module.Live--
		}
	}
	if r.workflow != nil {
		r.workflow.code.release()
	}
}

// beginRun starts a run whose graph is complete.
func (rs *runs) beginRun(r *run) {
	r.stage = nil
	r.progress = workflow.NewRun(r.plan.graph())
	rs.entry.Charge(r.plan.size())
	rs.recordRunTransition(r, queue.Started, nil)
	rs.wakeRun(r)
}

// begun reports whether a run has started, and is not waiting to be reopened.
func (r *run) begun() bool { return r.progress != nil && !r.reopens() }

// reopens reports whether a run that had ended waits for its turn to continue.
func (r *run) reopens() bool { return r.workflow != nil && r.workflow.again }

// wakeRun queues a run's next steps.
func (rs *runs) wakeRun(r *run) {
	if r.order == 0 {
		rs.yield(r)
	}
}

// dropRun deletes a run that was not accepted, with its plan.
func (rs *runs) dropRun(r *run) {
	rs.admission.dropAliases(r)
	rs.dropPlan(r.plan)
	rs.forgetRun(r)
}

// forgetRun removes a run from memory.
func (rs *runs) forgetRun(r *run) {
	rs.entry.Charge(len(r.plan.parts) + len(r.specs))
	rs.unpin(r)
	rs.forgetRevoked(r)
	for _, s := range r.early {
		s.drop(rs.ledger, r.namespace, s.task)
	}
	rs.runTable.leaveFamily(r)
	rs.remeasureRun(r, 0, 0, 0)
	rs.quotas.Add(r.namespace, quota.Amounts{Bytes: -r.stored})
	delete(rs.runTable.byID, r.id)
	rs.entry.Delete(keys.ByID(keys.KindRun, r.id))
}

// newRuns creates the runs of a command with their graphs, all or none.
func (rs *runs) newRuns(namespace string, list []command.NewRun) ([]*run, *command.Result) {
	var runs []*run
	for i := range list {
		r := rs.runTable.newRun(namespace, &list[i])
		runs = append(runs, r)
		if refused := rs.extend(r, &list[i].Part); refused != nil {
			for _, r := range runs {
				rs.dropRun(r)
			}
			return nil, refused
		}
	}
	return runs, nil
}

// beginChildren creates the child runs of a task: all of them or
// none.
func (rs *runs) beginChildren(t *task, children []command.NewRun) *command.Result {
	for i := range children {
		for k := range i {
			if children[k].ID == children[i].ID {
				return command.Refuse(command.CodeExists, "run_id_repeated", children[i].ID)
			}
		}
		if refused := rs.admission.admitRun(&children[i], true); refused != nil {
			return refused
		}
	}
	if refused := rs.admission.admitClientIDs(t.spec.Namespace, nil, children); refused != nil {
		return refused
	}
	runs, refused := rs.newRuns(t.spec.Namespace, children)
	if refused != nil {
		return refused
	}
	if refused := rs.admission.admitDescendants(t.ref(), runs...); refused != nil {
		for _, r := range runs {
			rs.dropRun(r)
		}
		return refused
	}
	for _, r := range runs {
		rs.runTable.adopt(t, r)
		rs.entry.Budget -= (r.plan.size() + 3) / 4
		rs.beginRun(r)
	}
	return nil
}

// beginStaged starts a run of an accepted batch before its turn, because
// somebody controls it.
func (rs *runs) beginStaged(r *run) {
	r.stage.runs = slices.DeleteFunc(r.stage.runs, func(o *run) bool { return o == r })
	rs.entry.Spend()
	rs.beginRun(r)
}

// cancelChildren cancels runs that nothing needs any more.
func (rs *runs) cancelChildren(ids []queue.ID) {
	for _, id := range ids {
		rs.cancelRun(rs.runTable.byID[id])
	}
}

// notifyWaiters notifies the schedule and the tasks that wait for a run. Tasks
// resume in the order of their submission.
func (rs *runs) notifyWaiters(r *run) {
	rs.schedules.startBufferedRun(r.id)
	list := slices.Clone(rs.taskTable.awaiting[r.id])
	delete(rs.taskTable.awaiting, r.id)
	slices.SortFunc(list, func(a, b *task) int { return int(a.Seq) - int(b.Seq) })
	for _, t := range list {
		d := t.extra.deferral
		d.wait = slices.DeleteFunc(d.wait, func(id queue.ID) bool { return id == r.id })
		rs.dirty.task(t)
		if w := t.extra.lastWait(); len(d.wait) == 0 || w != nil && w.any {
			rs.entry.Spend()
			rs.tasks.awaitedRunsEnded(t)
		}
	}
}
