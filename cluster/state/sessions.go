package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/lost"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

// sessions holds the sessions of workers. It assigns tasks to them, and takes back the
// assignments of workers that are lost.
type sessions struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable
	lost      *lost.Workers
	queues    *queues
	tasks     *tasks

	byID     map[queue.Fence]*session
	byWorker map[string]*session // without those that are ending
	stopping stopping
}

// session is a worker's open session, with its credit and its assignments.
type session struct {
	match.Session
	id          queue.Fence
	worker      string
	incarnation uint64
	lockID      string
	timeout     int64    // nanoseconds
	queues      []string // sorted
	labels      []string
	seq         uint64 // of the last SetLimit
	opened      int64
	running     uint32 // credit that the worker asked for
	prefetch    uint32
	head, tail  *task // assigned tasks in the order of assignment
	ending      *ending
}

// ending releases the assignments of an ended session, in steps.
type ending struct {
	s       *session
	begun   map[queue.Fence]bool
	planned bool // the worker has left, so begun is complete
	order   uint64
}

func (e *ending) place() uint64 { return e.order }

// openSession opens a session and closes the worker's older one.
func (ss *sessions) openSession(c *command.OpenSession) command.Result {
	if old := ss.byWorker[c.Worker]; old != nil {
		if old.lockID != c.LockID {
			return *command.Refuse(command.CodeConflict, "worker_id_in_use", c.Worker)
		}
		ss.close(old, c.Begun)
	}
	queues := slices.Clone(c.Queues)
	slices.Sort(queues)
	s := &session{id: ss.entry.Fence(), worker: c.Worker, incarnation: c.Incarnation, lockID: c.LockID, timeout: c.Timeout,
		queues: slices.Compact(queues), labels: c.Labels, opened: ss.entry.Now}
	s.ID = s.id
	s.Namespaces = slices.Compact(slices.Sorted(slices.Values(c.Namespaces)))
	ss.byID[s.id] = s
	ss.byWorker[s.worker] = s
	ss.lost.Forget(s.worker)
	ss.queues.matching.Open(&s.Session, s.queues, ss.entry.Now)
	ss.dirty.sessions[s] = true
	ss.effects.Opened = append(ss.effects.Opened, s.id)
	return command.Result{Session: s.id}
}

func (ss *sessions) endSession(c *command.EndSession) command.Result {
	s := ss.byID[c.Session]
	if s == nil || s.ending != nil {
		return *command.Refuse(command.CodeSession, "session_ended", c.Session)
	}
	ss.close(s, c.Begun)
	s.ending.planned = c.Reason == command.ReasonLeft
	if !s.ending.planned {
		ss.lost.Add(&queue.WorkerView{Worker: s.worker, Queues: s.queues, Namespaces: s.Namespaces, Labels: s.labels, RequestedSlots: s.running, OpenedAt: s.opened})
	}
	return command.Result{}
}

// close removes a session from matching immediately. A job releases its
// assignments later.
func (ss *sessions) close(s *session, begun []queue.Fence) {
	if s.ending != nil {
		return
	}
	ss.queues.matching.Close(&s.Session)
	if ss.byWorker[s.worker] == s {
		delete(ss.byWorker, s.worker)
	}
	s.ending = &ending{s: s, begun: map[queue.Fence]bool{}, order: ss.nextJob()}
	for _, f := range begun {
		s.ending.begun[f] = true
	}
	ss.dirty.sessions[s] = true
	ss.effects.Closed = append(ss.effects.Closed, s.id)
	ss.work.add(s.ending)
}

// stepEnding implements job.
func (ss *sessions) stepEnding(e *ending) bool {
	for e.s.head != nil && ss.entry.Budget > 0 {
		ss.entry.Spend()
		t := e.s.head
		begun := e.begun[t.assignment.fence]
		ss.unassign(t)
		if e.planned && !begun {
			ss.releaseUnstarted(t)
			continue
		}
		o := &queue.Outcome{Error: queue.NewError(queue.ErrWorkerLost, "worker_lost")}
		if e.planned {
			o.Error.Loss = queue.LossShutdown
		}
		ss.releaseLostAssignment(t, ss.describeLoss(t, e.s.worker, begun, o), o)
	}
	if e.s.head != nil {
		return false
	}
	delete(ss.byID, e.s.id)
	delete(ss.dirty.sessions, e.s)
	ss.dirty.deletes = append(ss.dirty.deletes, keys.Session(e.s.id))
	return true
}

