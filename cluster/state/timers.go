package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/queue"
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
			m.requeue(t)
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
	m.blobs.Sweep(m.runs.holds)
	m.dropIdle()
	m.idem.Sweep()
	m.throttles.Sweep()
	m.keyValues.Sweep()
	m.forgetNames()
	m.runs.sweepReopened()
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

// rateWaits starts the timer of a task name's rate limit.
func (m *Machine) rateWaits(l *limit.Limiter) { m.addRate(l, nil) }

// startRateTimer starts the timer of a queue's rate limit.
func (m *Machine) startRateTimer(l *match.ReadyQueue) { m.addRate(l.Rate(), l) }

func (m *Machine) addRate(l *limit.Limiter, readyQueue *match.ReadyQueue) {
	x := &m.timers.rates
	r := x.of[l]
	if r == nil {
		r = &rateTimer{limiter: l, readyQueue: readyQueue, due: l.Next, pos: -1}
		x.of[l] = r
		x.heap.Push(r)
		return
	}
	if r.due != l.Next {
		r.due = l.Next
		x.heap.Fix(r)
	}
}

func (x *rateTimers) remove(r *rateTimer) {
	x.heap.Remove(r)
	delete(x.of, r.limiter)
}

// wakeRates wakes the tasks whose rate limit allows another start. The limiter
// sets the timer again if tasks still wait.
func (m *Machine) wakeRates() {
	x := &m.timers.rates
	for x.heap.Len() > 0 && x.heap.Top().due <= m.entry.Now {
		r := x.heap.Top()
		if r.limiter.Next > m.entry.Now { // another task has started since the timer was set
			m.addRate(r.limiter, r.readyQueue)
			continue
		}
		x.remove(r)
		if r.readyQueue != nil {
			m.matching.Refresh(r.readyQueue, m.entry.Now)
			continue
		}
		m.matching.Wake(r.limiter)
	}
}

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
