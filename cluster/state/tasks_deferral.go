package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// deferral holds what a deferred task waits for. The state for its next attempt
// is in the store.
type deferral struct {
	wait    []queue.ID // unfinished runs
	replace bool
	decide  bool  // the wait is over, and the leader must decide what follows
	until   int64 // earliest time to resume, even if all runs have ended
}

// held reports whether the task is a workflow node that waits for a decision,
// or suspended by one.
func (t *task) held() bool {
	return t.state == queue.Deferred && t.extra.decision != nil && t.extra.decision.suspended
}

const (
	// maxDepth is the limit for nested child runs: tasks that start runs whose
	// tasks start runs, and so on.
	maxDepth = 16
	// errTooDeep is the error type of an attempt that exceeds maxDepth.
	errTooDeep = "too_deep"
)

// depthBelow returns the nesting depth of the runs that a task starts.
func (rt *runTable) depthBelow(t taskRef) uint32 {
	if r := rt.runOf(t); r != nil {
		return r.depth + 1
	}
	return 1
}

// tooDeep returns an error if child runs of the task would exceed maxDepth.
func (rt *runTable) tooDeep(t taskRef) *queue.Error {
	if rt.depthBelow(t) <= maxDepth {
		return nil
	}
	return queue.NewError(errTooDeep, "too_deep", maxDepth)
}

const (
	pauseUnit    = int64(10e6) // in nanoseconds; doubles with each deferral
	maxDoublings = 10          // up to 10.24 s
	maxRunPause  = int64(100e6)
)

// minPause returns the minimum duration, in nanoseconds, of a task's nth
// deferral. If the task waits for runs, the pause stays short, because the runs
// limit the pace anyway.
func (ts *tasks) minPause(n uint32, runs bool) int64 {
	if n <= ts.max.freeResumes {
		return 0
	}
	pause := pauseUnit << min(n-ts.max.freeResumes, maxDoublings)
	if runs {
		return min(pause, maxRunPause)
	}
	return pause
}

// maxAwaiting is the limit of tasks that wait for the same run. They all resume
// in the entry that ends the run.
const maxAwaiting = 1000

// tooMany returns an error if too many tasks already wait for one of the runs.
func (tt *taskTable) tooMany(d *queue.Deferral) *queue.Error {
	for _, id := range d.Wait {
		if len(tt.awaiting[id]) >= maxAwaiting {
			return queue.NewError(string(command.CodeConflict), "too_many_waiting_tasks", maxAwaiting, id)
		}
	}
	return nil
}

// deferTask parks a task, without a worker slot, until the runs or the time
// that it waits for. A refusal ends the wait of a durable function at once, and is raised there.
func (ts *tasks) deferTask(t *task, o *queue.Outcome, worker string, refusal *queue.Error) {
	d := &deferral{replace: o.Defer.Replace}
	for _, id := range o.Defer.Wait {
		if r := ts.runTable.byID[id]; r != nil && r.namespace == t.spec.Namespace && !slices.Contains(d.wait, id) {
			d.wait = append(d.wait, id)
			ts.taskTable.awaiting[id] = append(ts.taskTable.awaiting[id], t)
			if d.replace || o.Waits() && r.holder != t.ref().call {
				ts.extendRunTTL(r, decideTime)
			}
		}
	}
	x := t.ensureExtra()
	x.deferral, x.worker, x.started = d, worker, o.Started
	x.resumes++
	t.setDeferred()
	ts.dirty.task(t)
	ts.recordTransition(t, queue.Deferred, nil)
	ts.tieWaitingRun(t.ref())
	if o.Waits() {
		ts.beginWait(t, o, refusal)
		return
	}
	d.until = ts.entry.After(ts.minPause(t.extra.deferrals(), true))
	ts.putCounted(t, &t.sizes().Resume, keys.Resume(t.id), codec.Encode(&resumeRecord{State: o.Defer.State, Wait: o.Defer.Wait}))
	ts.countBlocked(t)
	pause := ts.minPause(t.extra.deferrals(), false)
	switch {
	case o.Defer.After > 0:
		ts.setTimer(t, ts.entry.After(max(o.Defer.After, pause)))
	case len(d.wait) == 0 && pause > 0 && !d.replace:
		ts.setTimer(t, ts.entry.After(pause))
	case len(d.wait) == 0:
		ts.resume(t)
	}
}

// awaitedRunsEnded resumes a task after the last of its runs has ended. A deferral that was
// too short is extended to its minimum.
func (ts *tasks) awaitedRunsEnded(t *task) {
	if t.held() {
		ts.clearTimer(t)
		ts.requestDecision(t)
		return
	}
	if d := t.extra.deferral; ts.entry.Now < d.until && !d.replace {
		ts.setTimer(t, d.until)
		return
	}
	ts.resume(t)
}

