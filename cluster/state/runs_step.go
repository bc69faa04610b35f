package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

func (r *run) place() uint64 { return r.order }

// stepRun implements job. It executes the run's next steps. A run that has used up
// its turn moves to the end of the jobs.
func (rs *runs) stepRun(r *run) bool {
	if r.reopens() {
		r.order = 0
		rs.dirty.run(r)
		return true
	}
	if r.progress.Cancelled() {
		rs.dirty.run(r) // its position changes
	}
	for begin := rs.entry.Budget; rs.entry.Budget > 0; {
		if begin-rs.entry.Budget >= rs.max.runBudget {
			rs.yield(r)
			return true
		}
		if !rs.advance(r) {
			r.order = 0
			rs.dirty.run(r)
			return rs.finish(r)
		}
	}
	return false
}

// yield moves a run to the end of the jobs.
func (rs *runs) yield(r *run) {
	r.order = rs.nextJob()
	rs.work.jobs = append(rs.work.jobs, r)
	rs.dirty.run(r)
}

// advance executes one step, if one is due.
func (rs *runs) advance(r *run) bool {
	if rs.passPause(r) || rs.endRevokedNode(r) {
		return true
	}
	switch {
	case r.progress.Cancelled():
		if rs.advanceCancelled(r) {
			return true
		}
	case r.paused:
		return false
	}
	s, ok := r.progress.Next()
	switch {
	case !ok:
		return false
	case s.State == 0:
		rs.makeNodeTask(r, s)
	default:
		rs.entry.Spend()
		rs.nodeEnded(r, s)
	}
	return true
}

// advanceCancelled revokes the next task, or ends the next node, of a cancelled
// run.
func (rs *runs) advanceCancelled(r *run) bool {
	for end := min(r.revoking.at+uint32(rs.max.idleVisits), r.revoking.end); r.revoking.at < end; r.revoking.at++ {
		t := rs.taskTable.byID[r.id.Plus(r.revoking.at+1)]
		if t != nil && t.flags&(flagDead|flagRevoked) == 0 {
			rs.entry.Spend()
			r.revoking.at++
			rs.tasks.cancel(t, interrupting)
			return true
		}
	}
	if r.revoking.at < r.revoking.end {
		rs.entry.Spend()
		return true
	}
	s, ok := r.progress.NextCancelled(rs.max.idleVisits)
	if !ok {
		return false
	}
	rs.entry.Spend()
	switch {
	case s.Node == workflow.NoNode:
	case s.State != 0:
		rs.nodeEnded(r, s)
	default:
		first := r.progress.Place(s.Node)
		_, made, _ := r.progress.State(s.Node)
		r.revoking = span{first, first + made}
	}
	return true
}

// makeNodeTask creates the task that a step asks for. The task then waits for
// its time, its turn or the previous run.
func (rs *runs) makeNodeTask(r *run, s workflow.Action) {
	call := command.Call{}
	of := &r.plan.calls[s.Node]
	spec := r.specs[of.spec]
	if of.options != nil {
		call = *of.options
	}
	call.ID = r.id.Plus(s.Place + 1)
	taken := call.UniqueKey != "" && rs.taskTable.unique[keyName(r.namespace, call.UniqueKey)] != nil
	if taken {
		call.UniqueKey = ""
	}
	t := rs.tasks.makeTask(&call, rs.queues.specOf(spec.key, &spec.Spec, spec.module))
	t.flags |= flagRun
	rs.tasks.enter(t)
	rs.failedCalls.resume(t.id, t)
	rs.passSignals(r, t)
	rs.countsOf(t.spec).Count(history.Submitted)
	if taken {
		rs.entry.Spend()
		rs.tasks.end(t, queue.Failure, &queue.Outcome{Error: queue.NewError(string(command.CodeDuplicate), "unique_key_taken", of.options.UniqueKey)}, "")
		return
	}
	if _, revoked := r.revokedAt(s.Place); revoked {
		rs.entry.Spend()
		rs.tasks.end(t, queue.Revoked, &queue.Outcome{Error: revokedError()}, "")
		return
	}
	if of.past != 0 && rs.holdBack(r, t, s.Node) {
		return
	}
	rs.startNode(t, of)
}

