package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/shrink"
	"github.com/windrow-dev/windrow/cluster/state/throttle"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// checkpointer writes the records that have changed since the last store checkpoint.
type checkpointer struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable
	throttles *throttle.Keys
	queues    *queues
	sessions  *sessions

	largest largest
}

// writeTasks writes the n tasks that changed first.
func (cp *checkpointer) writeTasks(n int) {
	d := &cp.dirty
	for _, t := range d.tasks[:n] {
		t.flags &^= flagDirty
		if cp.taskTable.byID[t.id] == t {
			cp.entry.Put(keys.Live(t.id), cp.liveRecord(t))
		}
	}
	d.tasks = slices.Delete(d.tasks, 0, n)
}

// writeRuns writes the n runs that changed first.
func (cp *checkpointer) writeRuns(n int) {
	d := &cp.dirty
	for _, r := range d.runs[:n] {
		r.dirty = false
		if cp.runTable.byID[r.id] != r {
			continue
		}
		cp.entry.Put(keys.ByID(keys.KindRun, r.id), r.record())
		if r.revokedDirty {
			cp.writeRevoked(r)
		}
	}
	d.runs = slices.Delete(d.runs, 0, n)
}

func (cp *checkpointer) writeChanges() {
	d := &cp.dirty
	cp.writeTasks(len(d.tasks))
	cp.writeRuns(len(d.runs))
	d.left = 0
	cp.writeFairness()
	for _, s := range sortedKeys(d.sessions, func(a, b *session) int { return a.id.Compare(b.id) }) {
		cp.entry.Put(keys.Session(s.id), s.record())
	}
	clear(d.sessions)
	for _, k := range d.deletes {
		cp.entry.Delete(k)
	}
	d.deletes = d.deletes[:0]
	for _, s := range sortedKeys(d.schedules, compareSchedules) { // after the deletes, because a new schedule may use a deleted name
		cp.entry.Put(keys.Schedule(s.name), s.record())
	}
	clear(d.schedules)
	for _, l := range sortedKeys(d.runQueues, compareRunQueues) { // likewise
		cp.entry.Put(runQueueKey(l.runQueueName), l.record())
	}
	clear(d.runQueues)
	for _, p := range sortedKeys(d.pasts, comparePasts) {
		cp.entry.Put(p.key(), p.record())
	}
	clear(d.pasts)
	cp.expiring.WriteChanges()
	cp.hooks.WriteChanges()
	cp.stats.WriteChanges()
	if d.machine {
		cp.entry.Put(keys.Prefix(keys.KindMachine), cp.machineRecord())
		d.machine = false
	}
}

// writeFairness writes queues, flows and limiters. It deletes dropped ones first,
// because a new one may use the same name.
func (cp *checkpointer) writeFairness() {
	d := &cp.dirty
	for _, l := range d.droppedLimiters {
		cp.entry.Delete(keys.Limiter(l.Name))
	}
	d.droppedLimiters = d.droppedLimiters[:0]
	for _, f := range d.droppedFlows {
		cp.entry.Delete(keys.Flow(f))
	}
	d.droppedFlows = d.droppedFlows[:0]
	for _, k := range d.droppedQueues {
		cp.entry.Delete(k)
	}
	d.droppedQueues = nil
	for _, f := range sortedKeys(d.flows, compareFlows) {
		cp.entry.Put(keys.Flow(f), codec.Encode(&fairnessRecord{Tag: f.Tag}))
	}
	for _, l := range sortedKeys(d.queues, compareReadyQueues) {
		q := cp.queues.queueList(l.Namespace.Name, l.Name)
		cp.entry.Put(keys.Queue(l.Namespace.Name, l.Name), encodeQueue(l, q))
	}
	for _, n := range sortedKeys(d.namespaces, func(a, b *match.Namespace) int { return cmp.Compare(a.Name, b.Name) }) {
		cp.entry.Put(keys.Queue(n.Name, ""), codec.Encode(&fairnessRecord{Tag: n.Tag}))
		d.machine = true
	}
	for _, l := range sortedKeys(d.limiters, func(a, b *limit.Limiter) int { return compareNames(a.Name, b.Name) }) {
		cp.entry.Put(keys.Limiter(l.Name), encodeLimiter(l))
	}
	clear(d.flows)
	clear(d.queues)
	clear(d.namespaces)
	clear(d.limiters)
}

// shrink releases memory. It is called for each checkpoint.
func (cp *checkpointer) shrink() {
	l := &cp.largest
	cp.taskTable.byID = shrink.Map(cp.taskTable.byID, &l.tasks)
	cp.taskTable.specs = shrink.Map(cp.taskTable.specs, &l.specs)
	cp.taskTable.unique = shrink.Map(cp.taskTable.unique, &l.unique)
	cp.taskTable.debounced = shrink.Map(cp.taskTable.debounced, &l.debounced)
	cp.taskTable.dead = shrink.Map(cp.taskTable.dead, &l.dead)
	cp.runTable.byID = shrink.Map(cp.runTable.byID, &l.runs)
	cp.runTable.reopened = shrink.Map(cp.runTable.reopened, &l.reopened)
	cp.taskTable.awaiting = shrink.Map(cp.taskTable.awaiting, &l.awaiting)
	cp.taskTable.deciding = shrink.Map(cp.taskTable.deciding, &l.deciding)
	cp.runTable.held, cp.runTable.heldBy = shrink.Map(cp.runTable.held, &l.held), shrink.Map(cp.runTable.heldBy, &l.heldBy)
	cp.blobs.Shrink()
	cp.idem.Shrink()
	cp.throttles.Shrink()
}

func (cp *checkpointer) machineRecord() []byte {
	return codec.Encode(&machineRecord{
		Version: cp.version, Now: cp.entry.Now, Seq: cp.seq, Jobs: cp.jobs, Virtual: cp.queues.matching.Virtual, Checksum: cp.sum,
		StopOrder: cp.sessions.stopping.order, StopNext: cp.sessions.stopping.next,
	})
}

// writeRevoked writes the run's ranges of revoked future tasks.
func (cp *checkpointer) writeRevoked(r *run) {
	var record revokedRecord
	for _, s := range r.revoked {
		record.Spans = append(record.Spans, spanRecord{s.at, s.end})
	}
	cp.entry.Put(keys.ByID(keys.KindRevoked, r.id), codec.Encode(&record))
	r.revokedDirty = false
}

func (cp *checkpointer) liveRecord(t *task) []byte {
	live := &liveTaskRecord{
		Seq: t.Seq, Retries: t.retries, Size: t.size, Flags: t.flags &^ flagDirty,
		Where: t.Where, By: t.By, From: t.From, Timer: t.timerPos >= 0, Due: t.due,
	}
	r := taskRecord{View: t.view(), Live: live}
	r.Worker = "" // view has set the worker of the current assignment, which belongs to the session
	if t.assignment != nil {
		live.Session, live.Long = t.assignment.session.id, t.Long
	}
	if x := t.extra; x != nil {
		r.Worker, live.Blobs, live.Since = x.worker, x.blobs, x.debounce.get().since
		live.Sizes = x.sizes
		live.CallBlobs = x.callBlobs
		live.Deferral = x.deferral.record()
		live.Decision = x.decision.record()
		live.TakesOver = x.takesOver
		live.Continuation = x.continuation.toRecord()
		live.Cancellation = x.cancellation.record()
		if x.stage != nil {
			live.Stage = x.stage.id
		}
	}
	return r.encode()
}
