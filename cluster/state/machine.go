package state

import (
	"fmt"
	"sync"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/cluster/state/audit"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/idempotency"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/keyvalue"
	"github.com/windrow-dev/windrow/cluster/state/lost"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/cluster/state/throttle"
	"github.com/windrow-dev/windrow/cluster/state/token"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// Versions of the state machine that this program supports. After a release, every change to
// what Apply does needs a new Version and a branch on m.version. Old logs then replay to the
// same state, and servers of both versions agree during an upgrade.
const (
	// OldestVersion is the version with which a new cluster starts.
	OldestVersion = command.FirstVersion
	// Version is the newest one. The leader raises the cluster to it once all servers support it.
	Version = OldestVersion
)

// maxTransitions is the budget of one Apply, in transitions.
const maxTransitions = 2000

// shareOfWork and shareOfPairs are divisors of the budget: one part is reserved
// for timers and jobs, and one for assignments. So neither a purge nor a large
// run delays the tasks of others, and a flood of commands does not stop a
// purge. The leader raises the first part in its own entries if no client
// waits; see command.Continue.
const (
	shareOfWork  = 80
	shareOfPairs = 2
	// shareOfNewWork replaces shareOfWork if no earlier work is left. So a group of
	// 100 tasks starts, and ends, without further entries.
	shareOfNewWork = 8
)

// Machine is the state of one shard. Apply, WriteChanges and Load must be
// called from one goroutine. The read methods are safe for concurrent use.
type Machine struct {
	// Fault lets tests imitate a bug. If it is set, it is called before each command. It can panic, or
	// let the machine ignore the command.
	Fault func(command.Command) (ignore bool)

	mu sync.RWMutex
	// applying is set while Apply runs. After a panic it stays set and mu stays
	// locked, so that nobody reads a half-applied entry. Rebuild continues from
	// there.
	applying bool
	max      limits
	sink     keys.Sink
	contents

	// The parts of the state answer their own reads.
	assetReader
	blobReader
	idempotencyReader
	lostReader
	outboxReader
	statsReader
}

type (
	assetReader       = asset.Reader
	blobReader        = blobref.Reader
	idempotencyReader = idempotency.Reader
	lostReader        = lost.Reader
	outboxReader      = outbox.Reader
	statsReader       = stats.Reader
)

// contents holds everything that Rebuild recreates.
type contents struct {
	entry   entry.Entry
	seq     uint64 // last number given to a task
	jobs    uint64 // last number given to a job
	hasWork bool   // the last entry used up its budget
	version uint32
	sum     uint64 // see Checksum

	tasks     tasks
	runs      runs
	sessions  sessions
	schedules schedules

	assets    asset.Store
	audit     audit.Log
	blobs     blobref.Table
	hooks     outbox.Outboxes
	idem      idempotency.Keys
	keyValues keyvalue.Store
	lost      lost.Workers
	stats     stats.Periods
	throttles throttle.Keys
	quotas    *quota.Table
	matching  *match.Index
	limits    *limit.Table
	catalog   *catalog.Catalog

	inUseBy      map[string]bool // namespaces that have modules
	deletedNames []deletedName   // of documents, ordered by expiry
	timers       timers
	work         work
	stopping     stopping
	dirty        dirty
	largest      largest

	backlog  int // budget for timers and jobs in this entry
	effects  *Effects
	upload   *upload         // set while a PutModule or PutWorkflow command is checked
	current  currentStep     // current operation of Apply, for panics
	isolated []IsolatedEntry // oldest first
	stalled  bool            // the last entry executed no timers and jobs
}

// New creates an empty machine for a shard. It writes its records to sink.
func New(shard uint16, sink keys.Sink) *Machine {
	m := &Machine{max: defaultLimits(), sink: sink}
	m.assetReader, m.blobReader = asset.NewReader(&m.mu, &m.assets), blobref.NewReader(&m.mu, &m.blobs)
	m.idempotencyReader, m.lostReader = idempotency.NewReader(&m.mu, &m.idem), lost.NewReader(&m.mu, &m.lost)
	m.outboxReader, m.statsReader = outbox.NewReader(&m.mu, &m.hooks), stats.NewReader(&m.mu, &m.stats)
	m.reset(shard)
	return m
}

// reset empties the machine.
func (m *Machine) reset(shard uint16) {
	e, q := &m.entry, quota.NewTable()
	m.contents = contents{
		entry: entry.New(shard, m.sink), version: OldestVersion, quotas: q, inUseBy: map[string]bool{}, timers: newTimers(), dirty: newDirty(),
		tasks: newTasks(e, &m.dirty), runs: newRuns(e, &m.dirty), sessions: newSessions(), schedules: newSchedules(),
		assets: asset.New(e, q), audit: audit.New(e), blobs: blobref.New(e, q), idem: idempotency.New(e, q), keyValues: keyvalue.New(e, q),
		lost: lost.New(e), stats: stats.New(e), throttles: throttle.New(e, q),
		hooks:    outbox.New(e, m.nextJob, func(h *outbox.Hook) { m.work.add(hookJob{h}) }),
		matching: match.NewIndex(m), limits: limit.NewTable(), catalog: catalog.New(),
	}
}

// Applied holds the results of one log entry.
type Applied struct {
	Results []command.Result // one for each command
	Effects Effects
}

// Apply executes one log entry. If the entry needs a newer program, Apply
// panics with an error that wraps command.ErrNewer and changes nothing. Any
// other panic leaves the machine locked until Rebuild.
func (m *Machine) Apply(index uint64, entry []byte) Applied { return m.ApplyWithout(index, entry, nil) }

// ApplyWithout executes an entry like Apply, but leaves out its isolated part.
// skip may be nil.
func (m *Machine) ApplyWithout(index uint64, entry []byte, skip *Isolation) Applied {
	m.current = currentStep{}
	batch := m.decode(index, entry, skip)
	m.mu.Lock()
	m.applying = true
	out := m.apply(index, &batch, skip)
	m.applying = false
	m.mu.Unlock()
	return out
}

func (m *Machine) apply(index uint64, batch *command.Batch, skip *Isolation) Applied {
	out := Applied{Results: make([]command.Result, 0, len(batch.Commands))}
	m.begin(index, batch.T, &out.Effects)
	m.isolate(index, skip)
	m.stalled = skip != nil && skip.FollowUps
	for i, c := range batch.Commands {
		m.current = currentStep{kind: partCommand, place: uint32(i)}
		if skip.command(uint32(i)) {
			out.Results = append(out.Results, *command.Refuse(command.CodeIsolated, "isolated", index))
			continue
		}
		var r command.Result
		if m.Fault == nil || !m.Fault(c) {
			r = m.do(c)
		}
		out.Results = append(out.Results, r)
		if skip != nil && skip.searching {
			m.writeWithinEntry()
		}
	}
	m.current = currentStep{kind: partFollowUps}
	if !m.stalled {
		m.runFollowUps(skip)
	}
	m.chain()
	m.effects, m.entry.Notices = nil, nil
	return out
}

func (m *Machine) begin(index uint64, t int64, e *Effects) {
	m.entry.Begin(index, m.max.entryBudget, &e.Notices)
	m.effects = e
	m.backlog = m.max.entryBudget / shareOfWork
	if !m.work.pending() && len(m.runs.due) == 0 {
		m.backlog = m.max.entryBudget / shareOfNewWork
	}
	if t > m.entry.Now {
		m.entry.Now = t
		m.dirty.machine = true
	}
}

// runFollowUps does the work that an entry's commands have made possible: due timers,
// pending jobs and assignments.
func (m *Machine) runFollowUps(skip *Isolation) {
	m.hasWork = m.assignAndRunBacklog(skip)
	m.grantQuota()
	m.matching.Prune(m.entry.Now)
	m.hooks.Enqueue(m.effects.Transitions)
	_, rest := m.jobsRest()
	m.hasWork = m.hasWork || len(m.runs.due) > 0 && !rest || m.matching.WakesDue()
}

// assignAndRunBacklog assigns tasks, then works on the backlog. Each has its own
// budget; the result reports whether one was used up. Tasks that the backlog
// makes ready are assigned now if the backlog is finished, otherwise by the
// next entry.
func (m *Machine) assignAndRunBacklog(skip *Isolation) (spent bool) {
	m.wakeRates()
	m.entry.Budget = max(m.max.entryBudget/shareOfPairs, 1)
	m.pair()
	pairs := m.entry.Budget
	m.entry.Budget = max(m.backlog, 1)
	m.runBacklog(skip)
	if m.entry.Budget <= 0 {
		return true
	}
	m.entry.Budget = max(pairs, 1)
	m.pair()
	return m.entry.Budget <= 0
}

// runBacklog executes, within the budget, due timers and the jobs that earlier
// entries have left.
func (m *Machine) runBacklog(skip *Isolation) {
	m.runTimers(skip)
	if _, rest := m.jobsRest(); rest {
		return
	}
	m.current = currentStep{kind: partJobs}
	for m.runWork(); len(m.runs.due)+m.runs.pastsToCheck.Len() > 0 && m.entry.Budget > 0; m.runWork() { // a run that ends can let another one start
		m.startQueuedRuns()
		m.runPasts()
	}
	m.current = currentStep{kind: partFollowUps}
}

func (m *Machine) do(c command.Command) command.Result {
	switch c := c.(type) {
	case *command.Authorized:
		if refused := token.Check(m.catalog, c); refused != nil {
			return *refused
		}
		return m.do(c.Command)
	case *command.Submit:
		return m.submit(c)
	case *command.Stage:
		return m.stage(c)
	case *command.SubmitStaged:
		return m.submitStaged(c)
	case *command.Continue:
		m.backlog = max(m.backlog, int(min(int64(c.Budget), int64(m.max.entryBudget))))
		return command.Result{}
	case *command.OpenSession:
		return m.openSession(c)
	case *command.EndSession:
		return m.endSession(c)
	case *command.MarkSessionSilent:
		return m.markSessionSilent(c)
	case *command.SetLimit:
		return m.setLimit(c)
	case *command.Complete:
		return m.complete(c)
	case *command.HandBack:
		return m.handBack(c)
	case *command.RevokeMany:
		return m.revokeMany(c)
	case *command.Revoke:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.revoke(c) })
	case *command.PutDocument:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.putDocument(c) })
	case *command.PutModule:
		return m.putModule(c)
	case *command.PutWorkflow:
		return m.putScheduledWorkflow(c)
	case *command.DeleteDocument:
		return m.deleteDocument(c)
	case *command.RevokeToken:
		return token.Revoke(&m.entry, m.catalog, c.ID, m.deleteDocument)
	case *command.Purge:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.purge(c) })
	case *command.SetVersion:
		return m.setVersion(c)
	case *command.ControlRun:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.controlRun(c) })
	case *command.Decide:
		return m.decide(c)
	case *command.StartRun:
		return m.startRun(c)
	case *command.ClearNodes:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.clearNodes(c) })
	case *command.Answer:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.answer(c) })
	case *command.RecordAssetEvent:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.recordAssetEvent(c) })
	case *command.NoteRun: // deleted together with the run's records
		m.entry.Put(keys.DecisionState(m.entry.Shard, c.ID.Run()), []byte(c.Text))
		return command.Result{}
	case *command.DeleteFinished:
		return m.deleteFinished(c)
	case *command.DismissFailures:
		return m.runs.dismiss(c.IDs)
	case *command.SizeBlobs:
		return m.blobs.SetSizes(c)
	case *command.ControlWorkflowRuns:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.controlWorkflowRuns(c) })
	case *command.Fire:
		return m.fire(c)
	case *command.RequestNextTick:
		return m.startNextTickRun(c)
	case *command.SetNextTick:
		return m.setTick(c)
	case *command.ControlSchedule:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.controlSchedule(c) })
	case *command.SaveTaskCheckpoint:
		return m.saveTaskCheckpoint(c)
	case *command.SaveRecord:
		return m.tasks.saveRecord(m, c)
	case *command.SignalTask:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.tasks.signal(m, c) })
	case *command.RestartTask:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.tasks.restart(m, c) })
	case *command.AppendAudit:
		return m.audit.Append(c)
	case *command.Reencrypt:
		return m.reencrypt(c)
	case *command.ChangeState:
		return m.changeState(c)
	case *command.RecordDeliveries:
		return m.hooks.RecordDeliveries(c)
	case *command.PingWebhook:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.hooks.Ping(c) })
	}
	panic(fmt.Sprintf("log entry %d: %T has no handler", m.entry.Index, c))
}

