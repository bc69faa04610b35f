package state

import (
	"cmp"

	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// workflowRun holds the fields that only runs of workflows need.
type workflowRun struct {
	doc       *command.Document // the workflow's version that the run uses
	code      runCode
	runQueue  *runQueue
	ticket    uint64 // its place among the waiting runs of the run queue
	logical   int64
	began     int64 // start time, 0 while it waits
	timer     int64 // when its timer fires, 0 for none
	pos       int32 // of its timer in the heap
	cancelPos int32 // place among the waiting runs that were cancelled, -1 for none
	again     bool  // reopened after its end, and waiting in the run queue again
	fault     string
	passed    uint32            // number of the plan's deadlines that have passed
	clears    map[uint32]uint32 // times that each node was cleared; replaced, never changed
	signals   []signal          // signals for which no node waits yet
	// listeners holds the nodes that wait for a signal, by its name.
	listeners map[string][]*task
}

// Faults of a run that was stopped before its end.
const (
	faultTimeout  = queue.ErrTimeout
	faultFailFast = "fail_fast"
)

const (
	// keptVersions and keptNodes limit the stored versions of a workflow and
	// their nodes. Versions with unfinished runs are stored in any case.
	keptVersions = 20
	keptNodes    = 100_000
)

// planGrace is the extra time in nanoseconds for which the graph of a deleted
// version is stored, counted from the expiry of a run that ends now. Dead
// letters can keep a run for longer than its own TTL.
const planGrace = int64(90 * 24 * 3600e9)

func (m *Machine) versionOf(namespace, name string, version uint32) *command.Document {
	return m.catalog.Get(catalog.Key{Kind: command.KindWorkflow, Namespace: namespace, Name: name}).Version(version)
}

// putWorkflow stores a new version of a workflow with its graph.
func (m *Machine) putWorkflow(c *command.PutDocument) command.Result {
	p, refused := m.admitWorkflow(c)
	if refused != nil {
		return *refused
	}
	return m.storeWorkflow(c, p)
}

// admitWorkflowVersion is admitWorkflow, but also checks the size and the expected version.
func (m *Machine) admitWorkflowVersion(c *command.PutDocument) (*plan, *command.Result) {
	if refused := m.admitVersion(c, m.newestOf(c)); refused != nil {
		return nil, refused
	}
	return m.admitWorkflow(c)
}

// admitWorkflow checks a new version of a workflow and adds its plan. The caller
// must pass the plan to storeWorkflow or releasePlan. It is nil if the newest
// version has the same content.
func (m *Machine) admitWorkflow(c *command.PutDocument) (*plan, *command.Result) {
	newest := m.newestOf(c)
	staged := m.tasks.stages[c.Stage]
	if newest != nil && newest.Digest == c.Digest {
		if staged != nil {
			m.drop(staged)
		}
		return nil, nil
	}
	p, refused := m.planOf(c, staged)
	if refused != nil {
		return nil, refused
	}
	if refused := m.admitPlanSize(c, p); refused != nil {
		m.dropPlan(p)
		return nil, refused
	}
	m.runs.plans[p.id] = p
	m.countNodes(c.Namespace, p, 1)
	return p, nil
}

func (m *Machine) admitPlanSize(c *command.PutDocument, p *plan) *command.Result {
	if m.runs.planNodes+p.size() > m.max.planNodes {
		return command.Refuse(command.CodeConflict, "too_many_nodes", c.Name, m.max.planNodes)
	}
	if n := p.nameSize(); p.dependsOnPast && n > queue.MaxNodeNames {
		return command.Refuse(command.CodeTooLarge, "node_names_too_large", c.Name, n>>10, queue.MaxNodeNames>>10)
	}
	return cmp.Or(m.admitWorkflowNodes(c.Namespace, p.size()),
		m.quotas.AdmitDefinition(c.Namespace, definitionBytes(m.catalog, m.quotas, c.Namespace), int64(len(c.Body))+p.bytes))
}

// storeWorkflow stores the version for which admitWorkflow returned the plan.
func (m *Machine) storeWorkflow(c *command.PutDocument, p *plan) command.Result {
	if p == nil {
		return command.Result{Version: m.newestOf(c).Version}
	}
	p.complete(c.Workflow)
	m.entry.Charge(p.size())
	doc, _, _ := m.catalog.Put(c, m.entry.Now, false)
	m.entry.Put(keys.Document(m.entry.Shard, doc), doc.Append(nil))
	m.updateRunQueue(m.runs.runQueueOf(runQueueName{c.Namespace, c.Name, ""}))
	m.pruneVersions(catalog.Key{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name})
	return command.Result{Version: doc.Version, Created: true}
}

// releasePlan removes a plan that admitWorkflow has added.
func (m *Machine) releasePlan(namespace string, p *plan) {
	if p == nil {
		return
	}
	delete(m.runs.plans, p.id)
	m.countNodes(namespace, p, -1)
	m.entry.Charge(p.size())
	m.dropPlan(p)
}

// planOf returns the plan that a command brings, either in itself or as a
// stage.
func (m *Machine) planOf(c *command.PutDocument, staged *stage) (*plan, *command.Result) {
	switch {
	case c.Workflow == nil:
		return nil, command.Refuse(command.CodeConflict, "graph_missing", c.Name)
	case c.Graph != nil:
		if refused := m.admitRun(&command.NewRun{ID: c.Workflow.Plan, Kind: command.KindWorkflow, Part: *c.Graph}, true); refused != nil {
			return nil, refused
		}
		p := &plan{id: c.Workflow.Plan, shared: true}
		if refused := m.keepPart(p, c.Graph); refused != nil {
			m.dropPlan(p)
			return nil, refused
		}
		return p, nil
	case staged == nil || staged.dropped || staged.accepted || staged.parts != c.Parts || len(staged.runs) != 1 || staged.runs[0].id != c.Workflow.Plan ||
		!staged.runs[0].plan.shared:
		return nil, command.Refuse(command.CodeStage, "workflow_incomplete")
	}
	p := staged.runs[0].plan
	m.forgetRun(staged.runs[0])
	m.timers.unstage(staged)
	m.tasks.forgetStage(staged)
	// stageRun has left this to the end, because the module may be uploaded together with the workflow
	if refused := m.admitSpecs(p.specs); refused != nil {
		m.dropPlan(p)
		return nil, refused
	}
	return p, nil
}

// pruneVersions deletes the oldest versions above the limits that have no
// unfinished runs.
func (m *Machine) pruneVersions(k catalog.Key) {
	nodes := 0
	list := slices.Clone(m.catalog.Get(k).Versions)
	slices.Reverse(list) // newest first
	for i, d := range list {
		nodes += m.runs.plans[d.Workflow.Plan].size()
		if d.Live == 0 && i > 0 && (i >= keptVersions || nodes > keptNodes) {
			m.catalog.Delete(k, d.Version)
			m.entry.Delete(keys.Document(m.entry.Shard, d))
			m.retirePlan(d)
		}
	}
}

// retirePlan lets the graph of a deleted version expire after its last run.
func (m *Machine) retirePlan(d *command.Document) {
	p := m.runs.plans[d.Workflow.Plan]
	if p == nil {
		return
	}
	delete(m.runs.plans, p.id)
	m.countNodes(d.Namespace, p, -1)
	m.entry.Charge(p.size())
	m.blobs.Unref(p.namespace, p.blobs)
	m.entry.ExpireRun(m.entry.After(entry.AddTime(d.Workflow.TTL, planGrace)), p.id, 0)
}

// startRun creates a run of a workflow. It starts once its run queue has room.
func (m *Machine) startRun(c *command.StartRun) command.Result {
	if r, done := m.idem.Check(c.Namespace, c.Idem); done {
		return r
	}
	var specs []queue.Spec
	if doc := m.versionOf(c.Namespace, c.Workflow, c.Version); doc != nil && c.Backfill == "" { // a backfill would lose the tick
		specs = m.runs.plans[doc.Workflow.Plan].specs
	}
	if refused := m.admitStopped(c.Namespace, specs); refused != nil {
		return *refused
	}
	if _, refused := m.enqueue(c, nil); refused != nil {
		return *refused
	}
	ids := []queue.ID{c.ID}
	m.idem.Remember(c.Namespace, c.Idem, ids)
	return command.Result{IDs: ids}
}

// enqueue adds a new run to its run queue. parent is the code of the run that starts it, if any.
func (m *Machine) enqueue(c *command.StartRun, parent runCode) (*run, *command.Result) {
	doc := m.versionOf(c.Namespace, c.Workflow, c.Version)
	switch {
	case doc == nil && c.Version != 0:
		return nil, command.Refuse(command.CodeNotFound, "no_workflow_version", c.Version, c.Workflow, c.Namespace)
	case doc == nil:
		return nil, command.Refuse(command.CodeNotFound, "no_workflow", c.Workflow, c.Namespace)
	case c.ID != c.ID.Run() || m.runs.byID[c.ID] != nil || m.runs.plans[c.ID] != nil:
		return nil, command.Refuse(command.CodeExists, "run_exists").About(c.ID)
	}
	p := m.runs.plans[doc.Workflow.Plan]
	specs := parent.apply(p.specs)
	code, refused := m.chooseCode(c.Namespace, p, parent)
	if refused = cmp.Or(refused, m.admitWorkflowRun(c.Namespace, p, specs, c.Meta)); refused != nil {
		return nil, refused
	}
	l := m.runs.runQueueOf(runQueueName{c.Namespace, c.Workflow, c.Backfill})
	if l.waiting >= maxQueued {
		return nil, command.Refuse(command.CodeConflict, "run_queue_full", maxQueued, c.Workflow)
	}
	r := &run{id: c.ID, namespace: c.Namespace, kind: command.KindWorkflow, meta: slices.Clone(c.Meta), ttl: doc.Workflow.TTL, created: m.entry.Now, plan: p}
	r.workflow = &workflowRun{doc: doc, code: code, runQueue: l, ticket: m.nextJob(), logical: c.LogicalDate, pos: -1, cancelPos: -1}
	doc.Live++
	code.retain()
	m.runs.byID[r.id] = r
	m.measureRun(r)
	m.pin(r, specs)
	if c.Backfill != "" && l.limit != c.BackfillRuns {
		l.limit = c.BackfillRuns
		m.dirty.runQueues[l] = true
	}
	l.queue = append(l.queue, r)
	l.waiting++
	m.runs.enterPast(r, c.Alone)
	m.updateRunQueue(l)
	m.dirty.run(r)
	m.entry.Spend()
	m.recordRunTransition(r, queue.Pending, nil)
	return r, nil
}

// admitWorkflowRun refuses a run whose tasks do not exist, or that has no room.
func (m *Machine) admitWorkflowRun(namespace string, p *plan, specs []queue.Spec, meta []byte) *command.Result {
	if refused := m.admitSpecs(specs); refused != nil {
		return refused
	}
	if refused := m.admitTasks(namespace, int64(p.build.Tasks()), 0); refused != nil {
		return refused
	}
	return m.admitMeta(namespace, queue.CountedMeta(meta))
}

// launch starts a run from its run queue.
func (m *Machine) launch(r *run) {
	l := r.workflow.runQueue
	cancelled := r.workflow.cancelPos >= 0 || r.workflow.ticket <= l.cancel
	if r.workflow.cancelPos >= 0 {
		l.cancelled.Remove(r)
	}
	l.waiting--
	l.start(r)
	r.workflow.began = max(m.entry.Now, 1)
	if r.reopens() {
		m.continueReopened(r)
	} else {
		m.beginRun(r)
	}
	m.updateRunQueue(l)
	m.setRunTimer(r)
	if cancelled {
		m.cancelRun(r)
	}
}

// workflowRunEnded updates the run queue and the workflow after the end of a
// run.
func (m *Machine) workflowRunEnded(r *run, v *workflow.View) {
	f := r.workflow
	f.doc.Live--
	m.clearRunTimer(r)
	m.runs.noteEnd(r, v.FinishedAt)
	l := f.runQueue
	v.BackfillRuns = l.limit
	l.end(r)
	defer m.updateRunQueue(l)
	switch v.State { //nolint:exhaustive // it has ended
	case workflow.Success:
		l.failed(m, 0)
	case workflow.Failed:
		l.failed(m, l.failures+1)
	}
	if f.fault != "" {
		v.Error = faultOf(f.fault, f.doc)
	}
	if f.fault == faultTimeout { // none of its tasks has failed, so the failure gets the id of the run
		m.recordFailure(v.ID, &queue.Spec{Namespace: v.Namespace, Task: v.Workflow, FullName: true}, v.Error, 0)
	}
}

// faultOf returns the error of a run that was stopped before its end.
func faultOf(fault string, d *command.Document) *queue.Error {
	if fault == faultTimeout {
		return queue.NewError(queue.ErrTimeout, "run_timeout")
	}
	return queue.NewError(queue.ErrDependency, "run_fail_fast", d.Name)
}

// applyFailFast stops a run at its first failed task if the workflow has
// fail_fast.
func (m *Machine) applyFailFast(r *run, s workflow.Action) {
	if r.workflow == nil || !r.workflow.doc.Workflow.FailFast || s.State != queue.Failure || r.progress.Cancelled() || r.progress.Graph().Callback(s.Node) {
		return
	}
	m.breakRun(r, faultFailFast)
}

// breakRun makes a run fail and revokes the rest of its tasks.
func (m *Machine) breakRun(r *run, fault string) {
	if r.progress.Cancelled() || r.due != 0 {
		return
	}
	r.workflow.fault = fault
	r.progress.Abort()
	m.clearRunTimer(r)
	m.dirty.run(r)
	m.wakeRun(r)
}

func (r *run) workflowView(v *workflow.View) {
	f := r.workflow
	v.Workflow, v.Version, v.Backfill = f.doc.Name, f.doc.Version, f.runQueue.backfill
	v.LogicalDate, v.BeganAt, v.GraphID, v.Clears = f.logical, f.began, r.plan.id, f.clears
	if r.progress == nil || f.again {
		v.State = workflow.Queued
		return
	}
	if v.Late = r.progress.MissedDeadline(); f.fault != "" {
		v.Error = faultOf(f.fault, f.doc)
	}
}
