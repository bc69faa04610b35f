package state

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
)

// Scan calls fn for each stored record whose key starts with prefix, in key
// order. The key and the value are only valid during the call.
type Scan func(prefix []byte, fn func(key, value []byte) error) error

// Load fills an empty machine from its stored records. Afterwards the machine
// decides exactly as the one that wrote them.
func (m *Machine) Load(scan Scan) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.load(scan)
}

func (m *Machine) load(scan Scan) error {
	var tasks []*task
	sessions := map[queue.Fence][]*task{}
	steps := []struct {
		kind byte
		load func(key, value []byte) error
	}{
		{keys.KindMachine, func(_, v []byte) error { return m.loadMachine(v) }},
		{keys.KindIsolated, m.loadIsolated},
		{keys.KindDocument, func(k, v []byte) error { return m.loadDocument(k, v, scan) }},
		{keys.KindLimiter, m.loadLimiter},
		{keys.KindStage, func(_, v []byte) error { return m.tasks.loadStage(v) }},
		{keys.KindSession, func(_, v []byte) error { return m.loadSession(v) }},
		{keys.KindQueue, m.loadQueue},
		{keys.KindFlow, m.loadFlow},
		{keys.KindRunQueue, m.runs.loadRunQueue},
		{keys.KindRun, func(_, v []byte) error { _, err := m.loadRun(v, scan); return err }},
		{keys.KindRevoked, m.runs.loadRevoked},
		{keys.KindFamily, m.runs.loadFamily},
		{keys.KindItems, m.runs.loadItems},
		{keys.KindHeldRun, m.runs.loadHeldRun},
		{keys.KindPast, m.runs.loadPast},
		{keys.KindLive, func(_, v []byte) error {
			t, err := m.loadTask(v, sessions)
			tasks = append(tasks, t)
			return err
		}},
		{keys.KindIdem, m.idem.Load},
		{keys.KindBlob, m.loadRetention},
		{keys.KindSchedule, m.loadSchedule},
		{keys.KindThrottle, m.throttles.Load},
		{keys.KindHook, func(k, v []byte) error { return m.hooks.Load(m.catalog, k, v) }},
		{keys.KindReopened, m.runs.loadReopened},
		{keys.KindAsset, m.assets.Load},
		{keys.KindStateKey, m.keyValues.Load},
		{keys.KindCurrentHistory, m.stats.Load},
		{keys.KindLostWorker, m.lost.Load},
		{keys.KindAuditHead, m.audit.Load},
	}
	for _, s := range steps {
		if err := scan(keys.Prefix(m.entry.Shard, s.kind), s.load); err != nil {
			return fmt.Errorf("load records of kind %q: %w", s.kind, err)
		}
	}
	return m.linkLoaded(tasks, sessions, scan)
}

// linkLoaded connects the loaded records, in the order in which the machine
// that wrote them had created them. held lists the assigned tasks of each
// session.
func (m *Machine) linkLoaded(tasks []*task, held map[queue.Fence][]*task, scan Scan) error {
	slices.SortFunc(tasks, func(a, b *task) int { return cmp.Compare(a.Seq, b.Seq) })
	for _, t := range tasks {
		m.linkTask(t)
		m.loadDeferral(t)
		if t.flags&flagDead != 0 {
			m.tasks.dead[t.id] = t
		}
		if t.timerPos == 0 { // it had a timer
			due := t.due
			t.timerPos = -1
			m.wait(t, due)
		}
		m.countBlocked(t)
		if t.extra != nil && t.extra.stage != nil {
			t.extra.stage.tasks = append(t.extra.stage.tasks, t)
		}
	}
	m.loadHeld(held)
	for _, t := range tasks {
		m.matching.Restore(&t.Item, m.flowOf(t), m.entry.Now)
		if t.Where != 0 && t.By == limit.Rate {
			m.rateWaits(t.Claim.Rate)
		}
	}
	m.matching.FinishRestore(m.entry.Now)
	m.tasks.loadIdle()
	m.loadRates()
	if err := m.loadRuns(tasks, scan); err != nil {
		return fmt.Errorf("load runs: %w", err)
	}
	m.loadRunQueues()
	m.runs.loadHeldBack(tasks)
	if err := scan(keys.Prefix(m.entry.Shard, keys.KindBlobSize), m.blobs.LoadSize); err != nil { // needs all references to blobs
		return fmt.Errorf("load sizes of blobs: %w", err)
	}
	m.loadJobs()
	slices.SortFunc(m.deletedNames, compareDeletedNames)
	m.idem.FinishLoad()
	for _, t := range tasks {
		t.flags &^= flagDirty
	}
	for _, r := range m.runs.byID { // order: runs are independent
		r.dirty = false
	}
	m.dirty = newDirty()
	m.hasWork = len(tasks) > 0
	return nil
}

