package state

import (
	"cmp"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/keyvalue"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// attempts applies what running attempts report: their outcomes, checkpoints and changes of
// the key-value state. It checks the fence of each report, so that only one result counts.
type attempts struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable
	keyValues *keyvalue.Store
	queues    *queues
	admission *admission
	tasks     *tasks
	children  *children
	sessions  *sessions
}

// inlineResult is the size limit, in bytes, of a result that is stored in the
// task's own record. Larger results have a key of their own.
const inlineResult = 1024

// complete applies the results of attempts. It refuses a result whose fence is
// not that of the task's current assignment, and then changes nothing.
func (as *attempts) complete(c *command.Complete) command.Result {
	var out command.Result
	for i := range c.Results {
		r := &c.Results[i]
		t := as.taskTable.byID[r.ID]
		if t == nil || t.assignment == nil || t.assignment.fence != r.Fence {
			out.Refused = append(out.Refused, uint32(i))
			continue
		}
		as.entry.Spend()
		as.applyOutcome(t, r)
	}
	return out
}

// applyOutcome carries out the verdict about a task whose attempt has ended. If the worker was
// lost, releaseLostAssignment decides instead.
func (as *attempts) applyOutcome(t *task, r *command.TaskResult) {
	o, worker := &r.Outcome, t.assignment.session.worker
	if !o.OK && o.Error == nil {
		o.Error = &queue.Error{Type: queue.ErrCrashed}
	}
	if !o.OK && as.quotas.Exhausted(t.spec.Namespace) {
		o.Error.Message, o.Error.Trace = queue.ClipText(o.Error.Message, queue.MaxFailureText), ""
		o.Artifacts.DropStdout()
	}
	end := as.describeEnd(t, r)
	verdict := end.Verdict()
	as.sessions.unassign(t)
	if verdict == queue.ActionRequeue {
		as.sessions.requeueStopped(t, o, worker, true)
		return
	}
	if verdict == queue.ActionRedeliver {
		loss := as.sessions.describeLoss(t, worker, true, o)
		if end.Revoked || !t.mayRepeat(loss, o.Error) { // no other attempt will take its number
			as.saveAttempt(t, worker, o)
			as.attachBlobs(t, r.Blobs)
			as.children.start(t, r, false)
		}
		if loss.Cause != queue.LossMemory {
			o.Error.Type = queue.ErrWorkerLost
		}
		as.sessions.releaseLostAssignment(t, loss, o)
		return
	}

	t.delivery++
	as.queues.recordSpeed(t.spec, o)
	as.countAttempt(t.spec, t.ready, o)
	if t.stopped() { // the attempt ended before the worker could stop it
		t.flags &^= flagTerminate
	}
	as.tasks.noteInterruption(t, o)
	as.saveAttempt(t, worker, o)
	as.attachBlobs(t, r.Blobs)

	// Only trying shows whether the requests fit, so a rejection revises the verdict.
	refusal := as.grantRequests(t, r, &end)
	if end.Rejection != nil {
		*o = failedRequest(o, end.Rejection)
		verdict = end.Verdict()
	}
	if verdict == queue.ActionRevoke && o.Defer != nil {
		as.tasks.cancelOwnRuns(t.ref(), o.Defer.Wait)
	}
	as.tasks.updateReplayLogs(t, o)

	switch verdict {
	case queue.ActionSucceed:
		as.tasks.end(t, queue.Success, o, worker)
	case queue.ActionDefer:
		as.tasks.deferTask(t, o, worker, refusal)
	case queue.ActionDecide:
		as.tasks.requestResultDecision(t, o, worker)
	case queue.ActionRetry, queue.ActionPostpone, queue.ActionRollBack:
		as.tasks.scheduleRetry(t, verdict, o, worker)
	case queue.ActionRevoke:
		as.tasks.endCancelled(t, o, worker)
	case queue.ActionSkip:
		as.tasks.end(t, queue.Skipped, o, worker)
	default:
		if end.Durable && end.Retry.Allows(o.Error, end.Retries) {
			o.Error = notRetried(o.Error, t.id)
		}
		as.tasks.end(t, queue.Failure, o, worker)
	}
}

// notRetried adds to an error why the retry policy of a durable function does not apply.
func notRetried(e *queue.Error, id queue.ID) *queue.Error {
	var cause any = e.Message
	if e.Reason.Code != "" {
		cause = e.Reason
	}
	explained := queue.NewError(e.Type, "not_retried", cause, id)
	explained.ExitCode, explained.Trace, explained.Value = e.ExitCode, e.Trace, e.Value
	return explained
}

