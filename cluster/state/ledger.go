package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/expiring"
	"github.com/windrow-dev/windrow/cluster/state/idempotency"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/workflow"
)

// ledger is the bookkeeping that all parts share: the entry that is being applied, its effects,
// what must be written, what is due later, and what each namespace uses. It calls no other part.
type ledger struct {
	max     limits
	version uint32
	sum     uint64 // see Checksum
	seq     uint64 // last number given to a task
	jobs    uint64 // last number given to a job

	entry    entry.Entry
	effects  *Effects
	current  currentStep     // current operation of Apply, for panics
	isolated []IsolatedEntry // oldest first
	dirty    dirty

	timers  timers
	work    work
	hasWork bool // the last entry used up its budget

	catalog  *catalog.Catalog
	quotas   *quota.Table
	blobs    blobref.Table
	expiring expiring.Table
	hooks    outbox.Outboxes
	idem     idempotency.Keys
	stats    stats.Periods
}

// init empties the ledger in place, because its tables point to its entry.
func (lg *ledger) init(e entry.Entry, max limits) {
	quotas := quota.NewTable()
	*lg = ledger{
		max:      max,
		version:  OldestVersion,
		entry:    e,
		dirty:    newDirty(),
		timers:   newTimers(),
		catalog:  catalog.New(),
		quotas:   quotas,
		blobs:    blobref.New(&lg.entry, quotas),
		expiring: expiring.New(&lg.entry, quotas),
		hooks:    outbox.New(&lg.entry, lg.nextJob, func(h *outbox.Hook) { lg.work.add(hookJob{h}) }),
		idem:     idempotency.New(&lg.entry, quotas),
		stats:    stats.New(&lg.entry),
	}
}

// Effects lists what one entry has changed, for the code around the machine. It
// is the same on every server, but only the leader acts on most of it.
type Effects struct {
	entry.Notices
	Assigned     []Assigned
	Kills        []Kill
	WorkerLimits []WorkerLimit
	Opened       []queue.Fence
	Closed       []queue.Fence
	Transitions  []entry.Transition
	Repeats      []queue.Loss // the cause for each task that was queued again after a lost attempt
	Decide       bool         // a task waits for a decision
	Backfill     bool         // a backfill was created or changed
	Resumed      bool         // the pause after a restore has ended
	// Schedules lists the schedules that were created, changed or deleted.
	Schedules []workflow.ScheduleName
}

// Assigned is a new assignment, which the leader sends to the session's worker.
type Assigned struct {
	Session  queue.Fence
	Fence    queue.Fence
	ID       queue.ID
	Spec     *queue.Spec // shared and read-only
	Digest   string      // of the module
	SDK      string      // digest of its SDK, if it is a script module
	Attempt  uint32      // counts from 1
	Delivery uint32
	Retries  uint32 // attempts that ended in a retry
	// PayloadOf is the id of the task whose stored arguments are used.
	PayloadOf queue.ID
	Client    string // the id that the client chose, or empty
	// Root and Parent are described at originOf.
	Root, Parent Ancestor
	// Files is nil unless the task's run shares files.
	Files *queue.SharedFiles
	// Repeated reports that an earlier assignment of this attempt may have started.
	Repeated  bool
	Evictions queue.Evictions
}

// Kill asks a worker to drop an attempt that has not started. If Terminate is
// set, the worker also kills a running one. With Interrupt, that can clean up first.
type Kill struct {
	Session   queue.Fence
	Fence     queue.Fence
	ID        queue.ID
	Terminate bool
	Interrupt bool
}

// WorkerLimit tells a worker how many attempts it may run concurrently. 0 means
// its own setting.
type WorkerLimit struct {
	Session     queue.Fence
	Concurrency uint32
}

func (lg *ledger) recordTransition(t *task, to queue.State, err *queue.Error) {
	lg.recordTransitionAt(t, to, err, t.attempts())
}

func (lg *ledger) recordTransitionAt(t *task, to queue.State, err *queue.Error, attempt uint32) {
	mv := entry.Transition{ID: t.id, Namespace: t.spec.Namespace, Queue: t.spec.Queue, Task: t.spec.name, To: to, Attempt: attempt, InRun: t.flags&flagRun != 0}
	if t.extra != nil {
		mv.Shadow = t.extra.shadow
	}
	if err != nil {
		mv.Error, mv.Repeats = err.Type, t.spec.IsNode() && err.Reason.IsOfItem()
	}
	lg.addTransition(mv)
}

