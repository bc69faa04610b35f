package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

// clearNodes makes nodes of a workflow run execute again, or sets their final
// state if the command has a mark. It reopens a run that has ended.
func (ws *workflows) clearNodes(c *command.ClearNodes) command.Result {
	if !c.Resume.IsZero() && (c.Resume.Run() != c.ID || !ws.failedCalls.has(c.Namespace, c.Resume)) {
		return *command.Refuse(command.CodeConflict, "not_resumable", c.Resume)
	}
	r := ws.runTable.byID[c.ID]
	if r != nil && r.namespace == c.Namespace {
		if refused := cmp.Or(wornOut(r.clears(), c), r.plan.admitMark(c)); refused != nil {
			return *refused
		}
	}
	opened := r == nil && c.Ended != nil
	if opened {
		var refused *command.Result
		r, refused = ws.reopen(c)
		if refused != nil {
			return *refused
		}
	}
	switch {
	case r == nil || r.namespace != c.Namespace:
		return *command.Refuse(command.CodeNotFound, "run_not_running", c.ID)
	case r.workflow == nil:
		return *command.Refuse(command.CodeConflict, "canvas_not_clearable", c.ID)
	case r.progress == nil || r.due != 0:
		return *command.Refuse(command.CodeConflict, "run_not_clearable_now", c.ID)
	}
	if !opened && c.Mark == 0 {
		if refused := ws.renewCode(r, c.Code); refused != nil {
			return *refused
		}
	}
	nodes := slices.DeleteFunc(slices.Clone(c.Nodes), func(n uint32) bool { return n >= uint32(r.plan.size()) })
	blocked := slices.DeleteFunc(ws.blockedBy(r, nodes, c), func(n uint32) bool { return r.progress.Cleared(n) == workflow.MaxClears })
	old := ws.taskTable.tasksOf(r, slices.Concat(nodes, blocked))
	noted := nodes
	if c.Mark != 0 {
		noted = r.replacedByMark(slices.Concat(nodes, blocked))
	}
	ws.clear(r, nodes, c.Mark != 0, c.Resume)
	if len(blocked) > 0 {
		ws.clear(r, blocked, false, queue.ID{})
	}
	ws.runs.clearPast(r)
	ws.noteCleared(r, noted, c)
	for _, t := range old {
		ws.entry.Spend()
		queued := t.Where != match.Out && t.extra.inCall()
		if queued { // it may be waiting for the limit that it leaves
			ws.queues.matching.Remove(&t.Item, ws.entry.Now)
		}
		if t.assignment != nil || t.extra.inCall() { // the others end immediately
			ws.queues.leaveRun(t)
		}
		if queued {
			ws.queues.matching.Push(&t.Item, ws.queues.flowOf(t), ws.entry.Now)
			ws.dirty.task(t)
		}
		ws.tasks.cancel(t, interrupting)
	}
	for _, n := range nodes {
		if c.Mark == 0 {
			break
		}
		if s, ok := r.progress.Mark(n, c.Mark); ok {
			ws.entry.Spend()
			ws.runs.nodeEnded(r, s)
		}
	}
	if r.reopens() && r.progress.Done() { // nothing is left to execute, so the run need not queue
		ws.launch(r)
	}
	ws.runs.wakeRun(r)
	ws.dirty.run(r)
	return command.Result{IDs: []queue.ID{r.id}}
}

// wornOut refuses to clear a node that has reached workflow.MaxClears: there
// are no more ids for its tasks.
func wornOut(clears map[uint32]uint32, c *command.ClearNodes) *command.Result {
	for _, n := range c.Nodes {
		if clears[n] >= workflow.MaxClears {
			return command.Refuse(command.CodeConflict, "too_many_clears", c.ID, workflow.MaxClears)
		}
	}
	return nil
}