func (m *Machine) setVersion(c *command.SetVersion) command.Result {
	if c.Version > m.version { // decode has refused versions that are not supported
		m.version = c.Version
		m.dirty.machine = true
	}
	return command.Result{Version: m.version}
}

// Now returns the machine's time: that of the last entry, in Unix nanoseconds.
func (m *Machine) Now() int64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.entry.Now
}

// Version returns the version of the state machine that the cluster uses.
func (m *Machine) Version() uint32 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.version
}

// Due returns the time at which the machine needs another entry, in Unix
// nanoseconds. It returns 0 if work is pending, and false if there is nothing
// to do.
func (m *Machine) Due() (due int64, ok bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.stalled { // the next entry would fail again
		return m.entry.After(stalledRest), true
	}
	until, rest := m.jobsRest()
	if m.work.pending() && !rest || m.hasWork {
		return 0, true
	}
	if due, ok = m.timers.next(); rest && (!ok || until < due) {
		return until, true
	}
	return due, ok
}

// limits holds the limits of a machine that tests change, to reach them with little data. They
// must be the same on all servers.
type limits struct {
	version      uint32 // newest version that the machine supports
	entryBudget  int    // transitions of one Apply
	runBudget    int    // transitions of a run, before other jobs have their turn
	idleVisits   int    // nodes or tasks that cost one transition if a cancelled run has nothing to do for them
	freeResumes  uint32 // deferrals of a task without a minimum pause; a task that polls must leave capacity to others
	blobsPerHold int    // blobs in one retention record for the calls of a run
	deletedNames int    // the oldest ones are forgotten early
	planNodes    int    // in all versions of all workflows; a node takes about 400 bytes on every server
	openMeta     int64  // see queue.MaxOpenMeta
}

func defaultLimits() limits {
	return limits{
		version: Version, entryBudget: maxTransitions, runBudget: 500, idleVisits: entry.SmallSteps, freeResumes: 10, blobsPerHold: 256,
		deletedNames: 100_000, planNodes: 1_000_000, openMeta: queue.MaxOpenMeta,
	}
}

// once executes a command that creates no tasks, unless its key is known. The
// key is only stored if the command succeeds.
func (m *Machine) once(c command.Command, namespace string, i *command.Idempotency, do func() command.Result) command.Result {
	r, done := m.idem.Check(namespace, i)
	if runsWithoutKey(c, &r) {
		return do()
	}
	if done {
		return r
	}
	if r = do(); r.Code == command.OK {
		m.idem.Remember(namespace, i, nil)
	}
	return r
}

// runsWithoutKey reports whether a command is executed although its key has no room. Otherwise
// users could not pause, revoke or purge the work that has used up their keys.
func runsWithoutKey(c command.Command, answer *command.Result) bool {
	return answer.Code == command.CodeIdempotencyFull && !command.IsNewWork(c)
}
