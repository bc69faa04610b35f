package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/limit"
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

	cancellations heap.Heap[*cancellation]
}

func newTimers() timers {
	return timers{
		tasks:         heap.New(dueBefore, func(t *task) *int32 { return &t.timerPos }),
		rates:         newRateTimers(),
		runs:          newRunTimers(),
		cancellations: newCancelTimers(),
	}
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
	if x.cancellations.Len() > 0 {
		best, ok = min(best, x.cancellations.Top().due), true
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
func (lg *ledger) schedule(t *task) {
	t.list.move(t, func() { t.flags |= flagScheduled })
	if t.expires != 0 && t.expires < t.ready {
		lg.setTimer(t, t.expires)
		return
	}
	lg.setTimer(t, t.ready)
}

// setTimer sets a task's timer.
func (lg *ledger) setTimer(t *task, due int64) {
	t.list.move(t, func() {
		t.due = due
		if t.timerPos < 0 {
			lg.timers.tasks.Push(t)
			return
		}
		lg.timers.tasks.Fix(t)
	})
	lg.countBlocked(t)
	lg.dirty.task(t)
}

// clearTimer removes a task's timer.
func (lg *ledger) clearTimer(t *task) {
	if t.timerPos < 0 {
		return
	}
	t.list.move(t, func() {
		lg.timers.tasks.Remove(t)
		t.flags &^= flagScheduled
	})
	lg.countBlocked(t)
	lg.dirty.task(t)
}

// rateTimer wakes the tasks that wait for the rate limit of a task name or of a
// queue.
type rateTimer struct {
	limiter    *limit.Limiter
	readyQueue *match.ReadyQueue // nil for the rate of a task name
	due        int64
	pos        int32
}

// rateTimers holds one timer for each rate limit that tasks wait for.
type rateTimers struct {
	heap heap.Heap[*rateTimer]
	of   map[*limit.Limiter]*rateTimer
}

func newRateTimers() rateTimers {
	return rateTimers{of: map[*limit.Limiter]*rateTimer{},
		heap: heap.New(rateBefore, func(r *rateTimer) *int32 { return &r.pos })}
}

func rateBefore(a, b *rateTimer) bool {
	return cmp.Or(cmp.Compare(a.due, b.due), a.limiter.Compare(b.limiter.Name), compareQueueRates(a, b)) < 0
}

// compareQueueRates orders the limits of a queue and a task that have the same
// name.
func compareQueueRates(a, b *rateTimer) int {
	switch {
	case a.readyQueue != nil && b.readyQueue == nil:
		return -1
	case a.readyQueue == nil && b.readyQueue != nil:
		return 1
	}
	return 0
}

func (x *rateTimers) remove(r *rateTimer) {
	x.heap.Remove(r)
	delete(x.of, r.limiter)
}

// job is work that may be too much for one Apply. It runs in steps, each within
// the budget of an entry. Machine.step passes it to the part that owns it.
type job interface {
	// place returns the job's order among the jobs, given by nextJob and
	// stored.
	place() uint64
}

// work holds the jobs in the order of their creation.
type work struct{ jobs []job }

// add adds a job that is not among the jobs yet.
func (w *work) add(j job) { w.jobs = append(w.jobs, j) }

func (w *work) pending() bool { return len(w.jobs) > 0 }

// hookJob is the job that deletes the events of a deleted webhook.
type hookJob struct{ hook *outbox.Hook }

func (j hookJob) place() uint64 { return j.hook.Place() }

func (lg *ledger) setRunTimer(r *run) {
	lg.clearRunTimer(r)
	r.workflow.timer = r.nextTimer()
	if r.workflow.timer != 0 && !lg.alarmIsolated(r.id) {
		lg.timers.runs.Push(r)
	}
}

func (lg *ledger) clearRunTimer(r *run) {
	if r.workflow.pos >= 0 {
		lg.timers.runs.Remove(r)
	}
	r.workflow.timer = 0
}
