package state

import (
	"cmp"

	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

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
