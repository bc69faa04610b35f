package state

import (
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// Task returns an unfinished or dead-lettered task. Finished tasks are in the
// store.
func (m *Machine) Task(id queue.ID) (queue.View, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	t := m.tasks.byID[id]
	if t == nil || t.hidden() {
		return queue.View{}, false
	}
	v := t.view()
	if v.WaitsFor = m.waitsFor(t); t.state == queue.Deferred && t.timerPos >= 0 {
		v.WaitsUntil = t.due
	}
	return v, true
}

// hidden reports whether a task belongs to a batch that is not accepted yet.
func (t *task) hidden() bool {
	return t.flags&flagStaged != 0 && !t.extra.stage.accepted
}

// Alive reports whether the machine has the task and it is not dead-lettered.
func (m *Machine) Alive(id queue.ID) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	t := m.tasks.byID[id]
	return t != nil && t.flags&flagDead == 0
}

func (m *Machine) waitsFor(t *task) string {
	switch {
	case t.assignment != nil || t.flags&flagDead != 0:
		return ""
	case t.held():
		return m.heldFor(t)
	case t.state == queue.Deferred && t.lastWait() != nil && len(t.lastWait().signals) > 0:
		return "signal " + strings.Join(t.lastWait().signals, ", ")
	case t.state == queue.Deferred && (len(t.extra.deferral.wait) > 0 || t.extra.deferral.decide):
		return "runs"
	case t.Where == match.Out:
		return queue.WaitsForTime
	case t.Where == match.Parked && t.By == limit.Key:
		return queue.WaitsForKey + " " + t.extra.key
	case t.Where == match.Parked && t.By == limit.Pool:
		return queue.WaitsForPool + " " + t.spec.Pool
	case t.Where == match.Parked:
		return parkedReason(t.By)
	}
	return m.closedBy(t.ReadyQueue)
}

// heldFor returns what a workflow's node waits for after the leader's decision.
func (m *Machine) heldFor(t *task) string {
	switch x := t.extra; {
	case x.decision.past:
		return "the run before"
	case x.deferral.decide:
		return queue.WaitsForDecision
	case x.decision.quota != (quotaShare{}):
		return "quota " + m.lacks(t).String()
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
func (m *Machine) Queues(namespace string) []queue.QueueView {
	return m.queueViews(func(n queueName) bool { return n.namespace == namespace })
}

// AllQueues returns the queues of all namespaces, ordered by namespace and
// name.
func (m *Machine) AllQueues() []queue.QueueView {
	return m.queueViews(func(queueName) bool { return true })
}

// queueViews reads the queues in parts.
func (m *Machine) queueViews(wanted func(queueName) bool) []queue.QueueView {
	return readInParts(m, func() map[queueName]*taskList { return m.tasks.queues }, func(n queueName, _ *taskList) bool { return wanted(n) },
		queueName.compare, m.queueView)
}

// Queue returns one queue, and false if nothing has used it yet.
func (m *Machine) Queue(namespace, name string) (queue.QueueView, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	l := m.tasks.queues[queueName{namespace, name}]
	if l == nil {
		return queue.QueueView{}, false
	}
	return m.queueView(l), true
}

func (m *Machine) queueView(l *taskList) queue.QueueView {
	v := queue.QueueView{Namespace: l.namespace, Name: l.name, Pending: l.pending, Scheduled: l.scheduled, Running: l.running, Dead: l.dead, DeadTTL: m.deadTTL(l)}
	if d := m.catalog.Get(catalog.Key{Kind: command.KindQueue, Namespace: l.namespace, Name: l.name}).Newest(); d != nil {
		v.Paused, v.Rate = d.Attributes.Paused, queue.Rate{N: d.Attributes.RateN, Per: d.Attributes.RatePer}
	}
	v.OldestReadyAt = m.oldestReady(l)
	return v
}

// Dead returns the dead letters of a queue, newest first. With a before that is
// not zero, it returns only tasks older than before.
func (m *Machine) Dead(namespace, name string, before queue.ID, limit int) []queue.View {
	ids := m.keysOfDead(namespace, name, before)
	slices.SortFunc(ids, func(a, b queue.ID) int { return b.Compare(a) })
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []queue.View
	for _, id := range ids[:min(limit, len(ids))] {
		if t := m.tasks.dead[id]; t != nil {
			out = append(out, t.view())
		}
	}
	return out
}

func (m *Machine) keysOfDead(namespace, name string, before queue.ID) (ids []queue.ID) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if l := m.tasks.queues[queueName{namespace, name}]; l == nil || l.dead == 0 {
		return nil
	}
	for id, t := range m.tasks.dead { // order: the caller sorts
		if (before.IsZero() || id.Compare(before) < 0) && t.spec.Namespace == namespace && t.spec.Queue == name {
			ids = append(ids, id)
		}
	}
	return ids
}

// Workers returns the open sessions, ordered by id.
func (m *Machine) Workers() []queue.WorkerView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []queue.WorkerView
	for _, s := range m.sessions.inOrder() {
		if s.ending == nil {
			out = append(out, queue.WorkerView{Session: s.id, Worker: s.worker, Incarnation: s.incarnation, Queues: s.queues, Namespaces: s.Namespaces,
				Labels: s.labels, Running: s.Running, Prefetch: s.Prefetch, Outstanding: s.Outstanding, Silent: s.Silent, OpenedAt: s.opened,
				RequestedSlots: s.running, Limit: m.workerSettings(s.worker).Slots, Drained: m.workerSettings(s.worker).Paused})
		}
	}
	return out
}