// startNode starts a node's task, or lets the leader decide about it.
func (rs *runs) startNode(t *task, of *nodeCall) {
	if of.ask&workflow.DecideBeforeTask == 0 {
		rs.tasks.start(t)
		return
	}
	rs.entry.Spend()
	rs.recordTransition(t, queue.Pending, nil)
	rs.tasks.requestDecision(t)
}

// nodeEnded stores the state of a node that ended without a task. The graph has
// already marked the downstream nodes to be evaluated.
func (rs *runs) nodeEnded(r *run, s workflow.Action) { rs.nodeEndedWith(r, s, r.revokedError) }

// nodeEndedWith works like nodeEnded. revoked returns the error of a revoked node.
func (rs *runs) nodeEndedWith(r *run, s workflow.Action, revoked func() *queue.Error) {
	g := r.progress.Graph()
	rs.entry.Charge(g.Downs(s.Node))
	rs.runTable.notePast(r, s.Node, s.State)
	if g.Kind(s.Node) != workflow.Task {
		rs.entry.Put(keys.Node(r.id, s.Node), codec.Encode(&nodeRecord{State: s.State, Cause: s.Cause}))
		rs.growRun(r, keyBytes)
		return
	}
	of := r.specs[r.plan.calls[s.Node].spec]
	v := queue.View{ID: r.id.Plus(s.Place + 1), Run: r.id, Spec: of.Spec, State: s.State, CreatedAt: r.created, ReadyAt: r.created, FinishedAt: rs.entry.Now}
	if o := r.plan.calls[s.Node].options; o != nil {
		v.Client = o.Client
	}
	if s.State == queue.UpstreamFailed || s.State == queue.Skipped && s.Cause != workflow.NoNode {
		v.Cause = r.id.Plus(s.Cause + 1)
	}
	v.Error = NotRun(s.State, v.Cause)
	if s.State == queue.Revoked {
		v.Error = revoked()
		if !of.IsNode() {
			counts := rs.stats.Counts(&stats.Series{Name: history.Name{Namespace: r.namespace, Task: of.Name(), Queue: of.Queue}})
			counts.Count(history.Submitted)
			counts.Count(history.Revoked)
		}
	}
	rs.putFinished(r, &taskRecord{View: v}, 0)
	if s.State == queue.Failure {
		rs.growRun(r, int64(rs.recordFailure(v.ID, &v.Spec, v.Error, 0)))
	}
	mv := entry.Transition{ID: v.ID, Namespace: r.namespace, Queue: v.Spec.Queue, Task: of.Name(), To: s.State, InRun: true}
	if v.Error != nil {
		mv.Error = v.Error.Type
	}
	rs.addTransition(mv)
}

// runTaskSucceeded records the asset events of a task's node, and skips the nodes that the task has named.
func (rs *runs) runTaskSucceeded(r *run, id queue.ID, skip []uint32) {
	rs.recordOutletEvents(r, id)
	rs.skipNodes(r, id, skip)
}

// skipNodes skips the nodes that a branch has not chosen.
func (rs *runs) skipNodes(r *run, branch queue.ID, nodes []uint32) {
	by := branch.Ordinal() - 1
	if n, _ := r.progress.Graph().At(by); len(nodes) == 0 || r.progress.Place(n) != by {
		return
	}
	for _, n := range nodes {
		if s, ok := r.progress.Skip(n, by); ok {
			rs.entry.Spend()
			rs.nodeEnded(r, s)
		}
	}
}

// revokedError returns the reason why a task of the run was revoked. r may be
// nil.
func (r *run) revokedError() *queue.Error {
	switch {
	case r == nil || r.progress == nil || !r.progress.Cancelled():
		return revokedError()
	case r.workflow != nil && r.workflow.fault == faultTimeout:
		return queue.NewError(queue.ErrRevoked, "stopped_by_timeout")
	case r.workflow != nil && r.workflow.fault == faultFailFast:
		return queue.NewError(queue.ErrRevoked, "stopped_by_fail_fast")
	case r.parentFault == faultTimeout:
		return queue.NewError(queue.ErrRevoked, "stopped_by_parent_timeout")
	case r.parentFault == faultFailFast:
		return queue.NewError(queue.ErrRevoked, "stopped_by_parent_fail_fast")
	}
	return queue.NewError(queue.ErrRevoked, "stopped_by_cancel")
}

