package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// runQueueName identifies a run queue: that of a workflow, or of one of its
// backfills.
type runQueueName struct{ namespace, workflow, backfill string }

func (n runQueueName) compare(o runQueueName) int {
	return cmp.Or(cmp.Compare(n.namespace, o.namespace), cmp.Compare(n.workflow, o.workflow), cmp.Compare(n.backfill, o.backfill))
}

// runQueue holds the runs that share one limit of concurrent runs.
type runQueue struct {
	runQueueName
	limit      uint32          // of a backfill; workflows use max_active_runs of their newest version
	running    []*run          // runs that have started and not ended, by id
	queue      []*run          // by ticket; runs that were cancelled out of turn may still be in it
	waiting    int             // runs in queue that have not started
	cancelled  heap.Heap[*run] // waiting runs that were cancelled; they start first, only to end
	paused     bool
	failures   uint32 // consecutive failed runs
	cancel     uint64 // runs with a ticket up to this one were cancelled
	cancelling cancelling
	ofMap      bool      // it is a map queue
	share      mapShare  // of a map queue
	maps       mapQueues // of a workflow's own queue
	// unscheduled holds, in a workflow's own queue, the unfinished runs that belong to no schedule or backfill.
	// They count for the overlap policies of the workflow's schedules.
	unscheduled heap.Heap[*run]
}

const (
	// maxQueued is the limit of waiting runs in a run queue. maxActive is the
	// limit of concurrent runs if none is configured.
	maxQueued = 100_000
	maxActive = 10_000
)

func newRunQueue(n runQueueName) *runQueue {
	return &runQueue{runQueueName: n, share: mapShare{pos: -1}, maps: newMapQueues(),
		unscheduled: heap.New(func(a, b *run) bool { return a.id.Compare(b.id) < 0 }, func(r *run) *int32 { return &r.workflow.unscheduledPos }),
		cancelled:   heap.New(func(a, b *run) bool { return a.workflow.ticket < b.workflow.ticket }, func(r *run) *int32 { return &r.workflow.cancelPos })}
}

// next returns the run that starts next, or nil.
func (l *runQueue) next() *run {
	if l.cancelled.Len() > 0 {
		return l.cancelled.Top()
	}
	for len(l.queue) > 0 && l.queue[0].begun() {
		l.queue = l.queue[1:]
	}
	if len(l.queue) == 0 {
		return nil
	}
	return l.queue[0]
}

// cancelQueuedRun cancels a run that waits in its run queue. The run starts out
// of turn, only to end. It returns false if the run is already cancelled.
func (ws *workflows) cancelQueuedRun(r *run) bool {
	if r.workflow.cancelPos >= 0 {
		return false
	}
	l := r.workflow.runQueue
	l.cancelled.Push(r)
	ws.updateRunQueue(l)
	ws.dirty.run(r)
	return true
}

func (rt *runTable) runQueueOf(n runQueueName) *runQueue {
	l := rt.queues[n]
	if l == nil {
		l = newRunQueue(n)
		l.ofMap = strings.HasPrefix(n.backfill, command.MapQueuePrefix)
		rt.queues[n] = l
		rt.dirty.runQueues[l] = true
	}
	return l
}

// ownQueue returns the run queue that a workflow has besides those of its backfills and maps, or nil.
func (rt *runTable) ownQueue(namespace, workflow string) *runQueue {
	return rt.queues[runQueueName{namespace, workflow, ""}]
}

// addUnscheduled records an unfinished run, unless it belongs to a schedule or a backfill.
func (rt *runTable) addUnscheduled(r *run) {
	l := r.workflow.runQueue
	ofBackfill := l.backfill != "" && !l.ofMap
	if own := rt.ownQueue(l.namespace, l.workflow); own != nil && !ofBackfill && !r.workflow.scheduled {
		own.unscheduled.Push(r)
	}
}

// removeUnscheduled undoes addUnscheduled.
func (rt *runTable) removeUnscheduled(r *run) {
	if r.workflow.unscheduledPos >= 0 {
		rt.ownQueue(r.namespace, r.workflow.runQueue.workflow).unscheduled.Remove(r)
	}
}

