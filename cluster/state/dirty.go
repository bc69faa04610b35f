package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// dirty records what the next call of WriteChanges must write. A record that
// changes ten times in between is written once.
type dirty struct {
	machine         bool
	tasks           []*task
	runs            []*run
	left            int // tasks and runs that the last call of WriteSomeChanges left; 0 if it was the last part
	sessions        map[*session]bool
	runQueues       map[*runQueue]bool
	pasts           map[*pastRunStates]bool
	schedules       map[*schedule]bool
	hooks           map[*hook]bool
	queues          map[*match.ReadyQueue]bool
	flows           map[*match.Flow]bool
	namespaces      map[*match.Namespace]bool
	limiters        map[*limit.Limiter]bool
	deletes         [][]byte
	droppedFlows    []*match.Flow
	droppedLimiters []*limit.Limiter
	droppedQueues   [][]byte // keys of queues and namespaces
}

func newDirty() dirty {
	return dirty{
		sessions: map[*session]bool{}, runQueues: map[*runQueue]bool{}, pasts: map[*pastRunStates]bool{}, schedules: map[*schedule]bool{}, hooks: map[*hook]bool{}, queues: map[*match.ReadyQueue]bool{}, flows: map[*match.Flow]bool{},
		namespaces: map[*match.Namespace]bool{}, limiters: map[*limit.Limiter]bool{},
	}
}

func (d *dirty) task(t *task) {
	if t.flags&flagDirty == 0 {
		t.flags |= flagDirty
		d.tasks = append(d.tasks, t)
	}
}

func (d *dirty) run(r *run) {
	if !r.dirty {
		r.dirty = true
		d.runs = append(d.runs, r)
	}
}

func (d *dirty) dropLimiter(l *limit.Limiter) {
	delete(d.limiters, l)
	d.droppedLimiters = append(d.droppedLimiters, l)
}

// ItemChanged implements match.Changes. It marks the task that embeds the item.
func (m *Machine) ItemChanged(i *match.Item) {
	m.dirty.task(taskOf(i))
}

func taskOf(i *match.Item) *task {
	return i.Owner.(*task) //nolint:forcetypeassert // the index holds nothing else
}

// FlowChanged implements match.Changes.
func (m *Machine) FlowChanged(f *match.Flow) { m.dirty.flows[f] = true }

// FlowDropped implements match.Changes.
func (m *Machine) FlowDropped(f *match.Flow) {
	delete(m.dirty.flows, f)
	m.dirty.droppedFlows = append(m.dirty.droppedFlows, f)
}

// ReadyQueueChanged implements match.Changes.
func (m *Machine) ReadyQueueChanged(l *match.ReadyQueue) { m.dirty.queues[l] = true }

// ReadyQueueDropped implements match.Changes.
func (m *Machine) ReadyQueueDropped(l *match.ReadyQueue) {
	delete(m.dirty.queues, l)
	m.dirty.droppedQueues = append(m.dirty.droppedQueues, queueKey(m.shard, l.Namespace.Name, l.Name))
}

// NamespaceDropped implements match.Changes.
func (m *Machine) NamespaceDropped(n *match.Namespace) {
	delete(m.dirty.namespaces, n)
	m.dirty.droppedQueues = append(m.dirty.droppedQueues, queueKey(m.shard, n.Name, ""))
}

// NamespaceChanged implements match.Changes.
func (m *Machine) NamespaceChanged(n *match.Namespace) { m.dirty.namespaces[n] = true }

// LimiterChanged implements match.Changes.
func (m *Machine) LimiterChanged(l *limit.Limiter) { m.dirty.limiters[l] = true }

// WriteChanges writes everything that has changed since the last call to the
// sink, in an order that does not depend on maps. Only the goroutine that calls
// Apply may call it.
func (m *Machine) WriteChanges() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.shrink()
	m.writeChanges()
}

// WriteSomeChanges writes up to n tasks and runs of what WriteChanges writes, so that
// no log entry waits long for it. It reports whether that was the last part. A part
// may also have twice as many tasks and runs as have changed since the part before, so
// that the last one comes however much changes meanwhile.
func (m *Machine) WriteSomeChanges(n int) (last bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	d := &m.dirty
	all := len(d.tasks) + len(d.runs)
	if d.left > 0 {
		n += 2 * (all - d.left)
	}
	if n < all {
		tasks := min(n, len(d.tasks))
		m.writeTasks(tasks)
		m.writeRuns(n - tasks)
		d.left = all - n
		return false
	}
	m.shrink()
	m.writeChanges()
	return true
}

// writeTasks writes the n tasks that changed first.
func (m *Machine) writeTasks(n int) {
	d := &m.dirty
	for _, t := range d.tasks[:n] {
		t.flags &^= flagDirty
		if m.tasks[t.id] == t {
			m.sink.Put(LiveKey(m.shard, t.id), m.liveRecord(t))
		}
	}
	d.tasks = slices.Delete(d.tasks, 0, n)
}

