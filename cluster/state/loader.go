package state

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/cluster/state/audit"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/keyvalue"
	"github.com/windrow-dev/windrow/cluster/state/lost"
	"github.com/windrow-dev/windrow/cluster/state/throttle"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

// loader rebuilds the memory of an empty machine from its records.
type loader struct {
	*ledger
	taskTable   *taskTable
	runTable    *runTable
	failedCalls *failedCalls
	assets      *asset.Store
	audit       *audit.Log
	keyValues   *keyvalue.Store
	lost        *lost.Workers
	throttles   *throttle.Keys
	queues      *queues
	admission   *admission
	runs        *runs
	workflows   *workflows
	sessions    *sessions
	schedules   *schedules
	documents   *documents
}

// Scan calls fn for each stored record whose key starts with prefix, in key
// order. The key and the value are only valid during the call.
type Scan func(prefix []byte, fn func(key, value []byte) error) error

func (ld *loader) load(scan Scan) error {
	var tasks []*task
	sessions := map[queue.Fence][]*task{}
	steps := []struct {
		kind byte
		load func(key, value []byte) error
	}{
		{keys.KindMachine, func(_, v []byte) error { return ld.loadMachine(v) }},
		{keys.KindIsolated, ld.loadIsolated},
		{keys.KindDocument, func(k, v []byte) error { return ld.loadDocument(k, v, scan) }},
		{keys.KindLimiter, ld.loadLimiter},
		{keys.KindStage, func(_, v []byte) error { return ld.taskTable.loadStage(v) }},
		{keys.KindStagedDocument, ld.taskTable.loadStagedDocument},
		{keys.KindSession, func(_, v []byte) error { return ld.loadSession(v) }},
		{keys.KindQueue, ld.loadQueue},
		{keys.KindFlow, ld.loadFlow},
		{keys.KindRunQueue, ld.runTable.loadRunQueue},
		{keys.KindRun, func(_, v []byte) error { _, err := ld.loadRun(v, scan); return err }},
		{keys.KindRevoked, ld.runTable.loadRevoked},
		{keys.KindFamily, ld.runTable.loadFamily},
		{keys.KindItems, ld.runTable.loadItems},
		{keys.KindHeldRun, ld.runTable.loadHeldRun},
		{keys.KindFailedCall, ld.failedCalls.load},
		{keys.KindPast, ld.runTable.loadPast},
		{keys.KindLive, func(_, v []byte) error {
			t, err := ld.loadTask(v, sessions)
			tasks = append(tasks, t)
			return err
		}},
		{keys.KindIdem, ld.idem.Load},
		{keys.KindBlob, ld.loadRetention},
		{keys.KindExpiring, ld.expiring.Load},
		{keys.KindRefund, ld.expiring.LoadRefund},
		{keys.KindSchedule, ld.loadSchedule},
		{keys.KindThrottle, ld.throttles.Load},
		{keys.KindHook, func(k, v []byte) error { return ld.hooks.Load(ld.catalog, k, v) }},
		{keys.KindReopened, ld.runTable.loadReopened},
		{keys.KindAsset, ld.assets.Load},
		{keys.KindStateKey, ld.keyValues.Load},
		{keys.KindCurrentHistory, ld.stats.Load},
		{keys.KindLostWorker, ld.lost.Load},
		{keys.KindAuditHead, ld.audit.Load},
	}
	for _, s := range steps {
		if err := scan(keys.Prefix(s.kind), s.load); err != nil {
			return fmt.Errorf("load records of kind %q: %w", s.kind, err)
		}
	}
	return ld.linkLoaded(tasks, sessions, scan)
}

// linkLoaded connects the loaded records, in the order in which the machine
// that wrote them had created them. held lists the assigned tasks of each
// session.
func (ld *loader) linkLoaded(tasks []*task, held map[queue.Fence][]*task, scan Scan) error {
	slices.SortFunc(tasks, func(a, b *task) int { return cmp.Compare(a.Seq, b.Seq) })
	for _, t := range tasks {
		ld.queues.linkTask(t)
		ld.loadDeferral(t)
		if t.flags&flagDead != 0 {
			ld.taskTable.dead[t.id] = t
		}
		if t.timerPos == 0 { // it had a timer
			due := t.due
			t.timerPos = -1
			ld.setTimer(t, due)
		}
		ld.countBlocked(t)
		if t.extra != nil && t.extra.stage != nil {
			t.extra.stage.tasks = append(t.extra.stage.tasks, t)
		}
	}
	ld.loadHeld(held)
	for _, t := range tasks {
		ld.queues.matching.Restore(&t.Item, ld.queues.flowOf(t), ld.entry.Now)
		if t.Where != 0 && t.By == limit.Rate {
			ld.queues.startTaskRateTimer(t.Claim.Rate)
		}
	}
	ld.queues.matching.FinishRestore(ld.entry.Now)
	ld.taskTable.loadIdle()
	ld.loadRates()
	if err := ld.loadRuns(tasks, scan); err != nil {
		return fmt.Errorf("load runs: %w", err)
	}
	ld.loadRunQueues()
	ld.runTable.loadHeldBack(tasks)
	if err := scan(keys.Prefix(keys.KindBlobSize), ld.blobs.LoadSize); err != nil { // needs all references to blobs
		return fmt.Errorf("load sizes of blobs: %w", err)
	}
	ld.loadJobs()
	slices.SortFunc(ld.documents.deletedNames, compareDeletedNames)
	ld.idem.FinishLoad()
	for _, t := range tasks {
		t.flags &^= flagDirty
	}
	for _, r := range ld.runTable.byID { // order: runs are independent
		r.dirty = false
	}
	ld.dirty = newDirty()
	ld.hasWork = len(tasks) > 0
	return nil
}

