package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// cancellation is the progress of cancelling one task. Revokes, cancelled runs, purges and time
// limits all take the same steps:
//
//  1. A task that is not in the middle of a call ends at once, because it has nothing to clean up.
//  2. Running code continues to its next wait or its end, unless the cancellation interrupts it.
//  3. The function's tied children are cancelled, and have childCleanupTime to end.
//  4. The cancellation is raised in the function, once. Its clean-up is ordinary code from then on.
type cancellation struct {
	task  *task
	phase cancelPhase
	mode  cancelMode
	// timeout is the error with which the task fails if a time limit has cancelled it.
	timeout *queue.Error
	due     int64 // end of the phase, 0 if it has no timer
	pos     int32 // of its timer in the heap
}

type cancelPhase uint8

const (
	cancelScheduled cancelPhase = iota // the task has a total timeout, which is not over yet
	cancelRequested                    // step 2
	cancelChildren                     // step 3
	cancelRaising                      // step 4
)

// cancelMode says what a cancellation does to running code.
type cancelMode uint8

const (
	atNextWait   cancelMode = iota
	interrupting            // raise in the running code, and kill it after a grace period
)

// childCleanupTime is the time in nanoseconds for which a cancelled function waits for its children to end.
const childCleanupTime = int64(300e9)

// cancelling returns the cancellation of a task that has been cancelled, or nil.
func (x *extra) cancelling() *cancellation {
	if x == nil || x.cancellation == nil || x.cancellation.phase == cancelScheduled {
		return nil
	}
	return x.cancellation
}

// inCall reports whether the next attempt continues a call of the function, after a wait or a commit.
func (x *extra) inCall() bool { return x.continuationOrNil() != nil && x.continuation.record.size > 0 }

// abandoned reports whether a task was cancelled, and has no call that another attempt could continue.
func (x *extra) abandoned() bool { return x.cancelling() != nil && !x.inCall() }

// cleansUp reports whether this wait or earlier code has raised the cancellation. w can be nil.
func (w *lastWait) cleansUp() bool { return w != nil && (w.cancelled || w.shielded) }

// canRaise reports whether the cancellation can become the answer to this wait. w can be nil.
func (w *lastWait) canRaise() bool { return w != nil && !w.cleansUp() && !w.fixed && w.refusal == nil }

// interruptsNow reports whether the running attempt must be interrupted. c can be nil.
func (c *cancellation) interruptsNow() bool {
	return c != nil && c.mode == interrupting && c.phase == cancelRaising && !c.task.extra.lastWait().cleansUp()
}

func (t *task) ensureCancellation() *cancellation {
	x := t.ensureExtra()
	if x.cancellation == nil {
		x.cancellation = &cancellation{task: t, pos: -1}
	}
	return x.cancellation
}

// cancel cancels an unfinished task. Cancelling it again can only make the mode stricter.
func (ts *tasks) cancel(t *task, mode cancelMode) {
	if t.assignment == nil && !t.extra.inCall() {
		ts.terminate(t)
		return
	}
	c := t.ensureCancellation()
	if c.phase != cancelScheduled && mode <= c.mode {
		return
	}
	c.mode = mode
	ts.dirty.task(t)
	if c.phase == cancelScheduled {
		ts.setCancelPhase(c, cancelRequested, 0)
	}
	switch w := t.extra.lastWait(); {
	case w.cleansUp():
	case t.assignment != nil:
		if mode == interrupting {
			ts.cancelChildrenFirst(c)
		}
		ts.notifyWorker(c)
	case w.canRaise():
		ts.raiseAtWait(c)
	}
}

// notifyWorker lets the worker hand back an attempt that has not begun, or interrupt a running one.
func (ts *tasks) notifyWorker(c *cancellation) {
	a := c.task.assignment
	ts.effects.Kills = append(ts.effects.Kills, Kill{Session: a.session.id, Fence: a.fence, ID: c.task.id, Interrupt: c.interruptsNow()})
}