// loadHeld restores the assignments of worker sessions, in the order in which
// they were made.
func (m *Machine) loadHeld(held map[queue.Fence][]*task) {
	for _, s := range m.sessions.inOrder() {
		list := held[s.id]
		slices.SortFunc(list, func(a, b *task) int { return a.assignment.fence.Compare(b.assignment.fence) })
		for _, t := range list {
			t.assignment.session, t.assignment.prev = s, s.tail
			if s.tail == nil {
				s.head = t
			} else {
				s.tail.assignment.next = t
			}
			s.tail = t
			m.matching.Assign(&s.Session, &t.Item)
			if t.Claim != nil {
				t.Claim.Restore()
			}
		}
		if s.ending == nil {
			m.matching.Open(&s.Session, s.queues, m.entry.Now)
		}
	}
}

// loadRates starts the timers of queues with a rate limit.
func (m *Machine) loadRates() {
	for _, q := range m.tasks.queueNames() {
		if l := m.matching.ReadyQueue(q.namespace, q.name); l.RateLimited() && l.RateNext() > m.entry.Now {
			m.startRateTimer(l)
		}
	}
}

func (m *Machine) loadJobs() {
	if m.stopping.order != 0 {
		m.work.add(&m.stopping)
	}
	for _, s := range m.sessions.inOrder() {
		if s.ending != nil {
			m.work.add(s.ending)
		}
	}
	for _, g := range m.tasks.stages { // order: sorted below
		if g.accepted || g.dropped {
			m.work.add(g)
		} else {
			m.timers.stage(g)
		}
	}
	for _, l := range m.runs.queues { // order: sorted below
		if l.cancelling.order != 0 {
			m.work.add(l)
		}
	}
	for _, l := range m.tasks.queues { // order: sorted below
		if l.purge.to > 0 {
			l.purge.load()
			m.work.add(&l.purge)
		}
	}
	slices.SortFunc(m.work.jobs, func(a, b job) int { return cmp.Compare(a.place(), b.place()) })
}

func (m *Machine) record() []byte {
	s := &m.stopping
	return command.Ints(m.entry.Now, int64(m.seq), int64(m.jobs), int64(m.version), m.matching.Virtual, int64(m.sum),
		int64(s.order), int64(s.next.Index), int64(s.next.Ord))
}

func (m *Machine) loadMachine(v []byte) error {
	r := command.NewReader(v)
	m.entry.Now = r.Int()
	seq, jobs, version := r.Int(), r.Int(), r.Int()
	switch {
	case version > int64(m.max.version):
		return fmt.Errorf("the data was written by version %d of the state machine, but this program supports up to %d: upgrade it", version, m.max.version)
	case version > 0 && version < OldestVersion:
		return command.ErrOlder
	}
	m.matching.Virtual, m.sum = r.Int(), uint64(r.Int())
	m.stopping = stopping{uint64(r.Int()), queue.Fence{Index: uint64(r.Int()), Ord: uint32(r.Int())}}
	if err := r.Err("machine"); err != nil {
		return err
	}
	m.seq, m.jobs, m.version = uint64(seq), uint64(jobs), uint32(version)
	return nil
}

func (m *Machine) loadDocument(key, v []byte, scan Scan) error {
	names, rest, ok := keys.Names(key, 3)
	if !ok || len(rest) != 4 {
		return fmt.Errorf("%w: document key", command.ErrDamaged)
	}
	if [4]byte(rest) == [4]byte{} {
		return m.loadLast(catalog.Key{Kind: names[0], Namespace: names[1], Name: names[2]}, v)
	}
	d, err := command.DecodeDocument(slices.Clone(v))
	if err != nil {
		return err
	}
	m.catalog.Load(&d)
	m.blobs.Ref(d.Namespace, documentBlobs(&d))
	m.applyDocument(&d)
	if d.Workflow == nil {
		return nil
	}
	p := &plan{id: d.Workflow.Plan, shared: true}
	m.runs.plans[p.id] = p
	err = m.loadPlan(p, scan, nil)
	p.complete(d.Workflow)
	m.countNodes(d.Namespace, p, 1)
	return err
}

