package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// queues links tasks to their queues and to the limits that they must claim. It keeps the
// indexes and reference counts right, and never changes the state of a task.
type queues struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable

	matching *match.Index
	limits   *limit.Table
}

type queueName struct{ namespace, name string }

// taskList holds the unfinished tasks of a queue in the order of acceptance,
// with their counts.
type taskList struct {
	queueName
	head, tail                        *task
	first                             *task // the first that is no dead letter
	pending, scheduled, running, dead int
	deferred                          int // scheduled tasks that wait for something other than a time
	purge                             purge
	idleAt                            int64 // since when nothing references the queue; 0 if something does
	pos                               int32 // in the heap of idle queues
}

func (qs *queues) queueList(namespace, name string) *taskList {
	n := queueName{namespace, name}
	l := qs.taskTable.queues[n]
	if l == nil {
		l = &taskList{queueName: n}
		l.purge.list = l
		qs.taskTable.queues[n] = l
		qs.ReadyQueueChanged(qs.matching.ReadyQueue(namespace, name)) // store it, so that a restart keeps the queue
	}
	return l
}

// append adds a task. Its Seq must be the highest so far.
func (l *taskList) append(t *task) {
	t.prev, t.next = l.tail, nil
	if l.tail == nil {
		l.head = t
	} else {
		l.tail.next = t
	}
	l.tail = t
	if l.first == nil {
		l.first = t
	}
	l.skipDead()
	l.count(t, 1)
}

// skipDead moves first behind dead letters. A task never stops being one.
func (l *taskList) skipDead() {
	for l.first != nil && l.first.flags&flagDead != 0 {
		l.first = l.first.next
	}
}

func (l *taskList) remove(t *task) {
	l.count(t, -1)
	if l.purge.next == t {
		l.purge.next = t.next
	}
	if l.first == t {
		l.first = t.next
		l.skipDead()
	}
	if t.prev == nil {
		l.head = t.next
	} else {
		t.prev.next = t.next
	}
	if t.next == nil {
		l.tail = t.prev
	} else {
		t.next.prev = t.prev
	}
	t.prev, t.next = nil, nil
}

// count adds n to the counter for the task's current state.
func (l *taskList) count(t *task, n int) {
	switch {
	case t.flags&flagStaged != 0:
	case t.flags&flagDead != 0:
		l.dead += n
	case t.assignment != nil:
		l.running += n
	case t.flags&flagScheduled != 0:
		l.scheduled += n
		if t.state == queue.Deferred {
			l.deferred += n
		}
	default:
		l.pending += n
	}
}

// move updates the counters around a change of the task's state.
func (l *taskList) move(t *task, change func()) {
	l.count(t, -1)
	change()
	l.count(t, 1)
}

func (t *task) setDeferred() {
	t.list.move(t, func() { t.state, t.flags = queue.Deferred, t.flags|flagScheduled })
}
func (t *task) setPending() {
	t.list.move(t, func() { t.state, t.flags = queue.Pending, t.flags&^flagScheduled })
}

const (
	// maxQueues is the limit of queues in a namespace, maxAllQueues in the
	// cluster.
	maxQueues    = 10_000
	maxAllQueues = 100_000
	// idleTTL is the time in nanoseconds for which a queue without tasks and
	// settings is stored. During this time its counts stay visible, and it need
	// not be created again for each task.
	idleTTL = int64(3600e9)
)

func newIdle() heap.Heap[*taskList] {
	return heap.New(func(a, b *taskList) bool {
		if a.idleAt != b.idleAt {
			return a.idleAt < b.idleAt
		}
		return a.queueName.compare(b.queueName) < 0
	}, func(l *taskList) *int32 { return &l.pos })
}

func (n queueName) compare(o queueName) int {
	return cmp.Or(cmp.Compare(n.namespace, o.namespace), cmp.Compare(n.name, o.name))
}