// raiseAtWait makes the cancellation the answer to the last wait of an unassigned task. The task
// is deferred while its children clean up, even if that wait was over already.
func (ts *tasks) raiseAtWait(c *cancellation) {
	t, w := c.task, c.task.extra.lastWait()
	wasDeferred := t.state == queue.Deferred
	if wasDeferred {
		w.open = t.extra.deferral.wait
		ts.taskTable.forgetAwait(t)
	}
	w.cancelled = true
	w.signal, w.signals = 0, nil
	for _, id := range w.open {
		ts.runTable.tie(id, t.ref().call)
	}
	ts.cancelChildrenFirst(c)
	if c.phase == cancelRaising {
		if wasDeferred {
			ts.resume(t)
		}
		return
	}

	ts.queues.matching.Remove(&t.Item, ts.entry.Now)
	ts.clearTimer(t)
	t.extra.deferral = &deferral{}
	t.setDeferred()
	ts.countBlocked(t)
	if !wasDeferred {
		ts.recordTransition(t, queue.Deferred, nil)
	}
}

// admitCancelled reports whether a cancelled task that has become ready may enter its queue.
// Otherwise, it has ended or waits for its children.
func (ts *tasks) admitCancelled(c *cancellation) bool {
	t := c.task
	if !t.extra.inCall() {
		ts.terminate(t)
		return false
	}
	if t.extra.lastWait().canRaise() {
		ts.raiseAtWait(c)
	}
	return t.state != queue.Deferred
}

// cancelChildrenFirst begins step 3, or skips it if no child is tied to the task.
func (ts *tasks) cancelChildrenFirst(c *cancellation) {
	if len(ts.runTable.tied[c.task.ref().call]) == 0 {
		ts.setCancelPhase(c, cancelRaising, 0)
		return
	}
	ts.cancelTiedRuns(c.task.ref())
	ts.setCancelPhase(c, cancelChildren, ts.entry.After(childCleanupTime))
}

// endCancelPhase continues a cancellation after its timer, or after the last of its children.
func (ts *tasks) endCancelPhase(c *cancellation) {
	t := c.task
	if c.phase == cancelScheduled {
		c.timeout = queue.NewError(queue.ErrTimeout, "total_timeout")
		ts.cancel(t, interrupting)
		return
	}
	ts.setCancelPhase(c, cancelRaising, 0)
	switch w := t.extra.lastWait(); {
	case t.assignment != nil:
		ts.notifyWorker(c)
	case t.state == queue.Deferred && w != nil && w.cancelled:
		ts.resume(t)
	}
}

// noteInterruption records that the cancellation was raised in running code, which the sandbox
// also does by itself shortly before the attempt's timeout. Children could not go first then.
func (ts *tasks) noteInterruption(t *task, o *queue.Outcome) {
	if o.Interruption == "" || t.extra.lastWait().cleansUp() {
		return
	}
	ts.cancelTiedRuns(t.ref())
	c := t.extra.cancelling()
	if c == nil && o.Waits() { // without a wait, the attempt has simply failed, and can be retried
		c = t.ensureCancellation()
		c.timeout = queue.NewError(queue.ErrTimeout, "attempt_timeout")
	}
	if c != nil {
		ts.setCancelPhase(c, cancelRaising, 0)
	}
}

// endCancelled ends a task whose cancellation is complete. It keeps an error of the task's own code.
// Otherwise it adds the reason, which the worker does not know.
func (ts *tasks) endCancelled(t *task, o *queue.Outcome, worker string) {
	state, why := queue.Revoked, ts.runTable.whyRevoked(t.ref())
	if x := t.extra; x != nil && x.cancellation != nil && x.cancellation.timeout != nil {
		state, why = queue.Failure, x.cancellation.timeout
	}
	ownError := o.Error != nil && o.Error.Type != queue.ErrRevoked && o.Error.Type != queue.ErrCancelled
	if !ownError || state == queue.Failure {
		o.Fail(why)
	}
	if c := t.extra.cancelling(); c == nil || c.phase < cancelChildren { // later ones belong to the clean-up
		ts.cancelTiedRuns(t.ref())
	}
	ts.end(t, state, o, worker)
}

// A child run is tied to the durable function that has started it as soon as one of its own tasks
// waits, or if that function is waiting for it when it is cancelled. Only tied children are cancelled
// with their parent. The others end soon anyway, and the parent may rely on their work.

// tie ties an unfinished run to a task, if that task has started it.
func (rt *runTable) tie(id, parent queue.ID) {
	r := rt.byID[id]
	if r == nil || r.tied || r.starter() != parent {
		return
	}
	r.tied = true
	rt.dirty.run(r)
	rt.indexTied(id, parent)
}

