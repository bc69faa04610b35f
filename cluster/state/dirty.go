package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/shrink"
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
		sessions: map[*session]bool{}, runQueues: map[*runQueue]bool{}, pasts: map[*pastRunStates]bool{}, schedules: map[*schedule]bool{},
		queues: map[*match.ReadyQueue]bool{}, flows: map[*match.Flow]bool{},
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
	m.dirty.droppedQueues = append(m.dirty.droppedQueues, keys.Queue(m.entry.Shard, l.Namespace.Name, l.Name))
}

// NamespaceDropped implements match.Changes.
func (m *Machine) NamespaceDropped(n *match.Namespace) {
	delete(m.dirty.namespaces, n)
	m.dirty.droppedQueues = append(m.dirty.droppedQueues, keys.Queue(m.entry.Shard, n.Name, ""))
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
		if m.tasks.byID[t.id] == t {
			m.entry.Put(keys.Live(m.entry.Shard, t.id), m.liveRecord(t))
		}
	}
	d.tasks = slices.Delete(d.tasks, 0, n)
}

// writeRuns writes the n runs that changed first.
func (m *Machine) writeRuns(n int) {
	d := &m.dirty
	for _, r := range d.runs[:n] {
		r.dirty = false
		if m.runs.byID[r.id] != r {
			continue
		}
		m.entry.Put(keys.ByID(m.entry.Shard, keys.KindRun, r.id), r.record())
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
		m.entry.Put(keys.Session(m.entry.Shard, s.id), s.record())
	}
	clear(d.sessions)
	for _, k := range d.deletes {
		m.entry.Delete(k)
	}
	d.deletes = d.deletes[:0]
	for _, s := range sortedKeys(d.schedules, compareSchedules) { // after the deletes, because a new schedule may use a deleted name
		m.entry.Put(keys.Schedule(m.entry.Shard, s.name), s.record())
	}
	clear(d.schedules)
	for _, l := range sortedKeys(d.runQueues, compareRunQueues) { // likewise
		m.entry.Put(runQueueKey(m.entry.Shard, l.runQueueName), l.record())
	}
	clear(d.runQueues)
	for _, p := range sortedKeys(d.pasts, comparePasts) {
		m.entry.Put(p.key(m.entry.Shard), p.record())
	}
	clear(d.pasts)
	m.hooks.WriteChanges()
	m.stats.WriteChanges()
	if d.machine {
		m.entry.Put(keys.Prefix(m.entry.Shard, keys.KindMachine), m.record())
		d.machine = false
	}
}

// writeFairness writes queues, flows and limiters. It deletes dropped ones first,
// because a new one may use the same name.
func (m *Machine) writeFairness() {
	d := &m.dirty
	for _, l := range d.droppedLimiters {
		m.entry.Delete(keys.Limiter(m.entry.Shard, l.Name))
	}
	d.droppedLimiters = d.droppedLimiters[:0]
	for _, f := range d.droppedFlows {
		m.entry.Delete(keys.Flow(m.entry.Shard, f))
	}
	d.droppedFlows = d.droppedFlows[:0]
	for _, k := range d.droppedQueues {
		m.entry.Delete(k)
	}
	d.droppedQueues = nil
	for _, f := range sortedKeys(d.flows, compareFlows) {
		m.entry.Put(keys.Flow(m.entry.Shard, f), command.Ints(f.Tag))
	}
	for _, l := range sortedKeys(d.queues, compareReadyQueues) {
		q := m.queueList(l.Namespace.Name, l.Name)
		p := &q.purge
		m.entry.Put(keys.Queue(m.entry.Shard, l.Namespace.Name, l.Name), command.Ints(l.Virtual, l.RateNext(), int64(p.to), int64(p.done), int64(p.order), q.idleAt))
	}
	for _, n := range sortedKeys(d.namespaces, func(a, b *match.Namespace) int { return cmp.Compare(a.Name, b.Name) }) {
		m.entry.Put(keys.Queue(m.entry.Shard, n.Name, ""), command.Ints(n.Tag))
		d.machine = true
	}
	for _, l := range sortedKeys(d.limiters, func(a, b *limit.Limiter) int { return compareNames(a.Name, b.Name) }) {
		m.entry.Put(keys.Limiter(m.entry.Shard, l.Name), command.Ints(int64(l.Limit), int64(l.Rate.N), l.Rate.Per, l.Next))
	}
	clear(d.flows)
	clear(d.queues)
	clear(d.namespaces)
	clear(d.limiters)
}

func sortedKeys[K comparable](set map[K]bool, compare func(a, b K) int) []K {
	return slices.SortedFunc(maps.Keys(set), compare)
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

// largest holds the highest number of elements of each map since it was
// created.
type largest struct {
	tasks, specs, unique, debounced, dead, runs, reopened, awaiting, deciding, held, heldBy int
}

// shrink releases memory. It is called for each checkpoint.
func (m *Machine) shrink() {
	l := &m.largest
	m.tasks.byID = shrink.Map(m.tasks.byID, &l.tasks)
	m.tasks.specs = shrink.Map(m.tasks.specs, &l.specs)
	m.tasks.unique = shrink.Map(m.tasks.unique, &l.unique)
	m.tasks.debounced = shrink.Map(m.tasks.debounced, &l.debounced)
	m.tasks.dead = shrink.Map(m.tasks.dead, &l.dead)
	m.runs.byID = shrink.Map(m.runs.byID, &l.runs)
	m.runs.reopened = shrink.Map(m.runs.reopened, &l.reopened)
	m.tasks.awaiting = shrink.Map(m.tasks.awaiting, &l.awaiting)
	m.tasks.deciding = shrink.Map(m.tasks.deciding, &l.deciding)
	m.runs.held, m.runs.heldBy = shrink.Map(m.runs.held, &l.held), shrink.Map(m.runs.heldBy, &l.heldBy)
	m.blobs.Shrink()
	m.idem.Shrink()
	m.throttles.Shrink()
}