// addTransition adds a transition to the effects. It charges for the webhooks that may
// receive it.
func (lg *ledger) addTransition(mv entry.Transition) {
	lg.entry.Charge(8 * lg.hooks.Count(mv.Namespace))
	lg.effects.Transitions = append(lg.effects.Transitions, mv)
}

// attachBlobs adds blobs to those that a task references. A task keeps at most
// queue.MaxTaskBlobs: the oldest ones belong to attempts that are no longer
// stored. Those of its call always stay.
func (lg *ledger) attachBlobs(t *task, digests []string) {
	if len(digests) == 0 {
		return
	}
	x := t.ensureExtra()
	x.blobs = append(slices.Clip(x.blobs), digests...)
	lg.blobs.Ref(t.spec.Namespace, digests)
	if extra := len(x.blobs) - queue.MaxTaskBlobs; extra > 0 {
		oldest := int(min(x.callBlobs, queue.MaxCallBlobs))
		lg.blobs.Unref(t.spec.Namespace, x.blobs[oldest:][:extra])
		x.blobs = slices.Delete(x.blobs, oldest, oldest+extra)
	}
}

// holdBlobs retains the blobs of an ended task until due.
func (lg *ledger) holdBlobs(t *task, due int64) {
	if t.extra == nil || len(t.extra.blobs) == 0 {
		return
	}
	lg.blobs.Retain(t.id, t.spec.Namespace, t.extra.blobs, due)
}

// retainTaskBlobs retains the blobs of an ended task as long as its run exists.
func (lg *ledger) retainTaskBlobs(r *run, t *task) {
	if t.extra == nil || len(t.extra.blobs) == 0 {
		return
	}
	if r.due != 0 { // the run has ended, so its expiry is known
		lg.holdBlobs(t, r.due)
		return
	}
	r.holds = append(r.holds, lg.blobs.Retain(t.id, t.spec.Namespace, t.extra.blobs, blobref.Never))
}

// ownBlobs returns the number of blobs that the run's plan references by
// itself. The blobs of a workflow belong to the workflow's version instead.
func (r *run) ownBlobs() int {
	if r.plan.shared {
		return 0
	}
	return len(r.plan.blobs)
}

// retainRunBlobs retains the next part of the blobs that the run's calls reference.
// The ids of these records follow those of the run's tasks.
func (lg *ledger) retainRunBlobs(r *run) *blobref.Retention {
	some := r.plan.blobs[r.retainedBlobs:min(r.retainedBlobs+lg.max.blobsPerHold, len(r.plan.blobs))]
	place := uint32(r.retainedBlobs/lg.max.blobsPerHold) + r.progress.Graph().Tasks() + 1
	h := lg.blobs.Retain(r.id.Plus(place), r.plan.namespace, some, r.due)
	lg.blobs.Unref(r.plan.namespace, some)
	r.retainedBlobs += len(some)
	lg.entry.Spend()
	lg.entry.Charge(len(some))
	return h
}

// nextJob returns the place of a new job.
func (lg *ledger) nextJob() uint64 {
	lg.jobs++
	lg.dirty.machine = true
	return lg.jobs
}

// once executes a command that creates no tasks, unless its key is known. The
// key is only stored if the command succeeds.
func (lg *ledger) once(c command.Command, namespace string, i *command.Idempotency, do func() command.Result) command.Result {
	r, done := lg.idem.Check(namespace, i)
	if runsWithoutKey(c, &r) {
		return do()
	}
	if done {
		return r
	}
	r = do()
	if r.Code == command.OK {
		lg.idem.Remember(namespace, i, nil)
	}
	return r
}

// countsOf returns the counts of a task's series for the current minute, or nil if the task
// is not counted.
func (lg *ledger) countsOf(s *spec) *history.Counts {
	if s.IsNode() {
		return nil
	}
	return lg.stats.Counts(&s.series)
}

// countAttempt counts how long an attempt waited after its task became ready, and how long it ran.
func (lg *ledger) countAttempt(s *spec, ready int64, o *queue.Outcome) {
	if o.Started != 0 && o.Finished >= o.Started {
		lg.countsOf(s).Attempt(o.Started-ready, o.Finished-o.Started)
	}
}

