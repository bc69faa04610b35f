package state

import (
	"github.com/windrow-dev/windrow/cluster/state/shrink"
)

// largest holds the highest number of elements of each map since it was
// created.
type largest struct {
	tasks, specs, unique, debounced, dead, runs, reopened, awaiting, deciding int
}

// shrink releases memory. It is called for each checkpoint.
func (m *Machine) shrink() {
	l := &m.largest
	m.tasks.byID = shrink.Map(m.tasks.byID, &l.tasks)
	m.tasks.specs = shrink.Map(m.tasks.specs, &l.specs)
	m.tasks.unique = shrink.Map(m.tasks.unique, &l.unique)
	m.tasks.debounced = shrink.Map(m.tasks.debounced, &l.debounced)
	m.tasks.dead = shrink.Map(m.tasks.dead, &l.dead)
	m.runs.byID = shrink.Map(m.runs.byID, &l.runs)
	m.runs.reopened = shrink.Map(m.runs.reopened, &l.reopened)
	m.tasks.awaiting = shrink.Map(m.tasks.awaiting, &l.awaiting)
	m.tasks.deciding = shrink.Map(m.tasks.deciding, &l.deciding)
	m.blobs.Shrink()
	m.idem.Shrink()
	m.throttles.Shrink()
}
