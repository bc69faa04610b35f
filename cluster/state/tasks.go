package state

import (
	"cmp"
	"encoding/binary"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/queue/match"
)

// tasks takes a task through its states, from its creation to its end.
type tasks struct {
	*ledger
	taskTable   *taskTable
	runTable    *runTable
	failedCalls *failedCalls
	queues      *queues
	admission   *admission
	runs        runObserver
}

// runObserver is all that tasks may ask of the runs above them.
type runObserver interface {
	runTaskSucceeded(r *run, id queue.ID, skip []uint32)
	runTaskEnded(r *run, id queue.ID, state queue.State)
	cancelChild(r, parent *run)
}

// makeTask creates a task that nothing references yet.
func (ts *tasks) makeTask(call *command.Call, s *spec) *task {
	ts.seq++
	ts.dirty.machine = true
	t := &task{id: call.ID, spec: s, created: ts.entry.Now, ready: ts.entry.Now, state: queue.Pending, timerPos: -1}
	t.Owner, t.Seq = t, ts.seq
	t.ready = max(ts.entry.Now, call.ETA, ts.entry.After(call.Countdown))
	switch {
	case call.ExpiresAt != 0:
		t.expires = call.ExpiresAt
	case call.ExpiresIn != 0:
		t.expires = ts.entry.After(call.ExpiresIn)
	}
	if call.FairnessKey != "" || call.UniqueKey != "" || call.ConcurrencyKey != "" || len(call.Blobs) > 0 || !call.RetryOf.IsZero() || call.Shadow != "" ||
		call.Client != nil {
		t.extra = &extra{fairness: call.FairnessKey, unique: call.UniqueKey, key: call.ConcurrencyKey,
			keyLimit: max(call.ConcurrencyLimit, 1), blobs: call.Blobs, callBlobs: uint32(len(call.Blobs)),
			retry: rareOf(retryLinks{of: call.RetryOf}), takesOver: call.Resume, shadow: call.Shadow, client: call.Client}
	}
	return t
}

// enter adds a new task to the machine.
func (ts *tasks) enter(t *task) {
	ts.queues.linkTask(t)
	ts.dirty.task(t)
	ts.queues.adoptLimits(t)
}

// replay links a new task to the failed task or dead letter that it runs again. It
// reports whether that is still possible, since another batch may have done it first.
func (ts *tasks) replay(t *task) bool {
	if t.extra == nil || t.extra.retry.get().of.IsZero() {
		return true
	}
	if !ts.admission.canRetry(t.extra.retry.get().of) {
		return false
	}
	if !t.extra.takesOver {
		ts.failedCalls.drop(t.extra.retry.get().of)
	} else if !ts.failedCalls.resume(t.extra.retry.get().of, t) {
		return false
	}
	ts.runTable.noteRetried(t.extra.retry.get().of, t.id)
	d := ts.taskTable.dead[t.extra.retry.get().of]
	if d == nil {
		return true
	}
	x := d.ensureExtra()
	x.retry = rareOf(retryLinks{of: x.retry.get().of, as: t.id})
	ts.expireDeadLetter(d, ts.entry.After(d.spec.ResultTTL))
	return true
}

// start makes a new task wait for its start time or for a slot.
func (ts *tasks) start(t *task) {
	ts.entry.Spend()
	ts.recordTransition(t, queue.Pending, nil)
	if t.flags&flagRun == 0 {
		ts.countsOf(t.spec).Count(history.Submitted)
	}
	if t.flags&flagRevoked != 0 || !ts.replay(t) { // revoked or replayed elsewhere while its stage waited
		ts.end(t, queue.Revoked, &queue.Outcome{Error: revokedError()}, "")
		return
	}
	if limit := t.spec.TotalTimeout; limit > 0 && t.ensureExtra().cancellation == nil {
		ts.setCancelPhase(t.ensureCancellation(), cancelScheduled, entry.AddTime(max(t.ready, ts.entry.Now), limit))
	}
	if t.ready > ts.entry.Now {
		ts.schedule(t)
		return
	}
	ts.makeReady(t)
}

// makeReady puts a task into its ready queue. A timer watches its expiry there.
func (ts *tasks) makeReady(t *task) {
	ts.taskTable.endDebounce(t)
	if c := t.extra.cancelling(); c != nil && !ts.admitCancelled(c) {
		return
	}
	if t.expires != 0 && t.expires <= ts.entry.Now {
		ts.expire(t)
		return
	}
	if t.expires != 0 {
		ts.setTimer(t, t.expires)
	}
	t.Rank = match.RankOf(t.ready, t.spec.Priority)
	ts.queues.matching.Push(&t.Item, ts.queues.flowOf(t), ts.entry.Now)
	ts.dirty.task(t)
}

// requeue returns a task to its old place in the queue.
func (ts *tasks) requeue(t *task) {
	t.list.move(t, func() { t.state = queue.Pending })
	ts.recordTransition(t, queue.Pending, nil)
	ts.makeReady(t)
}

// scheduleRetry schedules the next attempt of a task. Only with ActionRetry does it start a new call.
func (ts *tasks) scheduleRetry(t *task, action queue.Action, o *queue.Outcome, worker string) {
	random := ts.random(t.id, t.retries)
	var delay int64
	if action == queue.ActionPostpone {
		f := t.ensureContinuation()
		f.skipped++
		t.extra.resumes++
		if o.Error.Type == queue.ErrOutage {
			f.outages++
		}
		delay = queue.OutageBackoff().Delay(f.outages, random)
	} else {
		t.retries++
		delay = t.spec.Retry.Delay(t.retries, random)
	}
	if f := t.extra.continuationOrNil(); f != nil && action == queue.ActionRetry {
		f.consumeSignal(ts.ledger, t.ref())
		ts.endCall(t)
	}
	ts.countsOf(t.spec).Count(history.Retry)
	if o.Error.After > 0 {
		delay = o.Error.After
	}
	x := t.ensureExtra()
	x.lastError, x.worker, x.started = cloneError(o.Error), worker, o.Started
	t.list.move(t, func() {
		t.state = queue.Retrying
		t.ready = ts.entry.After(delay)
	})
	ts.recordTransition(t, queue.Retrying, o.Error)
	ts.schedule(t)
}

