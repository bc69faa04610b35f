package state

import (
	"github.com/windrow-dev/windrow/cluster/state/outbox"
)

// job is work that may be too much for one Apply. It runs in steps, each within
// the budget of an entry.
type job interface {
	// step continues until the work is done (true) or the budget is spent.
	step(m *Machine) bool
	// place returns the job's order among the jobs, given by nextJob and
	// stored.
	place() uint64
}

// work holds the jobs in the order of their creation.
type work struct{ jobs []job }

// add adds a job that is not among the jobs yet.
func (w *work) add(j job) { w.jobs = append(w.jobs, j) }

// nextJob returns the place of a new job.
func (m *Machine) nextJob() uint64 {
	m.jobs++
	m.dirty.machine = true
	return m.jobs
}

func (w *work) pending() bool { return len(w.jobs) > 0 }

func (m *Machine) runWork() {
	for m.entry.Budget > 0 && len(m.work.jobs) > 0 {
		j := m.work.jobs[0]
		if !j.step(m) {
			return
		}
		m.work.jobs[0] = nil
		m.work.jobs = m.work.jobs[1:]
	}
}

// hookJob is the job that deletes the events of a deleted webhook.
type hookJob struct{ hook *outbox.Hook }

func (j hookJob) step(*Machine) bool { return j.hook.Step() }
func (j hookJob) place() uint64      { return j.hook.Place() }