// admitMark refuses to mark an approval for somebody who could not answer it.
func (p *plan) admitMark(c *command.ClearNodes) *command.Result {
	for _, n := range c.Nodes {
		if assignees := p.assignees[n]; c.Mark != 0 && len(assignees) > 0 && !slices.Contains(assignees, c.By) {
			return command.Refuse(command.CodeNotAssigned, "mark_not_assigned", p.names[n])
		}
	}
	return nil
}

// replacedByMark returns the nodes whose earlier work still counts after a mark
// has replaced their tasks. A waiting node keeps its task, and a successful one
// must run again in full.
func (r *run) replacedByMark(nodes []uint32) []uint32 {
	return slices.DeleteFunc(nodes, func(n uint32) bool {
		state, _, _ := r.progress.State(n)
		return state == 0 || state == queue.Success
	})
}

// noteCleared stores the decision state that the command carries, for the
// leader that decides the cleared nodes again.
func (ws *workflows) noteCleared(r *run, nodes []uint32, c *command.ClearNodes) {
	if len(c.DecisionState) == 0 {
		return
	}
	record := codec.Encode(&resumeRecord{State: c.DecisionState})
	for _, n := range nodes {
		if state, _, _ := r.progress.State(n); state == 0 && r.plan.calls[n].ask&workflow.DecideBeforeTask != 0 {
			ws.entry.Put(keys.DecisionState(r.id.Plus(r.progress.Place(n)+1)), record)
		}
	}
}

// blockedBy returns the downstream nodes that can run once nodes are marked as
// successful or skipped.
func (ws *workflows) blockedBy(r *run, nodes []uint32, c *command.ClearNodes) []uint32 {
	if c.Mark != queue.Success && c.Mark != queue.Skipped {
		return nil
	}
	ws.entry.Charge(r.plan.size())
	return r.progress.Graph().Blocked(nodes, c.Interrupted, func(n uint32) queue.State {
		state, _, _ := r.progress.State(n)
		return state
	})
}

// clear resets nodes to pending. If all is set, it also resets the nodes that a
// branch has skipped. Each cleared node gets a new task id. See command.ClearNodes for resume.
func (ws *workflows) clear(r *run, nodes []uint32, all bool, resume queue.ID) {
	ws.entry.Charge(3 * r.plan.size())
	failed := r.failedTasks(nodes)
	r.progress.Clear(nodes, all)
	ws.noteReplaced(r, nodes, failed, resume)
	r.workflow.fault, r.parentFault = "", ""
	r.revoking = span{}
	clears := maps.Clone(r.workflow.clears)
	if clears == nil {
		clears = map[uint32]uint32{}
	}
	for n := range uint32(r.plan.size()) {
		if times := r.progress.Cleared(n); times > 0 {
			clears[n] = times
		}
	}
	r.workflow.clears = clears
	ws.setRunTimer(r)
}

// outdated reports whether the task's node was cleared after the task was
// created.
func (r *run) outdated(id queue.ID) bool {
	n, _ := r.progress.Graph().At(id.Ordinal() - 1)
	return n != workflow.NoNode && r.progress.Place(n) != id.Ordinal()-1
}

// tasksOf returns the unfinished tasks of the given nodes.
func (tt *taskTable) tasksOf(r *run, nodes []uint32) (list []*task) {
	for _, n := range nodes {
		if t := tt.byID[r.id.Plus(r.progress.Place(n)+1)]; t != nil && t.flags&flagDead == 0 {
			list = append(list, t)
		}
	}
	return list
}

// reopened records that a run was opened again after its end, or deleted. It
// lets the machine refuse commands that are based on an older read of the run.
type reopened struct {
	id         queue.ID
	ended, due int64 // the record is dropped at due
	pos        int32
}

func newReopened() heap.Heap[*reopened] {
	return heap.New(func(a, b *reopened) bool { return cmp.Or(cmp.Compare(a.due, b.due), a.id.Compare(b.id)) < 0 },
		func(x *reopened) *int32 { return &x.pos })
}

