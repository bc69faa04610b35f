package state

import "github.com/windrow-dev/windrow/queue/heap"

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
func (m *Machine) offerNextRun(l *runQueue) {
	own := m.runs.queues[runQueueName{l.namespace, l.workflow, ""}]
	if own == nil { // the workflow was deleted, so l is empty
		return
	}
	if l.share.pos >= 0 {
		own.maps.offers.Remove(l)
	}
	own.maps.running += len(l.running) - l.share.running
	own.maps.waiting += l.waiting - l.share.waiting
	l.share.running, l.share.waiting = len(l.running), l.waiting
	if next := l.next(); next != nil && m.belowLimit(l) {
		l.share.ticket = next.workflow.ticket
		own.maps.offers.Push(l)
	}
	m.updateRunQueue(own)
}

// olderOffer returns the oldest run that a map queue offers if it is older than next, which
// may be nil. Otherwise it returns next.
func (q *mapQueues) olderOffer(next *run) *run {
	if q.offers.Len() > 0 && (next == nil || q.offers.Top().share.ticket < next.workflow.ticket) {
		return q.offers.Top().next()
	}
	return next
}
