package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// taskReader answers reads of tasks, queues and workers. It is safe for concurrent use.
type taskReader struct {
	*ledger
	taskTable   *taskTable
	failedCalls *failedCalls
	mu          *sync.RWMutex
	queues      *queues
	admission   *admission
	sessions    *sessions
}

// Task returns an unfinished or dead-lettered task. Finished tasks are in the
// store.
func (rd *taskReader) Task(id queue.ID) (queue.View, bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	t := rd.taskTable.byID[id]
	if t == nil || t.hidden() {
		return queue.View{}, false
	}
	v := t.view()
	v.WaitsFor = rd.waitsFor(t)
	v.UnreadSignals = t.extra.continuationOrNil().unreadSignals()
	if t.state == queue.Deferred && t.timerPos >= 0 {
		v.WaitsUntil = t.due
	}
	return v, true
}

// hidden reports whether a task belongs to a batch that is not accepted yet.
func (t *task) hidden() bool {
	return t.flags&flagStaged != 0 && !t.extra.stage.accepted
}

// HasStage reports whether a batch with this id is incomplete, or is being started or dropped.
func (rd *taskReader) HasStage(id queue.ID) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	return rd.taskTable.stages[id] != nil
}

// Alive reports whether the machine has the task and it is not dead-lettered.
func (rd *taskReader) Alive(id queue.ID) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	t := rd.taskTable.byID[id]
	return t != nil && t.flags&flagDead == 0
}

func (rd *taskReader) waitsFor(t *task) string {
	switch {
	case t.assignment != nil || t.flags&flagDead != 0:
		return ""
	case rd.taskTable.awaitingCleanup(t.id) != nil:
		return "cancelled children"
	case t.held():
		return rd.heldFor(t.spec.Namespace, t.extra)
	case t.state == queue.Deferred && t.extra.lastWait() != nil && len(t.extra.lastWait().signals) > 0:
		return "signal " + strings.Join(t.extra.lastWait().signals, ", ")
	case t.state == queue.Deferred && t.extra.deferral.decide && !t.extra.deferral.replace:
		return queue.WaitsForVersion
	case t.state == queue.Deferred && (len(t.extra.deferral.wait) > 0 || t.extra.deferral.decide):
		return "runs"
	case t.Where == match.Out:
		return queue.WaitsForTime
	case t.Where == match.Held:
		return queue.WaitsForResume
	case t.Where == match.Parked && t.By == limit.Key:
		return queue.WaitsForKey + " " + t.extra.key
	case t.Where == match.Parked && t.By == limit.Pool:
		return queue.WaitsForPool + " " + t.spec.Pool
	case t.Where == match.Parked:
		return parkedReason(t.By)
	}
	return rd.closedBy(t.ReadyQueue)
}

// heldFor returns what a workflow's node waits for after the leader's decision.
func (rd *taskReader) heldFor(namespace string, x *extra) string {
	switch {
	case x.decision.past:
		return "the run before"
	case x.deferral.decide:
		return queue.WaitsForDecision
	case x.decision.quota != (quotaShare{}):
		return "quota " + rd.admission.missingQuota(namespace, x.decision.quota).String()
	case x.decision.signal != "":
		return "signal " + x.decision.signal
	case x.decision.open:
		return "answer"
	case len(x.deferral.wait) > 0:
		return "runs"
	case x.decision.evaluatedAttempts > 0:
		return "sensor"
	}
	return "time"
}

// Queues returns the queues of a namespace, ordered by name.
func (rd *taskReader) Queues(namespace string) []queue.QueueView {
	return rd.queueViews(func(n queueName) bool { return n.namespace == namespace })
}

// AllQueues returns the queues of all namespaces, ordered by namespace and
// name.
func (rd *taskReader) AllQueues() []queue.QueueView {
	return rd.queueViews(func(queueName) bool { return true })
}