// describeLoss returns the record for the repeat of an attempt that was lost with the outcome o.
func (ss *sessions) describeLoss(t *task, worker string, started bool, o *queue.Outcome) queue.Repeat {
	return queue.Repeat{
		Cause: queue.LossOf(o.Error), Attempt: t.ended() + 1, Worker: worker, At: ss.entry.Now,
		Started: started, MemoryBytes: o.Usage.MemoryBytes,
	}
}

// mayRepeat reports whether the task's options allow it to start again after a loss with the error e.
func (t *task) mayRepeat(loss queue.Repeat, e *queue.Error) bool {
	switch {
	case t.spec.AtMostOnce() && (!e.NoSideEffects || t.stopped()):
		return false
	case t.stopped():
		return true
	case loss.Cause == queue.LossMemory:
		return t.extra.repeatHistory().Evictions(loss.Attempt).Count < queue.MaxEvictions
	}
	return !loss.CostsDelivery() || t.losses()+1 < t.spec.MaxDeliveries
}

// releaseLostAssignment decides about an unassigned task whose attempt was lost, and may have started.
func (ss *sessions) releaseLostAssignment(t *task, loss queue.Repeat, o *queue.Outcome) {
	switch {
	case t.flags&flagRevoked != 0, t.extra.abandoned():
		ss.tasks.endCancelled(t, &queue.Outcome{}, loss.Worker)
	case t.stopped():
		ss.requeueStopped(t, &queue.Outcome{}, loss.Worker, loss.Started)
	case t.mayRepeat(loss, o.Error):
		ss.repeat(t, loss)
	case t.spec.AckEarly:
		ss.tasks.end(t, queue.Failure, o, loss.Worker)
	default:
		if loss.Started {
			t.delivery++
		}
		t.ensureExtra().worker = loss.Worker
		ss.tasks.deadLetter(t, cloneError(o.Error))
	}
}

// repeat returns a task to its queue although its attempt may have started. Nothing else does that,
// so every second start of an attempt has a record.
func (ss *sessions) repeat(t *task, r queue.Repeat) {
	if r.CostsDelivery() {
		t.delivery++
	}
	x := t.ensureExtra()
	x.repeats = x.repeats.With(r)
	ss.effects.Repeats = append(ss.effects.Repeats, r.Cause)
	ss.tasks.requeue(t)
}

func (ss *sessions) markSessionSilent(c *command.MarkSessionSilent) command.Result {
	s := ss.byID[c.Session]
	if s == nil || s.ending != nil {
		return *command.Refuse(command.CodeSession, "session_ended", c.Session)
	}
	if s.Silent != c.Silent {
		s.Silent = c.Silent
		ss.queues.matching.Update(&s.Session)
		ss.dirty.sessions[s] = true
	}
	return command.Result{}
}

func (ss *sessions) setLimit(c *command.SetLimit) command.Result {
	s := ss.byID[c.Session]
	if s == nil || s.ending != nil {
		return *command.Refuse(command.CodeSession, "session_ended", c.Session)
	}
	if c.Seq > s.seq {
		s.seq, s.running, s.prefetch = c.Seq, c.Running, c.Prefetch
		ss.grant(s)
		ss.queues.matching.Update(&s.Session)
		ss.dirty.sessions[s] = true
	}
	return command.Result{}
}

// assign gives a task to the session that the matching index has chosen.
func (ss *sessions) assign(t *task, s *session) {
	ss.clearTimer(t)
	t.list.move(t, func() {
		t.assignment = &assignment{session: s, fence: ss.entry.Fence(), prev: s.tail}
		t.state = queue.Received
	})
	if s.tail == nil {
		s.head = t
	} else {
		s.tail.assignment.next = t
	}
	s.tail = t
	ss.dirty.task(t)
	ss.effects.Assigned = append(ss.effects.Assigned, ss.assigned(t))
	ss.recordTransition(t, queue.Received, nil)
}

// unassign removes a task from its session and releases its slot and its
// limits.
func (ss *sessions) unassign(t *task) {
	ss.releaseSlot(t)
	ss.releaseLimits(t)
}

func (ss *sessions) releaseLimits(t *task) {
	if t.Claim != nil {
		ss.queues.matching.GiveBack(t.Claim)
	}
}