// whyRevoked returns the reason why a task was revoked.
func (rt *runTable) whyRevoked(t taskRef) *queue.Error {
	return rt.runOf(t).revokedError()
}

// NotRun returns the error of a task that ended without an attempt, or nil if
// the state has none. cause is the task that made it fail.
func NotRun(state queue.State, cause queue.ID) *queue.Error {
	switch state { //nolint:exhaustive // the others have no error
	case queue.UpstreamFailed:
		return queue.NewError(queue.ErrDependency, "upstream_failed", cause)
	case queue.Revoked:
		return queue.NewError(queue.ErrRevoked, "cancelled_before_start")
	case queue.Failure:
		return queue.NewError(queue.ErrMarked, "marked_failed")
	case queue.Skipped:
		if !cause.IsZero() {
			return queue.NewError(queue.ErrSkipped, "not_chosen", cause)
		}
	}
	return nil
}

// runOf returns the unfinished run that a task belongs to, or nil.
func (rt *runTable) runOf(t taskRef) *run {
	if !t.inRun {
		return nil
	}
	return rt.byID[t.id.Run()]
}

// runTaskEnded updates a run after one of its tasks has ended.
func (rs *runs) runTaskEnded(r *run, id queue.ID, state queue.State) {
	s, ok := r.progress.Ended(id.Ordinal()-1, state)
	if !ok {
		return
	}
	if g := r.progress.Graph(); g.Kind(s.Node) == workflow.Map {
		rs.nodeEnded(r, s)
	} else {
		rs.entry.Charge(g.Downs(s.Node))
		rs.runTable.notePast(r, s.Node, s.State)
	}
	rs.applyFailFast(r, s)
	rs.wakeRun(r)
}

// finish ends a run that has nothing left to do. It first sets the expiry of
// the run's blobs, within the budget.
func (rs *runs) finish(r *run) bool {
	if !r.progress.Done() {
		return true
	}
	if owner := rs.runTable.ownerOf(r); owner != nil && r.due == 0 {
		r.due = workflow.WithParent
		rs.handOverBlobs(r, owner)
	}
	if r.due == 0 {
		r.due = max(rs.entry.After(rs.runRetention(r)), r.keepUntil)
		if r.workflow != nil {
			rs.clearRunTimer(r)
		}
		slices.SortFunc(r.holds, (*blobref.Retention).Compare)
		rs.entry.Charge(len(r.holds))
	}
	for len(r.holds) > 0 && rs.entry.Budget > 0 {
		h := r.holds[0]
		r.holds = r.holds[1:]
		rs.entry.Spend()
		rs.blobs.Reschedule(h, r.due)
	}
	for len(r.holds) == 0 && r.retainedBlobs < r.ownBlobs() && rs.entry.Budget > 0 {
		rs.retainRunBlobs(r)
	}
	for len(r.holds) == 0 && len(r.items) > 0 && rs.entry.Budget > 0 {
		rs.expireItems(r)
	}
	if len(r.holds) > 0 || r.retainedBlobs < r.ownBlobs() || len(r.items) > 0 {
		rs.yield(r)
		return true
	}
	rs.endRun(r)
	return true
}

// runRetention returns how long a run is kept after its end. Workflows have a default of
// their own.
func (rs *runs) runRetention(r *run) int64 {
	state, _ := r.progress.Outcome()
	switch {
	case r.workflow == nil:
		return retention(r.ttl, state)
	case state == queue.Failure && r.ttl == queue.DefaultRunTTL:
		return queue.DefaultFailureTTL
	}
	return r.ttl
}

