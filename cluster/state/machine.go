package state

import (
	"fmt"
	"sync"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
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
	contents
}

// contents holds everything that Rebuild recreates.
type contents struct {
	shard uint16
	sink  summing

	now     int64  // time of the last entry, in Unix nanoseconds
	index   uint64 // log index of the current entry
	ord     uint32 // ordinal of the next fence in this entry
	seq     uint64 // last number given to a task
	jobs    uint64 // last number given to a job
	hasWork bool   // the last entry used up its budget
	version uint32

	tasks           map[queue.ID]*task
	specs           map[string]*spec
	unique          map[string]*task
	debounced       map[string]*task // tasks that a newer call with the same key replaces
	throttles       throttles
	keyValues       keyValues
	queues          map[queueName]*taskList
	dead            map[queue.ID]*task
	sessions        map[queue.Fence]*session
	workers         map[string]*session
	lost            map[string]*lostWorker
	approvals       map[queue.ID]*task // nodes that wait for an answer
	stages          map[queue.ID]*stage
	runs            map[queue.ID]*run
	plans           map[queue.ID]*plan // plans of workflow versions
	runQueues       map[runQueueName]*runQueue
	due             map[*runQueue]bool                // run queues that may start another run
	planNodes       int                               // number of nodes in all plans
	usage           map[string]*namespaceUsage        // by namespace
	inUseBy         map[string]bool                   // namespaces that have modules
	families        map[queue.ID]*family              // by root
	pastsToCheck    heap.Heap[*pastRunStates]         // runs of which nodes have ended that later runs may wait for
	pasts           map[runQueueName][]*pastRunStates // past runs of workflows with depends_on_past, in order of time
	assets          map[workflow.AssetName]*asset
	lastEvent       int64                  // time of the newest asset event
	reopened        map[queue.ID]*reopened // runs that were reopened or deleted after their end
	reopenDue       heap.Heap[*reopened]   // the same, ordered by expiry
	awaiting        map[queue.ID][]*task   // deferred tasks by the run that they wait for
	waitingForQuota map[string][]*task     // nodes that wait for quota, by namespace, in the order of submission
	starting        *task                  // node for which the current command starts runs
	deciding        map[queue.ID]*task
	schedules       map[workflow.ScheduleName]*schedule
	buffered        map[queue.ID]*schedule // by the run after which the next one starts
	nextTickRuns    map[queue.ID]*schedule // by the run that computes the next tick
	planBytes       int                    // size of all run templates, in bytes
	hooks           map[string][]*hook     // by namespace, sorted by name
	outboxSize      uint64
	blobs           map[string]int
	blobUses        map[blobUse]blobCount // references and sizes by namespace
	unsized         map[blobUse]struct{}  // blobs whose size the leader has not reported
	holds           heap.Heap[*blobRetention]
	held            map[queue.ID]*blobRetention // by task id
	idle            heap.Heap[*taskList]        // queues without tasks and settings

	matching *match.Index
	limits   *limit.Table
	catalog  *catalog.Catalog
	// deletedNames lists the names of deleted documents, ordered by expiry.
	deletedNames []deletedName
	timers       timers
	idem         idempotency
	work         work
	stopping     stopping
	dirty        dirty
	history      taskHistory
	audit        auditLog
	largest      largest
	budget       int
	backlog      int // budget for timers and jobs in this entry
	effects      *Effects

	upload   *upload         // set while a PutModule or PutWorkflow command is checked
	current  currentStep     // current operation of Apply, for panics
	isolated []IsolatedEntry // oldest first
	stalled  bool            // the last entry executed no timers and jobs

	sum      uint64 // see Checksum
	entrySum uint64 // sum of the current entry
}

// New creates an empty machine for a shard. It writes its records to sink.
func New(shard uint16, sink Sink) *Machine {
	m := &Machine{max: defaultLimits()}
	m.reset(shard, sink)
	return m
}