// Outstanding returns a session's assignments in the order of assignment, and
// the kills that were requested for them.
func (m *Machine) Outstanding(id queue.Fence) ([]Assigned, []Kill) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	s := m.sessions.byID[id]
	if s == nil || s.ending != nil {
		return nil, nil
	}
	var out []Assigned
	var kills []Kill
	for t := s.head; t != nil; t = t.assignment.next {
		out = append(out, m.assigned(t))
		if t.flags&(flagRevoked|flagTerminate) != 0 {
			kills = append(kills, Kill{Session: id, Fence: t.assignment.fence, ID: t.id, Terminate: t.flags&flagTerminate != 0})
		}
	}
	return out, kills
}

// Pools returns the pools of a namespace with their usage.
func (m *Machine) Pools(namespace string) []queue.PoolView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []queue.PoolView
	for _, d := range m.catalog.List(command.KindPool, namespace, "", 1<<30) {
		v := queue.PoolView{Namespace: namespace, Name: d.Name, Slots: d.Attributes.Slots}
		if l := m.limits.Get(limit.Name{Kind: limit.Pool, Namespace: namespace, Name: d.Name}); l != nil {
			v.Used, v.Waiting = l.Used, m.matching.Waiting(l)
		}
		out = append(out, v)
	}
	return out
}

// Document returns one version of a document, or the newest if version is 0.
func (m *Machine) Document(kind, namespace, name string, version uint32) (command.Document, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	d := m.catalog.Get(documentName(kind, namespace, name)).Version(version)
	if d == nil {
		return command.Document{}, false
	}
	return *d, true
}

// TaskModule returns the module of the task with a full name, or "".
func (m *Machine) TaskModule(namespace, fullName string) string {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.catalog.ModuleOf(namespace, fullName)
}

// Versions returns all versions of a document, oldest first.
func (m *Machine) Versions(kind, namespace, name string) []command.Document {
	m.mu.RLock()
	defer m.mu.RUnlock()
	e := m.catalog.Get(documentName(kind, namespace, name))
	if e == nil {
		return nil
	}
	return copies(e.Versions)
}

// Documents returns the newest versions of documents of a kind. They are
// ordered by name and start after the given name.
func (m *Machine) Documents(kind, namespace, after string, limit int) []command.Document {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return copies(m.catalog.List(kind, namespace, after, limit))
}