// releaseSlot removes a task from its session.
func (ss *sessions) releaseSlot(t *task) {
	a := t.assignment
	s := a.session
	if a.prev == nil {
		s.head = a.next
	} else {
		a.prev.assignment.next = a.next
	}
	if a.next == nil {
		s.tail = a.prev
	} else {
		a.next.assignment.prev = a.prev
	}
	t.list.move(t, func() { t.assignment = nil })
	ss.queues.matching.Return(&s.Session, &t.Item)
	ss.dirty.task(t)
}

// pair assigns tasks to sessions until none match or the budget is spent. Package
// match chooses the task and the session.
func (ss *sessions) pair() {
	paused := ss.clusterPaused()
	for ss.entry.Budget > 0 {
		ss.entry.Budget -= ss.queues.matching.WakeDue(ss.entry.Now, ss.entry.Budget)
		if paused {
			return
		}
		p := ss.queues.matching.Pair(ss.entry.Now, ss.isHeldByPause)
		if p.Item == nil {
			return
		}
		ss.entry.Spend()
		t := taskOf(p.Item)
		if l := p.Item.Claim; l != nil && l.Rate != nil && ss.queues.matching.Waiting(l.Rate) > 0 {
			ss.queues.startTaskRateTimer(l.Rate)
		}
		if p.Parked {
			continue
		}
		if t.ReadyQueue.RateLimited() {
			ss.queues.startQueueRateTimer(t.ReadyQueue)
		}
		ss.assign(t, ss.byID[p.Session.ID])
	}
}

func (ss *sessions) isHeldByPause(i *match.Item) bool { return ss.runTable.isHeldByPause(taskOf(i)) }

// The settings of a worker limit its credit. Paused gives it none, and Slots is
// an upper bound. If the worker could run more, up to Slots, the leader asks it to request
// more. Settings outlive the session.

// workerSettings returns the settings of the worker with this name.
func (ss *sessions) workerSettings(name string) command.Attributes {
	d := ss.catalog.Get(catalog.Key{Kind: command.KindWorker, Name: name}).Newest()
	if d == nil {
		return command.Attributes{}
	}
	return d.Attributes
}

// grant sets a session's credit to what the worker asked for, within the
// worker's settings.
func (ss *sessions) grant(s *session) {
	a := ss.workerSettings(s.worker)
	s.Running, s.Prefetch = s.running, s.prefetch
	switch {
	case a.Paused:
		s.Running, s.Prefetch = 0, 0
	case a.Concurrency > 0 && a.Concurrency < s.running:
		s.Running, s.Prefetch = a.Concurrency, 0 // no prefetch: the worker would start prefetched tasks itself, above the limit
	}
}

// applyWorkerSettings applies changed settings to a worker's session. If the
// worker holds more tasks than its new credit, it is asked to return those that
// have not started.
func (ss *sessions) applyWorkerSettings(name string) {
	s := ss.byWorker[name]
	if s == nil {
		return
	}
	ss.grant(s)
	ss.effects.WorkerLimits = append(ss.effects.WorkerLimits, WorkerLimit{Session: s.id, Concurrency: ss.workerSettings(name).Concurrency})
	ss.queues.matching.Update(&s.Session)
	ss.dirty.sessions[s] = true
	if s.Outstanding <= s.Running+s.Prefetch {
		return
	}
	for t := s.head; t != nil; t = t.assignment.next {
		ss.entry.Spend()
		ss.effects.Kills = append(ss.effects.Kills, Kill{Session: s.id, Fence: t.assignment.fence, ID: t.id})
	}
}

// stopping is a job that stops the assigned attempts of stopped namespaces and
// modules. It visits the worker sessions one by one, in steps within the budget.
// Another stop makes it start again.
type stopping struct {
	order uint64      // position among the jobs; 0 if it has nothing to do
	next  queue.Fence // next session to visit
}

func (s *stopping) place() uint64 { return s.order }

// stopRunning starts to stop the attempts of what was just stopped.
func (ss *sessions) stopRunning() {
	ss.stopping.next = queue.Fence{}
	if ss.stopping.order == 0 {
		ss.stopping.order = ss.nextJob()
		ss.work.add(&ss.stopping)
	}
	ss.dirty.machine = true
}