// markQueueIdle notes the time since when a queue has neither tasks nor
// settings.
func (qs *queues) markQueueIdle(l *taskList) {
	settings := catalog.Key{Kind: command.KindQueue, Namespace: l.namespace, Name: l.name}
	if l.head != nil || l.idleAt != 0 || qs.catalog.Get(settings).Newest() != nil {
		return
	}
	l.idleAt = max(qs.entry.Now, 1)
	qs.taskTable.idle.Push(l)
	qs.ReadyQueueChanged(qs.matching.ReadyQueue(l.namespace, l.name))
}

// markQueueUsed reverses markQueueIdle.
func (qs *queues) markQueueUsed(l *taskList) {
	if l.idleAt != 0 {
		qs.taskTable.idle.Remove(l)
		l.idleAt = 0
		qs.ReadyQueueChanged(qs.matching.ReadyQueue(l.namespace, l.name))
	}
}

// dropIdle deletes, within the budget, queues that have been idle for idleTTL.
// They set no timer, so this can happen late.
func (qs *queues) dropIdle() {
	for qs.entry.Budget > 0 && qs.taskTable.idle.Len() > 0 && entry.AddTime(qs.taskTable.idle.Top().idleAt, idleTTL) <= qs.entry.Now {
		l := qs.taskTable.idle.Top()
		qs.entry.Spend()
		qs.taskTable.idle.Remove(l)
		l.idleAt = 0
		if l.purge.to != 0 { // a purge is not finished
			qs.markQueueIdle(l)
			continue
		}
		q := qs.matching.ReadyQueue(l.namespace, l.name)
		if r := qs.timers.rates.of[q.Rate()]; r != nil {
			qs.timers.rates.remove(r)
		}
		qs.matching.Drop(q)
		delete(qs.taskTable.queues, l.queueName)
	}
}

// loadIdle restores the heap of idle queues.
func (tt *taskTable) loadIdle() {
	for _, n := range tt.queueNames() {
		if l := tt.queues[n]; l.idleAt != 0 {
			tt.idle.Push(l)
		}
	}
}

func (qs *queues) internSpec(s *queue.Spec, doc *command.Document) *spec {
	return qs.specOf(string(codec.Encode(s)), s, doc)
}

// encodeSpecs encodes the specs of a command for specOf, once for all its calls.
func encodeSpecs(specs []queue.Spec) []string {
	encoded := make([]string, len(specs))
	for i := range specs {
		encoded[i] = string(codec.Encode(&specs[i]))
	}
	return encoded
}

// specOf works like internSpec for a spec whose encoding is known.
func (qs *queues) specOf(enc string, s *queue.Spec, doc *command.Document) *spec {
	if known := qs.taskTable.specs[enc]; known != nil {
		return known
	}
	made := &spec{Spec: *s, key: enc, name: s.Name(), module: doc}
	made.series.Name = history.Name{Namespace: s.Namespace, Task: made.name, Queue: s.Queue}
	task := s.Module + "." + s.Task // also if the task has a full name, because the limits are deleted with the module
	made.readyQueue = qs.matching.ReadyQueue(s.Namespace, s.Queue)
	made.flow = made.readyQueue.Flow("")
	made.claim = &limit.Claim{PoolSlots: s.PoolSlots, Module: qs.moduleLimiter(s.Namespace, s.Module)}
	if s.Pool != "" {
		made.claim.Pool = qs.limits.Need(limit.Name{Kind: limit.Pool, Namespace: s.Namespace, Name: s.Pool})
	}
	if s.Rate.N > 0 {
		made.claim.Rate = qs.limits.Need(limit.Name{Kind: limit.Rate, Namespace: s.Namespace, Name: task})
	}
	made.speedHint = qs.limits.Need(speedHintName(s.Namespace, task))
	made.claim.Module.Refs++
	qs.taskTable.specs[enc] = made
	return made
}