// reset empties the machine.
func (m *Machine) reset(shard uint16, sink Sink) {
	m.contents = contents{
		shard: shard, sink: summing{sink, m}, version: OldestVersion,
		tasks: map[queue.ID]*task{}, specs: map[string]*spec{}, unique: map[string]*task{}, debounced: map[string]*task{},
		queues: map[queueName]*taskList{}, dead: map[queue.ID]*task{},
		sessions: map[queue.Fence]*session{}, workers: map[string]*session{}, lost: map[string]*lostWorker{}, approvals: map[queue.ID]*task{},
		plans: map[queue.ID]*plan{}, runQueues: map[runQueueName]*runQueue{}, due: map[*runQueue]bool{}, assets: map[workflow.AssetName]*asset{}, reopened: map[queue.ID]*reopened{}, reopenDue: newReopened(), pasts: map[runQueueName][]*pastRunStates{},
		stages: map[queue.ID]*stage{}, runs: map[queue.ID]*run{}, awaiting: map[queue.ID][]*task{}, waitingForQuota: map[string][]*task{}, deciding: map[queue.ID]*task{},
		schedules: map[workflow.ScheduleName]*schedule{}, buffered: map[queue.ID]*schedule{}, nextTickRuns: map[queue.ID]*schedule{},
		hooks: map[string][]*hook{}, outboxSize: maxOutbox, blobs: map[string]int{}, blobUses: map[blobUse]blobCount{}, unsized: map[blobUse]struct{}{},
		limits: limit.NewTable(), catalog: catalog.New(),
		usage: map[string]*namespaceUsage{}, inUseBy: map[string]bool{}, families: map[queue.ID]*family{},
	}
	m.matching = match.NewIndex(m)
	m.timers = newTimers()
	m.holds, m.held = newBlobRetentions(), map[queue.ID]*blobRetention{}
	m.idle = newIdle()
	m.pastsToCheck = newPasts()
	m.idem = newIdempotency()
	m.throttles = newThrottles()
	m.keyValues = newKeyValues()
	m.dirty = newDirty()
	m.work = newWork()
	m.history = newTaskHistory()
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
		out.Results = append(out.Results, m.do(c))
		if skip != nil && skip.searching {
			m.writeWithinEntry()
		}
	}
	m.current = currentStep{kind: partFollowUps}
	if !m.stalled {
		m.runFollowUps(skip)
	}
	m.chain()
	m.effects = nil
	return out
}

func (m *Machine) begin(index uint64, t int64, e *Effects) {
	m.index, m.ord, m.budget, m.effects, m.entrySum = index, 0, m.max.entryBudget, e, 0
	m.backlog = m.max.entryBudget / shareOfWork
	if !m.work.pending() && len(m.due) == 0 {
		m.backlog = m.max.entryBudget / shareOfNewWork
	}
	if t > m.now {
		m.now = t
		m.dirty.machine = true
	}
}

// runFollowUps does the work that an entry's commands have made possible: due timers,
// pending jobs and assignments.
func (m *Machine) runFollowUps(skip *Isolation) {
	m.hasWork = m.assignAndRunBacklog(skip)
	m.grantQuota()
	m.matching.Prune(m.now)
	m.enqueueWebhookEvents()
	_, rest := m.jobsRest()
	m.hasWork = m.hasWork || len(m.due) > 0 && !rest || m.matching.WakesDue()
}

// assignAndRunBacklog assigns tasks, then works on the backlog. Each has its own
// budget; the result reports whether one was used up. Tasks that the backlog
// makes ready are assigned now if the backlog is finished, otherwise by the
// next entry.
func (m *Machine) assignAndRunBacklog(skip *Isolation) (spent bool) {
	m.wakeRates()
	m.budget = max(m.max.entryBudget/shareOfPairs, 1)
	m.pair()
	pairs := m.budget
	m.budget = max(m.backlog, 1)
	m.runBacklog(skip)
	if m.budget <= 0 {
		return true
	}
	m.budget = max(pairs, 1)
	m.pair()
	return m.budget <= 0
}

// runBacklog executes, within the budget, due timers and the jobs that earlier
// entries have left.
func (m *Machine) runBacklog(skip *Isolation) {
	m.runTimers(skip)
	if _, rest := m.jobsRest(); rest {
		return
	}
	m.current = currentStep{kind: partJobs}
	for m.runWork(); len(m.due)+m.pastsToCheck.Len() > 0 && m.budget > 0; m.runWork() { // a run that ends can let another one start
		m.startQueuedRuns()
		m.runPasts()
	}
	m.current = currentStep{kind: partFollowUps}
}

func (m *Machine) do(c command.Command) command.Result {
	if m.Fault != nil && m.Fault(c) {
		return command.Result{}
	}
	switch c := c.(type) {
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
		m.sink.Put(DecisionStateKey(m.shard, c.ID.Run()), []byte(c.Text))
		return command.Result{}
	case *command.DeleteFinished:
		return m.deleteFinished(c)
	case *command.SizeBlobs:
		return m.sizeBlobs(c)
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
	case *command.AppendAudit:
		return m.appendAudit(c)
	case *command.Reencrypt:
		return m.reencrypt(c)
	case *command.ChangeState:
		return m.changeState(c)
	case *command.RecordDeliveries:
		return m.deliveredHook(c)
	case *command.PingWebhook:
		return m.once(c, c.Namespace, c.Idem, func() command.Result { return m.pingHook(c) })
	}
	panic(fmt.Sprintf("log entry %d: %T has no handler", m.index, c))
}

func (m *Machine) setVersion(c *command.SetVersion) command.Result {
	if c.Version > m.version { // decode has refused versions that are not supported
		m.version = c.Version
		m.dirty.machine = true
	}
	return command.Result{Version: m.version}
}

// fence returns the next fence of this entry.
func (m *Machine) fence() queue.Fence {
	f := queue.Fence{Index: m.index, Ord: m.ord}
	m.ord++
	return f
}

// Now returns the machine's time: that of the last entry, in Unix nanoseconds.
func (m *Machine) Now() int64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.now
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
		return satAdd(m.now, stalledRest), true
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