// startable returns the run that a run queue may start now, or nil.
func (ws *workflows) startable(l *runQueue) *run {
	switch next := l.next(); {
	case next != nil && (next.workflow.cancelPos >= 0 || next.workflow.ticket <= l.cancel):
		return next
	case l.ofMap || !ws.belowLimit(l):
		return nil
	default:
		return l.maps.olderOffer(next)
	}
}

// belowLimit reports whether a run queue's own limit allows another run. A paused
// queue allows none.
func (ws *workflows) belowLimit(l *runQueue) bool {
	if l.paused {
		return false
	}
	limit := l.limit
	if l.backfill == "" {
		if d := ws.workflowOf(l); d != nil {
			limit = d.Workflow.MaxRuns
		}
	}
	limit = cmp.Or(limit, maxActive)
	return uint32(len(l.running)+l.maps.running) < limit
}

// startQueuedRuns starts waiting runs, as far as limits and budget allow.
func (ws *workflows) startQueuedRuns() {
	if len(ws.runTable.due) == 0 {
		return
	}
	for _, l := range sortedKeys(ws.runTable.due, compareRunQueues) {
		for next := ws.startable(l); ws.entry.Budget > 0 && next != nil; next = ws.startable(l) {
			ws.entry.Spend()
			ws.launch(next)
		}
		if ws.entry.Budget <= 0 {
			return
		}
		if ws.runQueueUnused(l) {
			ws.runTable.dropRunQueue(l)
		}
	}
}

// updateRunQueue notes whether startQueuedRuns must visit a run queue. Call it
// after every change to something that startable or runQueueUnused reads.
func (ws *workflows) updateRunQueue(l *runQueue) {
	if l.ofMap {
		ws.offerNextRun(l)
	}
	if ws.startable(l) != nil || ws.runQueueUnused(l) {
		ws.runTable.due[l] = true
	} else {
		delete(ws.runTable.due, l)
	}
}

// runQueueUnused reports whether a run queue can be deleted: it is empty, and
// belongs to a backfill or to a deleted workflow.
func (ws *workflows) runQueueUnused(l *runQueue) bool {
	empty := len(l.running) == 0 && l.waiting == 0 && l.unscheduled.Len() == 0 && l.cancelling.order == 0
	return empty && (l.backfill != "" || ws.workflowOf(l) == nil)
}

func (rt *runTable) dropRunQueue(l *runQueue) {
	delete(rt.due, l)
	delete(rt.queues, l.runQueueName)
	delete(rt.dirty.runQueues, l)
	rt.dirty.deletes = append(rt.dirty.deletes, runQueueKey(l.runQueueName))
}

// countFailures sets the number of consecutive failures. Too many of them pause the
// workflow.
func (ws *workflows) countFailures(l *runQueue, times uint32) {
	if l.failures == times {
		return
	}
	l.failures = times
	ws.dirty.runQueues[l] = true
	if d := ws.workflowOf(l); d != nil && l.backfill == "" && d.Workflow.PauseAfter > 0 && times >= d.Workflow.PauseAfter {
		l.paused = true
	}
}

// controlWorkflowRuns pauses or resumes a workflow or a backfill, or cancels
// all of its runs.
func (ws *workflows) controlWorkflowRuns(c *command.ControlWorkflowRuns) command.Result {
	l := ws.runTable.queues[runQueueName{c.Namespace, c.Workflow, c.Backfill}]
	if l == nil {
		return *command.Refuse(command.CodeNotFound, "no_open_runs")
	}
	ws.dirty.runQueues[l] = true
	defer ws.updateRunQueue(l)
	switch c.Action {
	case command.ActionPause:
		l.paused = true
	case command.ActionResume:
		l.paused, l.failures = false, 0
	case command.ActionCancel:
		l.paused = false
		ws.cancelRunQueue(l)
	}
	return command.Result{}
}

func compareRunQueues(a, b *runQueue) int { return a.compare(b.runQueueName) }

func runQueueKey(n runQueueName) []byte {
	return keys.ByNames(keys.KindRunQueue, n.namespace, n.workflow, n.backfill)
}

