package state

import (
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
)

// deadLetter turns a task into a dead letter. The task has failed, but stays in
// memory so that it can be replayed until the queue's dead_letter_ttl is over.
func (ts *tasks) deadLetter(t *task, e *queue.Error) {
	ts.queues.matching.Remove(&t.Item, ts.entry.Now)
	ts.clearTimer(t)
	ts.recordTransition(t, queue.Failure, e)
	ts.countEnd(t.spec, queue.Failure)
	ts.countsOf(t.spec).Count(history.Dead)
	ts.taskTable.forgetUnique(t)
	ts.dropContinuation(t, queue.Failure)
	ts.dropTaskCheckpoint(t)
	ts.dropResumeState(t)
	ts.dropCancellation(t.extra)
	lapses := ts.entry.After(ts.queues.deadTTL(t.list))
	x := t.ensureExtra()
	x.lastError, x.finished, x.removedAt = e, ts.entry.Now, max(lapses, ts.entry.After(t.spec.ResultTTL))
	removed := x.removedAt
	if t.flags&flagRun != 0 {
		removed = 0
	}
	ts.resize(t, &x.sizes.Failure, ts.recordFailure(t.id, &t.spec.Spec, e, removed))
	t.list.move(t, func() {
		t.state = queue.Failure
		t.flags |= flagDead
	})
	t.list.skipDead()
	ts.queues.leaveRun(t)
	ts.quotas.Add(t.spec.Namespace, quota.Amounts{Live: -1})
	ts.taskTable.dead[t.id] = t
	ts.setTimer(t, lapses)
	if r := ts.runTable.runOf(t.ref()); r != nil {
		r.keepUntil = max(r.keepUntil, entry.AddTime(x.removedAt, deadGrace))
		ts.passDeadLetterToRun(t, r)
		ts.runs.runTaskEnded(r, t.id, queue.Failure)
	}
}

// deadGrace is the time in nanoseconds for which a run is stored after its last
// dead letter. The dead letters expire one by one, and each leaves a record
// that must expire with the run.
const deadGrace = int64(3600e9)

// expireDeadLetter turns a dead letter into an ordinary failed task, which
// cannot be replayed. Its record expires at the given time, or with its run.
func (ts *tasks) expireDeadLetter(t *task, removed int64) {
	ts.clearTimer(t)
	ts.entry.Delete(keys.Live(t.id))
	v := t.view()
	if t.flags&flagRun != 0 {
		ts.retireOfRun(t, v)
		return
	}
	v.RemovedAt = removed
	ts.putFinished(nil, &taskRecord{View: v}, t.storedBytes())
	ts.entry.Expire(removed, t.id, t.ended()+1)
	if v.Client != nil {
		ts.admission.expireAlias(v.Spec.Namespace, v.Client, t.id, removed)
	}
	ts.holdBlobs(t, removed)
	ts.queues.unlinkTask(t)
}

// retireOfRun does the work of expireDeadLetter for a task of a run. The run
// needs the task's record to compute its result, so the record stays as long as
// the run.
func (ts *tasks) retireOfRun(t *task, v queue.View) {
	kept := entry.AddTime(t.extra.removedAt, deadGrace)
	v.RemovedAt = 0
	if r := ts.runTable.runOf(t.ref()); r != nil || ts.entry.Now < kept {
		ts.entry.Put(keys.Finished(t.id), (&taskRecord{View: v}).encode())
		if r != nil {
			ts.retainTaskBlobs(r, t)
		} else {
			ts.holdBlobs(t, kept)
		}
	}
	ts.queues.unlinkTask(t)
}