// writeRuns writes the n runs that changed first.
func (m *Machine) writeRuns(n int) {
	d := &m.dirty
	for _, r := range d.runs[:n] {
		r.dirty = false
		if m.runs[r.id] != r {
			continue
		}
		m.sink.Put(idKey(m.shard, kindRun, r.id), r.record())
		if r.revokedDirty {
			m.keepRevoked(r)
		}
	}
	d.runs = slices.Delete(d.runs, 0, n)
}

func (m *Machine) writeChanges() {
	d := &m.dirty
	m.writeTasks(len(d.tasks))
	m.writeRuns(len(d.runs))
	d.left = 0
	m.writeFairness()
	for _, s := range sortedKeys(d.sessions, func(a, b *session) int { return a.id.Compare(b.id) }) {
		m.sink.Put(sessionKey(m.shard, s.id), s.record())
	}
	clear(d.sessions)
	for _, k := range d.deletes {
		m.sink.Delete(k)
	}
	d.deletes = d.deletes[:0]
	for _, s := range sortedKeys(d.schedules, compareSchedules) { // after the deletes, because a new schedule may use a deleted name
		m.sink.Put(scheduleKey(m.shard, s.name), s.record())
	}
	clear(d.schedules)
	for _, l := range sortedKeys(d.runQueues, compareRunQueues) { // likewise
		m.sink.Put(runQueueKey(m.shard, l.runQueueName), l.record())
	}
	clear(d.runQueues)
	for _, p := range sortedKeys(d.pasts, comparePasts) {
		m.sink.Put(p.key(m.shard), p.record())
	}
	clear(d.pasts)
	for _, h := range sortedKeys(d.hooks, compareHooks) {
		m.sink.Put(hookKey(m.shard, h.namespace, h.name), h.record())
	}
	clear(d.hooks)
	m.writeHistory()
	if d.machine {
		m.sink.Put(Prefix(m.shard, kindMachine), m.record())
		d.machine = false
	}
}

// writeFairness writes queues, flows and limiters. It deletes dropped ones first,
// because a new one may use the same name.
func (m *Machine) writeFairness() {
	d := &m.dirty
	for _, l := range d.droppedLimiters {
		m.sink.Delete(limiterKey(m.shard, l.Name))
	}
	d.droppedLimiters = d.droppedLimiters[:0]
	for _, f := range d.droppedFlows {
		m.sink.Delete(flowKey(m.shard, f))
	}
	d.droppedFlows = d.droppedFlows[:0]
	for _, k := range d.droppedQueues {
		m.sink.Delete(k)
	}
	d.droppedQueues = nil
	for _, f := range sortedKeys(d.flows, compareFlows) {
		m.sink.Put(flowKey(m.shard, f), ints(f.Tag))
	}
	for _, l := range sortedKeys(d.queues, compareReadyQueues) {
		q := m.queueList(l.Namespace.Name, l.Name)
		p := &q.purge
		m.sink.Put(queueKey(m.shard, l.Namespace.Name, l.Name), ints(l.Virtual, l.RateNext(), int64(p.to), int64(p.done), int64(p.order), q.idleAt))
	}
	for _, n := range sortedKeys(d.namespaces, func(a, b *match.Namespace) int { return cmp.Compare(a.Name, b.Name) }) {
		m.sink.Put(queueKey(m.shard, n.Name, ""), ints(n.Tag))
		d.machine = true
	}
	for _, l := range sortedKeys(d.limiters, func(a, b *limit.Limiter) int { return compareNames(a.Name, b.Name) }) {
		m.sink.Put(limiterKey(m.shard, l.Name), ints(int64(l.Limit), int64(l.Rate.N), l.Rate.Per, l.Next))
	}
	clear(d.flows)
	clear(d.queues)
	clear(d.namespaces)
	clear(d.limiters)
}

func sortedKeys[K comparable](set map[K]bool, compare func(a, b K) int) []K {
	keys := make([]K, 0, len(set))
	for k := range set { // order: sorted below
		keys = append(keys, k)
	}
	slices.SortFunc(keys, compare)
	return keys
}

func compareReadyQueues(a, b *match.ReadyQueue) int {
	return cmp.Or(cmp.Compare(a.Namespace.Name, b.Namespace.Name), cmp.Compare(a.Name, b.Name))
}

func compareFlows(a, b *match.Flow) int {
	return cmp.Or(compareReadyQueues(a.ReadyQueue, b.ReadyQueue), cmp.Compare(a.Key, b.Key))
}

func compareNames(a, b limit.Name) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}

func compareHooks(a, b *hook) int {
	return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.name, b.name))
}
