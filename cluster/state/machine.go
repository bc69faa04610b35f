package state

import (
	"fmt"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/token"
	"github.com/windrow-dev/windrow/queue"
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

// Machine is the replicated state. Apply, WriteChanges and Load must be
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
	sink     keys.Sink
	backlog  int  // budget for timers and jobs in this entry
	stalled  bool // the last entry executed no timers and jobs
	parts
	readers
}

// New creates an empty machine. It writes its records to sink.
func New(sink keys.Sink) *Machine {
	m := &Machine{sink: sink}
	m.max = defaultLimits()
	m.reset()
	m.readers = newReaders(&m.mu, &m.parts)
	return m
}

// reset empties the machine.
func (m *Machine) reset() {
	m.stalled = false
	m.init(entry.New(m.sink), m.max)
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
	if !m.work.pending() && len(m.runTable.due) == 0 {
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
	m.decisions.grantQuota()
	m.queues.matching.Prune(m.entry.Now)
	m.hooks.Enqueue(m.effects.Transitions)
	_, rest := m.jobsPaused()
	m.hasWork = m.hasWork || len(m.runTable.due) > 0 && !rest || m.queues.matching.WakesDue()
}

// assignAndRunBacklog assigns tasks, then works on the backlog. Each has its own
// budget; the result reports whether one was used up. Tasks that the backlog
// makes ready are assigned now if the backlog is finished, otherwise by the
// next entry.
func (m *Machine) assignAndRunBacklog(skip *Isolation) (spent bool) {
	m.queues.wakeRates()
	m.entry.Budget = max(m.max.entryBudget/shareOfPairs, 1)
	m.sessions.pair()
	pairs := m.entry.Budget
	m.entry.Budget = max(m.backlog, 1)
	m.runBacklog(skip)
	if m.entry.Budget <= 0 {
		return true
	}
	m.entry.Budget = max(pairs, 1)
	m.sessions.pair()
	return m.entry.Budget <= 0
}

// runBacklog executes, within the budget, due timers and the jobs that earlier
// entries have left.
func (m *Machine) runBacklog(skip *Isolation) {
	m.runTimers(skip)
	if _, rest := m.jobsPaused(); rest {
		return
	}
	m.current = currentStep{kind: partJobs}
	for m.runWork(); len(m.runTable.due)+m.runTable.pastsToCheck.Len() > 0 && m.entry.Budget > 0; m.runWork() { // a run that ends can let another one start
		m.workflows.startQueuedRuns()
		m.runs.runPasts()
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
		return m.intake.submit(c)
	case *command.Stage:
		return m.intake.stage(c)
	case *command.SubmitStaged:
		return m.intake.submitStaged(c)
	case *command.Continue:
		m.backlog = max(m.backlog, int(min(int64(c.Budget), int64(m.max.entryBudget))))
		return command.Result{}
	case *command.OpenSession:
		return m.sessions.openSession(c)
	case *command.EndSession:
		return m.sessions.endSession(c)
	case *command.MarkSessionSilent:
		return m.sessions.markSessionSilent(c)
	case *command.SetLimit:
		return m.sessions.setLimit(c)
	case *command.Complete:
		return m.attempts.complete(c)
	case *command.HandBack:
		return m.sessions.handBack(c)
	case *command.RevokeMany:
		return m.runs.revokeMany(c)
	case *command.Revoke:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.runs.revoke(c) })
	case *command.PutDocument:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.documents.putDocument(c) })
	case *command.PutModule:
		return m.documents.putModule(c)
	case *command.PutWorkflow:
		return m.documents.putScheduledWorkflow(c)
	case *command.DeleteDocument:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.documents.deleteDocument(c) })
	case *command.RevokeToken:
		return token.Revoke(&m.entry, m.catalog, c.ID, m.documents.deleteDocument)
	case *command.Purge:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.tasks.purge(c) })
	case *command.SetVersion:
		return m.setVersion(c)
	case *command.ControlRun:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.runs.controlRun(c) })
	case *command.Decide:
		return m.decisions.decide(c)
	case *command.StartRun:
		return m.workflows.startRun(c)
	case *command.ClearNodes:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.workflows.clearNodes(c) })
	case *command.Answer:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.decisions.answer(c) })
	case *command.RecordAssetEvent:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.intake.recordAssetEvent(c) })
	case *command.NoteRun:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.workflows.setNote(c) })
	case *command.DeleteFinished:
		return m.runs.deleteFinished(c)
	case *command.DismissFailures:
		return m.runTable.dismiss(c.IDs)
	case *command.SizeBlobs:
		return m.blobs.SetSizes(c)
	case *command.ControlWorkflowRuns:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.documents.controlWorkflow(c) })
	case *command.Fire:
		return m.schedules.fire(c)
	case *command.RequestNextTick:
		return m.schedules.startNextTickRun(c)
	case *command.SetNextTick:
		return m.schedules.setTick(c)
	case *command.ControlSchedule:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.schedules.controlSchedule(c) })
	case *command.SaveTaskCheckpoint:
		return m.attempts.saveTaskCheckpoint(c)
	case *command.SaveRecord:
		return m.attempts.saveReplayLog(c)
	case *command.SignalTask:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.runs.signal(c) })
	case *command.AppendAudit:
		return m.audit.Append(c)
	case *command.Reencrypt:
		return m.documents.reencrypt(c)
	case *command.ChangeState:
		return m.attempts.changeState(c)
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
		return m.entry.After(stalledPause), true
	}
	until, rest := m.jobsPaused()
	if m.work.pending() && !rest || m.hasWork {
		return 0, true
	}
	due, ok = m.timers.next()
	if rest && (!ok || until < due) {
		return until, true
	}
	return due, ok
}