// describeEnd collects the facts on which the verdict depends.
func (as *attempts) describeEnd(t *task, r *command.TaskResult) queue.AttemptEnd {
	o := &r.Outcome
	end := queue.AttemptEnd{
		Retry:           t.spec.Retry,
		Retries:         t.retries,
		Durable:         t.extra.isDurable(),
		AtMostOnce:      t.spec.AtMostOnce(),
		Revoked:         t.flags&flagRevoked != 0,
		Terminated:      t.flags&flagTerminate != 0,
		Stopped:         as.sessions.mustStop(t.spec),
		Cancelled:       t.extra.cancelling() != nil,
		SawCancellation: t.extra.lastWait().cleansUp() || o.Interruption == queue.ErrRevoked,
	}
	if f := t.extra.continuationOrNil(); f != nil {
		end.Outages = f.outages
	}
	if !o.OK {
		end.Error = o.Error
		return end
	}
	end.StartsChildren = len(r.Runs)+len(r.Workflows) > 0 || r.StagedParts > 0
	end.Defers = o.Defer != nil
	end.Waits = o.Waits()
	end.NeedsDecision = as.runTable.needsResultDecision(t.ref())
	return end
}

// grantRequests starts the children of an attempt, unless it is discarded. If it has succeeded, its
// changes of the key-value state and of the shared files take effect together, or end.Rejection
// says why not. The result is the error of a child or a signal, which the function's wait must raise.
func (as *attempts) grantRequests(t *task, r *command.TaskResult, end *queue.AttemptEnd) *queue.Error {
	o := &r.Outcome
	var changes attemptChanges
	if o.OK {
		changes, end.Rejection = as.planChanges(t, o)
	}
	if next := end.Verdict(); next == queue.ActionPostpone || next == queue.ActionRollBack { // the next attempt requests them again
		return nil
	}
	refusal := as.children.start(t, r, end.Rejection != nil)
	if !o.OK || end.Rejection != nil {
		return nil
	}
	if refusal != nil && !o.Waits() {
		end.Rejection = refusal
		return nil
	}
	as.writeState(changes.state)
	if changes.sharing != nil {
		as.addSharedFiles(changes.sharing, o.Layer)
	}
	if refusal == nil && o.Waits() {
		return as.children.control(t.ref(), o.Defer)
	}
	return refusal
}

// attemptChanges holds what a successful attempt changes beside its own task.
type attemptChanges struct {
	state   keyvalue.Transaction
	sharing *run // whose shared files it has changed
}

// planChanges checks the deferral, the record and the changes of a successful attempt.
func (as *attempts) planChanges(t *task, o *queue.Outcome) (changes attemptChanges, rejection *queue.Error) {
	if e := as.admission.admitValue(t.spec.Namespace, valueBytes(t.spec, o)); e != nil {
		o.Artifacts.DropStdout()
		return changes, e
	}
	if o.Defer != nil {
		if e := as.taskTable.tooMany(o.Defer); e != nil {
			return changes, e
		}
	}
	if o.Waits() {
		if refused := as.admission.admitReplayLog(t.spec.Namespace, &t.ensureContinuation().record, o.Record); refused != nil {
			return changes, queue.NewError(string(refused.Code), "record_refused", refused.Reason)
		}
	}
	if o.Layer != "" {
		changes.sharing = as.sessions.runWithSharedFiles(t.ref())
	}
	if e := changes.sharing.admitFiles(&as.blobs); e != nil {
		return changes, e
	}
	if len(o.State) > 0 {
		state, refused := as.keyValues.Plan(t.spec.Namespace, t.spec.name, o.State)
		if refused != nil {
			return changes, stateError(refused)
		}
		changes.state = state
	}
	return changes, nil
}

// valueBytes returns the size of the values that a successful attempt stores in records.
func valueBytes(s *spec, o *queue.Outcome) int {
	switch {
	case o.Defer != nil:
		return len(o.Defer.State)
	case s.IgnoreResult:
		return 0
	}
	return len(o.Result) + len(o.Artifacts.StdoutData)
}

// failedRequest returns the outcome of an attempt whose request (child runs, a deferral or
// changes of the state) was refused.
func failedRequest(o *queue.Outcome, e *queue.Error) queue.Outcome {
	failed := queue.Outcome{Usage: o.Usage, LogLen: o.LogLen, Started: o.Started, Finished: o.Finished, Artifacts: o.Artifacts}
	failed.Fail(e)
	return failed
}

// saveAttempt stores the attempt that has just ended, if it has anything to show and there is room. It deletes the oldest one.
func (as *attempts) saveAttempt(t *task, worker string, o *queue.Outcome) {
	number := t.ended() + 1
	if number > queue.MaxAttempts {
		as.entry.Delete(keys.Attempt(t.id, number-queue.MaxAttempts))
	}
	if o.OK && o.LogLen == 0 && len(o.Progress) == 0 || as.quotas.Exhausted(t.spec.Namespace) {
		return
	}
	a := queue.Attempt{Number: number, Worker: worker, StartedAt: o.Started, FinishedAt: o.Finished,
		Error: o.Error, Usage: o.Usage, LogLen: o.LogLen, LogTail: o.Log, LogBlob: o.LogBlob, Progress: o.Progress}
	as.putAttempt(t, number, codec.Encode(&a))
}

