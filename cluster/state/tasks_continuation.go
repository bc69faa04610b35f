package state

import (
	"cmp"
	"slices"
	"strings"
	"unique"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
)

// continuation holds what Apply must know to resume a durable function: its replay logs and its signals.
// Their bytes are only in the store.
type continuation struct {
	record storedReplayLog // from which the next attempt continues
	failed storedReplayLog // of the last failed attempt
	wait   *lastWait       // nil unless the record ends in a wait
	inbox  []taskSignal    // oldest first
	// skipped counts the task's resumes that have left no state of DEFER for the next attempt.
	skipped uint32
	commits commitCount
	outages uint32 // see queue.AttemptEnd.Outages
	// markerID names the commit markers of the task, and of the tasks that resume it. It is zero before the first commit.
	markerID        queue.ID
	children        uint32 // number of child runs that it has started
	startedChildren bool   // since its last wait
	hadDurableCall  bool   // an earlier call of the task has waited or committed
}

// commitCount follows the exactly_once commits of a task. The commits between two waits form a series.
type commitCount struct {
	// series counts the earlier series. It is part of the key of each commit marker. It depends on nothing but commits, so a
	// task that was restored from a backup runs into the markers that it wrote after the backup, however often it has waited.
	series uint32
	// current is the number of commits in the current series, as last reported. It decreases if an announced commit fails.
	current uint32
	// highest is the maximum of current. An attempt that always crashes at the same commit does not raise it.
	highest uint32
}

// report stores the number of commits in the current series, and reports whether the function has come further than before.
func (c *commitCount) report(n uint32) (progress bool) {
	progress = n > c.highest
	c.current, c.highest = n, max(n, c.highest)
	return progress
}

func (c *commitCount) endSeries() { *c = commitCount{series: c.series + min(c.current, 1)} }

// lastWait is a function's last wait, with its answer. All attempts get that answer, until one of them stores the next record.
type lastWait struct {
	runs        []queue.ID
	signals     []string
	any         bool
	shielded    bool // a revoke does not end it
	restartable bool // see queue.Deferral.Restartable

	open      []queue.ID // the runs that had not ended
	signal    uint64     // number of the signal in the inbox, or 0
	cancelled bool
	refusal   *queue.Error // of a child or a signal that the function has requested before the wait
	fixed     bool         // the record was extended, so not even a revoke may change the answer
}

// storedReplayLog describes a record in the store. It is zero if there is none.
type storedReplayLog struct {
	size uint32
	// blobs has the digests, separated by spaces. Most functions name the same code, and share this memory.
	blobs unique.Handle[string]
}

func (s *storedReplayLog) digests() []string {
	if s.size == 0 {
		return nil
	}
	return strings.Fields(s.blobs.Value())
}

// count adds a record to the usage of a namespace.
func (s *storedReplayLog) count(lg *ledger, namespace string) {
	lg.blobs.Ref(namespace, s.digests())
	lg.quotas.Add(namespace, quota.Amounts{Bytes: int64(s.size)})
}

// uncount undoes count.
func (s *storedReplayLog) uncount(lg *ledger, namespace string) {
	lg.blobs.Unref(namespace, s.digests())
	lg.quotas.Add(namespace, quota.Amounts{Bytes: -int64(s.size)})
}

// replace stores another record of a task, or none if r is nil.
func (s *storedReplayLog) replace(lg *ledger, namespace string, id queue.ID, kind byte, r *queue.OpaqueRecord) {
	old, key := *s, keys.ByID(kind, id)
	*s = (storedReplayLog{})
	if r != nil {
		value := r.Append(nil)
		*s = storedReplayLog{uint32(len(value)), unique.Make(strings.Join(r.Blobs(), " "))}
		lg.entry.Put(key, value)
	} else if old.size > 0 {
		lg.entry.Delete(key)
	}
	s.count(lg, namespace) // first, so that the blobs of both keep their sizes
	old.uncount(lg, namespace)
	if kind == keys.KindRecord {
		lg.quotas.Add(namespace, quota.Amounts{Recorded: int64(min(s.size, 1)) - int64(min(old.size, 1))})
	}
}

// continuationOrNil returns nil for most tasks.
func (x *extra) continuationOrNil() *continuation {
	if x == nil {
		return nil
	}
	return x.continuation
}

func (t *task) ensureContinuation() *continuation {
	if t.extra.continuationOrNil() == nil {
		t.ensureExtra().continuation = &continuation{}
	}
	return t.extra.continuation
}

// lastWait returns the wait at which the task continues, or nil.
func (x *extra) lastWait() *lastWait {
	if f := x.continuationOrNil(); f != nil {
		return f.wait
	}
	return nil
}

// deferrals returns how often the task was deferred, without the waits of its function.
func (x *extra) deferrals() uint32 {
	return x.resumeCount() - cmp.Or(x.continuationOrNil(), &continuation{}).skipped
}

// isDurable reports whether starting the current call again would repeat finished work.
func (x *extra) isDurable() bool {
	f := x.continuationOrNil()
	if f != nil && f.wait != nil {
		return !f.wait.restartable
	}
	return f != nil && f.commits.current > 0
}

// madeProgress notes a wait or a commit. The task can no longer expire, and its losses are counted from here.
func (t *task) madeProgress() {
	t.expires = 0
	t.delivery = uint16(t.ended())
	t.extra.continuation.outages = 0
}

// minSleep is the shortest time limit of a wait, in nanoseconds.
const minSleep = int64(1e6)

