package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// Waits returns what the tasks of a namespace wait for, the largest group first. It counts
// them by queue and by limiter, and does not visit single tasks.
func (m *Machine) Waits(namespace string) []queue.WaitView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []queue.WaitView
	m.matching.EachParked(func(l *limit.Limiter, first *match.Item, count int) {
		if l.Namespace == namespace {
			out = append(out, parkedView(l, first, count))
		}
	})
	for n, l := range m.tasks.queues { // order: sorted below
		if n.namespace != namespace {
			continue
		}
		if l.scheduled > l.deferred {
			out = append(out, queue.WaitView{Reason: queue.WaitsForTime, Queue: n.name, Count: l.scheduled - l.deferred})
		}
		ready := m.matching.Find(n.namespace, n.name)
		if ready == nil {
			continue
		}
		if waiting := l.pending - ready.Parked(); waiting > 0 {
			v := queue.WaitView{Reason: m.closedBy(ready), Queue: n.name, Count: waiting, Since: m.oldestReady(l)}
			if v.Reason == queue.WaitsForRate {
				v.Name, v.Rate = n.name, ready.Rate().Rate
			}
			out = append(out, v)
		}
	}
	slices.SortFunc(out, func(a, b queue.WaitView) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Queue, b.Queue), cmp.Compare(a.Name, b.Name))
	})
	return out
}

// parkedReason returns the reason for tasks that wait for a limiter.
func parkedReason(k limit.Kind) string {
	switch k { //nolint:exhaustive // tasks wait for no others
	case limit.Key:
		return queue.WaitsForKey
	case limit.Pool:
		return queue.WaitsForPool
	case limit.Run:
		return queue.WaitsForRun
	case limit.Module:
		return queue.WaitsForModule
	}
	return queue.WaitsForRate
}

func parkedView(l *limit.Limiter, first *match.Item, count int) queue.WaitView {
	v := queue.WaitView{Reason: parkedReason(l.Kind), Name: l.Name.Name, Count: count, Rate: l.Rate}
	if first != nil {
		v.Since = taskOf(first).ready
		if l.Kind != limit.Pool && l.Kind != limit.Key { // these are shared by queues
			v.Queue = first.ReadyQueue.Name
		}
	}
	return v
}

// closedBy returns the reason why the ready tasks of a queue do not start.
func (m *Machine) closedBy(l *match.ReadyQueue) string {
	switch {
	case m.quotas.Of(l.Namespace.Name).Stopped:
		return queue.WaitsForNamespace
	case l.Paused:
		return queue.WaitsForQueue
	case !l.Served():
		return queue.WaitsForWorker
	case l.RateLimited() && l.RateNext() > m.entry.Now:
		return queue.WaitsForRate
	}
	return queue.WaitsForSlot
}

// oldestReady returns when the task that has waited longest in a queue was ready, or 0. It
// looks at the tasks that were accepted first, and then at the one that runs next.
func (m *Machine) oldestReady(l *taskList) int64 {
	seen := 0
	for t := l.first; t != nil && seen < 1000; t = t.next {
		if t.assignment == nil && t.Where != match.Out {
			return t.ready
		}
		seen++
	}
	if ready := m.matching.Find(l.namespace, l.name); ready != nil && ready.Next() != nil {
		return taskOf(ready.Next()).ready
	}
	return 0
}

// Approvals returns the tasks of nodes that wait for an answer, the oldest first, at most count.
func (m *Machine) Approvals(namespace string, count int) []queue.ApprovalView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	out := m.tasks.approvalsOf(namespace)
	return out[:min(len(out), count)]
}

func (ts *tasks) approvalsOf(namespace string) (out []queue.ApprovalView) {
	for id, t := range ts.approvals { // order: sorted below
		if t.spec.Namespace != namespace {
			continue
		}
		v := queue.ApprovalView{Task: id, Since: t.created}
		if t.timerPos >= 0 {
			v.Until = t.due
		}
		out = append(out, v)
	}
	slices.SortFunc(out, func(a, b queue.ApprovalView) int { return a.Task.Compare(b.Task) })
	return out
}