func (rt *runTable) loadRunQueue(key, v []byte) error {
	names, _, ok := keys.Names(key, 3)
	if !ok {
		return fmt.Errorf("%w: run queue key", codec.ErrDamaged)
	}
	l := newRunQueue(runQueueName{names[0], names[1], names[2]})
	record, err := codec.Decode[runQueueRecord](v)
	if err != nil {
		return err
	}
	l.limit, l.failures, l.cancel = record.Limit, record.Failures, record.Cancel
	l.paused, l.ofMap = record.Paused, record.OfMap
	l.cancelling = cancelling{order: record.CancelOrder, next: record.CancelNext}
	rt.queues[l.runQueueName] = l
	return nil
}

// cancelling is the progress of cancelling the running runs of a run queue.
type cancelling struct {
	order uint64   // position among the jobs; 0 if it has nothing to do
	next  queue.ID // next run to visit
}

// place implements job.
func (l *runQueue) place() uint64 { return l.cancelling.order }

// start adds a run to those that are running.
func (l *runQueue) start(r *run) {
	at, _ := slices.BinarySearchFunc(l.running, r.id, compareRunID)
	l.running = slices.Insert(l.running, at, r)
}

// end removes a run from those that are running.
func (l *runQueue) end(r *run) {
	at, _ := slices.BinarySearchFunc(l.running, r.id, compareRunID)
	l.running = slices.Delete(l.running, at, at+1)
}

func compareRunID(r *run, id queue.ID) int { return r.id.Compare(id) }

// cancelRunQueue cancels all runs of a run queue: the running ones in steps,
// and waiting ones when startQueuedRuns starts them.
func (ws *workflows) cancelRunQueue(l *runQueue) {
	l.cancel = ws.nextJob()
	l.cancelling.next = queue.ID{}
	if l.cancelling.order == 0 {
		l.cancelling.order = ws.nextJob()
		ws.work.add(l)
	}
}

// stepCancelRunQueue implements job.
func (ws *workflows) stepCancelRunQueue(l *runQueue) bool {
	ws.dirty.runQueues[l] = true
	at, _ := slices.BinarySearchFunc(l.running, l.cancelling.next, compareRunID)
	for _, r := range l.running[at:] {
		l.cancelling.next = r.id
		if ws.entry.Budget <= 0 {
			return false
		}
		ws.entry.Spend()
		if r.workflow.ticket <= l.cancel {
			ws.runs.cancelRun(r)
		}
	}
	l.cancelling = cancelling{}
	ws.updateRunQueue(l)
	return true
}

// A map with max_parallel puts the runs that it starts into a run queue of its own, a map
// queue. These runs also count towards max_active_runs, and wait while their workflow is
// paused. So a map queue only offers its next run, and the workflow's queue starts it.

// mapShare is the part that a map queue has in its workflow's queue. It is not stored:
// offerNextRun derives it.
type mapShare struct {
	running, waiting int    // runs that the workflow's queue has counted
	ticket           uint64 // of the offered run
	pos              int32  // among the offers, -1 for none
}

// mapQueues sums up the map queues of a workflow.
type mapQueues struct {
	running, waiting int
	offers           heap.Heap[*runQueue] // by the ticket of the offered run
}

func newMapQueues() mapQueues {
	return mapQueues{offers: heap.New(func(a, b *runQueue) bool { return a.share.ticket < b.share.ticket }, func(l *runQueue) *int32 { return &l.share.pos })}
}

// offerNextRun updates the workflow's queue after a change of the map queue l.
func (ws *workflows) offerNextRun(l *runQueue) {
	own := ws.runTable.ownQueue(l.namespace, l.workflow)
	if own == nil { // the workflow was deleted, so l is empty
		return
	}
	if l.share.pos >= 0 {
		own.maps.offers.Remove(l)
	}
	own.maps.running += len(l.running) - l.share.running
	own.maps.waiting += l.waiting - l.share.waiting
	l.share.running, l.share.waiting = len(l.running), l.waiting
	if next := l.next(); next != nil && ws.belowLimit(l) {
		l.share.ticket = next.workflow.ticket
		own.maps.offers.Push(l)
	}
	ws.updateRunQueue(own)
}

// olderOffer returns the oldest run that a map queue offers if it is older than next, which
// may be nil. Otherwise it returns next.
func (q *mapQueues) olderOffer(next *run) *run {
	if q.offers.Len() > 0 && (next == nil || q.offers.Top().share.ticket < next.workflow.ticket) {
		return q.offers.Top().next()
	}
	return next
}
