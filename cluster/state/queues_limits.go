package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// moduleLimiter returns the limiter that blocks a module's tasks while the
// module is stopped.
func (qs *queues) moduleLimiter(namespace, module string) *limit.Limiter {
	l := qs.limits.Need(limit.Name{Kind: limit.Module, Namespace: namespace, Name: module})
	l.Limit = moduleNotStopped
	if qs.moduleStopped(namespace, module) {
		l.Limit = 0
	}
	return l
}

// adoptLimits applies the limits of the newest call: its concurrency limit and its
// rate replace the older values.
func (qs *queues) adoptLimits(t *task) {
	if t.Claim == nil {
		return
	}
	if k := t.Claim.Key; k != nil && k.Limit != t.extra.keyLimit {
		k.Limit = t.extra.keyLimit
		qs.LimiterChanged(k)
		qs.matching.Wake(k)
	}
	if r := t.Claim.Rate; r != nil && r.Rate != t.spec.Rate {
		r.Rate = t.spec.Rate
		r.Retime(qs.entry.Now)
		qs.LimiterChanged(r)
		qs.startTaskRateTimer(r)
	}
}

// recordSpeed records whether an attempt was quick. An attempt that fails quickly
// is ignored, because it says nothing about normal attempts.
func (qs *queues) recordSpeed(s *spec, o *queue.Outcome) {
	quick, was := o.Usage.WallNanos < match.Quick, s.speedHint.Limit == 1
	if quick == was || quick && !o.OK {
		return
	}
	s.speedHint.Limit = 0
	if quick {
		s.speedHint.Limit = 1
	}
	qs.LimiterChanged(s.speedHint)
}

// speedHintName names the record that stores whether the last attempt of a task was
// quick. task has the form "MODULE.TASK".
func speedHintName(namespace, task string) limit.Name {
	return limit.Name{Kind: limit.Pace, Namespace: namespace, Name: task}
}

// forgetTaskLimits forgets the rate limits and the speed hints of a deleted module's
// tasks, except for tasks that another version still has.
func (qs *queues) forgetTaskLimits(d *command.Document) {
	if d.Kind != command.KindModule {
		return
	}
	left := qs.catalog.Get(catalog.Key{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}).Versions
	for _, task := range d.Attributes.Tasks {
		if slices.ContainsFunc(left, func(o *command.Document) bool { return slices.Contains(o.Attributes.Tasks, task) }) {
			continue
		}
		name := speedHintName(d.Namespace, d.Name+"."+task)
		qs.forgetLimiter(name)
		name.Kind = limit.Rate
		qs.forgetLimiter(name)
	}
}

// forgetLimiter deletes a limiter that nothing refers to.
func (qs *queues) forgetLimiter(n limit.Name) {
	l := qs.limits.Get(n)
	if l == nil {
		return
	}
	if timer := qs.timers.rates.of[l]; timer != nil {
		qs.timers.rates.remove(timer)
	}
	qs.limits.Forget(n)
	qs.dirty.dropLimiter(l)
}

// usePool counts the specs of runs that need a pool.
func (qs *queues) usePool(s *queue.Spec, by int) {
	if s.Pool != "" {
		qs.limits.Need(limit.Name{Kind: limit.Pool, Namespace: s.Namespace, Name: s.Pool}).Refs += by
	}
}

// startTaskRateTimer starts the timer of a task name's rate limit.
func (qs *queues) startTaskRateTimer(l *limit.Limiter) { qs.addRate(l, nil) }

// startQueueRateTimer starts the timer of a queue's rate limit.
func (qs *queues) startQueueRateTimer(l *match.ReadyQueue) { qs.addRate(l.Rate(), l) }

func (qs *queues) addRate(l *limit.Limiter, readyQueue *match.ReadyQueue) {
	x := &qs.timers.rates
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

// wakeRates wakes the tasks whose rate limit allows another start. The limiter
// sets the timer again if tasks still wait.
func (qs *queues) wakeRates() {
	x := &qs.timers.rates
	for x.heap.Len() > 0 && x.heap.Top().due <= qs.entry.Now {
		r := x.heap.Top()
		if r.limiter.Next > qs.entry.Now { // another task has started since the timer was set
			qs.addRate(r.limiter, r.readyQueue)
			continue
		}
		x.remove(r)
		if r.readyQueue != nil {
			qs.matching.Refresh(r.readyQueue, qs.entry.Now)
			continue
		}
		qs.matching.Wake(r.limiter)
	}
}
