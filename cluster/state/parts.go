package state

import (
	"sync"

	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/cluster/state/audit"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/idempotency"
	"github.com/windrow-dev/windrow/cluster/state/keyvalue"
	"github.com/windrow-dev/windrow/cluster/state/lost"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/cluster/state/throttle"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

// parts holds everything that Rebuild recreates. The order of its fields is the direction of calls:
// a part points only to those before it, and reaches a later one only through a small interface.
type parts struct {
	ledger
	taskTable taskTable
	runTable  runTable
	assets    asset.Store
	audit     audit.Log
	keyValues keyvalue.Store
	lost      lost.Workers
	throttles throttle.Keys

	queues       queues
	admission    admission
	failedCalls  failedCalls
	tasks        tasks
	runs         runs
	workflows    workflows
	intake       intake
	decisions    decisions
	sessions     sessions
	children     children
	attempts     attempts
	schedules    schedules
	documents    documents
	checkpointer checkpointer
	loader       loader
}

// init empties all parts and connects them. They keep their addresses, so that readers that
// wait for the lock during a rebuild see the new state.
func (p *parts) init(e entry.Entry, max limits) {
	lg := &p.ledger
	lg.init(e, max)
	p.taskTable = newTaskTable(&lg.entry, &lg.dirty)
	p.runTable = newRunTable(&lg.entry, &lg.dirty, lg.quotas, &lg.expiring)
	p.assets = asset.New(&lg.entry, lg.quotas)
	p.audit = audit.New(&lg.entry)
	p.keyValues = keyvalue.New(&lg.entry, lg.quotas)
	p.lost = lost.New(&lg.entry)
	p.throttles = throttle.New(&lg.entry, lg.quotas)

	p.queues = queues{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable,
		matching: match.NewIndex(lg), limits: limit.NewTable(),
	}
	p.admission = admission{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable,
		queues: &p.queues,
	}
	p.failedCalls = newFailedCalls(lg, &p.taskTable, &p.runTable)
	p.tasks = tasks{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, failedCalls: &p.failedCalls,
		queues: &p.queues, admission: &p.admission, runs: &p.runs,
	}
	p.runs = runs{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, failedCalls: &p.failedCalls, assets: &p.assets,
		queues: &p.queues, admission: &p.admission, tasks: &p.tasks, workflows: &p.workflows, schedules: &p.schedules,
	}
	p.workflows = workflows{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, failedCalls: &p.failedCalls,
		queues: &p.queues, admission: &p.admission, tasks: &p.tasks, runs: &p.runs,
	}
	p.intake = intake{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, failedCalls: &p.failedCalls, assets: &p.assets, throttles: &p.throttles,
		queues: &p.queues, admission: &p.admission, tasks: &p.tasks, runs: &p.runs,
	}
	p.decisions = decisions{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable,
		queues: &p.queues, admission: &p.admission, tasks: &p.tasks, runs: &p.runs, workflows: &p.workflows,
		intake: &p.intake,
	}
	p.sessions = sessions{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, lost: &p.lost,
		queues: &p.queues, tasks: &p.tasks,
		byID: map[queue.Fence]*session{}, byWorker: map[string]*session{},
	}
	p.children = children{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable,
		admission: &p.admission, runs: &p.runs, workflows: &p.workflows, intake: &p.intake,
	}
	p.attempts = attempts{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, keyValues: &p.keyValues,
		queues: &p.queues, admission: &p.admission, tasks: &p.tasks, children: &p.children, sessions: &p.sessions,
	}
	p.schedules = schedules{
		ledger: lg, runTable: &p.runTable, assets: &p.assets,
		admission: &p.admission, runs: &p.runs, workflows: &p.workflows,
		byName: map[workflow.ScheduleName]*schedule{}, buffered: map[queue.ID]map[*schedule]bool{}, nextTickRuns: map[queue.ID]*schedule{},
	}
	p.documents = documents{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, assets: &p.assets,
		queues: &p.queues, admission: &p.admission, runs: &p.runs, workflows: &p.workflows, intake: &p.intake,
		sessions: &p.sessions, schedules: &p.schedules,
		inUseBy: map[string]bool{},
	}
	p.checkpointer = checkpointer{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, throttles: &p.throttles,
		queues: &p.queues, sessions: &p.sessions,
	}
	p.loader = loader{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, failedCalls: &p.failedCalls,
		assets: &p.assets, audit: &p.audit, keyValues: &p.keyValues, lost: &p.lost, throttles: &p.throttles,
		queues: &p.queues, admission: &p.admission, runs: &p.runs, workflows: &p.workflows, sessions: &p.sessions,
		schedules: &p.schedules, documents: &p.documents,
	}
}

// readers answer reads from the parts, under the lock of the machine.
type readers struct {
	taskReader
	runReader
	documentReader
	asset.EventReader
	blobref.BlobReader
	idempotency.KeyReader
	lost.WorkerReader
	outbox.HookReader
	stats.PeriodReader
}

func newReaders(mu *sync.RWMutex, p *parts) readers {
	var r readers
	lg := &p.ledger
	r.taskReader = taskReader{
		ledger: lg, taskTable: &p.taskTable, failedCalls: &p.failedCalls, mu: mu,
		queues: &p.queues, admission: &p.admission, sessions: &p.sessions,
	}
	r.runReader = runReader{
		ledger: lg, taskTable: &p.taskTable, runTable: &p.runTable, mu: mu,
		schedules: &p.schedules,
	}
	r.documentReader = documentReader{
		ledger: lg, throttles: &p.throttles, mu: mu,
		queues: &p.queues, documents: &p.documents,
	}
	r.EventReader = asset.NewReader(mu, &p.assets)
	r.BlobReader = blobref.NewReader(mu, &p.blobs)
	r.KeyReader = idempotency.NewReader(mu, &p.idem)
	r.WorkerReader = lost.NewReader(mu, &p.lost)
	r.HookReader = outbox.NewReader(mu, &p.hooks)
	r.PeriodReader = stats.NewReader(mu, &p.stats)
	return r
}