// changeState changes the key-value state. Only the current attempt of a task may do
// so, so that a lost attempt changes nothing.
func (as *attempts) changeState(c *command.ChangeState) command.Result {
	namespace, task := c.Namespace, c.Task
	if !c.ID.IsZero() {
		t := as.taskTable.byID[c.ID]
		if t == nil || t.assignment == nil || t.assignment.fence != c.Fence {
			return *command.Refuse(command.CodeSession, "attempt_outdated")
		}
		namespace, task = t.spec.Namespace, t.spec.name
	}
	return as.once(c, namespace, c.Idem, func() command.Result {
		plan, refused := as.keyValues.Plan(namespace, task, c.Changes)
		if refused != nil {
			return *refused
		}
		as.writeState(plan)
		return command.Result{}
	})
}

// stateError returns the error of an attempt whose changes are refused. After a conflict,
// the task is retried: its next attempt reads the new values.
func stateError(refused *command.Result) *queue.Error {
	if refused.Code != command.CodeConflict {
		return refused.AsError()
	}
	e, retry := refused.AsError(), true
	e.Type, e.Retry = queue.ErrStateConflict, &retry
	return e
}

// writeState executes a transaction. All changed keys get the same new version.
func (as *attempts) writeState(plan keyvalue.Transaction) {
	if len(plan) > 0 {
		as.seq++ // its numbers are never used twice
		as.dirty.machine = true
		as.keyValues.Commit(plan, as.seq)
	}
}

// saveTaskCheckpoint stores the task checkpoint for the task's next attempts.
// Only the current attempt may save one, so that a lost attempt changes
// nothing.
func (as *attempts) saveTaskCheckpoint(c *command.SaveTaskCheckpoint) command.Result {
	t := as.taskTable.byID[c.ID]
	if t == nil || t.assignment == nil || t.assignment.fence != c.Fence {
		return *command.Refuse(command.CodeSession, "attempt_outdated")
	}
	return as.once(c, t.spec.Namespace, c.Idem, func() command.Result {
		if len(c.Value) == 0 {
			as.tasks.dropTaskCheckpoint(t)
			return command.Result{}
		}
		if e := as.admission.admitValue(t.spec.Namespace, len(c.Value)); e != nil {
			return *command.RefuseFor(command.CodeQuota, e.Reason)
		}
		as.putCounted(t, &t.sizes().Checkpoint, keys.TaskCheckpoint(t.ref().call), c.Value)
		t.flags |= flagTaskCheckpoint
		return command.Result{}
	})
}

// admitFiles returns an error if no more attempts can change the files of a run. r can be nil.
func (r *run) admitFiles(blobs *blobref.Table) *queue.Error {
	if r != nil && len(blobs.Retained(r.id).Layers()) >= queue.MaxFileLayers {
		return queue.NewError(queue.ErrOutputTooLarge, "too_many_file_changes", queue.MaxFileLayers)
	}
	return nil
}

// addSharedFiles adds the changes of an attempt to the files of a run.
func (as *attempts) addSharedFiles(r *run, digest string) {
	h := as.blobs.Retained(r.id)
	if h == nil {
		r.holds = append(r.holds, as.blobs.Retain(r.id, r.namespace, []string{digest}, blobref.Never))
		return
	}
	as.entry.Charge(len(h.Layers()))
	as.blobs.Extend(h, digest)
}

// saveReplayLog replaces a record during an attempt. The result names the current series of commit markers.
func (as *attempts) saveReplayLog(c *command.SaveRecord) command.Result {
	t := as.taskTable.byID[c.ID]
	if t == nil || t.assignment == nil || t.assignment.fence != c.Fence {
		return *command.Refuse(command.CodeSession, "attempt_outdated")
	}
	f := t.ensureContinuation()
	as.dirty.task(t)
	r := as.once(c, t.spec.Namespace, c.Idem, func() command.Result {
		if refused := as.admission.admitReplayLog(t.spec.Namespace, &f.record, &c.Record); refused != nil {
			return *refused
		}
		f.record.replace(as.ledger, t.spec.Namespace, t.ref().call, keys.KindRecord, &c.Record)
		if f.wait != nil {
			f.wait.fixed = true
		}
		if f.commits.report(c.Record.Commits) {
			t.madeProgress()
		}
		return command.Result{}
	})
	if r.Code != command.OK {
		return r
	}
	f.markerID = cmp.Or(f.markerID, as.runTable.lineageOf(t.ref()))
	return command.Result{IDs: []queue.ID{f.markerID}, Version: f.commits.series}
}
