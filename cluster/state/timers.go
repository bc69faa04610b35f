package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/match"
)

// timers is the index of everything that becomes due. Each task has at most one
// timer. It fires at the start time of a scheduled task, at the expiry of a
// task that waits for a slot, and at the deletion time of a dead letter.
type timers struct {
	tasks  heap.Heap[*task]
	rates  rateTimers
	stages []*stage        // ordered by expiry
	runs   heap.Heap[*run] // runs of workflows
}

func newTimers() timers {
	return timers{runs: newRunTimers(), rates: newRateTimers(), tasks: heap.New(dueBefore, func(t *task) *int32 { return &t.timerPos })}
}

func dueBefore(a, b *task) bool {
	if a.due != b.due {
		return a.due < b.due
	}
	return a.Seq < b.Seq
}

// next returns the earliest due time, and false if there is none.
func (x *timers) next() (int64, bool) {
	best, ok := int64(1<<63-1), false
	if x.tasks.Len() > 0 {
		best, ok = x.tasks.Top().due, true
	}
	if x.runs.Len() > 0 {
		best, ok = min(best, x.runs.Top().workflow.timer), true
	}
	if x.rates.heap.Len() > 0 {
		best, ok = min(best, x.rates.heap.Top().due), true
	}
	if len(x.stages) > 0 {
		best, ok = min(best, x.stages[0].expires), true
	}
	return best, ok
}

func (x *timers) stage(g *stage) {
	at, _ := slices.BinarySearchFunc(x.stages, g, compareStages)
	x.stages = slices.Insert(x.stages, at, g)
}

func compareStages(a, b *stage) int {
	return cmp.Or(cmp.Compare(a.expires, b.expires), a.id.Compare(b.id))
}

func (x *timers) unstage(g *stage) {
	x.stages = slices.DeleteFunc(x.stages, func(o *stage) bool { return o == g })
}

// schedule sets the timer of a task that waits for its start time, or for its
// expiry if that comes first.
func (m *Machine) schedule(t *task) {
	t.list.move(t, func() { t.flags |= flagScheduled })
	if t.expires != 0 && t.expires < t.ready {
		m.wait(t, t.expires)
		return
	}
	m.wait(t, t.ready)
}

// wait sets a task's timer.
func (m *Machine) wait(t *task, due int64) {
	t.list.move(t, func() {
		t.due = due
		if t.timerPos < 0 {
			m.timers.tasks.Push(t)
			return
		}
		m.timers.tasks.Fix(t)
	})
	m.countBlocked(t)
	m.dirty.task(t)
}

// unwait removes a task's timer.
func (m *Machine) unwait(t *task) {
	if t.timerPos < 0 {
		return
	}
	t.list.move(t, func() {
		m.timers.tasks.Remove(t)
		t.flags &^= flagScheduled
	})
	m.countBlocked(t)
	m.dirty.task(t)
}

// runTimers handles all due timers within the budget.
func (m *Machine) runTimers(skip *Isolation) {
	for m.entry.Budget > 0 && m.timers.tasks.Len() > 0 && m.timers.tasks.Top().due <= m.entry.Now {
		t := m.timers.tasks.Top()
		m.entry.Spend()
		m.current = currentStep{kind: partTask, id: t.id}
		m.unwait(t)
		switch {
		case skip.timer(t.id):
		case t.flags&flagDead != 0:
			m.expireDeadLetter(t, max(m.entry.Now, t.extra.removedAt))
		case t.state == queue.Deferred:
			m.resume(t)
		case t.Where == match.Out:
			t.list.move(t, func() { t.state = queue.Pending })
			m.recordTransition(t, queue.Pending, nil)
			m.makeReady(t)
		default:
			m.expire(t)
		}
	}
	m.fireRunTimers(skip)
	m.current = currentStep{kind: partFollowUps}
	m.wakeRates()
	for len(m.timers.stages) > 0 && m.timers.stages[0].expires <= m.entry.Now {
		g := m.timers.stages[0]
		m.timers.unstage(g)
		m.drop(g)
	}
	m.blobs.Sweep()
	m.dropIdle()
	m.idem.Sweep()
	m.throttles.Sweep()
	m.keyValues.Sweep()
	m.forgetNames()
	m.runs.sweepReopened()
}