func (m *Machine) loadLimiter(key, v []byte) error {
	names, rest, ok := keys.Names(key, 2)
	if !ok || len(rest) != 1 {
		return fmt.Errorf("%w: limiter key", command.ErrDamaged)
	}
	l := m.limits.Need(limit.Name{Kind: limit.Kind(rest[0]), Namespace: names[0], Name: names[1]})
	var size, n int64
	if err := command.ReadInts(v, &size, &n, &l.Rate.Per, &l.Next); err != nil {
		return err
	}
	l.Limit, l.Rate.N = uint32(size), uint32(n)
	return nil
}

func (m *Machine) loadQueue(key, v []byte) error {
	names, _, ok := keys.Names(key, 2)
	if !ok {
		return fmt.Errorf("%w: queue key", command.ErrDamaged)
	}
	if names[1] == "" {
		return command.ReadInts(v, &m.matching.Namespace(names[0]).Tag)
	}
	l := m.matching.ReadyQueue(names[0], names[1])
	q := m.queueList(names[0], names[1])
	var next, to, done, order int64
	if err := command.ReadInts(v, &l.Virtual, &next, &to, &done, &order, &q.idleAt); err != nil {
		return err
	}
	l.SetRateNext(next)
	q.purge.to, q.purge.done, q.purge.order = uint64(to), uint64(done), uint64(order)
	return nil
}

func (m *Machine) loadFlow(key, v []byte) error {
	names, _, ok := keys.Names(key, 3)
	if !ok {
		return fmt.Errorf("%w: fairness key", command.ErrDamaged)
	}
	var tag int64
	if err := command.ReadInts(v, &tag); err != nil {
		return err
	}
	m.matching.ReadyQueue(names[0], names[1]).LoadFlow(names[2], tag)
	return nil
}

func (m *Machine) loadTask(v []byte, held map[queue.Fence][]*task) (*task, error) {
	r, err := decodeRecord(v)
	if err != nil {
		return nil, err
	}
	var module *command.Document
	if !r.Spec.IsNode() {
		module = m.catalog.Get(documentName(command.KindModule, r.Spec.Namespace, r.Spec.Module)).Version(r.Spec.Version)
	}
	t := &task{id: r.ID, spec: m.internSpec(&r.Spec, module), created: r.CreatedAt, ready: r.ReadyAt,
		due: r.due, expires: r.ExpiresAt, timerPos: -1, retries: r.retries, delivery: uint16(r.Delivery),
		state: r.State, flags: r.flags}
	if r.timer {
		t.timerPos = 0
	}
	t.Owner, t.Seq, t.Where, t.By, t.From, t.size = t, r.seq, r.where, r.by, r.from, r.size
	t.Rank, t.Long = rankOf(t), r.long
	if r.FairnessKey != "" || r.UniqueKey != "" || r.ConcurrencyKey != "" || len(r.blobs) > 0 || !r.ReplayOf.IsZero() ||
		!r.ReplayedAs.IsZero() || r.Error != nil || r.Worker != "" || !r.stage.IsZero() || r.Resumes > 0 ||
		r.Shadow != "" || r.DebounceKey != "" || r.Client != nil || r.decision != nil {
		t.extra = &extra{fairness: r.FairnessKey, unique: r.UniqueKey, key: r.ConcurrencyKey, keyLimit: r.ConcurrencyLimit,
			blobs: r.blobs, replayOf: r.ReplayOf, replayedAs: r.ReplayedAs, lastError: r.Error, worker: r.Worker,
			started: r.StartedAt, finished: r.FinishedAt, removedAt: r.RemovedAt, usage: r.Usage, stage: m.tasks.stages[r.stage], deferral: r.deferral,
			decision: r.decision, resumes: r.Resumes,
			shadow: r.Shadow, client: r.Client, debounce: r.DebounceKey, since: r.since}
	}
	if r.function != nil {
		t.ensureExtra().function = r.function
		r.function.count(m, r.Spec.Namespace)
	}
	if !r.session.IsZero() {
		t.assignment = &assignment{fence: r.Fence}
		held[r.session] = append(held[r.session], t)
	}
	return t, nil
}
