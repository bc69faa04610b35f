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
func (rs *runs) reportLateNodes(r *run) {
	for _, d := range r.plan.deadlines[r.workflow.passed:] {
		if entry.AddTime(r.workflow.began, d.after) > rs.entry.Now || rs.entry.Budget <= 0 {
			break
		}
		rs.entry.Spend()
		r.workflow.passed++
		if state, _, _ := r.progress.State(d.node); !state.Final() {
			of := r.specs[r.plan.calls[d.node].spec]
			rs.addTransition(entry.Transition{ID: r.id.Plus(r.progress.Place(d.node) + 1), Namespace: r.namespace, Queue: of.Queue,
				Task: of.Name(), To: queue.LateEvent, InRun: true})
		}
	}
	rs.dirty.run(r)
}

// fireRunTimers handles, within the budget, the timers of runs that are due.
func (rs *runs) fireRunTimers(skip *Isolation) {
	for rs.entry.Budget > 0 && rs.timers.runs.Len() > 0 && rs.timers.runs.Top().workflow.timer <= rs.entry.Now {
		r := rs.timers.runs.Top()
		rs.entry.Spend()
		rs.current = currentStep{kind: partRun, id: r.id}
		if skip.run(r.id) {
			rs.clearRunTimer(r) // setRunTimer starts no new one, even after a restart
			continue
		}
		if f := r.workflow.doc.Workflow; f.Timeout > 0 && entry.AddTime(r.workflow.began, f.Timeout) <= rs.entry.Now {
			rs.breakRun(r, faultTimeout)
			rs.setRunTimer(r) // an ending run has no timer
			continue
		}
		rs.reportLateNodes(r)
		if d := r.workflow.doc.Workflow.Deadline; d == 0 || r.progress.MissedDeadline() || entry.AddTime(r.workflow.began, d) > rs.entry.Now {
			rs.setRunTimer(r)
			continue
		}
		r.progress.MissDeadline()
		rs.recordRunTransition(r, queue.Deferred, nil) // workflow.EventOf translates it to "late"
		rs.wakeRun(r)
		rs.dirty.run(r)
		rs.setRunTimer(r)
	}
}