// queueViews reads the queues in parts.
func (rd *taskReader) queueViews(wanted func(queueName) bool) []queue.QueueView {
	return readInParts(rd.mu, func() map[queueName]*taskList { return rd.taskTable.queues }, func(n queueName, _ *taskList) bool { return wanted(n) },
		queueName.compare, rd.queueView)
}

// Queue returns one queue, and false if nothing has used it yet.
func (rd *taskReader) Queue(namespace, name string) (queue.QueueView, bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	l := rd.taskTable.queues[queueName{namespace, name}]
	if l == nil {
		return queue.QueueView{}, false
	}
	return rd.queueView(l), true
}

func (rd *taskReader) queueView(l *taskList) queue.QueueView {
	v := queue.QueueView{
		Namespace: l.namespace, Name: l.name, DeadTTL: rd.queues.deadTTL(l),
		Pending: l.pending, Scheduled: l.scheduled, Running: l.running, Dead: l.dead,
	}
	if d := rd.catalog.Get(catalog.Key{Kind: command.KindQueue, Namespace: l.namespace, Name: l.name}).Newest(); d != nil {
		v.Paused, v.Rate = d.Attributes.Paused, queue.Rate{N: d.Attributes.RateN, Per: d.Attributes.RatePer}
	}
	v.OldestReadyAt = rd.oldestReady(l)
	return v
}

// Dead returns the dead letters of a queue, newest first. With a before that is
// not zero, it returns only tasks older than before.
func (rd *taskReader) Dead(namespace, name string, before queue.ID, limit int) []queue.View {
	ids := rd.keysOfDead(namespace, name, before)
	slices.SortFunc(ids, func(a, b queue.ID) int { return b.Compare(a) })
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var out []queue.View
	for _, id := range ids[:min(limit, len(ids))] {
		if t := rd.taskTable.dead[id]; t != nil {
			out = append(out, t.view())
		}
	}
	return out
}

func (rd *taskReader) keysOfDead(namespace, name string, before queue.ID) (ids []queue.ID) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	if l := rd.taskTable.queues[queueName{namespace, name}]; l == nil || l.dead == 0 {
		return nil
	}
	for id, t := range rd.taskTable.dead { // order: the caller sorts
		if (before.IsZero() || id.Compare(before) < 0) && t.spec.Namespace == namespace && t.spec.Queue == name {
			ids = append(ids, id)
		}
	}
	return ids
}

// Workers returns the open sessions, ordered by id.
func (rd *taskReader) Workers() []queue.WorkerView {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var out []queue.WorkerView
	for _, s := range rd.sessions.inOrder() {
		if s.ending == nil {
			out = append(out, queue.WorkerView{Session: s.id, Worker: s.worker, Incarnation: s.incarnation, Queues: s.queues, Namespaces: s.Namespaces,
				Labels: s.labels, Running: s.Running, Prefetch: s.Prefetch, Outstanding: s.Outstanding, Silent: s.Silent, OpenedAt: s.opened,
				LockID: s.lockID, Timeout: s.timeout,
				RequestedSlots: s.running, Limit: rd.sessions.workerSettings(s.worker).Concurrency, Drained: rd.sessions.workerSettings(s.worker).Paused})
		}
	}
	return out
}

// Movable returns those assignments of the session from for which the sessions in to have room now. See command.HandBack.
func (rd *taskReader) Movable(from queue.Fence, assignments []queue.AssignmentRef, to []queue.Fence) []queue.AssignmentRef {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var movable []queue.AssignmentRef
	planned := map[*session]int64{}
	for _, a := range assignments {
		t := rd.taskTable.byID[a.ID]
		if t == nil || t.assignment == nil || t.assignment.fence != a.Fence || t.assignment.session.id != from {
			continue
		}
		if s := rd.sessions.withMostRoom(t, t.assignment.session, to, planned); s != nil {
			planned[s]++
			movable = append(movable, a)
		}
	}
	return movable
}