// loadHeld restores the assignments of worker sessions, in the order in which
// they were made.
func (ld *loader) loadHeld(held map[queue.Fence][]*task) {
	for _, s := range ld.sessions.inOrder() {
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
			ld.queues.matching.Assign(&s.Session, &t.Item)
			if t.Claim != nil {
				t.Claim.Restore()
			}
		}
		if s.ending == nil {
			ld.queues.matching.Open(&s.Session, s.queues, ld.entry.Now)
		}
	}
}

// loadRates starts the timers of queues with a rate limit.
func (ld *loader) loadRates() {
	for _, q := range ld.taskTable.queueNames() {
		if l := ld.queues.matching.ReadyQueue(q.namespace, q.name); l.RateLimited() && l.RateNext() > ld.entry.Now {
			ld.queues.startQueueRateTimer(l)
		}
	}
}

func (ld *loader) loadJobs() {
	if ld.sessions.stopping.order != 0 {
		ld.work.add(&ld.sessions.stopping)
	}
	for _, s := range ld.sessions.inOrder() {
		if s.ending != nil {
			ld.work.add(s.ending)
		}
	}
	for _, g := range ld.taskTable.stages { // order: sorted below
		if g.accepted || g.dropped {
			ld.work.add(g)
		} else {
			ld.timers.stage(g)
		}
	}
	for _, l := range ld.runTable.queues { // order: sorted below
		if l.cancelling.order != 0 {
			ld.work.add(l)
		}
	}
	for _, l := range ld.taskTable.queues { // order: sorted below
		if l.purge.to > 0 {
			l.purge.load()
			ld.work.add(&l.purge)
		}
	}
	slices.SortFunc(ld.work.jobs, func(a, b job) int { return cmp.Compare(a.place(), b.place()) })
}

func (ld *loader) loadMachine(v []byte) error {
	record, err := codec.Decode[machineRecord](v)
	switch {
	case errors.Is(err, codec.ErrUnknownField):
		return fmt.Errorf("the data was written by a version of the state machine after %d: upgrade this program", ld.max.version)
	case err != nil:
		return err
	case record.Version > ld.max.version:
		return fmt.Errorf("the data was written by version %d of the state machine, but this program supports up to %d: upgrade it",
			record.Version, ld.max.version)
	}
	ld.version = record.Version
	ld.seq = record.Seq
	ld.jobs = record.Jobs
	ld.sum = record.Checksum
	ld.entry.Now = record.Now
	ld.queues.matching.Virtual = record.Virtual
	ld.sessions.stopping = stopping{order: record.StopOrder, next: record.StopNext}
	return nil
}

func (ld *loader) loadDocument(key, v []byte, scan Scan) error {
	names, rest, ok := keys.Names(key, 3)
	if !ok || len(rest) != 4 {
		return fmt.Errorf("%w: document key", codec.ErrDamaged)
	}
	if [4]byte(rest) == [4]byte{} {
		return ld.loadLastVersion(catalog.Key{Kind: names[0], Namespace: names[1], Name: names[2]}, v)
	}
	d, err := codec.Decode[command.Document](slices.Clone(v))
	if err != nil {
		return err
	}
	ld.catalog.Load(&d)
	ld.blobs.Ref(d.Namespace, documentBlobs(&d))
	ld.documents.applyDocument(&d)
	if d.Workflow == nil {
		return nil
	}
	p := &plan{id: d.Workflow.Plan, shared: true}
	ld.runTable.plans[p.id] = p
	err = ld.loadPlan(p, scan, nil)
	p.complete(d.Workflow)
	ld.documents.countNodes(d.Namespace, p, 1)
	return err
}

