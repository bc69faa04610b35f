package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// workflows adds what only the runs of workflows have: they wait in a run queue, keep the
// versions of their code, and can be cleared after their end.
type workflows struct {
	*ledger
	taskTable   *taskTable
	runTable    *runTable
	failedCalls *failedCalls
	queues      *queues
	admission   *admission
	tasks       *tasks
	runs        *runs
}

// workflowRun holds the fields that only runs of workflows need.
type workflowRun struct {
	doc       *command.Document // the workflow's version that the run uses
	code      runCode
	keepsCode bool // the caller has named its version, or it has the code of its parent run
	runQueue  *runQueue
	ticket    uint64 // its place among the waiting runs of the run queue
	logical   int64
	began     int64 // start time, 0 while it waits
	timer     int64 // when its timer fires, 0 for none
	pos       int32 // of its timer in the heap
	cancelPos int32 // place among the waiting runs that were cancelled, -1 for none
	// scheduled is set if a schedule has started the run, and nobody has retried it since its end.
	scheduled      bool
	unscheduledPos int32 // place in runQueue.unscheduled, -1 for none
	again          bool  // reopened after its end, and waiting in the run queue again
	fault          string
	passed         uint32            // number of the plan's deadlines that have passed
	clears         map[uint32]uint32 // times that each node was cleared; replaced, never changed
	signals        []signal          // signals for which no node waits yet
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

// startRun creates a run of a workflow. It starts once its run queue has room.
func (ws *workflows) startRun(c *command.StartRun) command.Result {
	if r, done := ws.idem.Check(c.Namespace, c.Idem); done {
		return r
	}
	var specs []queue.Spec
	if doc := ws.versionOf(c.Namespace, c.Workflow, c.Version); doc != nil && c.Backfill == "" { // a backfill would lose the tick
		specs = ws.runTable.plans[doc.Workflow.Plan].specs
	}
	if refused := ws.admission.admitStopped(c.Namespace, specs); refused != nil {
		return *refused
	}
	if _, refused := ws.enqueue(c, runOrigin{}); refused != nil {
		return *refused
	}
	ids := []queue.ID{c.ID}
	ws.idem.Remember(c.Namespace, c.Idem, ids)
	return command.Result{IDs: ids}
}

// runOrigin describes what starts a run. It is empty for a request of a client.
type runOrigin struct {
	parent    runCode // the code of the run that starts it
	scheduled bool
}

// enqueue adds a new run to its run queue.
func (ws *workflows) enqueue(c *command.StartRun, origin runOrigin) (*run, *command.Result) {
	parent := origin.parent
	doc := ws.versionOf(c.Namespace, c.Workflow, c.Version)
	switch {
	case doc == nil && c.Version != 0:
		return nil, command.Refuse(command.CodeNotFound, "no_workflow_version", c.Version, c.Workflow, c.Namespace)
	case doc == nil:
		return nil, command.Refuse(command.CodeNotFound, "no_workflow", c.Workflow, c.Namespace)
	case c.ID != c.ID.Run() || ws.runTable.byID[c.ID] != nil || ws.runTable.plans[c.ID] != nil:
		return nil, command.Refuse(command.CodeExists, "run_exists").About(c.ID)
	}
	p := ws.runTable.plans[doc.Workflow.Plan]
	specs := parent.apply(p.specs)
	code, refused := ws.chooseCode(c.Namespace, p, parent)
	refused = cmp.Or(refused, ws.admission.admitWorkflowRun(c.Namespace, p, specs, c.Meta))
	if refused != nil {
		return nil, refused
	}
	l := ws.runTable.runQueueOf(runQueueName{c.Namespace, c.Workflow, c.Backfill})
	if l.waiting >= maxQueued {
		return nil, command.Refuse(command.CodeConflict, "run_queue_full", maxQueued, c.Workflow)
	}
	r := &run{id: c.ID, namespace: c.Namespace, kind: command.KindWorkflow, meta: slices.Clone(c.Meta), ttl: doc.Workflow.TTL, created: ws.entry.Now, plan: p}
	r.workflow = &workflowRun{doc: doc, code: code, runQueue: l, ticket: ws.nextJob(), logical: c.LogicalDate, pos: -1, cancelPos: -1,
		unscheduledPos: -1, scheduled: origin.scheduled}
	if len(c.Files) > 0 {
		r.holds = append(r.holds, ws.blobs.RetainFiles(r.id, r.namespace, c.Files))
	}
	r.workflow.keepsCode = c.Version != 0 || len(parent) > 0
	doc.Live++
	code.retain()
	ws.runTable.byID[r.id] = r
	ws.admission.measureRun(r)
	ws.runs.pin(r, specs)
	if c.Backfill != "" && l.limit != c.BackfillRuns {
		l.limit = c.BackfillRuns
		ws.dirty.runQueues[l] = true
	}
	l.queue = append(l.queue, r)
	l.waiting++
	ws.runTable.addUnscheduled(r)
	ws.runTable.enterPast(r, c.Alone)
	ws.updateRunQueue(l)
	ws.dirty.run(r)
	ws.entry.Spend()
	ws.recordRunTransition(r, queue.Pending, nil)
	return r, nil
}

// launch starts a run from its run queue.
func (ws *workflows) launch(r *run) {
	l := r.workflow.runQueue
	cancelled := r.workflow.cancelPos >= 0 || r.workflow.ticket <= l.cancel
	if r.workflow.cancelPos >= 0 {
		l.cancelled.Remove(r)
	}
	l.waiting--
	l.start(r)
	r.workflow.began = max(ws.entry.Now, 1)
	if r.reopens() {
		ws.continueReopened(r)
	} else {
		if !cancelled {
			ws.takeCurrentCode(r)
		}
		ws.runs.beginRun(r)
	}
	ws.updateRunQueue(l)
	ws.setRunTimer(r)
	if cancelled {
		ws.runs.cancelRun(r)
	}
}

// workflowRunEnded updates the run queue and the workflow after the end of a
// run.
func (ws *workflows) workflowRunEnded(r *run, v *workflow.View) {
	f := r.workflow
	f.doc.Live--
	ws.clearRunTimer(r)
	ws.runTable.noteEnd(r, v.FinishedAt)
	l := f.runQueue
	v.BackfillRuns = l.limit
	l.end(r)
	ws.runTable.removeUnscheduled(r)
	defer ws.updateRunQueue(l)
	switch v.State { //nolint:exhaustive // it has ended
	case workflow.Success:
		ws.countFailures(l, 0)
	case workflow.Failed:
		ws.countFailures(l, l.failures+1)
	}
	if f.fault != "" {
		v.Error = faultOf(f.fault, f.doc)
	}
	if f.fault == faultTimeout { // none of its tasks has failed, so the failure gets the id of the run
		ws.recordFailure(v.ID, &queue.Spec{Namespace: v.Namespace, Task: v.Workflow, FullName: true}, v.Error, 0)
	}
}

// faultOf returns the error of a run that was stopped before its end.
func faultOf(fault string, d *command.Document) *queue.Error {
	if fault == faultTimeout {
		return queue.NewError(queue.ErrTimeout, "run_timeout")
	}
	return queue.NewError(queue.ErrDependency, "run_fail_fast", d.Name)
}

func (r *run) workflowView(v *workflow.View) {
	f := r.workflow
	v.Workflow, v.Version, v.Backfill = f.doc.Name, f.doc.Version, f.runQueue.backfill
	v.LogicalDate = f.logical
	v.BeganAt = f.began
	v.GraphID = r.plan.id
	v.Clears = f.clears
	if r.progress == nil || f.again {
		v.State = workflow.Queued
		return
	}
	v.Late = r.progress.MissedDeadline()
	if f.fault != "" {
		v.Error = faultOf(f.fault, f.doc)
	}
}

// setNote stores the note of a run. It is deleted together with the run's records.
func (ws *workflows) setNote(c *command.NoteRun) command.Result {
	ws.entry.Put(keys.DecisionState(c.ID.Run()), c.Note)
	return command.Result{}
}