// Outstanding returns a session's assignments in the order of assignment, and
// the kills that were requested for them.
func (rd *taskReader) Outstanding(id queue.Fence) ([]Assigned, []Kill) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	s := rd.sessions.byID[id]
	if s == nil || s.ending != nil {
		return nil, nil
	}
	var out []Assigned
	var kills []Kill
	for t := s.head; t != nil; t = t.assignment.next {
		out = append(out, rd.sessions.assigned(t))
		if c := t.extra.cancelling(); c != nil || t.flags&flagTerminate != 0 {
			kills = append(kills, Kill{Session: id, Fence: t.assignment.fence, ID: t.id, Terminate: t.flags&flagTerminate != 0, Interrupt: c.interruptsNow()})
		}
	}
	return out, kills
}

// Pools returns the pools of a namespace with their usage.
func (rd *taskReader) Pools(namespace string) []queue.PoolView {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var out []queue.PoolView
	for _, d := range rd.catalog.List(command.KindPool, namespace, "", 1<<30) {
		v := queue.PoolView{Namespace: namespace, Name: d.Name, Slots: d.Attributes.PoolSlots}
		if l := rd.queues.limits.Get(limit.Name{Kind: limit.Pool, Namespace: namespace, Name: d.Name}); l != nil {
			v.Used, v.Waiting = l.Used, rd.queues.matching.Waiting(l)
		}
		out = append(out, v)
	}
	return out
}

func copies(docs []*command.Document) []command.Document {
	out := make([]command.Document, len(docs))
	for i, d := range docs {
		out[i] = *d
	}
	return out
}

func (ss *sessions) inOrder() []*session {
	return slices.SortedFunc(maps.Values(ss.byID), func(a, b *session) int { return a.id.Compare(b.id) })
}

func (tt *taskTable) queueNames() []queueName {
	return slices.SortedFunc(maps.Keys(tt.queues), queueName.compare)
}

// Unwritten returns the tasks that have changed since the last checkpoint. Their
// records in the sink are outdated.
func (rd *taskReader) Unwritten() []queue.View {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	out := make([]queue.View, 0, len(rd.dirty.tasks))
	for _, t := range rd.dirty.tasks {
		if rd.taskTable.byID[t.id] == t && !t.hidden() {
			v := t.view()
			v.WaitsFor = rd.waitsFor(t)
			out = append(out, v)
		}
	}
	return out
}

// AssignedTasks returns the tasks of a namespace that are assigned to workers.
func (rd *taskReader) AssignedTasks(namespace string) (out []queue.View) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	for _, s := range rd.sessions.byID { // order: the reader sorts
		for t := s.head; t != nil; t = t.assignment.next {
			if t.spec.Namespace == namespace {
				out = append(out, t.view())
			}
		}
	}
	return out
}

// TasksIfFew returns the unfinished and dead-lettered tasks of a queue, or of the whole namespace if name is empty,
// unless there are more than atMost. A list then needs no records of such tasks from the store.
func (rd *taskReader) TasksIfFew(namespace, name string, atMost int) ([]queue.View, bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var tasks []*task
	for n, l := range rd.taskTable.queues { // order: the reader sorts
		if n.namespace != namespace || (name != "" && n.name != name) {
			continue
		}
		for t := l.head; t != nil; t = t.next {
			if len(tasks) == atMost {
				return nil, false
			}
			tasks = append(tasks, t)
		}
	}
	out := make([]queue.View, 0, len(tasks))
	for _, t := range tasks {
		if !t.hidden() {
			v := t.view()
			v.WaitsFor = rd.waitsFor(t)
			out = append(out, v)
		}
	}
	return out, true
}

// viewsAtOnce is the number of objects that are read under one lock. Apply has to
// wait for readers.
const viewsAtOnce = 100