// stepStopping implements job.
func (ss *sessions) stepStopping(s *stopping) bool {
	ss.dirty.machine = true
	list := ss.inOrder()
	at, _ := slices.BinarySearchFunc(list, s.next, func(x *session, id queue.Fence) int { return x.id.Compare(id) })
	for _, x := range list[at:] {
		s.next = x.id
		if ss.entry.Budget <= 0 {
			return false
		}
		ss.entry.Spend()
		ss.stopSession(x)
	}
	*s = stopping{}
	return true
}

// stopSession stops a session's attempts that may not run any more. Their tasks
// return to their queues when the worker has reported.
func (ss *sessions) stopSession(s *session) {
	if s.ending != nil {
		return
	}
	for t := s.head; t != nil; t = t.assignment.next {
		if !ss.mustStop(t.spec) || t.flags&(flagRevoked|flagTerminate) != 0 {
			continue
		}
		ss.entry.Spend()
		t.flags |= flagTerminate
		ss.dirty.task(t)
		ss.effects.Kills = append(ss.effects.Kills, Kill{Session: s.id, Fence: t.assignment.fence, ID: t.id, Terminate: true})
	}
}

// mustStop reports whether the task's namespace or module is stopped.
func (ss *sessions) mustStop(s *spec) bool {
	return ss.quotas.Of(s.Namespace).Stopped || s.claim.Module.Limit == 0
}

// stopped reports whether the task's attempt was stopped without revoking the
// task.
func (t *task) stopped() bool { return t.flags&(flagRevoked|flagTerminate) == flagTerminate }

// requeueStopped returns a task to its queue after its attempt was stopped. A task
// that may run at most once is revoked instead.
func (ss *sessions) requeueStopped(t *task, o *queue.Outcome, worker string, started bool) {
	t.flags &^= flagTerminate
	if t.spec.AtMostOnce() {
		ss.tasks.end(t, queue.Revoked, &queue.Outcome{Error: queue.NewError(queue.ErrRevoked, "stopped_with_early_ack"), Usage: o.Usage, Started: o.Started}, worker)
		return
	}
	ss.repeat(t, queue.Repeat{Cause: queue.LossStop, Attempt: t.ended() + 1, Worker: worker, At: ss.entry.Now, Started: started})
}

func (ss *sessions) assigned(t *task) Assigned {
	a := Assigned{
		Session: t.assignment.session.id, Fence: t.assignment.fence, ID: t.id, Spec: &t.spec.Spec,
		Attempt: t.ended() + 1, Delivery: uint32(t.delivery) + 1, Retries: t.retries, PayloadOf: t.id, Client: t.extra.clientID(),
	}
	if t.extra.lastWait() != nil { // delivery can have wrapped
		a.Delivery = a.Attempt + uint32(t.losses())
	}
	repeats := t.extra.repeatHistory()
	a.Repeated, a.Evictions = repeats.EndsWith(a.Attempt), repeats.Evictions(a.Attempt)
	a.Root, a.Parent = ss.originOf(t.ref())
	if r := ss.runWithSharedFiles(t.ref()); r != nil {
		a.Files = ss.blobs.Retained(r.id).Files()
	}
	if t.spec.module != nil {
		a.Digest, a.SDK = t.spec.module.Digest, t.spec.module.Attributes.SDK
	}
	return a
}

// originOf returns the first task of the tree that a task belongs to, and the task before it:
// the last upstream task in its run, or else the task that started the run.
func (ss *sessions) originOf(t taskRef) (root, parent Ancestor) {
	r := ss.runTable.runOf(t)
	if r == nil || !r.begun() {
		return root, parent
	}
	first := ss.runTable.rootOf(t)
	if first == first.Run() {
		first = first.Plus(1)
	}
	if first != t.id {
		root = ss.ancestor(first)
	}
	before := r.parent
	g := r.progress.Graph()
	if n, _ := g.At(t.id.Ordinal() - 1); n != workflow.NoNode {
		if up := lastTask(g, g.Ups(n)); up != workflow.NoNode {
			before = r.id.Plus(r.progress.Place(up) + 1)
		}
	}
	if !before.IsZero() {
		parent = ss.ancestor(before)
	}
	return root, parent
}

func (ss *sessions) ancestor(id queue.ID) Ancestor {
	a := Ancestor{ID: id}
	if t := ss.taskTable.byID[id]; t != nil {
		a.Client = t.extra.clientID()
	} else if r := ss.runTable.byID[id.Run()]; r != nil && r.begun() && id.Ordinal() > 0 {
		if n, _ := r.progress.Graph().At(id.Ordinal() - 1); n != workflow.NoNode {
			if o := r.plan.calls[n].options; o != nil && o.Client != nil {
				a.Client = o.Client.Text
			}
		}
	}
	return a
}