// NextExpiry returns the time at which an entry would free the quota of expired records, in Unix nanoseconds, or 0 for never.
func (m *Machine) NextExpiry() int64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.stalled {
		return 0
	}
	return m.expiring.Next()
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

// runTimers handles all due timers within the budget.
func (m *Machine) runTimers(skip *Isolation) {
	m.tasks.fireCancelTimers(skip)
	for m.entry.Budget > 0 && m.timers.tasks.Len() > 0 && m.timers.tasks.Top().due <= m.entry.Now {
		t := m.timers.tasks.Top()
		m.entry.Spend()
		m.current = currentStep{kind: partTask, id: t.id}
		m.clearTimer(t)
		switch {
		case skip.timer(t.id):
		case t.flags&flagDead != 0:
			m.tasks.expireDeadLetter(t, max(m.entry.Now, t.extra.removedAt))
		case t.state == queue.Deferred:
			m.tasks.resume(t)
		case t.Where == match.Out:
			m.tasks.requeue(t)
		default:
			m.tasks.expire(t)
		}
	}
	m.runs.fireRunTimers(skip)
	m.current = currentStep{kind: partFollowUps}
	m.queues.wakeRates()
	for len(m.timers.stages) > 0 && m.timers.stages[0].expires <= m.entry.Now {
		g := m.timers.stages[0]
		m.timers.unstage(g)
		m.intake.drop(g)
	}
	m.failedCalls.sweep()
	m.blobs.Sweep(m.runTable.holds)
	m.expiring.Sweep()
	m.queues.dropIdle()
	m.idem.Sweep()
	m.throttles.Sweep()
	m.keyValues.Sweep()
	m.documents.forgetNames()
	m.runTable.sweepReopened()
}

func (m *Machine) runWork() {
	for m.entry.Budget > 0 && len(m.work.jobs) > 0 {
		j := m.work.jobs[0]
		if !m.step(j) {
			return
		}
		m.work.jobs[0] = nil
		m.work.jobs = m.work.jobs[1:]
	}
}

// step continues a job until it is done or the budget is spent.
func (m *Machine) step(j job) (done bool) {
	switch j := j.(type) {
	case *run:
		return m.runs.stepRun(j)
	case *stage:
		return m.intake.stepStage(j)
	case *purge:
		return m.tasks.stepPurge(j)
	case *runQueue:
		return m.workflows.stepCancelRunQueue(j)
	case *ending:
		return m.sessions.stepEnding(j)
	case *stopping:
		return m.sessions.stepStopping(j)
	case hookJob:
		return j.hook.Step()
	}
	panic(fmt.Sprintf("log entry %d: the job %T has no handler", m.entry.Index, j))
}

// Servers compare a checksum of everything that the state machine has done.
// Each entry adds the records that it wrote, its transitions and its
// assignments, in any order. The entries are chained. So two servers have the
// same checksum at an index only if all entries had the same effects on both. A
// difference in memory shows with the first entry whose effects differ.

// Checksum returns the checksum after the last entry.
func (m *Machine) Checksum() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.sum
}

// chain adds the current entry to the checksum.
func (m *Machine) chain() {
	sum := m.entry.Sum()
	for i := range m.effects.Transitions {
		mv := &m.effects.Transitions[i]
		sum += entry.Mix(entry.IDSum(mv.ID), uint64(mv.To)<<32|uint64(mv.Attempt))
	}
	for i := range m.effects.Assigned {
		a := &m.effects.Assigned[i]
		sum += entry.Mix(entry.IDSum(a.ID), entry.Mix(a.Session.Index, a.Fence.Index<<20|uint64(a.Fence.Ord)))
	}
	m.sum = max(entry.Mix(m.sum+m.entry.Index, sum), 1)
	m.dirty.machine = true
}

// Load fills an empty machine from its stored records. Afterwards the machine
// decides exactly as the one that wrote them.
func (m *Machine) Load(scan Scan) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.loader.load(scan)
}

// WriteChanges writes everything that has changed since the last call to the
// sink, in an order that does not depend on maps. Only the goroutine that calls
// Apply may call it.
func (m *Machine) WriteChanges() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.checkpointer.shrink()
	m.checkpointer.writeChanges()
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
		m.checkpointer.writeTasks(tasks)
		m.checkpointer.writeRuns(n - tasks)
		d.left = all - n
		return false
	}
	m.checkpointer.shrink()
	m.checkpointer.writeChanges()
	return true
}

// DirtyBytes estimates how many bytes Cut would write now.
func (m *Machine) DirtyBytes() int { return len(m.dirty.tasks)*220 + len(m.dirty.runs)*512 }
