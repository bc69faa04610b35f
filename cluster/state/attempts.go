package state

import (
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
	runs      *runs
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
	end := as.describeEnd(t, r)
	verdict := end.Verdict()
	as.sessions.unassign(t)
	if verdict.Action == queue.ActionRequeue {
		as.sessions.requeueStopped(t, o, worker)
		return
	}
	if verdict.Action == queue.ActionRedeliver {
		if t.spec.AckEarly || t.losses()+1 >= t.spec.MaxDeliveries { // no other attempt will take its number
			as.saveAttempt(t.id, t.ended()+1, worker, o)
			as.attachBlobs(t, r.Blobs)
			as.startFailureCallback(t, r.Runs)
		}
		o.Error.Type = queue.ErrWorkerLost
		as.sessions.releaseLostAssignment(t, worker, true, o)
		return
	}

	t.delivery++
	as.queues.recordSpeed(t.spec, o)
	as.countAttempt(t.spec, t.ready, o)
	as.applyRevocation(t, o, verdict.Revocation)
	if !o.OK || o.LogLen > 0 || len(o.Progress) > 0 {
		as.saveAttempt(t.id, t.ended()+1, worker, o)
	}
	as.attachBlobs(t, r.Blobs)

	switch {
	case verdict.Action == queue.ActionPostpone:
	case !o.OK:
		as.startFailureCallback(t, r.Runs)
	case verdict.DropRequests:
		*o = failedRequest(o, as.runTable.whyRevoked(t.ref()))
	default:
		// Only trying shows whether the requests fit, so a rejection revises the verdict.
		end.Rejection = as.grantRequests(t, r)
		if end.Rejection != nil {
			*o = failedRequest(o, end.Rejection)
			verdict = end.Verdict()
		}
	}
	as.tasks.updateReplayLogs(t, o)

	switch verdict.Action {
	case queue.ActionSucceed:
		as.tasks.end(t, queue.Success, o, worker)
	case queue.ActionDefer:
		as.tasks.deferTask(t, o, worker)
	case queue.ActionDecide:
		as.tasks.requestResultDecision(t, o, worker)
	case queue.ActionRetry, queue.ActionPostpone, queue.ActionRollBack:
		as.tasks.scheduleRetry(t, verdict.Action, o, worker)
	case queue.ActionRevoke:
		as.endRevoked(t, o, worker)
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
	explained.ExitCode, explained.Trace = e.ExitCode, e.Trace
	return explained
}

// describeEnd collects the facts on which the verdict depends.
func (as *attempts) describeEnd(t *task, r *command.TaskResult) queue.AttemptEnd {
	o, wait := &r.Outcome, t.extra.lastWait()
	end := queue.AttemptEnd{
		Retry:           t.spec.Retry,
		Retries:         t.retries,
		Durable:         t.extra.isDurable(),
		AckEarly:        t.spec.AckEarly,
		Revoked:         t.flags&flagRevoked != 0,
		Terminated:      t.flags&flagTerminate != 0,
		Stopped:         as.sessions.mustStop(t.spec),
		Resumed:         wait != nil,
		CleaningUp:      t.extra.cleansUp(),
		SawCancellation: wait != nil && (wait.cancelled || wait.shielded),
	}
	if f := t.extra.continuationOrNil(); f != nil {
		end.Outages = f.outages
	}
	if !o.OK {
		end.Error = o.Error
		return end
	}
	end.StartsChildren = len(r.Runs) > 0
	end.Defers = o.Defer != nil
	end.Waits = o.Waits()
	end.NeedsDecision = as.runTable.needsResultDecision(t.ref())
	return end
}

// applyRevocation records the effect of a revoke in the task and in the outcome of its attempt.
func (as *attempts) applyRevocation(t *task, o *queue.Outcome, r queue.Revocation) {
	if t.stopped() { // the attempt ended before the worker could stop it
		t.flags &^= flagTerminate
	}
	switch r { //nolint:exhaustive // the others leave nothing to record
	case queue.RevokeForbidsMore:
		t.flags |= flagRevoked
	case queue.RevokeStartsCleanup:
		t.flags &^= flagRevoked
		t.ensureContinuation().revoked = true
	case queue.RevokePropagated:
		o.Error = as.runTable.whyRevoked(t.ref())
		o.Record = nil
	}
}

// endRevoked ends a task as revoked. It keeps an error of the task's own code. Otherwise it adds the
// reason for the revoke, which the worker does not know.
func (as *attempts) endRevoked(t *task, o *queue.Outcome, worker string) {
	why := as.runTable.whyRevoked(t.ref())
	if o.OK {
		o.Fail(why)
	} else if o.Error.Type == queue.ErrRevoked {
		o.Error.Reason, o.Error.Message = why.Reason, why.Message
	}
	as.tasks.end(t, queue.Revoked, o, worker)
}

// grantRequests starts the child runs that a successful attempt has requested, and changes the
// key-value state and the shared files. It grants all requests or none, and returns the reason for
// a rejection. Starting the children cannot be undone, so it is the last step that can fail.
func (as *attempts) grantRequests(t *task, r *command.TaskResult) *queue.Error {
	o := &r.Outcome
	if e := as.checkRequestLimits(t, r); e != nil {
		return e
	}
	var sharing *run
	if o.Layer != "" {
		sharing = as.sessions.runWithSharedFiles(t.ref())
	}
	if e := sharing.admitFiles(&as.blobs); e != nil {
		return e
	}
	var state keyvalue.Transaction
	if len(o.State) > 0 {
		var refused *command.Result
		state, refused = as.keyValues.Plan(t.spec.Namespace, t.spec.name, o.State)
		if refused != nil {
			return stateError(refused)
		}
	}
	if len(r.Runs) > 0 {
		if refused := as.runs.beginChildren(t, r.Runs); refused != nil {
			return queue.NewError(string(refused.Code), "child_run_refused", refused.Reason)
		}
	}

	for i := range r.Runs {
		if child := as.runTable.byID[r.Runs[i].ID]; child != nil && o.Waits() {
			child.holder, child.ofFunction = t.id, true
		}
	}
	as.writeState(state)
	if sharing != nil {
		as.addSharedFiles(sharing, o.Layer)
	}
	return nil
}

// checkRequestLimits checks the size of a deferral, the depth of child runs and the size of a replay log.
func (as *attempts) checkRequestLimits(t *task, r *command.TaskResult) *queue.Error {
	o := &r.Outcome
	if o.Defer != nil {
		if e := as.taskTable.tooMany(o.Defer); e != nil {
			return e
		}
	}
	if len(r.Runs) > 0 {
		if e := as.runTable.tooDeep(t.ref()); e != nil {
			return e
		}
	}
	if o.Waits() {
		if refused := as.admission.admitReplayLog(t.spec.Namespace, &t.ensureContinuation().record, o.Record); refused != nil {
			return queue.NewError(string(refused.Code), "record_refused", refused.Reason)
		}
	}
	return nil
}

// startFailureCallback starts the run that the leader adds to a failed attempt. If it is
// refused, the result of the attempt still counts.
func (as *attempts) startFailureCallback(t *task, runs []command.NewRun) {
	if len(runs) == 0 || t.flags&flagRevoked != 0 || as.runTable.tooDeep(t.ref()) != nil {
		return
	}
	as.runs.beginChildren(t, runs)
}

// failedRequest returns the outcome of an attempt whose request (child runs, a deferral or
// changes of the state) was refused.
func failedRequest(o *queue.Outcome, e *queue.Error) queue.Outcome {
	failed := queue.Outcome{Usage: o.Usage, LogLen: o.LogLen, Started: o.Started, Finished: o.Finished, Artifacts: o.Artifacts}
	failed.Fail(e)
	return failed
}

func (as *attempts) saveAttempt(id queue.ID, number uint32, worker string, o *queue.Outcome) {
	a := queue.Attempt{Number: number, Worker: worker, StartedAt: o.Started, FinishedAt: o.Finished,
		Error: o.Error, Usage: o.Usage, LogLen: o.LogLen, LogTail: o.Log, LogBlob: o.LogBlob, Progress: o.Progress}
	as.entry.Put(keys.Attempt(id, number), codec.Encode(&a))
	if a.Number > queue.MaxAttempts {
		as.entry.Delete(keys.Attempt(id, number-queue.MaxAttempts))
	}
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
	if len(c.Value) == 0 {
		as.tasks.dropTaskCheckpoint(t)
		return command.Result{}
	}
	as.entry.Put(keys.TaskCheckpoint(t.id), c.Value)
	if t.flags&flagTaskCheckpoint == 0 {
		t.flags |= flagTaskCheckpoint
		as.dirty.task(t)
	}
	return command.Result{}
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
	if refused := as.admission.admitReplayLog(t.spec.Namespace, &f.record, &c.Record); refused != nil {
		return *refused
	}
	f.record.replace(as.ledger, t, keys.KindRecord, &c.Record)
	if f.wait != nil {
		f.wait.fixed = true
	}
	if f.commits.report(c.Record.Commits) {
		t.madeProgress()
	}
	return command.Result{IDs: []queue.ID{t.id}, Version: f.commits.series}
}
