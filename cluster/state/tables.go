package state

import (
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/expiring"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// taskTable holds the unfinished tasks and the dead letters, with their indexes.
type taskTable struct {
	entry *entry.Entry
	dirty *dirty

	byID            map[queue.ID]*task
	dead            map[queue.ID]*task
	resumers        map[queue.ID]*task // by the failed call that they continue
	specs           map[string]*spec
	unique          map[string]*task
	debounced       map[string]*task // tasks that a newer call with the same key replaces
	queues          map[queueName]*taskList
	idle            heap.Heap[*taskList] // queues without tasks and settings
	stages          map[queue.ID]*stage
	awaiting        map[queue.ID][]*task // deferred tasks by the run that they wait for
	deciding        map[queue.ID]*task   // tasks that wait for the leader
	approvals       map[queue.ID]*task   // nodes that wait for an answer
	waitingForQuota map[string][]*task   // nodes by namespace, in the order of submission
	starting        *task                // node for which the current command starts runs
}

func newTaskTable(e *entry.Entry, d *dirty) taskTable {
	return taskTable{
		entry:           e,
		dirty:           d,
		byID:            map[queue.ID]*task{},
		resumers:        map[queue.ID]*task{},
		dead:            map[queue.ID]*task{},
		specs:           map[string]*spec{},
		unique:          map[string]*task{},
		debounced:       map[string]*task{},
		queues:          map[queueName]*taskList{},
		idle:            newIdle(),
		stages:          map[queue.ID]*stage{},
		awaiting:        map[queue.ID][]*task{},
		deciding:        map[queue.ID]*task{},
		approvals:       map[queue.ID]*task{},
		waitingForQuota: map[string][]*task{},
	}
}

// runTable holds the unfinished runs, and what later runs need to know about ended ones.
type runTable struct {
	entry    *entry.Entry
	dirty    *dirty
	quotas   *quota.Table
	expiring *expiring.Table

	byID         map[queue.ID]*run
	plans        map[queue.ID]*plan // of workflow versions
	planNodes    int                // number of nodes in all plans
	queues       map[runQueueName]*runQueue
	due          map[*runQueue]bool       // run queues that may start another run
	families     map[queue.ID]*family     // by root
	items        map[queue.ID]*endedItems // ended runs that expire with an unfinished one
	held         map[queue.ID]*heldRun
	heldBy       map[queue.ID][]*heldRun           // by their holder, ordered by id
	tied         map[queue.ID][]queue.ID           // runs by the task with which they are cancelled, ordered by id
	pasts        map[runQueueName][]*pastRunStates // past runs of workflows with depends_on_past, in order of time
	pastsToCheck heap.Heap[*pastRunStates]         // runs whose tasks may no longer have to wait for the run before
	reopened     map[queue.ID]*reopened            // runs that were reopened or deleted after their end
	reopenDue    heap.Heap[*reopened]              // the same, ordered by expiry
}

func newRunTable(e *entry.Entry, d *dirty, q *quota.Table, x *expiring.Table) runTable {
	return runTable{
		entry:        e,
		dirty:        d,
		quotas:       q,
		expiring:     x,
		byID:         map[queue.ID]*run{},
		plans:        map[queue.ID]*plan{},
		queues:       map[runQueueName]*runQueue{},
		due:          map[*runQueue]bool{},
		families:     map[queue.ID]*family{},
		pasts:        map[runQueueName][]*pastRunStates{},
		pastsToCheck: newPasts(),
		reopened:     map[queue.ID]*reopened{},
		reopenDue:    newReopened(),
		items:        map[queue.ID]*endedItems{},
		held:         map[queue.ID]*heldRun{},
		tied:         map[queue.ID][]queue.ID{},
		heldBy:       map[queue.ID][]*heldRun{},
	}
}