func (ld *loader) loadLimiter(key, v []byte) error {
	names, rest, ok := keys.Names(key, 2)
	if !ok || len(rest) != 1 {
		return fmt.Errorf("%w: limiter key", codec.ErrDamaged)
	}
	l := ld.queues.limits.Need(limit.Name{Kind: limit.Kind(rest[0]), Namespace: names[0], Name: names[1]})
	record, err := codec.Decode[limiterRecord](v)
	if err != nil {
		return err
	}
	l.Limit, l.Rate, l.Next = record.Limit, record.Rate, record.Next
	return nil
}

func (ld *loader) loadQueue(key, v []byte) error {
	names, _, ok := keys.Names(key, 2)
	if !ok {
		return fmt.Errorf("%w: queue key", codec.ErrDamaged)
	}
	if names[1] == "" {
		record, err := codec.Decode[fairnessRecord](v)
		ld.queues.matching.Namespace(names[0]).Tag = record.Tag
		return err
	}
	l := ld.queues.matching.ReadyQueue(names[0], names[1])
	q := ld.queues.queueList(names[0], names[1])
	record, err := codec.Decode[queueRecord](v)
	if err != nil {
		return err
	}
	l.Virtual, q.idleAt = record.Virtual, record.IdleAt
	l.SetRateNext(record.RateNext)
	q.purge.to, q.purge.done, q.purge.order = record.PurgeTo, record.PurgeDone, record.PurgeOrder
	return nil
}

func (ld *loader) loadFlow(key, v []byte) error {
	names, _, ok := keys.Names(key, 3)
	if !ok {
		return fmt.Errorf("%w: fairness key", codec.ErrDamaged)
	}
	record, err := codec.Decode[fairnessRecord](v)
	if err != nil {
		return err
	}
	ld.queues.matching.ReadyQueue(names[0], names[1]).LoadFlow(names[2], record.Tag)
	return nil
}

func (ld *loader) loadTask(v []byte, held map[queue.Fence][]*task) (*task, error) {
	r, err := codec.Decode[taskRecord](v)
	if err != nil {
		return nil, err
	}
	live := r.Live
	if live == nil {
		return nil, fmt.Errorf("%w: task %s has ended", codec.ErrDamaged, r.ID)
	}
	var module *command.Document
	if !r.Spec.IsNode() {
		module = ld.catalog.Get(documentName(command.KindModule, r.Spec.Namespace, r.Spec.Module)).Version(r.Spec.Version)
	}
	t := &task{id: r.ID, spec: ld.queues.internSpec(&r.Spec, module), created: r.CreatedAt, ready: r.ReadyAt,
		due: live.Due, expires: r.ExpiresAt, timerPos: -1, retries: live.Retries, delivery: uint16(r.Delivery),
		state: r.State, flags: live.Flags}
	if live.Timer {
		t.timerPos = 0
	}
	t.Owner = t
	t.Seq = live.Seq
	t.Where = live.Where
	t.By = live.By
	t.From = live.From
	t.size = live.Size
	t.Rank, t.Long = match.RankOf(t.ready, t.spec.Priority), live.Long
	if r.needsExtra() {
		t.extra = &extra{
			fairness: r.FairnessKey, unique: r.UniqueKey, key: r.ConcurrencyKey, keyLimit: r.ConcurrencyLimit,
			debounce: rareOf(debounceWindow{r.DebounceKey, live.Since}), shadow: r.Shadow, client: r.Client,
			blobs: live.Blobs, callBlobs: live.CallBlobs, stage: ld.taskTable.stages[live.Stage], retry: rareOf(retryLinks{r.RetryOf, r.RetriedAs}),
			lastError: r.Error, worker: r.Worker, started: r.StartedAt, finished: r.FinishedAt, removedAt: r.RemovedAt, usage: r.Usage,
			begunBy: r.BegunBy, resumePoint: r.ResumePoint, takesOver: live.TakesOver, repeats: r.Repeats, history: r.History, sizes: live.Sizes,
			resumes: r.Resumes, deferral: live.Deferral.restore(), decision: live.Decision.restore(),
		}
	}
	if live.Continuation != nil {
		t.ensureExtra().continuation = live.Continuation.restore()
		t.extra.continuation.count(ld.ledger, r.Spec.Namespace)
		if !r.BegunBy.IsZero() {
			ld.taskTable.resumers[r.BegunBy] = t
		}
	}
	if stored := live.Cancellation; stored != nil {
		c := t.ensureCancellation()
		c.mode, c.timeout = stored.Mode, stored.Timeout
		ld.setCancelPhase(c, stored.Phase, stored.Due)
	}
	if !live.Session.IsZero() {
		t.assignment = &assignment{fence: r.Fence}
		held[live.Session] = append(held[live.Session], t)
	}
	return t, nil
}