// readInParts returns the views of the selected objects in a map of the machine, in the
// order of their keys. Entries may be applied between two parts, so it can miss objects that
// are new or just deleted. The machine is locked while it calls the functions, so they must not
// block.
func readInParts[K comparable, V, View any](
	mu *sync.RWMutex, all func() map[K]V, wanted func(K, V) bool, compare func(a, b K) int, view func(V) View,
) (out []View) {
	mu.RLock()
	keys := make([]K, 0, len(all()))
	for k, v := range all() { // order: sorted below
		if wanted(k, v) {
			keys = append(keys, k)
		}
	}
	mu.RUnlock()
	slices.SortFunc(keys, compare)
	for part := range slices.Chunk(keys, viewsAtOnce) {
		mu.RLock()
		for _, k := range part {
			if v, ok := all()[k]; ok {
				out = append(out, view(v))
			}
		}
		mu.RUnlock()
	}
	return out
}

// Waits returns what the tasks of a namespace wait for, the largest group first. It counts
// them by queue and by limiter, and does not visit single tasks.
func (rd *taskReader) Waits(namespace string) []queue.WaitView {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	var out []queue.WaitView
	rd.queues.matching.EachParked(func(l *limit.Limiter, first *match.Item, count int) {
		if l.Namespace == namespace {
			out = append(out, parkedView(l, first, count))
		}
	})
	for n, l := range rd.taskTable.queues { // order: sorted below
		if n.namespace != namespace {
			continue
		}
		if l.scheduled > l.deferred {
			out = append(out, queue.WaitView{Reason: queue.WaitsForTime, Queue: n.name, Count: l.scheduled - l.deferred})
		}
		ready := rd.queues.matching.Find(n.namespace, n.name)
		if ready == nil {
			continue
		}
		if waiting := l.pending - ready.Parked(); waiting > 0 {
			v := queue.WaitView{Reason: rd.closedBy(ready), Queue: n.name, Count: waiting, Since: rd.oldestReady(l)}
			if v.Reason == queue.WaitsForRate {
				v.Name, v.Rate = n.name, ready.Rate().Rate
			}
			out = append(out, v)
		}
	}
	slices.SortFunc(out, func(a, b queue.WaitView) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Queue, b.Queue), cmp.Compare(a.Name, b.Name))
	})
	return out
}

// parkedReason returns the reason for tasks that wait for a limiter.
func parkedReason(k limit.Kind) string {
	switch k { //nolint:exhaustive // tasks wait for no others
	case limit.Key:
		return queue.WaitsForKey
	case limit.Pool:
		return queue.WaitsForPool
	case limit.Run:
		return queue.WaitsForRun
	case limit.Module:
		return queue.WaitsForModule
	}
	return queue.WaitsForRate
}

func parkedView(l *limit.Limiter, first *match.Item, count int) queue.WaitView {
	v := queue.WaitView{Reason: parkedReason(l.Kind), Name: l.Name.Name, Count: count, Rate: l.Rate}
	if first != nil {
		v.Since = taskOf(first).ready
		if l.Kind != limit.Pool && l.Kind != limit.Key { // these are shared by queues
			v.Queue = first.ReadyQueue.Name
		}
	}
	return v
}

// closedBy returns the reason why the ready tasks of a queue do not start.
func (rd *taskReader) closedBy(l *match.ReadyQueue) string {
	switch {
	case rd.clusterPaused():
		return queue.WaitsForCluster
	case rd.quotas.Of(l.Namespace.Name).Stopped:
		return queue.WaitsForNamespace
	case l.Paused:
		return queue.WaitsForQueue
	case !l.Served():
		return queue.WaitsForWorker
	case l.RateLimited() && l.RateNext() > rd.entry.Now:
		return queue.WaitsForRate
	}
	return queue.WaitsForSlot
}

// oldestReady returns when the task that has waited longest in a queue was ready, or 0. It
// looks at the tasks that were accepted first, and then at the one that runs next.
func (rd *taskReader) oldestReady(l *taskList) int64 {
	seen := 0
	for t := l.first; t != nil && seen < 1000; t = t.next {
		if t.assignment == nil && t.Where != match.Out {
			return t.ready
		}
		seen++
	}
	if ready := rd.queues.matching.Find(l.namespace, l.name); ready != nil && ready.Next() != nil {
		return taskOf(ready.Next()).ready
	}
	return 0
}