// beginWait stores the record of a task that has just been deferred. The wait can be over at once.
func (ts *tasks) beginWait(t *task, o *queue.Outcome, refusal *queue.Error) {
	f, d := t.ensureContinuation(), t.extra.deferral
	f.record.replace(ts.ledger, t.spec.Namespace, t.ref().call, keys.KindRecord, o.Record)
	w := &lastWait{runs: o.Defer.Wait, signals: o.Defer.Signals, any: o.Defer.Any, shielded: o.Defer.Cancelled, restartable: o.Defer.Restartable}
	w.refusal = refusal
	f.wait = w
	f.skipped++
	f.commits.endSeries()
	f.startedChildren = false
	t.madeProgress()
	t.noteWait(o, ts.entry.Now)
	ended := len(w.runs) > 0 && len(d.wait) == 0 || w.any && slices.ContainsFunc(w.runs, func(id queue.ID) bool { return !slices.Contains(d.wait, id) })
	switch {
	case t.extra.cancelling() != nil && w.canRaise():
		ts.raiseAtWait(t.extra.cancellation)
	case ended, refusal != nil, f.chooseSignal():
		ts.resume(t)
	case o.Defer.After > 0 || len(w.runs)+len(w.signals) == 0:
		ts.setTimer(t, ts.entry.After(max(o.Defer.After, minSleep)))
	}
	ts.countBlocked(t)
}

// spareBytes, and half of the quota, must be free for the record of a failed attempt. No task needs it, and the size of its code is not known yet.
const spareBytes = 256 << 20

// updateReplayLogs applies the end of an attempt to the records of its task, except that beginWait stores the next one.
func (ts *tasks) updateReplayLogs(t *task, o *queue.Outcome) {
	if t.extra.continuationOrNil() == nil && o.Record == nil {
		return
	}
	f := t.ensureContinuation()
	if w := f.wait; o.OK && w != nil { // the function has received the answer for good
		f.consumeSignal(ts.ledger, t.ref())
		for _, id := range w.runs {
			h := ts.runTable.held[id]
			if h == nil || h.holder != t.ref().call {
				continue
			}
			awaitedAgain := o.Waits() && slices.Contains(o.Defer.Wait, id)
			if !awaitedAgain && !slices.Contains(w.open, id) {
				ts.runTable.release(h)
			}
		}
	}
	if !o.OK {
		if limit := ts.quotas.Of(t.spec.Namespace).Limits.Of(command.QuotaBytes); ts.admission.admitTasks(t.spec.Namespace, 0, max(limit/2, spareBytes)) != nil {
			o.Record = nil
		}
		f.failed.replace(ts.ledger, t.spec.Namespace, t.id, keys.KindFailedRecord, o.Record)
	}
	if o.OK && !o.Waits() {
		ts.endCall(t)
	}
}

// endCall lets the next attempt start at the first line.
func (ts *tasks) endCall(t *task) {
	f := t.extra.continuation
	f.hadDurableCall = f.hadDurableCall || t.extra.isDurable()
	f.record.replace(ts.ledger, t.spec.Namespace, t.ref().call, keys.KindRecord, nil)
	f.wait = nil
	f.outages = 0
	f.startedChildren = false
	f.commits.endSeries()
}

// dropContinuation releases what a task needs only while it is unfinished, unless its call can be resumed.
// The record of a failed attempt expires with the task.
func (ts *tasks) dropContinuation(t *task, end queue.State) {
	f, call := t.extra.continuationOrNil(), t.ref().call
	if f != nil {
		delete(ts.taskTable.resumers, call)
		ts.attachBlobs(t, f.failed.digests())
		f.failed.uncount(ts.ledger, t.spec.Namespace)
		ts.resize(t, &t.sizes().FailedLog, int(f.failed.size))
		f.failed = storedReplayLog{}
		if end == queue.Failure && ts.failedCalls.keep(t) {
			return
		}
		f.release(ts.ledger, t.spec.Namespace, call)
		t.extra.continuation = nil
	}
	ts.runTable.releaseAll(call)
}

// release deletes the record and the signals of a call.
func (f *continuation) release(lg *ledger, namespace string, call queue.ID) {
	f.record.replace(lg, namespace, call, keys.KindRecord, nil)
	for _, s := range f.inbox {
		s.drop(lg, namespace, call)
	}
}

// unfinished returns a task that a user's command names.
func (tt *taskTable) unfinished(namespace string, id queue.ID) (*task, *command.Result) {
	t := tt.byID[id]
	if t == nil || t.spec.Namespace != namespace || t.hidden() || t.flags&flagDead != 0 {
		return nil, command.Refuse(command.CodeNotFound, "no_open_task", id)
	}
	return t, nil
}

// Continuation says how the next attempt of a task continues. Its lists must not be changed.
type Continuation struct {
	Namespace string
	BegunBy   queue.ID // see queue.View
	Deferred  bool     // the store has the state of a DEFER
	Recorded  bool     // the store has a record
	// Waited reports that the record ends in a wait. The other fields are the answer.
	Waited     bool
	Runs, Open []queue.ID // Open lists those that had not ended
	Signal     string
	SignalKey  []byte // of its value
	Cancelled  bool
	Refusal    *queue.Error
}

// count adds the records and signals of a loaded task to the usage of its namespace.
func (f *continuation) count(lg *ledger, namespace string) {
	f.record.count(lg, namespace)
	f.failed.count(lg, namespace)
	lg.quotas.Add(namespace, quota.Amounts{Bytes: f.inboxSize(), Recorded: int64(min(f.record.size, 1))})
}