// loadRetention restores a retention record. Its run is already loaded.
func (ld *loader) loadRetention(key, value []byte) error {
	h, err := ld.blobs.LoadRetention(key, value)
	if err != nil || h.Due() != blobref.Never {
		return err
	}
	if r := ld.runTable.byID[h.ID().Run()]; r != nil {
		r.holds = append(r.holds, h)
	} else if x := ld.runTable.items[h.ID().Run()]; x != nil {
		x.owner.holds = append(x.owner.holds, h)
	}
	return nil
}

// loadDeferral restores the indexes of deferred tasks for a loaded task.
func (ld *loader) loadDeferral(t *task) {
	if t.extra == nil || t.extra.deferral == nil {
		return
	}
	for _, id := range t.extra.deferral.wait {
		ld.taskTable.awaiting[id] = append(ld.taskTable.awaiting[id], t)
	}
	if t.extra.deferral.decide {
		ld.taskTable.deciding[t.id] = t
	}
	ld.queues.listen(t)
	if reserved := t.reservedQuota(); reserved != (quotaShare{}) {
		ld.queues.reserve(t.spec.Namespace, reserved)
	} else if t.extra.decision != nil && t.extra.decision.quota != (quotaShare{}) {
		ld.taskTable.addQuotaWaiter(t)
	}
}

func (ld *loader) loadLastVersion(k catalog.Key, v []byte) error {
	record, err := codec.Decode[lastVersionRecord](v)
	if err != nil {
		return err
	}
	if record.ForgetAt != 0 {
		ld.documents.deletedNames = append(ld.documents.deletedNames, deletedName{record.ForgetAt, k}) // sorted after all records are loaded
	}
	ld.catalog.LoadLast(k, record.Version, record.ForgetAt)
	ld.catalog.Get(k).Removed = record.Removed
	return nil
}

func (ld *loader) loadIsolated(_, v []byte) error {
	record, err := codec.Decode[IsolatedEntry](v)
	if err != nil {
		return err
	}
	ld.isolated = append(ld.isolated, record)
	return nil
}

// loadSchedule restores the state of a schedule. Its document is already
// loaded.
func (ld *loader) loadSchedule(key, v []byte) error {
	names, _, ok := keys.Names(key, 2)
	if !ok {
		return fmt.Errorf("%w: schedule key", codec.ErrDamaged)
	}
	record, err := codec.Decode[scheduleRecord](v)
	if err != nil {
		return err
	}
	name := workflow.ScheduleName{Namespace: names[0], Name: names[1]}
	s := &schedule{
		name: name, paused: record.Paused, next: record.Next, seen: record.Seen, heard: record.Heard, last: record.LastRun,
		fired: record.Fired, skipped: record.Skipped, missed: record.Missed, failed: record.Failed,
		fault: record.Fault, wants: record.WantsNextTick, asked: record.NextTickRun,
	}
	if !s.asked.IsZero() {
		ld.schedules.nextTickRuns[s.asked] = s
	}
	if b := record.Buffered; b != nil {
		ld.schedules.buffer(s, &waitingFire{after: b.After, tick: b.Tick, run: b.Run, meta: slices.Clone(b.Meta)})
	}
	s.doc = ld.catalog.Get(catalog.Key{Kind: command.KindSchedule, Namespace: name.Namespace, Name: name.Name}).Newest()
	if s.doc == nil {
		return fmt.Errorf("%w: schedule without a document", codec.ErrDamaged)
	}
	ld.schedules.byName[name] = s
	ld.schedules.countPlan(s.name.Namespace, storedScheduleSize(s.doc))
	return nil
}

func (ld *loader) loadSession(b []byte) error {
	record, err := codec.Decode[sessionRecord](b)
	if err != nil {
		return err
	}
	s := &session{
		id: record.ID, worker: record.Worker, incarnation: record.Incarnation, queues: record.Queues, labels: record.Labels,
		seq: record.Seq, running: record.Running, prefetch: record.Prefetch, opened: record.Opened, lockID: record.LockID, timeout: record.Timeout,
	}
	s.ID, s.Silent, s.Namespaces = record.ID, record.Silent, record.Namespaces
	ld.sessions.grant(s)
	if e := record.Ending; e != nil {
		s.ending = &ending{s: s, begun: map[queue.Fence]bool{}, planned: e.Planned, order: e.Order}
		for _, f := range e.Begun {
			s.ending.begun[f] = true
		}
	}
	ld.sessions.byID[s.id] = s
	if s.ending == nil {
		ld.sessions.byWorker[s.worker] = s
	}
	return nil
}
