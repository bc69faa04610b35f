package state

import (
	"cmp"
	"encoding/binary"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/keyvalue"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
)

// inlineResult is the size limit, in bytes, of a result that is stored in the
// task's own record. Larger results have a key of their own.
const inlineResult = 1024

// complete applies the results of attempts. It refuses a result whose fence is
// not that of the task's current assignment, and then changes nothing.
func (m *Machine) complete(c *command.Complete) command.Result {
	var out command.Result
	for i := range c.Results {
		r := &c.Results[i]
		t := m.tasks.byID[r.ID]
		if t == nil || t.assignment == nil || t.assignment.fence != r.Fence {
			out.Refused = append(out.Refused, uint32(i))
			continue
		}
		m.entry.Spend()
		m.applyOutcome(t, r)
	}
	return out
}

// applyOutcome decides what happens to a task after an attempt: it ends the task,
// defers it or schedules a retry. The task's retry policy (queue.Retry) says which
// errors allow a retry. If the worker was lost, releaseLostAssignment decides instead.
func (m *Machine) applyOutcome(t *task, r *command.TaskResult) {
	o, worker := &r.Outcome, t.assignment.session.worker
	if !o.OK && o.Error == nil {
		o.Error = &queue.Error{Type: queue.ErrCrashed}
	}
	continues := o.OK && (len(r.Runs) > 0 || o.Defer != nil)
	if t.stopped() && o.Error != nil && o.Error.Type == queue.ErrRevoked || continues && t.flags&flagRevoked == 0 && (t.stopped() || m.mustStop(t)) {
		m.unassign(t)
		m.requeueStopped(t, o, worker)
		return
	}
	if t.stopped() { // the attempt ended before the worker could stop it
		t.flags &^= flagTerminate
	}
	t.delivery++
	m.unassign(t)
	m.learnPace(t, o)
	m.countAttempt(t, o)
	cleanedUp := t.applyRevoke(m, o)
	if !o.OK || o.LogLen > 0 || len(o.Progress) > 0 {
		m.keepAttempt(t, worker, o)
	}
	m.blobsOf(t, r.Blobs)
	m.startRequested(t, r)
	t.settleRecords(m, o)
	switch {
	case o.OK && cleanedUp:
		o.Fail(m.runs.whyRevoked(t))
		m.end(t, queue.Revoked, o, worker)
	case o.OK && o.Defer != nil:
		m.deferTask(t, o, worker)
	case o.OK && m.runs.needsResultDecision(t):
		m.requestResultDecision(t, o, worker)
	case o.OK:
		m.end(t, queue.Success, o, worker)
	case o.Error.Postpones() && t.flags&flagRevoked == 0:
		m.scheduleRetry(t, o, worker)
	case o.Error.Type == queue.ErrRevoked || t.flags&flagRevoked != 0 || t.cleansUp() && (t.lastWait() == nil || !t.spec.Retry.Allows(o.Error, t.retries)):
		if o.Error.Type == queue.ErrRevoked {
			why := m.runs.whyRevoked(t)
			o.Error.Reason, o.Error.Message = why.Reason, why.Message
		}
		m.end(t, queue.Revoked, o, worker)
	case o.Error.Type == queue.ErrSkipped:
		m.end(t, queue.Skipped, o, worker)
	case t.spec.Retry.Allows(o.Error, t.retries):
		m.scheduleRetry(t, o, worker)
	default:
		m.end(t, queue.Failure, o, worker)
	}
}