// endRun makes a run final. It writes the run's record and removes the run from
// memory.
func (rs *runs) endRun(r *run) {
	v := r.view()
	v.FinishedAt, v.RemovedAt = rs.entry.Now, r.due
	state, cause := r.progress.Outcome()
	v.State = map[queue.State]workflow.RunState{queue.Success: workflow.Success, queue.Failure: workflow.Failed, queue.Revoked: workflow.Cancelled}[state]
	var failed *queue.Error
	if cause != workflow.NoNode {
		v.Cause = r.id.Plus(cause + 1)
		failed = &queue.Error{Type: queue.ErrDependency}
	}
	if r.workflow != nil {
		rs.workflows.workflowRunEnded(r, &v)
	}
	v.Charge = rs.chargeOfRun(r, &v)
	record := encodeEndedRun(&v)
	rs.entry.Put(keys.EndedRun(r.id), record)
	if owner := rs.runTable.ownerOf(r); owner != nil && r.due == workflow.WithParent {
		rs.runTable.keepItems(owner, r.id, record)
		rs.growRun(owner, v.Charge.Bytes)
	} else {
		rs.expireOrHold(r, v.Tasks, v.Charge)
	}
	rs.admission.eachAlias(r, func(c *queue.ClientID, task queue.ID) { rs.admission.expireAlias(r.namespace, c, task, r.due) })
	rs.recordRunTransition(r, state, failed)
	rs.forgetRun(r)
	rs.pastEnded(r)
	rs.notifyWaiters(r)
	if r.tied {
		rs.tasks.tiedRunEnded(r.id, r.starter())
	}
}

// cancelRun cancels a run. It returns false and changes nothing if the run has
// ended or is already cancelled.
func (rs *runs) cancelRun(r *run) bool {
	if r.stage != nil {
		rs.beginStaged(r)
	}
	if !r.begun() {
		return rs.workflows.cancelQueuedRun(r)
	}
	if r.progress.Cancelled() || r.due != 0 {
		return false
	}
	r.progress.Cancel()
	if r.workflow != nil {
		rs.clearRunTimer(r)
	}
	rs.wakeStoppedRun(r)
	return true
}

// cancelChild cancels a child run. If its parent run has failed before its end,
// the child names that as the reason. parent may be nil.
func (rs *runs) cancelChild(r, parent *run) {
	if rs.cancelRun(r) && parent != nil {
		r.parentFault = parent.fault()
	}
}

// fault returns why the run, or a run above it, has failed before its end. It is
// empty for a run that somebody has cancelled.
func (r *run) fault() string {
	if r.workflow != nil && r.workflow.fault != "" {
		return r.workflow.fault
	}
	return r.parentFault
}

// controlRun cancels, pauses or resumes a run.
func (rs *runs) controlRun(c *command.ControlRun) command.Result {
	r := rs.runTable.byID[c.ID]
	if r == nil || r.namespace != c.Namespace || r.hidden() {
		return *command.Refuse(command.CodeNotFound, "no_open_run", c.ID)
	}
	if r.progress == nil && r.workflow == nil {
		rs.beginStaged(r)
	}
	switch c.Action {
	case command.ActionCancel:
		rs.cancelRun(r)
	case command.ActionPause, command.ActionResume:
		rs.pauseRun(r, c.Action == command.ActionPause)
	}
	rs.dirty.run(r)
	return command.Result{}
}

// nodeTask is a position among the tasks of a run's nodes. The zero value is no
// position.
type nodeTask struct {
	node  uint32 // from 1 on
	index uint32 // of the task, for a map
}

// pauseRun pauses or resumes a run. It includes the
// child runs that its tasks wait for, such as map runs. passPause does this in
// steps, because a run can have hundreds of thousands of tasks.
func (rs *runs) pauseRun(r *run, pause bool) {
	rs.dirty.run(r)
	r.paused = pause
	if r.progress == nil {
		return
	}
	r.passing = nodeTask{node: 1}
	rs.wakeRun(r)
}

// pauses reports whether a run is paused for one of its tasks. A cancel ends the pause for the teardowns,
// which still have to run. The other tasks stay paused until they are revoked, which can take several entries.
func (r *run) pauses(task queue.ID) bool {
	if !r.paused || !r.progress.Cancelled() {
		return r.paused
	}
	g := r.progress.Graph()
	n, _ := g.At(task.Ordinal() - 1)
	return n == workflow.NoNode || !g.RunsDespiteCancel(n)
}

// isHeldByPause reports whether a task must not start because its run is paused. The tasks of a map are
// all in their queue from the start, so it is not enough that a paused run creates no tasks. A task that has
// already begun continues.
func (rt *runTable) isHeldByPause(t *task) bool {
	r := rt.runOf(t.ref())
	if r == nil || !r.pauses(t.id) {
		return false
	}
	return t.ended() == 0 && t.extra.continuationOrNil() == nil
}