// random returns a pseudo-random number that is the same on every server. It is
// a SplitMix64 hash of the log index, the task id and the number of retries.
func (ts *tasks) random(id queue.ID, retries uint32) uint64 {
	x := ts.entry.Index ^ binary.BigEndian.Uint64(id[8:]) ^ uint64(retries)<<32
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// end makes a task final. It writes the task's record and result to the store,
// and removes the task from memory.
func (ts *tasks) end(t *task, state queue.State, o *queue.Outcome, worker string) {
	ts.queues.matching.Remove(&t.Item, ts.entry.Now)
	ts.clearTimer(t)
	unread := t.extra.continuationOrNil().unreadSignals()
	ts.dropContinuation(t, state)
	ts.dropCancellation(t.extra)
	v := t.view()
	v.State = state
	v.UnreadSignals = unread
	v.FinishedAt = ts.entry.Now
	if state == queue.UpstreamFailed { // the task depends on the previous run of its workflow
		v.Cause = t.id
	}
	r := ts.runTable.runOf(t.ref())
	if r == nil {
		v.RemovedAt = ts.entry.After(retention(t.spec.ResultTTL, state))
	}
	v.Error, v.Usage, v.LogLen = o.Error, o.Usage, o.LogLen
	if o.Started != 0 {
		v.StartedAt = o.Started
		v.Attempt = t.ended()
		if t.state != queue.Deferred { // the last attempt of a deferred task is already counted
			v.Attempt++
		}
	} else if t.spec.IsNode() { // it has no attempts
		v.StartedAt = t.created
	}
	v.Worker = cmp.Or(worker, v.Worker)
	ts.recordTransitionAt(t, state, o.Error, v.Attempt)
	ts.countEnd(t.spec, state)
	if state == queue.Failure {
		ts.resize(t, &t.sizes().Failure, ts.recordFailure(t.id, &t.spec.Spec, o.Error, v.RemovedAt))
	}
	rec := taskRecord{View: v, Artifacts: o.Artifacts}
	if t.spec.IgnoreResult || !o.OK && o.Artifacts.Stdout.NeedsResult() {
		rec.Artifacts.DropStdout()
	}
	// A failed node keeps its result: a map node has those of the items that succeeded.
	if (o.OK || t.spec.IsNode()) && !t.spec.IgnoreResult {
		rec.ResultBlob = o.Blob
		if len(o.Result) <= inlineResult {
			rec.Result = o.Result
		} else {
			ts.putCounted(t, &t.sizes().Result, keys.Result(t.id), o.Result)
		}
	}
	ts.dropResumeState(t)
	ts.dropTaskCheckpoint(t)
	ts.entry.Delete(keys.Live(t.id))
	ts.putFinished(r, &rec, t.storedBytes())
	if r != nil { // a run's records expire together
		ts.retainTaskBlobs(r, t)
		ts.queues.unlinkTask(t)
		if state == queue.Success {
			ts.runs.runTaskSucceeded(r, t.id, o.Skip)
		}
		ts.runs.runTaskEnded(r, t.id, state)
		return
	}
	ts.entry.Expire(v.RemovedAt, t.id, t.ended()+1)
	if v.Client != nil {
		ts.admission.expireAlias(v.Spec.Namespace, v.Client, t.id, v.RemovedAt)
	}
	ts.holdBlobs(t, v.RemovedAt)
	ts.queues.unlinkTask(t)
}

// retention returns how long a finished task or run is kept. A failure is an open problem
// until somebody acts, so by default these stay for much longer.
func retention(ttl int64, state queue.State) int64 {
	if state == queue.Failure && ttl == queue.DefaultResultTTL {
		return queue.DefaultFailureTTL
	}
	return ttl
}

// expire revokes a task that has not started before its expires time.
func (ts *tasks) expire(t *task) {
	ts.end(t, queue.Revoked, &queue.Outcome{Error: queue.NewError(queue.ErrExpired, "expired")}, "")
}

// dropTaskCheckpoint deletes the task checkpoint. It happens at the latest when
// the task ends.
func (ts *tasks) dropTaskCheckpoint(t *task) {
	if t.flags&flagTaskCheckpoint == 0 {
		return
	}
	t.flags &^= flagTaskCheckpoint
	ts.deleteCounted(t, &t.sizes().Checkpoint, keys.TaskCheckpoint(t.ref().call))
}

// dropResumeState deletes what a deferred task has saved for its next attempt. That record does not expire with the task.
func (ts *tasks) dropResumeState(t *task) {
	if t.extra.resumeCount() > 0 {
		ts.deleteCounted(t, &t.sizes().Resume, keys.Resume(t.id))
	}
}

func revokedError() *queue.Error {
	return queue.NewError(queue.ErrRevoked, "revoked")
}

// Interrupted reports whether the error of a revoked task names another reason
// than a user's revoke of this task, such as its expiry or a cancelled run.
func Interrupted(e *queue.Error) bool {
	return e != nil && (e.Type == queue.ErrExpired || e.Type == queue.ErrRevoked && e.Reason != revokedError().Reason)
}

// cloneError copies an error, whose memory belongs to the log entry.
func cloneError(e *queue.Error) *queue.Error {
	c := *e
	return &c
}