func (qs *queues) holdSpec(s *spec) {
	s.refs++
	if s.claim.Pool != nil {
		s.claim.Pool.Refs++
	}
	if s.module != nil {
		s.module.Live++
	}
}

func (qs *queues) releaseSpec(s *spec) {
	s.refs--
	if s.claim.Pool != nil {
		s.claim.Pool.Refs--
	}
	if s.module != nil {
		s.module.Live--
	}
	if s.refs == 0 {
		l := s.claim.Module
		l.Refs--
		if l.Refs == 0 {
			qs.limits.Forget(l.Name)
		}
		delete(qs.taskTable.specs, s.key)
	}
}

// claimOf returns the limits that a task must claim before it runs. Tasks share
// the claim of their spec, unless they have a concurrency key or their run has
// a limit.
func (qs *queues) claimOf(t *task) *limit.Claim {
	run := qs.runLimit(t)
	if (t.extra == nil || t.extra.key == "") && run == nil {
		return t.spec.claim
	}
	c := &limit.Claim{PoolSlots: t.spec.PoolSlots, Run: run}
	if t.extra != nil && t.extra.key != "" {
		c.Key = qs.limits.Need(limit.Name{Kind: limit.Key, Namespace: t.spec.Namespace, Name: t.extra.key})
	}
	c.Pool, c.Rate, c.Module = t.spec.claim.Pool, t.spec.claim.Rate, t.spec.claim.Module
	return c
}

// runLimit returns the limiter for concurrent tasks of a workflow run, or nil.
func (qs *queues) runLimit(t *task) *limit.Limiter {
	r := qs.runTable.runOf(t.ref())
	if r == nil || r.workflow == nil || r.workflow.doc.Workflow.MaxTasks == 0 || t.spec.IsNode() || t.flags&flagDead != 0 || r.outdated(t.id) {
		return nil
	}
	l := qs.limits.Need(limit.Name{Kind: limit.Run, Namespace: r.namespace, Name: r.id.String()})
	if l.Limit != r.workflow.doc.Workflow.MaxTasks {
		l.Limit = r.workflow.doc.Workflow.MaxTasks
		qs.LimiterChanged(l)
	}
	return l
}

func (qs *queues) flowOf(t *task) *match.Flow {
	if t.extra == nil || t.extra.fairness == "" {
		return t.spec.flow
	}
	return t.spec.readyQueue.Flow(t.extra.fairness)
}

// linkTask adds a new or loaded task to all indexes and counters.
func (qs *queues) linkTask(t *task) {
	qs.taskTable.byID[t.id] = t
	qs.holdSpec(t.spec)
	t.list = qs.queueList(t.spec.Namespace, t.spec.Queue)
	qs.markQueueUsed(t.list)
	t.list.append(t)
	t.ReadyQueue, t.LongTimeout, t.Pace = t.spec.readyQueue, t.spec.Timeout >= match.Long, t.spec.speedHint
	qs.countTask(t, 1)
	if t.extra != nil {
		dropped := t.extra.stage != nil && t.extra.stage.dropped
		if t.extra.unique != "" && t.flags&flagDead == 0 && !dropped {
			qs.taskTable.unique[keyName(t.spec.Namespace, t.extra.unique)] = t
		}
		if t.extra.debounce.get().key != "" {
			qs.taskTable.debounced[keyName(t.spec.Namespace, t.extra.debounce.get().key)] = t
		}
		qs.blobs.Ref(t.spec.Namespace, t.extra.blobs)
	}
	t.Claim = qs.claimOf(t)
	if t.Claim != nil {
		for _, l := range []*limit.Limiter{t.Claim.Key, t.Claim.Run} {
			if l != nil {
				l.Refs++
			}
		}
	}
	qs.matching.Hold(qs.flowOf(t))
}