// startRequested starts the child runs that an attempt requested, and changes the
// key-value state and the shared files. If one of them or the requested deferral is refused, the attempt has
// failed.
func (m *Machine) startRequested(t *task, r *command.TaskResult) {
	o := &r.Outcome
	if !o.OK {
		m.startFailureCallback(t, r.Runs)
		return
	}
	if t.flags&flagRevoked != 0 && (len(r.Runs) > 0 || o.Defer != nil || m.runs.needsResultDecision(t)) {
		*o = failedRequest(o, m.runs.whyRevoked(t)) // its child runs must not start, so the task is not finished either
	}
	if o.OK && o.Defer != nil {
		if e := m.tasks.tooMany(o.Defer); e != nil {
			*o = failedRequest(o, e)
		}
	}
	if o.OK && len(r.Runs) > 0 {
		if e := m.runs.tooDeep(t); e != nil {
			*o = failedRequest(o, e)
		}
	}
	if o.Waits() {
		if refused := t.ensureFunction().record.admit(m, t.spec.Namespace, o.Record); refused != nil {
			*o = failedRequest(o, queue.NewError(string(refused.Code), "record_refused", refused.Reason))
		}
	}
	var sharing *run
	if o.Files != "" {
		sharing = t.sharing(m)
	}
	if e := sharing.admitFiles(&m.blobs); o.OK && e != nil {
		*o = failedRequest(o, e)
	}
	var state keyvalue.Transaction
	if o.OK && len(o.State) > 0 {
		var refused *command.Result
		if state, refused = m.keyValues.Plan(t.spec.Namespace, t.spec.name, o.State); refused != nil {
			*o = failedRequest(o, stateError(refused))
		}
	}
	if o.OK && len(r.Runs) > 0 {
		if refused := m.beginChildren(t, r.Runs); refused != nil {
			*o = failedRequest(o, queue.NewError(string(refused.Code), "child_run_refused", refused.Reason))
		}
	}
	for i := range r.Runs {
		if child := m.runs.byID[r.Runs[i].ID]; child != nil && o.Waits() {
			child.holder, child.ofFunction = t.id, true
		}
	}
	if o.OK {
		m.writeState(state)
	}
	if o.OK && sharing != nil {
		sharing.addFiles(m, o.Files)
	}
}

// startFailureCallback starts the run that the leader adds to a failed attempt. If it is
// refused, the result of the attempt still counts.
func (m *Machine) startFailureCallback(t *task, runs []command.NewRun) {
	if len(runs) == 0 || t.flags&flagRevoked != 0 || m.runs.tooDeep(t) != nil {
		return
	}
	m.beginChildren(t, runs)
}

// failedRequest returns the outcome of an attempt whose request (child runs, a deferral or
// changes of the state) was refused.
func failedRequest(o *queue.Outcome, e *queue.Error) queue.Outcome {
	return queue.Outcome{Error: e, Usage: o.Usage, LogLen: o.LogLen, Started: o.Started, Finished: o.Finished}
}

// scheduleRetry schedules the next attempt of a task.
func (m *Machine) scheduleRetry(t *task, o *queue.Outcome, worker string) {
	random := m.random(t)
	if o.Error.Postpones() {
		t.ensureFunction().skipped++
		t.extra.resumes++
	} else {
		t.retries++
	}
	m.countsOf(t).Count(history.Retry)
	delay := o.Error.After
	if delay <= 0 {
		delay = t.spec.Retry.Delay(t.retries, random)
	}
	x := t.ensureExtra()
	x.lastError, x.worker, x.started = cloneError(o.Error), worker, o.Started
	t.list.move(t, func() {
		t.state = queue.Retrying
		t.ready = m.entry.After(delay)
	})
	m.recordTransition(t, queue.Retrying, o.Error)
	m.schedule(t)
}

