package state

import (
	"cmp"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

const (
	// maxQueues is the limit of queues in a namespace, maxAllQueues in the
	// cluster.
	maxQueues    = 10_000
	maxAllQueues = 100_000
	// idleTTL is the time in nanoseconds for which a queue without tasks and
	// settings is stored. During this time its counts stay visible, and it need
	// not be created again for each task.
	idleTTL = int64(3600e9)
)

func newIdle() heap.Heap[*taskList] {
	return heap.New(func(a, b *taskList) bool {
		if a.idleAt != b.idleAt {
			return a.idleAt < b.idleAt
		}
		return a.queueName.compare(b.queueName) < 0
	}, func(l *taskList) *int32 { return &l.pos })
}

func (n queueName) compare(o queueName) int {
	return cmp.Or(cmp.Compare(n.namespace, o.namespace), cmp.Compare(n.name, o.name))
}

// admitQueues refuses tasks that would create too many queues.
func (m *Machine) admitQueues(specs []queue.Spec) *command.Result {
	var made map[queueName]bool
	var last queueName
	for i := range specs {
		n := queueName{specs[i].Namespace, specs[i].Queue}
		if n == last || m.tasks.queues[n] != nil || made[n] {
			last = n
			continue
		}
		if refused := m.quotas.Admit(n.namespace, command.QuotaQueues, int64(m.matching.ReadyQueueCount(n.namespace)+len(made)), 1); refused != nil {
			refused.Code = command.CodeTooManyQueues
			return refused
		}
		if len(m.tasks.queues)+len(made) >= maxAllQueues {
			return command.Refuse(command.CodeTooManyQueues, "too_many_queues", n.name, maxQueues, maxAllQueues)
		}
		if made == nil {
			made = map[queueName]bool{}
		}
		made[n] = true
	}
	return nil
}

// markQueueIdle notes the time since when a queue has neither tasks nor
// settings.
func (m *Machine) markQueueIdle(l *taskList) {
	settings := catalog.Key{Kind: command.KindQueue, Namespace: l.namespace, Name: l.name}
	if l.head != nil || l.idleAt != 0 || m.catalog.Get(settings).Newest() != nil {
		return
	}
	l.idleAt = max(m.entry.Now, 1)
	m.tasks.idle.Push(l)
	m.ReadyQueueChanged(m.matching.ReadyQueue(l.namespace, l.name))
}

// markQueueUsed reverses markQueueIdle.
func (m *Machine) markQueueUsed(l *taskList) {
	if l.idleAt != 0 {
		m.tasks.idle.Remove(l)
		l.idleAt = 0
		m.ReadyQueueChanged(m.matching.ReadyQueue(l.namespace, l.name))
	}
}

// dropIdle deletes, within the budget, queues that have been idle for idleTTL.
// They set no timer, so this can happen late.
func (m *Machine) dropIdle() {
	for m.entry.Budget > 0 && m.tasks.idle.Len() > 0 && entry.AddTime(m.tasks.idle.Top().idleAt, idleTTL) <= m.entry.Now {
		l := m.tasks.idle.Top()
		m.entry.Spend()
		m.tasks.idle.Remove(l)
		l.idleAt = 0
		if l.purge.to != 0 { // a purge is not finished
			m.markQueueIdle(l)
			continue
		}
		q := m.matching.ReadyQueue(l.namespace, l.name)
		if r := m.timers.rates.of[q.Rate()]; r != nil {
			m.timers.rates.remove(r)
		}
		m.matching.Drop(q)
		delete(m.tasks.queues, l.queueName)
	}
}

// loadIdle restores the heap of idle queues.
func (ts *tasks) loadIdle() {
	for _, n := range ts.queueNames() {
		if l := ts.queues[n]; l.idleAt != 0 {
			ts.idle.Push(l)
		}
	}
}