// unlinkTask undoes linkTask.
func (qs *queues) unlinkTask(t *task) {
	delete(qs.taskTable.byID, t.id)
	delete(qs.taskTable.dead, t.id)
	qs.releaseQuota(t)
	if t.extra != nil && t.extra.blocked {
		qs.quotas.Add(t.spec.Namespace, quota.Amounts{Blocked: -1})
	}
	qs.countTask(t, -1)
	t.list.remove(t)
	qs.taskTable.forgetUnique(t)
	qs.taskTable.forgetDebounce(t)
	qs.taskTable.forgetAwait(t)
	qs.runTable.forgetHeldBack(t)
	qs.unlisten(t)
	delete(qs.taskTable.deciding, t.id)
	if t.extra != nil {
		qs.blobs.Unref(t.spec.Namespace, t.extra.blobs)
	}
	if t.Claim != nil {
		qs.unclaim(t.Claim.Key)
		qs.unclaim(t.Claim.Run)
	}
	qs.matching.Release(qs.flowOf(t))
	qs.releaseSpec(t.spec)
	qs.markQueueIdle(t.list)
}

// unclaim removes a limiter once no task references it.
func (qs *queues) unclaim(l *limit.Limiter) {
	if l == nil {
		return
	}
	l.Refs--
	if l.Refs == 0 {
		qs.limits.Forget(l.Name)
		qs.dirty.dropLimiter(l)
	}
}

// leaveRun releases a task's place in its run's task limit. It is called for
// dead letters and for tasks that were cleared while they were assigned.
func (qs *queues) leaveRun(t *task) {
	if t.Claim == nil || t.Claim.Run == nil {
		return
	}
	l := t.Claim.Run
	if t.assignment != nil {
		l.Used--
		qs.matching.Wake(l)
	}
	qs.unclaim(l)
	t.Claim = qs.claimOf(t)
}

// listen adds a node that waits for an answer or a signal to the indexes.
func (qs *queues) listen(t *task) {
	if d := t.extra.decision; d != nil && d.waitsForPerson() {
		qs.taskTable.approvals[t.id] = t
	}
	if r := qs.runTable.runOf(t.ref()); r != nil && r.workflow != nil && t.extra.listens() {
		if r.workflow.listeners == nil {
			r.workflow.listeners = map[string][]*task{}
		}
		name := t.extra.decision.signal
		r.workflow.listeners[name] = append(r.workflow.listeners[name], t)
	}
}

// unlisten undoes listen.
func (qs *queues) unlisten(t *task) {
	delete(qs.taskTable.approvals, t.id)
	if r := qs.runTable.runOf(t.ref()); r != nil && r.workflow != nil && t.extra.listens() {
		name := t.extra.decision.signal
		list := slices.DeleteFunc(r.workflow.listeners[name], func(o *task) bool { return o == t })
		r.workflow.listeners[name] = list
		if len(list) == 0 {
			delete(r.workflow.listeners, name)
		}
	}
}

// releaseQuota gives up the quota that a node waits for or has reserved.
func (qs *queues) releaseQuota(t *task) {
	if t.extra == nil || t.extra.decision == nil || t.extra.decision.quota == (quotaShare{}) {
		return
	}
	if reserved := t.reservedQuota(); reserved != (quotaShare{}) {
		qs.reserve(t.spec.Namespace, quotaShare{}.minus(reserved))
	} else {
		qs.taskTable.removeQuotaWaiter(t)
	}
	t.extra.decision.quota = quotaShare{}
}

func (qs *queues) reserve(namespace string, more quotaShare) {
	qs.quotas.Add(namespace, quota.Amounts{ReservedTasks: more.tasks, ReservedBytes: more.bytes})
}

func (qs *queues) deadTTL(l *taskList) int64 {
	d := qs.catalog.Get(catalog.Key{Kind: command.KindQueue, Namespace: l.namespace, Name: l.name}).Newest()
	if d == nil || d.Attributes.DeadTTL == 0 {
		return queue.DefaultDeadTTL
	}
	return d.Attributes.DeadTTL
}
