package state

import (
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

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
func (m *Machine) cancelRunQueue(l *runQueue) {
	l.cancel = m.nextJob()
	l.cancelling.next = queue.ID{}
	if l.cancelling.order == 0 {
		l.cancelling.order = m.nextJob()
		m.work.add(l)
	}
}

// step implements job.
func (l *runQueue) step(m *Machine) bool {
	m.dirty.runQueues[l] = true
	at, _ := slices.BinarySearchFunc(l.running, l.cancelling.next, compareRunID)
	for _, r := range l.running[at:] {
		if l.cancelling.next = r.id; m.entry.Budget <= 0 {
			return false
		}
		m.entry.Spend()
		if r.workflow.ticket <= l.cancel {
			m.cancelRun(r)
		}
	}
	l.cancelling = cancelling{}
	m.updateRunQueue(l)
	return true
}
