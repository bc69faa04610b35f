package state

import (
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
)

// countsOf returns the counts of a task's series for the current minute, or nil if the task
// is not counted.
func (m *Machine) countsOf(t *task) *history.Counts {
	if t.spec.IsNode() {
		return nil
	}
	return m.stats.Counts(&t.spec.series)
}

// countAttempt counts the times of an attempt that has ended.
func (m *Machine) countAttempt(t *task, o *queue.Outcome) {
	if o.Started != 0 && o.Finished >= o.Started {
		m.countsOf(t).Attempt(o.Started-t.ready, o.Finished-o.Started)
	}
}

// countEnd counts a task that has ended. Tasks that never ran count as nothing.
func (m *Machine) countEnd(t *task, state queue.State) {
	switch state { //nolint:exhaustive // see above
	case queue.Success:
		m.countsOf(t).Count(history.Success)
	case queue.Failure:
		m.countsOf(t).Count(history.Failure)
	case queue.Revoked:
		m.countsOf(t).Count(history.Revoked)
	}
}
