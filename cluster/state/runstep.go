package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/workflow"
)

func (r *run) place() uint64 { return r.order }

// step implements job. It executes the run's next steps. A run that has used up
// its turn moves to the end of the jobs.
func (r *run) step(m *Machine) bool {
	if r.reopens() {
		r.order = 0
		m.dirty.run(r)
		return true
	}
	if r.progress.Cancelled() {
		m.dirty.run(r) // its position changes
	}
	for begin := m.entry.Budget; m.entry.Budget > 0; {
		if begin-m.entry.Budget >= m.max.runBudget {
			r.later(m)
			return true
		}
		if !r.next(m) {
			r.order = 0
			m.dirty.run(r)
			return r.finish(m)
		}
	}
	return false
}

// later moves a run to the end of the jobs.
func (r *run) later(m *Machine) {
	r.order = m.nextJob()
	m.work.jobs = append(m.work.jobs, r)
	m.dirty.run(r)
}

// next executes one step, if one is due.
func (r *run) next(m *Machine) bool {
	if r.passPause(m) || r.endRevokedNode(m) {
		return true
	}
	switch {
	case r.progress.Cancelled():
		if r.nextCancelled(m) {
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
		m.makeNodeTask(r, s)
	default:
		m.entry.Spend()
		m.nodeEnded(r, s)
	}
	return true
}

// nextCancelled revokes the next task, or ends the next node, of a cancelled
// run.
func (r *run) nextCancelled(m *Machine) bool {
	for end := min(r.revoking.at+uint32(m.max.idleVisits), r.revoking.end); r.revoking.at < end; r.revoking.at++ {
		t := m.tasks.byID[r.id.Plus(r.revoking.at+1)]
		if t != nil && t.flags&(flagDead|flagRevoked) == 0 {
			m.entry.Spend()
			r.revoking.at++
			m.revokeTask(t, t.lastWait() == nil) // a function that has waited cleans up
			return true
		}
	}
	if r.revoking.at < r.revoking.end {
		m.entry.Spend()
		return true
	}
	s, ok := r.progress.NextCancelled(m.max.idleVisits)
	if !ok {
		return false
	}
	m.entry.Spend()
	switch {
	case s.Node == workflow.NoNode:
	case s.State != 0:
		m.nodeEnded(r, s)
	default:
		first := r.progress.Place(s.Node)
		_, made, _ := r.progress.State(s.Node)
		r.revoking = span{first, first + made}
	}
	return true
}

// makeNodeTask creates the task that a step asks for. The task then waits for
// its time, its turn or the previous run.
func (m *Machine) makeNodeTask(r *run, s workflow.Action) {
	call := command.Call{}
	of := &r.plan.calls[s.Node]
	spec := r.specs[of.spec]
	if of.options != nil {
		call = *of.options
	}
	call.ID = r.id.Plus(s.Place + 1)
	taken := call.UniqueKey != "" && m.tasks.unique[keyName(r.namespace, call.UniqueKey)] != nil
	if taken {
		call.UniqueKey = ""
	}
	t := m.makeTask(&call, m.specOf(spec.key, &spec.Spec, spec.module))
	t.flags |= flagRun
	m.enter(t)
	r.passSignals(m, t)
	m.countsOf(t).Count(history.Submitted)
	if taken {
		m.entry.Spend()
		m.end(t, queue.Failure, &queue.Outcome{Error: queue.NewError(string(command.CodeDuplicate), "unique_key_taken", of.options.UniqueKey)}, "")
		return
	}
	if _, revoked := r.revokedAt(s.Place); revoked {
		m.entry.Spend()
		m.end(t, queue.Revoked, &queue.Outcome{Error: revokedError()}, "")
		return
	}
	if of.past != 0 && m.holdBack(r, t, s.Node) {
		return
	}
	m.startNode(t, of)
}

// startNode starts a node's task, or lets the leader decide about it.
func (m *Machine) startNode(t *task, of *nodeCall) {
	if of.ask&workflow.DecideBeforeTask == 0 {
		m.start(t)
		return
	}
	m.entry.Spend()
	m.recordTransition(t, queue.Pending, nil)
	m.requestDecision(t)
}

// nodeEnded stores the state of a node that ended without a task. The graph has
// already marked the downstream nodes to be evaluated.
func (m *Machine) nodeEnded(r *run, s workflow.Action) { m.nodeEndedWith(r, s, r.revokedError) }

// nodeEndedWith works like nodeEnded. revoked returns the error of a revoked node.
func (m *Machine) nodeEndedWith(r *run, s workflow.Action, revoked func() *queue.Error) {
	g := r.progress.Graph()
	m.entry.Charge(g.Downs(s.Node))
	m.runs.notePast(r, s.Node, s.State)
	if g.Kind(s.Node) != workflow.Task {
		m.entry.Put(keys.Node(m.entry.Shard, r.id, s.Node), command.Ints(int64(s.State), int64(s.Cause)))
		return
	}
	of := r.specs[r.plan.calls[s.Node].spec]
	v := queue.View{ID: r.id.Plus(s.Place + 1), Run: r.id, Spec: of.Spec, State: s.State, CreatedAt: r.created, ReadyAt: r.created, FinishedAt: m.entry.Now}
	if o := r.plan.calls[s.Node].options; o != nil {
		v.Client = o.Client
	}
	if s.State == queue.UpstreamFailed || s.State == queue.Skipped && s.Cause != workflow.NoNode {
		v.Cause = r.id.Plus(s.Cause + 1)
	}
	if v.Error = NotRun(s.State, v.Cause); s.State == queue.Revoked {
		v.Error = revoked()
		if !of.IsNode() {
			counts := m.stats.Counts(&stats.Series{Name: history.Name{Namespace: r.namespace, Task: of.Name(), Queue: of.Queue}})
			counts.Count(history.Submitted)
			counts.Count(history.Revoked)
		}
	}
	m.entry.Put(keys.Finished(m.entry.Shard, v.ID), (&record{View: v}).append(nil, false))
	if s.State == queue.Failure {
		m.recordFailure(v.ID, &v.Spec, v.Error, 0)
	}
	mv := entry.Transition{ID: v.ID, Namespace: r.namespace, Queue: v.Spec.Queue, Task: of.Name(), To: s.State, InRun: true}
	if v.Error != nil {
		mv.Error = v.Error.Type
	}
	m.addTransition(mv)
}

// skipNodes skips the nodes that a branch has not chosen.
func (m *Machine) skipNodes(r *run, branch *task, nodes []uint32) {
	by := branch.id.Ordinal() - 1
	if n, _ := r.progress.Graph().At(by); len(nodes) == 0 || r.progress.Place(n) != by {
		return
	}
	for _, n := range nodes {
		if s, ok := r.progress.Skip(n, by); ok {
			m.entry.Spend()
			m.nodeEnded(r, s)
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
func (rs *runs) whyRevoked(t *task) *queue.Error {
	return rs.runOf(t).revokedError()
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
func (rs *runs) runOf(t *task) *run {
	if t.flags&flagRun == 0 {
		return nil
	}
	return rs.byID[t.id.Run()]
}

// runTaskEnded updates a run after one of its tasks has ended.
func (m *Machine) runTaskEnded(r *run, t *task, state queue.State) {
	s, ok := r.progress.Ended(t.id.Ordinal()-1, state)
	if !ok {
		return
	}
	if g := r.progress.Graph(); g.Kind(s.Node) == workflow.Map {
		m.nodeEnded(r, s)
	} else {
		m.entry.Charge(g.Downs(s.Node))
		m.runs.notePast(r, s.Node, s.State)
	}
	m.applyFailFast(r, s)
	m.wakeRun(r)
}

// finish ends a run that has nothing left to do. It first sets the expiry of
// the run's blobs, within the budget.
func (r *run) finish(m *Machine) bool {
	if !r.progress.Done() {
		return true
	}
	if owner := m.runs.ownerOf(r); owner != nil && r.due == 0 {
		r.due = workflow.WithParent
		r.handOverBlobs(m, owner)
	}
	if r.due == 0 {
		r.due = max(m.entry.After(m.runKeepTime(r)), r.keepUntil)
		if r.workflow != nil {
			m.clearRunTimer(r)
		}
		slices.SortFunc(r.holds, (*blobref.Retention).Compare)
		m.entry.Charge(len(r.holds))
	}
	for len(r.holds) > 0 && m.entry.Budget > 0 {
		h := r.holds[0]
		r.holds = r.holds[1:]
		m.entry.Spend()
		m.blobs.Reschedule(h, r.due)
	}
	for len(r.holds) == 0 && r.retainedBlobs < r.ownBlobs() && m.entry.Budget > 0 {
		r.holdOwn(m)
	}
	for len(r.holds) == 0 && len(r.items) > 0 && m.entry.Budget > 0 {
		m.runs.expireItems(r)
	}
	if len(r.holds) > 0 || r.retainedBlobs < r.ownBlobs() || len(r.items) > 0 {
		r.later(m)
		return true
	}
	m.endRun(r)
	return true
}

// runKeepTime returns how long a run is kept after its end. Workflows have a default of
// their own.
func (m *Machine) runKeepTime(r *run) int64 {
	state, _ := r.progress.Outcome()
	switch {
	case r.workflow == nil:
		return m.keepTime(r.ttl, state)
	case state == queue.Failure && r.ttl == queue.DefaultRunTTL:
		return queue.DefaultFailureTTL
	}
	return r.ttl
}

// endRun makes a run final. It writes the run's record and removes the run from
// memory.
func (m *Machine) endRun(r *run) {
	v := r.view()
	v.FinishedAt, v.RemovedAt = m.entry.Now, r.due
	state, cause := r.progress.Outcome()
	v.State = map[queue.State]workflow.RunState{queue.Success: workflow.Success, queue.Failure: workflow.Failed, queue.Revoked: workflow.Cancelled}[state]
	var failed *queue.Error
	if cause != workflow.NoNode {
		v.Cause = r.id.Plus(cause + 1)
		failed = &queue.Error{Type: queue.ErrDependency}
	}
	if r.workflow != nil {
		m.workflowRunEnded(r, &v)
	}
	record := appendRun(nil, &v)
	m.entry.Put(keys.EndedRun(m.entry.Shard, r.id), record)
	if owner := m.runs.ownerOf(r); owner != nil && r.due == workflow.WithParent {
		m.runs.keepItems(owner, r.id, record)
	} else {
		r.expireOrHold(m, v.Tasks)
	}
	m.eachAlias(r, func(c *queue.ClientID, task queue.ID) { m.expireAlias(r.namespace, c, task, r.due) })
	m.recordRunTransition(r, state, failed)
	m.forgetRun(r)
	m.pastEnded(r)
	m.runHasEnded(r)
}

// cancelRun cancels a run. It returns false and changes nothing if the run has
// ended or is already cancelled.
func (m *Machine) cancelRun(r *run) bool {
	if !r.begun() {
		return m.cancelQueuedRun(r)
	}
	if r.progress.Cancelled() || r.due != 0 {
		return false
	}
	if r.progress.Cancel(); r.workflow != nil {
		m.clearRunTimer(r)
	}
	m.dirty.run(r)
	m.wakeRun(r)
	return true
}

// cancelChild cancels a child run. If its parent run has failed before its end,
// the child names that as the reason. parent may be nil.
func (m *Machine) cancelChild(r, parent *run) {
	if m.cancelRun(r) && parent != nil {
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
func (m *Machine) controlRun(c *command.ControlRun) command.Result {
	r := m.runs.byID[c.ID]
	if r == nil || r.namespace != c.Namespace || r.hidden() {
		return *command.Refuse(command.CodeNotFound, "no_open_run", c.ID)
	}
	if r.progress == nil && r.workflow == nil {
		m.beginStaged(r)
	}
	switch c.Action {
	case command.ActionCancel:
		m.cancelRun(r)
	case command.ActionPause, command.ActionResume:
		m.pauseRun(r, c.Action == command.ActionPause)
	}
	m.dirty.run(r)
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
func (m *Machine) pauseRun(r *run, pause bool) {
	m.dirty.run(r)
	r.paused = pause
	if r.progress == nil {
		return
	}
	r.passing = nodeTask{node: 1}
	m.wakeRun(r)
}

// passPause pauses or resumes the child runs of the next tasks, at the cost of a
// transition. It returns false if nothing is left to do.
func (r *run) passPause(m *Machine) bool {
	p := &r.passing
	if p.node == 0 {
		return false
	}
	m.entry.Spend()
	m.dirty.run(r)
	for range m.max.idleVisits {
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
		m.pauseChildren(m.tasks.byID[r.id.Plus(r.progress.Place(n)+p.index+1)], r.paused)
		p.index++
	}
	return true
}

// pauseChildren pauses or resumes the child runs that a task waits for.
func (m *Machine) pauseChildren(t *task, pause bool) {
	if t == nil || t.extra == nil || t.extra.deferral == nil {
		return
	}
	for _, id := range t.extra.deferral.wait {
		if child := m.runs.byID[id]; child != nil && child.parent == t.id && child.paused != pause {
			m.entry.Spend()
			m.pauseRun(child, pause)
		}
	}
}

// Ancestor is a task from which another one comes. It is empty if there is none.
type Ancestor struct {
	ID     queue.ID
	Client string // the id that the client chose, if the machine still knows it
}

// originOf returns the first task of the tree that a task belongs to, and the task before it:
// the last upstream task in its run, or else the task that started the run.
func (m *Machine) originOf(t *task) (root, parent Ancestor) {
	r := m.runs.runOf(t)
	if r == nil || !r.begun() {
		return root, parent
	}
	first := m.runs.rootOf(t)
	if first == first.Run() {
		first = first.Plus(1)
	}
	if first != t.id {
		root = m.ancestor(first)
	}
	before := r.parent
	g := r.progress.Graph()
	if n, _ := g.At(t.id.Ordinal() - 1); n != workflow.NoNode {
		if up := lastTask(g, g.Ups(n)); up != workflow.NoNode {
			before = r.id.Plus(r.progress.Place(up) + 1)
		}
	}
	if !before.IsZero() {
		parent = m.ancestor(before)
	}
	return root, parent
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

func (m *Machine) ancestor(id queue.ID) Ancestor {
	a := Ancestor{ID: id}
	if t := m.tasks.byID[id]; t != nil {
		a.Client = t.clientID()
	} else if r := m.runs.byID[id.Run()]; r != nil && r.begun() && id.Ordinal() > 0 {
		if n, _ := r.progress.Graph().At(id.Ordinal() - 1); n != workflow.NoNode {
			if o := r.plan.calls[n].options; o != nil && o.Client != nil {
				a.Client = o.Client.Text
			}
		}
	}
	return a
}

// clientID returns the id that the client chose, or nothing.
func (t *task) clientID() string {
	if t.extra == nil || t.extra.client == nil {
		return ""
	}
	return t.extra.client.Text
}