// Approvals returns the tasks of nodes that wait for an answer, the oldest first, at most count.
func (rd *taskReader) Approvals(namespace string, count int) []queue.ApprovalView {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	out := rd.taskTable.approvalsOf(namespace)
	return out[:min(len(out), count)]
}

func (tt *taskTable) approvalsOf(namespace string) (out []queue.ApprovalView) {
	for id, t := range tt.approvals { // order: sorted below
		if t.spec.Namespace != namespace {
			continue
		}
		v := queue.ApprovalView{Task: id, Since: t.created}
		if t.timerPos >= 0 {
			v.Until = t.due
		}
		out = append(out, v)
	}
	slices.SortFunc(out, func(a, b queue.ApprovalView) int { return a.Task.Compare(b.Task) })
	return out
}

// DeadOfRun returns the dead letters of a run, in no particular order.
func (rd *taskReader) DeadOfRun(run queue.ID) (ids []queue.ID) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	for id, t := range rd.taskTable.dead { // order: it does not matter
		if t.flags&flagRun != 0 && id.Run() == run {
			ids = append(ids, id)
		}
	}
	return ids
}

// Deciding returns the tasks that wait for a decision of the leader, ordered by
// id.
func (rd *taskReader) Deciding() []queue.View {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	if rd.clusterPaused() {
		return nil
	}
	var out []queue.View
	for _, t := range rd.taskTable.deciding { // order: sorted below
		if rd.quotas.Of(t.spec.Namespace).Stopped {
			continue // so that operators can stop decisions that harm the leader
		}
		v := t.view()
		v.WaitsFor = rd.waitsFor(t)
		out = append(out, v)
	}
	slices.SortFunc(out, func(a, b queue.View) int { return a.ID.Compare(b.ID) })
	return out
}

// Continuation returns the zero value for a task that starts at its first line, or has finished.
func (rd *taskReader) Continuation(id queue.ID) (c Continuation) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	t := rd.taskTable.byID[id]
	if t == nil {
		return c
	}
	f := cmp.Or(t.extra.continuationOrNil(), &continuation{})
	c = Continuation{Namespace: t.spec.Namespace, Deferred: t.extra.deferrals() > 0, Recorded: f.record.size > 0}
	if t.extra != nil {
		c.BegunBy = t.extra.begunBy
	}
	if w := f.wait; w != nil {
		c.Waited = true
		c.Runs = w.runs
		c.Open = w.open
		c.Cancelled = w.cancelled
		c.Refusal = w.refusal
		if i := slices.IndexFunc(f.inbox, func(s taskSignal) bool { return s.number == w.signal }); i >= 0 {
			c.Signal, c.SignalKey = f.inbox[i].name, keys.Signal(t.ref().call, w.signal)
		}
	}
	return c
}

// HasTaskCheckpoint reports whether a task has a checkpoint, and whether fence
// belongs to its current attempt. Both are false for any other attempt.
func (rd *taskReader) HasTaskCheckpoint(id queue.ID, fence queue.Fence) (keeps, present bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	t := rd.taskTable.byID[id]
	if t == nil || t.assignment == nil || t.assignment.fence != fence {
		return false, false
	}
	return t.flags&flagTaskCheckpoint != 0, true
}

// LacksQuota reports whether a node has to wait for quota before it can start runs
// with this many tasks and this size.
func (rd *taskReader) LacksQuota(id queue.ID, tasks, bytes int64) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	t := rd.taskTable.byID[id]
	return t != nil && rd.admission.admitNodeRuns(t, quotaShare{tasks, bytes}) != nil
}

// HasWaited reports whether the store has the record of a wait of an unfinished task, or of a failed one that can be resumed.
func (rd *taskReader) HasWaited(id queue.ID) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	if c := rd.failedCalls.byOwner[id]; c != nil {
		return c.continuation.wait != nil
	}
	t := rd.taskTable.byID[id]
	return t != nil && t.extra.lastWait() != nil
}