func (rt *runTable) indexTied(id, parent queue.ID) {
	at, _ := slices.BinarySearchFunc(rt.tied[parent], id, queue.ID.Compare)
	rt.tied[parent] = slices.Insert(rt.tied[parent], at, id)
}

// starter returns the call that has started a run, either as its child or detached.
func (r *run) starter() queue.ID { return cmp.Or(r.holder, r.parent) }

// tieWaitingRun ties the run of a task that has begun to wait.
func (ts *tasks) tieWaitingRun(t taskRef) {
	r := ts.runTable.runOf(t)
	if r == nil || r.tied || r.parent.IsZero() || r.holder.IsZero() {
		return
	}
	ts.runTable.tie(r.id, r.holder)
	if c := ts.taskTable.awaitingCleanup(r.holder); c != nil {
		ts.runs.cancelChild(r, ts.runTable.runOf(c.task.ref()))
	}
}

func (ts *tasks) cancelTiedRuns(parent taskRef) {
	ts.cancelOwnRuns(parent, ts.runTable.tied[parent.call])
}

// cancelOwnRuns cancels those of the runs that a task has started itself. They end in later steps.
func (ts *tasks) cancelOwnRuns(t taskRef, runs []queue.ID) {
	ts.entry.Charge(len(runs))
	for _, id := range runs {
		if r := ts.runTable.byID[id]; r != nil && r.starter() == t.call {
			ts.runs.cancelChild(r, ts.runTable.runOf(t))
		}
	}
}

// tiedRunEnded continues the cancellation of a parent after the last of its tied children.
func (ts *tasks) tiedRunEnded(id, parent queue.ID) {
	tied := ts.runTable.tied
	if at, found := slices.BinarySearchFunc(tied[parent], id, queue.ID.Compare); found {
		tied[parent] = slices.Delete(tied[parent], at, at+1)
	}
	if len(tied[parent]) > 0 {
		return
	}
	delete(tied, parent)
	if c := ts.taskTable.awaitingCleanup(parent); c != nil {
		ts.entry.Spend()
		ts.endCancelPhase(c)
	}
}

// awaitingCleanup returns the cancellation of a task that waits for its children to clean up, or nil.
func (tt *taskTable) awaitingCleanup(id queue.ID) *cancellation {
	if t := tt.runnerOf(id); t != nil && t.extra.cancelling() != nil && t.extra.cancellation.phase == cancelChildren {
		return t.extra.cancellation
	}
	return nil
}

// newCancelTimers creates the heap of cancellations whose phase has an end. They do not use the
// task's own timer, because they also run while the task is assigned or waits for something else.
func newCancelTimers() heap.Heap[*cancellation] {
	before := func(a, b *cancellation) bool {
		return cmp.Or(cmp.Compare(a.due, b.due), cmp.Compare(a.task.Seq, b.task.Seq)) < 0
	}
	return heap.New(before, func(c *cancellation) *int32 { return &c.pos })
}

// setCancelPhase begins a phase, which ends at the time due unless that is 0.
func (lg *ledger) setCancelPhase(c *cancellation, phase cancelPhase, due int64) {
	if c.pos >= 0 {
		lg.timers.cancellations.Remove(c)
	}
	c.phase, c.due = phase, due
	if due != 0 {
		lg.timers.cancellations.Push(c)
	}
	lg.dirty.task(c.task)
}

// dropCancellation removes the cancellation of a task that has ended.
func (lg *ledger) dropCancellation(x *extra) {
	if x != nil && x.cancellation != nil {
		lg.setCancelPhase(x.cancellation, cancelScheduled, 0)
		x.cancellation = nil
	}
}

// fireCancelTimers handles the timers that are due, within the budget.
func (ts *tasks) fireCancelTimers(skip *Isolation) {
	for timers := &ts.timers.cancellations; ts.entry.Budget > 0 && timers.Len() > 0 && timers.Top().due <= ts.entry.Now; {
		c := timers.Top()
		ts.entry.Spend()
		ts.current = currentStep{kind: partTask, id: c.task.id}
		ts.setCancelPhase(c, c.phase, 0)
		if !skip.timer(c.task.id) {
			ts.endCancelPhase(c)
		}
	}
}