// reopen restores an ended run from the records that the proposer has read.
func (ws *workflows) reopen(c *command.ClearNodes) (*run, *command.Result) {
	v, err := DecodeRun(slices.Clone(c.Ended.Record))
	if err == nil && v.Namespace != c.Namespace {
		return nil, command.Refuse(command.CodeNotFound, "no_run", c.ID, c.Namespace)
	}
	if err != nil || v.ID != c.ID || v.Workflow == "" {
		return nil, command.Refuse(command.CodeConflict, "not_a_workflow_run", c.ID)
	}
	if refused := wornOut(v.Clears, c); refused != nil {
		return nil, refused
	}
	if was, ok := ws.runTable.reopened[v.ID]; ok && was.ended != v.FinishedAt || v.RemovedAt <= ws.entry.Now {
		return nil, command.Refuse(command.CodeConflict, "run_changed", c.ID)
	}
	doc := ws.versionOf(v.Namespace, v.Workflow, v.Version)
	if doc == nil || doc.Workflow.Plan != v.GraphID {
		return nil, command.Refuse(command.CodeConflict, "workflow_version_deleted", v.Version, v.Workflow, c.ID)
	}
	p := ws.runTable.plans[doc.Workflow.Plan]
	if len(c.Ended.Nodes) != p.size() {
		return nil, command.Refuse(command.CodeConflict, "run_mismatch", c.ID)
	}
	code, specs, refused := ws.repairCode(v.Namespace, p, c.Code)
	refused = cmp.Or(p.admitMark(c), refused, ws.admission.admitStopped(v.Namespace, specs), ws.admission.admitWorkflowRun(v.Namespace, p, specs, v.Meta))
	if refused != nil {
		return nil, refused
	}
	l := ws.runTable.runQueueOf(runQueueName{v.Namespace, v.Workflow, v.Backfill})
	if l.waiting >= maxQueued {
		return nil, command.Refuse(command.CodeConflict, "run_queue_full", maxQueued, v.Workflow)
	}
	r := &run{id: v.ID, namespace: v.Namespace, kind: v.Kind, meta: v.Meta, ttl: doc.Workflow.TTL, keepUntil: v.RemovedAt, created: v.CreatedAt,
		parent: v.Parent, plan: p}
	r.workflow = &workflowRun{doc: doc, code: code, runQueue: l, logical: v.LogicalDate, began: max(ws.entry.Now, 1), pos: -1, cancelPos: -1,
		unscheduledPos: -1, clears: v.Clears}
	doc.Live++
	code.retain()
	ws.runTable.byID[r.id] = r
	ws.admission.measureRun(r)
	ws.runs.pin(r, specs)
	ws.restoreEnded(r, c.Ended.Nodes)
	ws.reholdAll(r)
	ws.expiring.Remove(r.namespace, v.Charge)
	ws.growRun(r, v.Charge.Bytes)
	ws.runs.reopenItems(r, c.Ended.Items)
	ws.entry.Delete(keys.EndedRun(r.id))
	if v.Error != nil {
		ws.runTable.forgetTimeout(r.id)
	}
	ws.requeueReopened(r, v.BackfillRuns)
	ws.entry.Put(keys.ByID(keys.KindRun, r.id), r.record()) // immediately, because the old record may be about to expire
	return r, nil
}

// requeueReopened makes a reopened run wait for its turn in the run queue, as
// new runs do. limit is the concurrency of its backfill, and matters only if
// the backfill has ended.
func (ws *workflows) requeueReopened(r *run, limit uint32) {
	l := r.workflow.runQueue
	if l.backfill != "" && l.limit == 0 {
		l.limit = limit
		ws.dirty.runQueues[l] = true
	}
	r.workflow.again, r.workflow.began, r.workflow.ticket = true, 0, ws.nextJob()
	l.queue = append(l.queue, r)
	l.waiting++
	ws.runTable.addUnscheduled(r)
	ws.updateRunQueue(l)
	ws.runTable.enterPastAgain(r)
	ws.recordRunTransition(r, queue.Pending, nil)
}