// resume continues a deferred task when the first of its events arrives. If a
// child run's result replaces the task's, the leader has to read that result
// first. It also chooses the version for a new call, if there is newer code.
func (ts *tasks) resume(t *task) {
	d := t.extra.deferral
	ts.clearTimer(t)
	ts.dirty.task(t)
	if t.held() {
		ts.suspendTimedOut(t)
		return
	}
	if w := t.extra.lastWait(); w != nil && !w.cancelled {
		w.open = d.wait
	}
	t.noteResume(ts.entry.Now)
	ts.taskTable.forgetAwait(t)
	needsVersion := !d.decide && !t.extra.inCall() && ts.hasNewerCode(t.ref())
	if d.replace || needsVersion {
		d.decide = true
		ts.countBlocked(t)
		ts.taskTable.deciding[t.id] = t
		ts.effects.Decide = true
		return
	}
	t.extra.deferral = nil
	t.setPending()
	ts.countBlocked(t)
	ts.recordTransition(t, queue.Pending, nil)
	t.ready = ts.entry.Now
	ts.makeReady(t)
}

// forgetAwait removes a task from the lists of those that wait for runs.
func (tt *taskTable) forgetAwait(t *task) {
	if t.extra == nil || t.extra.deferral == nil {
		return
	}
	for _, id := range t.extra.deferral.wait {
		list := slices.DeleteFunc(tt.awaiting[id], func(o *task) bool { return o == t })
		tt.awaiting[id] = list
		if len(list) == 0 {
			delete(tt.awaiting, id)
		}
	}
	t.extra.deferral.wait = nil
}

// decideTime is the minimum retention, in nanoseconds, of a run whose result
// replaces that of a task. The leader needs the time to read the result.
const decideTime = int64(3600e9)

// extendRunTTL extends the retention of a run's records to at least ttl nanoseconds
// after its end.
func (ts *tasks) extendRunTTL(r *run, ttl int64) {
	if r.ttl < ttl {
		r.ttl = ttl
		if r.due != 0 {
			r.due = max(r.due, ts.entry.After(ttl))
		}
		ts.dirty.run(r)
	}
}

// dropDeferral ends the wait of a deferred task. It cancels the runs that the
// task itself has started; runs that belong to others continue.
func (ts *tasks) dropDeferral(t *task) {
	wait := slices.Clone(t.extra.deferral.wait)
	ts.taskTable.forgetAwait(t)
	ts.cancelOwnRuns(t.ref(), wait)
}

// resumeCount returns how often the task was deferred.
func (x *extra) resumeCount() uint32 {
	if x == nil {
		return 0
	}
	return x.resumes
}

// DecodeResume decodes the state that a deferred task saved for its next
// attempt, and the runs that it waited for. The results alias b.
func DecodeResume(b []byte) (state []byte, wait []queue.ID, err error) {
	record, err := codec.Decode[resumeRecord](b)
	return record.State, record.Wait, err
}

// requestDecision defers a node's task until the leader has decided about it.
func (ts *tasks) requestDecision(t *task) {
	ts.queues.releaseQuota(t)
	x := t.ensureExtra()
	if x.decision == nil {
		x.decision = &pendingDecision{}
	}
	ts.queues.unlisten(t)
	x.decision.decisions++
	x.decision.suspended = true
	x.decision.onTimeout = nil
	x.decision.open = false
	x.decision.signal = ""
	x.decision.request = ""
	x.deferral = &deferral{decide: true}
	t.setDeferred()
	ts.taskTable.deciding[t.id] = t
	ts.effects.Decide = true
	ts.countBlocked(t)
	ts.dirty.task(t)
}

// requestResultDecision stores the result of a successful attempt and lets the
// leader evaluate it.
func (ts *tasks) requestResultDecision(t *task, o *queue.Outcome, worker string) {
	ts.putCounted(t, &t.sizes().Result, keys.Result(t.id), o.Result)
	ts.requestDecision(t)
	x := t.extra
	x.worker, x.started = worker, o.Started
	x.decision.evaluatedAttempts++
	x.decision.ran = cloneOutcome(&queue.Outcome{
		OK: true, Blob: o.Blob, Usage: o.Usage, LogLen: o.LogLen, Started: o.Started, Finished: o.Finished, Artifacts: o.Artifacts,
	})
}

// endNode finishes a node's task with the outcome that the leader, an answer or a timeout has given.
// If a person has answered, their name takes the place of the worker, because such a node has no attempts.
func (ts *tasks) endNode(t *task, o *queue.Outcome, worker string) {
	ts.dropDeferral(t)
	if ran := t.extra.decision.ran; ran != nil {
		o.Artifacts = ran.Artifacts
		o.Usage = ran.Usage
		o.LogLen = ran.LogLen
		o.Started = ran.Started
		o.Finished = ran.Finished
		worker = t.extra.worker
		ts.deleteCounted(t, &t.sizes().Result, keys.Result(t.id))
	}
	ts.end(t, outcomeState(o), o, worker)
}

// suspendTimedOut handles the timeout of a suspended node. The node ends with
// the outcome given for this case, or the leader decides again.
func (ts *tasks) suspendTimedOut(t *task) {
	if outcome := t.extra.decision.onTimeout; outcome != nil {
		ts.endNode(t, outcome, "")
		return
	}
	ts.dropDeferral(t)
	ts.requestDecision(t)
}