// DocumentsOfKind returns the newest versions of all documents of a kind,
// ordered by namespace and name.
func (m *Machine) DocumentsOfKind(kind string) []command.Document {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return copies(m.catalog.ListKind(kind))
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

func (ts *tasks) queueNames() []queueName {
	return slices.SortedFunc(maps.Keys(ts.queues), queueName.compare)
}

// Unwritten returns the tasks that have changed since the last checkpoint. Their
// records in the sink are outdated.
func (m *Machine) Unwritten() []queue.View {
	m.mu.RLock()
	defer m.mu.RUnlock()
	out := make([]queue.View, 0, len(m.dirty.tasks))
	for _, t := range m.dirty.tasks {
		if m.tasks.byID[t.id] == t && !t.hidden() {
			v := t.view()
			v.WaitsFor = m.waitsFor(t)
			out = append(out, v)
		}
	}
	return out
}

// AllTasksIfFew returns all unfinished and dead-lettered tasks, unless there
// are more than atMost. A list then needs no records from the store.
func (m *Machine) AllTasksIfFew(atMost int) ([]queue.View, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if len(m.tasks.byID) > atMost {
		return nil, false
	}
	out := make([]queue.View, 0, len(m.tasks.byID))
	for _, t := range m.tasks.byID { // order: the reader sorts
		if !t.hidden() {
			v := t.view()
			v.WaitsFor = m.waitsFor(t)
			out = append(out, v)
		}
	}
	return out, true
}

// DirtyBytes estimates how many bytes Cut would write now.
func (m *Machine) DirtyBytes() int { return len(m.dirty.tasks)*220 + len(m.dirty.runs)*512 }

// viewsAtOnce is the number of objects that are read under one lock. Apply has to
// wait for readers.
const viewsAtOnce = 100

// readInParts returns the views of the selected objects in a map of the machine, in the
// order of their keys. Entries may be applied between two parts, so it can miss objects that
// are new or just deleted. The machine is locked while it calls the functions, so they must not
// block.
func readInParts[K comparable, V, View any](m *Machine, all func() map[K]V, wanted func(K, V) bool, compare func(a, b K) int, view func(V) View) (out []View) {
	m.mu.RLock()
	keys := make([]K, 0, len(all()))
	for k, v := range all() { // order: sorted below
		if wanted(k, v) {
			keys = append(keys, k)
		}
	}
	m.mu.RUnlock()
	slices.SortFunc(keys, compare)
	for part := range slices.Chunk(keys, viewsAtOnce) {
		m.mu.RLock()
		for _, k := range part {
			if v, ok := all()[k]; ok {
				out = append(out, view(v))
			}
		}
		m.mu.RUnlock()
	}
	return out
}

// Namespaces returns all namespaces that have modules, queues or settings,
// ordered by name.
func (m *Machine) Namespaces() []command.NamespaceView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	names := m.matching.Namespaces()
	for _, n := range m.quotas.Namespaces() {
		if n != "" { // the module of the built-in tasks belongs to none
			names = append(names, n)
		}
	}
	for n := range m.inUseBy { // order: sorted below
		names = append(names, n)
	}
	for _, d := range m.catalog.List(command.KindNamespace, "", "", 1<<30) {
		names = append(names, d.Name)
	}
	slices.Sort(names)
	var out []command.NamespaceView
	for _, n := range slices.Compact(names) {
		out = append(out, m.namespaceView(n))
	}
	return out
}

// Namespace returns the limits and the usage of a namespace. An unknown
// namespace has the default limits.
func (m *Machine) Namespace(name string) command.NamespaceView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.namespaceView(name)
}

func (m *Machine) namespaceView(name string) command.NamespaceView {
	v := command.NamespaceView{Name: name}
	if d := m.catalog.Get(catalog.Key{Kind: command.KindNamespace, Name: name}).Newest(); d != nil {
		set := command.NamespaceOf(d.Body)
		v.Description, v.Limits, v.Access, v.Stopped = set.Description, set.Limits, set.Access, d.Attributes.Paused
	}
	s := m.quotas.Of(name)
	v.Used[command.QuotaTasks], v.Used[command.QuotaBytes] = s.Tasks, s.Bytes
	v.Used[command.QuotaStateKeys], v.Used[command.QuotaStateBytes] = s.StateKeys, s.StateBytes
	v.Used[command.QuotaRunning] = int64(m.matching.Assigned(name))
	v.Used[command.QuotaSchedules] = int64(m.catalog.Size(command.KindSchedule, name).Documents)
	v.Used[command.QuotaDefinitionBytes] = definitionBytes(m.catalog, m.quotas, name)
	v.Used[command.QuotaKeys] = m.idem.Count(name)
	v.Used[command.QuotaThrottleKeys] = m.throttles.Count(name)
	v.Used[command.QuotaQueues] = int64(m.matching.ReadyQueueCount(name))
	v.Used[command.QuotaModules] = int64(m.catalog.Size(command.KindModule, name).Documents)
	return v
}

// ModuleStopped reports whether a module is stopped.
func (m *Machine) ModuleStopped(namespace, module string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.moduleStopped(namespace, module)
}