// continueReopened resumes a reopened run when its turn has come.
func (ws *workflows) continueReopened(r *run) {
	r.workflow.again, r.workflow.ticket = false, 0
	ws.runTable.reopenPast(r)
	ws.recordRunTransition(r, queue.Started, nil)
	ws.dirty.run(r)
	ws.runs.wakeRun(r)
}

// restoreEnded restores the final states of a run's nodes.
func (ws *workflows) restoreEnded(r *run, nodes []command.NodeEnd) {
	r.progress = workflow.NewRun(r.plan.graph())
	ws.entry.Charge(2 * r.plan.size())
	for n, e := range nodes {
		r.progress.RestoreCleared(uint32(n), e.Clears)
		r.progress.RestoreTask(r.progress.Place(uint32(n)), e.State, e.Cause)
	}
	r.progress.FinishRestore(false)
}

// reholdAll retains the blobs of a reopened run's ended tasks until the run
// ends again.
func (ws *workflows) reholdAll(r *run) {
	own := ws.blobRetentionsOf(r)
	slices.SortFunc(own, (*blobref.Retention).Compare)
	for _, h := range own {
		ws.entry.Spend()
		ws.blobs.Reschedule(h, blobref.Never)
	}
	r.holds = own
}

// blobRetentionsOf returns the retention records of a run's tasks, including
// tasks that were replaced when their node was cleared.
func (ws *workflows) blobRetentionsOf(r *run) (own []*blobref.Retention) {
	ws.entry.Charge(r.plan.size())
	if files := ws.blobs.Retained(r.id); files != nil {
		own = append(own, files)
	}
	for n := range uint32(r.plan.size()) {
		base := r.base(n)
		for clears := range r.progress.Cleared(n) + 1 {
			if h := ws.blobs.Retained(r.id.Plus(workflow.PlaceOf(base, clears) + 1)); h != nil {
				own = append(own, h)
			}
		}
	}
	return own
}

// noteEnd records when a reopened run has ended again.
func (rt *runTable) noteEnd(r *run, ended int64) {
	if r.workflow.ticket != 0 {
		return // the run never left its queue
	}
	rt.keepReopened(&reopened{id: r.id, ended: ended, due: r.due})
}

func (rt *runTable) keepReopened(x *reopened) {
	rt.addReopened(x)
	rt.entry.Put(keys.ByID(keys.KindReopened, x.id), x.record())
}

func (rt *runTable) addReopened(x *reopened) {
	if old := rt.reopened[x.id]; old != nil {
		rt.reopenDue.Remove(old)
	}
	x.pos = -1
	rt.reopened[x.id] = x
	rt.reopenDue.Push(x)
}

// sweepReopened drops the records whose time is over, within the budget.
func (rt *runTable) sweepReopened() {
	due := &rt.reopenDue
	for due.Len() > 0 && due.Top().due <= rt.entry.Now && rt.entry.Budget > 0 {
		x := due.Top()
		rt.entry.Spend()
		due.Remove(x)
		delete(rt.reopened, x.id)
		rt.entry.Delete(keys.ByID(keys.KindReopened, x.id))
	}
}

func (rt *runTable) loadReopened(key, v []byte) error {
	if len(key) != 1+16 {
		return fmt.Errorf("%w: key of a reopened run", codec.ErrDamaged)
	}
	record, err := codec.Decode[reopenedRecord](v)
	if err != nil {
		return err
	}
	rt.addReopened(&reopened{id: queue.ID(key[1:]), ended: record.Ended, due: record.Due})
	return nil
}

// noteReplaced records for the failed tasks of cleared nodes which tasks replace them.
func (ws *workflows) noteReplaced(r *run, nodes []uint32, failed map[uint32]queue.ID, resume queue.ID) {
	for _, n := range nodes {
		old, ok := failed[n]
		if now := r.id.Plus(r.progress.Place(n) + 1); ok && now != old {
			ws.entry.Put(keys.Retried(old), slices.Clone(now[:]))
			if old == resume {
				ws.failedCalls.reserve(old, now)
			} else {
				ws.failedCalls.drop(old)
			}
		}
	}
}