// random returns a pseudo-random number that is the same on every server. It is
// a SplitMix64 hash of the log index, the task id and the number of retries.
func (m *Machine) random(t *task) uint64 {
	x := m.entry.Index ^ binary.BigEndian.Uint64(t.id[8:]) ^ uint64(t.retries)<<32
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// end makes a task final. It writes the task's record and result to the store,
// and removes the task from memory.
func (m *Machine) end(t *task, state queue.State, o *queue.Outcome, worker string) {
	m.matching.Remove(&t.Item, m.entry.Now)
	m.unwait(t)
	t.endFunction(m)
	v := t.view()
	v.State = state
	v.FinishedAt = m.entry.Now
	if state == queue.UpstreamFailed { // the task depends on the previous run of its workflow
		v.Cause = t.id
	}
	r := m.runs.runOf(t)
	if r == nil {
		v.RemovedAt = m.entry.After(m.keepTime(t.spec.ResultTTL, state))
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
	m.recordTransitionAt(t, state, o.Error, v.Attempt)
	m.countEnd(t, state)
	if state == queue.Failure {
		m.recordFailure(t.id, &t.spec.Spec, o.Error, v.RemovedAt)
	}
	rec := record{View: v}
	// A failed node keeps its result: a map node has those of the items that succeeded.
	if (o.OK || t.spec.IsNode()) && !t.spec.IgnoreResult {
		rec.ResultBlob = o.Blob
		if len(o.Result) <= inlineResult {
			rec.result = o.Result
		} else {
			m.entry.Put(keys.Result(m.entry.Shard, t.id), o.Result)
		}
	}
	if t.resumes() > 0 {
		m.entry.Delete(keys.Resume(m.entry.Shard, t.id))
	}
	if t.flags&flagTaskCheckpoint != 0 {
		m.entry.Delete(keys.TaskCheckpoint(m.entry.Shard, t.id))
	}
	m.entry.Delete(keys.Live(m.entry.Shard, t.id))
	m.entry.Put(keys.Finished(m.entry.Shard, t.id), rec.append(make([]byte, 0, 192+len(rec.result)), false))
	if r != nil { // a run's records expire together
		r.hold(m, t)
		m.unlinkTask(t)
		if state == queue.Success {
			m.recordOutletEvents(r, t)
			m.skipNodes(r, t, o.Skip)
		}
		m.runTaskEnded(r, t, state)
		return
	}
	m.entry.Expire(v.RemovedAt, t.id, t.ended()+1)
	if v.Client != nil {
		m.expireAlias(v.Spec.Namespace, v.Client, t.id, v.RemovedAt)
	}
	m.holdBlobs(t, v.RemovedAt)
	m.unlinkTask(t)
}

// keepTime returns how long a finished task or run is kept. A failure is an open problem
// until somebody acts, so by default these stay for much longer.
func (m *Machine) keepTime(ttl int64, state queue.State) int64 {
	if state == queue.Failure && ttl == queue.DefaultResultTTL {
		return queue.DefaultFailureTTL
	}
	return ttl
}

// expire revokes a task that has not started before its expires time.
func (m *Machine) expire(t *task) {
	m.end(t, queue.Revoked, &queue.Outcome{Error: queue.NewError(queue.ErrExpired, "expired")}, "")
}

func (m *Machine) keepAttempt(t *task, worker string, o *queue.Outcome) {
	a := queue.Attempt{Number: t.ended() + 1, Worker: worker, StartedAt: o.Started, FinishedAt: o.Finished,
		Error: o.Error, Usage: o.Usage, LogLen: o.LogLen, LogTail: o.Log, LogBlob: o.LogBlob, Progress: o.Progress}
	m.entry.Put(keys.Attempt(m.entry.Shard, t.id, a.Number), attemptRecord(&a))
	if a.Number > queue.MaxAttempts {
		m.entry.Delete(keys.Attempt(m.entry.Shard, t.id, a.Number-queue.MaxAttempts))
	}
}

// handBack returns tasks to their queues whose attempts have not started.
func (m *Machine) handBack(c *command.HandBack) command.Result {
	var out command.Result
	for i, h := range c.Items {
		t := m.tasks.byID[h.ID]
		if t == nil || t.assignment == nil || t.assignment.fence != h.Fence {
			out.Refused = append(out.Refused, uint32(i))
			continue
		}
		m.entry.Spend()
		m.unassign(t)
		if t.flags&flagRevoked != 0 {
			m.end(t, queue.Revoked, &queue.Outcome{Error: m.runs.whyRevoked(t)}, "")
			continue
		}
		if t.stopped() {
			t.flags &^= flagTerminate // there is no attempt to stop
		}
		m.requeue(t)
	}
	return out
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

// countsOf returns the counts of a task's series for the current minute, or nil if the task
// is not counted.
func (m *Machine) countsOf(t *task) *history.Counts {
	if t.spec.IsNode() {
		return nil
	}
	return m.stats.Counts(&t.spec.series)
}

// countAttempt counts the times of an attempt that has ended.
func (m *Machine) countAttempt(t *task, o *queue.Outcome) {
	if o.Started != 0 && o.Finished >= o.Started {
		m.countsOf(t).Attempt(o.Started-t.ready, o.Finished-o.Started)
	}
}

// countEnd counts a task that has ended. Tasks that never ran count as nothing.
func (m *Machine) countEnd(t *task, state queue.State) {
	switch state { //nolint:exhaustive // see above
	case queue.Success:
		m.countsOf(t).Count(history.Success)
	case queue.Failure:
		m.countsOf(t).Count(history.Failure)
	case queue.Revoked:
		m.countsOf(t).Count(history.Revoked)
	}
}