// wakeStoppedRun lets a run that was just cancelled take its remaining steps, even if it is paused.
func (rs *runs) wakeStoppedRun(r *run) {
	if r.paused {
		r.passing = nodeTask{node: 1} // a teardown may be held
	}
	rs.dirty.run(r)
	rs.wakeRun(r)
}

// passPause pauses or resumes the child runs of the next tasks, and returns held tasks to their
// queues, at the cost of a transition. It returns false if nothing is left to do.
func (rs *runs) passPause(r *run) bool {
	p := &r.passing
	if p.node == 0 {
		return false
	}
	rs.entry.Spend()
	rs.dirty.run(r)
	for range rs.max.idleVisits {
		n := p.node - 1
		if n >= uint32(r.plan.size()) {
			*p = nodeTask{}
			return true
		}
		state, made, _ := r.progress.State(n)
		if state != queue.Pending || p.index >= made {
			*p = nodeTask{node: p.node + 1}
			continue
		}
		t := rs.taskTable.byID[r.id.Plus(r.progress.Place(n)+p.index+1)]
		p.index++
		if t == nil {
			continue
		}
		if t.Where == match.Held && !rs.runTable.isHeldByPause(t) {
			rs.queues.matching.Push(&t.Item, rs.queues.flowOf(t), rs.entry.Now)
			return true
		}
		rs.pauseChildren(t, r.pauses(t.id))
	}
	return true
}

// pauseChildren pauses or resumes the child runs that a task waits for.
func (rs *runs) pauseChildren(t *task, pause bool) {
	if t.extra == nil || t.extra.deferral == nil {
		return
	}
	for _, id := range t.extra.deferral.wait {
		if child := rs.runTable.byID[id]; child != nil && child.parent == t.id && child.paused != pause {
			rs.entry.Spend()
			rs.pauseRun(child, pause)
		}
	}
}

// Ancestor is a task from which another one comes. It is empty if there is none.
type Ancestor struct {
	ID     queue.ID
	Client string // the id that the client chose, if the machine still knows it
}

// lastTask returns the last task among upstream nodes. It is the last one of the group if they are joins.
func lastTask(g *workflow.Graph, ups []uint32) uint32 {
	for len(ups) > 0 {
		last := ups[len(ups)-1]
		if g.Kind(last) == workflow.Task {
			return last
		}
		ups = g.Ups(last)
	}
	return workflow.NoNode
}

// clientID returns the id that the client chose, or nothing.
func (x *extra) clientID() string {
	if x == nil || x.client == nil {
		return ""
	}
	return x.client.Text
}

// recordOutletEvents records an event for each asset that a successful node
// produces.
func (rs *runs) recordOutletEvents(r *run, id queue.ID) {
	if r.workflow == nil || len(r.plan.outlets) == 0 || r.outdated(id) {
		return
	}
	node, _ := r.plan.graph().At(id.Ordinal() - 1)
	for _, n := range r.plan.outlets[node] {
		name := workflow.AssetName{Namespace: r.namespace, Name: n}
		if _, refused := rs.assets.Admit(name, nil); refused == nil {
			rs.assets.Record(name, id, nil)
		}
	}
}

// applyFailFast stops a run at its first failed task if the workflow has
// fail_fast.
func (rs *runs) applyFailFast(r *run, s workflow.Action) {
	if r.workflow == nil || !r.workflow.doc.Workflow.FailFast || s.State != queue.Failure {
		return
	}
	if g := r.progress.Graph(); g.Callback(s.Node) || g.AllowsFailure(s.Node) {
		return
	}
	rs.breakRun(r, faultFailFast)
}

// breakRun makes a run fail and revokes the rest of its tasks.
func (rs *runs) breakRun(r *run, fault string) {
	if r.progress.Cancelled() || r.due != 0 {
		return
	}
	r.workflow.fault = fault
	r.progress.Abort()
	rs.clearRunTimer(r)
	rs.wakeStoppedRun(r)
}

// passSignals moves early signals to the inbox of their new task.
func (rs *runs) passSignals(r *run, t *task) {
	for _, s := range r.early {
		if s.task == t.id {
			f := t.ensureContinuation()
			f.inbox = append(f.inbox, s.taskSignal)
			rs.dirty.run(r)
		}
	}
	r.early = slices.DeleteFunc(r.early, func(s earlySignal) bool { return s.task == t.id })
}
