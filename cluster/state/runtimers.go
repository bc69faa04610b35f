package state

import (
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// newRunTimers creates a heap of workflow runs by the time of their next timer.
// A run has timers for its deadline and those of its nodes, after which they
// count as late, and for its timeout, after which it fails.

func newRunTimers() heap.Heap[*run] {
	return heap.New(func(a, b *run) bool {
		if a.workflow.timer != b.workflow.timer {
			return a.workflow.timer < b.workflow.timer
		}
		return a.id.Compare(b.id) < 0
	}, func(r *run) *int32 { return &r.workflow.pos })
}

// nextTimer returns when the next timer of a run is due, or 0 if it has none.
func (r *run) nextTimer() int64 {
	f := r.workflow.doc.Workflow
	next := int64(0)
	if r.due != 0 || r.progress.Cancelled() || r.reopens() {
		return 0
	}
	if f.Timeout > 0 {
		next = entry.AddTime(r.workflow.began, f.Timeout)
	}
	if late := entry.AddTime(r.workflow.began, f.Deadline); f.Deadline > 0 && !r.progress.MissedDeadline() && (next == 0 || late < next) {
		next = late
	}
	if rest := r.plan.deadlines[min(int(r.workflow.passed), len(r.plan.deadlines)):]; len(rest) > 0 {
		if late := entry.AddTime(r.workflow.began, rest[0].after); next == 0 || late < next {
			next = late
		}
	}
	return next
}

// reportLateNodes records an event for each node that has missed its deadline. If the
// budget is spent, the run's timer fires again in the next entry.
func (m *Machine) reportLateNodes(r *run) {
	for _, d := range r.plan.deadlines[r.workflow.passed:] {
		if entry.AddTime(r.workflow.began, d.after) > m.entry.Now || m.entry.Budget <= 0 {
			break
		}
		m.entry.Spend()
		r.workflow.passed++
		if state, _, _ := r.progress.State(d.node); !state.Final() {
			of := r.specs[r.plan.calls[d.node].spec]
			m.addTransition(entry.Transition{ID: r.id.Plus(r.progress.Place(d.node) + 1), Namespace: r.namespace, Queue: of.Queue,
				Task: of.Name(), To: queue.LateEvent, InRun: true})
		}
	}
	m.dirty.run(r)
}

func (m *Machine) setRunTimer(r *run) {
	m.clearRunTimer(r)
	if r.workflow.timer = r.nextTimer(); r.workflow.timer != 0 && !m.alarmIsolated(r.id) {
		m.timers.runs.Push(r)
	}
}

func (m *Machine) clearRunTimer(r *run) {
	if r.workflow.pos >= 0 {
		m.timers.runs.Remove(r)
	}
	r.workflow.timer = 0
}

// fireRunTimers handles, within the budget, the timers of runs that are due.
func (m *Machine) fireRunTimers(skip *Isolation) {
	for m.entry.Budget > 0 && m.timers.runs.Len() > 0 && m.timers.runs.Top().workflow.timer <= m.entry.Now {
		r := m.timers.runs.Top()
		m.entry.Spend()
		m.current = currentStep{kind: partRun, id: r.id}
		if skip.run(r.id) {
			m.clearRunTimer(r) // setRunTimer starts no new one, even after a restart
			continue
		}
		if f := r.workflow.doc.Workflow; f.Timeout > 0 && entry.AddTime(r.workflow.began, f.Timeout) <= m.entry.Now {
			m.breakRun(r, faultTimeout)
			m.setRunTimer(r) // an ending run has no timer
			continue
		}
		m.reportLateNodes(r)
		if d := r.workflow.doc.Workflow.Deadline; d == 0 || r.progress.MissedDeadline() || entry.AddTime(r.workflow.began, d) > m.entry.Now {
			m.setRunTimer(r)
			continue
		}
		r.progress.MissDeadline()
		m.recordRunTransition(r, queue.Deferred, nil) // workflow.EventOf translates it to "late"
		m.wakeRun(r)
		m.dirty.run(r)
		m.setRunTimer(r)
	}
}