// countEnd counts a task that has ended. Tasks that never ran count as nothing.
func (lg *ledger) countEnd(s *spec, state queue.State) {
	switch state { //nolint:exhaustive // see above
	case queue.Success:
		lg.countsOf(s).Count(history.Success)
	case queue.Failure:
		lg.countsOf(s).Count(history.Failure)
	case queue.Revoked:
		lg.countsOf(s).Count(history.Revoked)
	}
}

// recordFailure writes the record of a task that has failed. removed is the time at which the
// task is deleted, or 0 if that happens together with its run. It returns the size of the record.
func (lg *ledger) recordFailure(id queue.ID, s *queue.Spec, e *queue.Error, removed int64) int {
	if e == nil {
		return 0
	}
	record := failureRecord{
		Namespace: s.Namespace, Module: s.Module, Task: s.Task, FullName: s.FullName, Queue: s.Queue,
		At: lg.entry.Now, RemovedAt: removed,
		Expected:    slices.Contains(s.Expected, e.Type),
		Consequence: e.Type == queue.ErrDependency || e.Type == queue.ErrMarked,
		Error:       *e.Clip(queue.MaxFailureText),
	}
	encoded := codec.Encode(&record)
	lg.entry.Put(keys.Failure(id), encoded)
	if removed != 0 {
		lg.entry.Expire(removed, keys.FailureMark(id), 0)
	}
	return len(encoded)
}

// recordRunTransition adds a run's transition to the effects. It uses the
// closest task state; workflow.EventOf translates it.
func (lg *ledger) recordRunTransition(r *run, to queue.State, err *queue.Error) {
	mv := entry.Transition{ID: r.id, Namespace: r.namespace, Task: r.kind, To: to, Run: true, Repeats: r.kind == command.KindItems}
	if err != nil {
		mv.Error = err.Type
	}
	lg.addTransition(mv)
}

// sizeTask records the size of a new task's arguments, for the quota. Tasks of
// a run are counted with their run.
func (lg *ledger) sizeTask(t *task, payload []byte) {
	if t.flags&flagRun == 0 {
		t.size = uint32(len(payload))
	}
}

// countTask adds a task to the usage (by = 1) or removes it (by = -1).
func (lg *ledger) countTask(t *task, by int64) {
	more := quota.Amounts{Bytes: by * t.storedBytes()}
	if t.flags&flagDead == 0 {
		more.Live = by
	}
	if t.flags&flagRun == 0 {
		more.Tasks = by
	}
	lg.quotas.Add(t.spec.Namespace, more)
}

func (lg *ledger) remeasureRun(r *run, tasks, bytes, meta int64) {
	lg.quotas.Add(r.namespace, quota.Amounts{Tasks: tasks - r.tasks, Bytes: bytes - r.bytes, Meta: meta - r.countedMeta})
	r.tasks, r.bytes, r.countedMeta = tasks, bytes, meta
}

// moduleStopped reports whether a module is stopped, so that none of its tasks
// may run.
func (lg *ledger) moduleStopped(namespace, module string) bool {
	if lg.catalog.Size(command.KindModuleStop, namespace).Documents == 0 {
		return false
	}
	d := lg.catalog.Get(catalog.Key{Kind: command.KindModuleStop, Namespace: namespace, Name: module}).Newest()
	return d != nil && d.Attributes.Paused
}

func (lg *ledger) versionOf(namespace, name string, version uint32) *command.Document {
	return lg.catalog.Get(catalog.Key{Kind: command.KindWorkflow, Namespace: namespace, Name: name}).Version(version)
}

func (lg *ledger) workflowOf(l *runQueue) *command.Document {
	return lg.versionOf(l.namespace, l.workflow, 0)
}

// countBlocked updates the number of blocked tasks after a change of the task.
func (lg *ledger) countBlocked(t *task) {
	if t.extra == nil || t.extra.blocked == t.blocks() {
		return
	}
	by := int64(-1)
	t.extra.blocked = !t.extra.blocked
	if t.extra.blocked {
		by = 1
	}
	lg.quotas.Add(t.spec.Namespace, quota.Amounts{Blocked: by})
}

func (lg *ledger) alarmIsolated(run queue.ID) bool {
	return slices.ContainsFunc(lg.isolated, func(e IsolatedEntry) bool { return e.run(run) })
}

// runsWithoutKey reports whether a command is executed although its key has no room. Otherwise
// users could not pause, revoke or purge the work that has used up their keys.
func runsWithoutKey(c command.Command, answer *command.Result) bool {
	return answer.Code == command.CodeIdempotencyFull && !command.IsNewWork(c)
}