// The shared files of a run are a list of blobs, each with the changes of one attempt (package sharedfiles). The retention
// with the id of the run has that list. So the files count towards the quota, and expire with the run's other blobs.

// runWithSharedFiles returns the run whose files a task uses, or nil. The shell also uses those of the task that has started it,
// and the items of a map or a loop those of their step.
func (ss *sessions) runWithSharedFiles(t taskRef) *run {
	r := ss.runTable.runOf(t)
	isShell := func(t taskRef) bool { return t.spec.Module == queue.Builtin && t.spec.Task == "bash" }
	for r != nil && r.workflow == nil && (r.kind == command.KindItems || isShell(t)) {
		parent := ss.taskTable.byID[r.parent]
		if parent == nil {
			return nil
		}
		t = parent.ref()
		r = ss.runTable.runOf(t)
	}
	if r == nil || r.workflow == nil || !r.workflow.doc.Workflow.ShareFiles || r.due != 0 || r.progress == nil || r.outdated(t.id) {
		return nil
	}
	return r
}

// handBack takes back tasks whose attempts have not started.
func (ss *sessions) handBack(c *command.HandBack) command.Result {
	var out command.Result
	for i, h := range c.Items {
		t := ss.taskTable.byID[h.ID]
		if t == nil || t.assignment == nil || t.assignment.fence != h.Fence {
			out.Refused = append(out.Refused, uint32(i))
			continue
		}
		ss.entry.Spend()
		from := t.assignment.session
		ss.releaseSlot(t)
		if to := ss.nextSession(t, from, c.To); to != nil {
			ss.reassign(t, to)
			continue
		}
		ss.releaseLimits(t)
		ss.releaseUnstarted(t)
	}
	return out
}

// nextSession returns the session for a task that was handed back, or nil for its queue. See command.HandBack.
func (ss *sessions) nextSession(t *task, from *session, preferred []queue.Fence) *session {
	if len(preferred) == 0 || !ss.mayStart(t) {
		return nil
	}
	if to := ss.withMostRoom(t, from, preferred, nil); to != nil {
		return to
	}
	if from.RoomFor(&t.Item, &from.Session) > 0 {
		return from
	}
	return nil
}

// mayStart reports whether nothing has happened since a task's assignment that would keep it in its queue, or end it there.
func (ss *sessions) mayStart(t *task) bool {
	cancelled := t.flags&(flagRevoked|flagTerminate) != 0 || t.extra.abandoned() || t.extra.cancelling() != nil
	expired := t.expires != 0 && t.expires <= ss.entry.Now
	paused := t.ReadyQueue.Paused || ss.clusterPaused() || ss.runTable.isHeldByPause(t) || ss.mustStop(t.spec)
	return !cancelled && !expired && !paused
}

// withMostRoom returns the candidate with the most room for a task of the session from, or nil if none has any.
// planned counts other tasks that the candidates are about to get.
func (ss *sessions) withMostRoom(t *task, from *session, candidates []queue.Fence, planned map[*session]int64) (best *session) {
	var most int64
	for _, id := range candidates {
		s := ss.byID[id]
		if s == nil {
			continue
		}
		if room := s.RoomFor(&t.Item, &from.Session) - planned[s]; room > most {
			best, most = s, room
		}
	}
	return best
}

// reassign gives a session a task that has released its slot, but not its limits. So the task
// uses up no rate limit twice, and no task with its concurrency key overtakes it.
func (ss *sessions) reassign(t *task, to *session) {
	t.list.move(t, func() { t.state = queue.Pending })
	ss.recordTransition(t, queue.Pending, nil)
	ss.queues.matching.Reassign(&to.Session, &t.Item)
	ss.assign(t, to)
}

// releaseUnstarted returns an unassigned task to its queue. Its attempt is known not to have started.
func (ss *sessions) releaseUnstarted(t *task) {
	if t.flags&flagRevoked != 0 || t.extra.abandoned() {
		ss.tasks.endCancelled(t, &queue.Outcome{}, "")
		return
	}
	if t.stopped() {
		t.flags &^= flagTerminate // there is no attempt to stop
	}
	ss.tasks.requeue(t)
}
