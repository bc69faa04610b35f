package state

import "github.com/windrow-dev/windrow/queue"

type queueName struct{ namespace, name string }

// taskList holds the unfinished tasks of a queue in the order of acceptance,
// with their counts.
type taskList struct {
	queueName
	head, tail                        *task
	first                             *task // the first that is no dead letter
	pending, scheduled, running, dead int
	deferred                          int // scheduled tasks that wait for something other than a time
	purge                             purge
	idleAt                            int64 // since when nothing references the queue; 0 if something does
	pos                               int32 // in the heap of idle queues
}

func (m *Machine) queueList(namespace, name string) *taskList {
	n := queueName{namespace, name}
	l := m.tasks.queues[n]
	if l == nil {
		l = &taskList{queueName: n}
		l.purge.list = l
		m.tasks.queues[n] = l
		m.ReadyQueueChanged(m.matching.ReadyQueue(namespace, name)) // store it, so that a restart keeps the queue
	}
	return l
}

// append adds a task. Its Seq must be the highest so far.
func (l *taskList) append(t *task) {
	t.prev, t.next = l.tail, nil
	if l.tail == nil {
		l.head = t
	} else {
		l.tail.next = t
	}
	l.tail = t
	if l.first == nil {
		l.first = t
	}
	l.skipDead()
	l.count(t, 1)
}

// skipDead moves first behind dead letters. A task never stops being one.
func (l *taskList) skipDead() {
	for l.first != nil && l.first.flags&flagDead != 0 {
		l.first = l.first.next
	}
}

func (l *taskList) remove(t *task) {
	l.count(t, -1)
	if l.purge.next == t {
		l.purge.next = t.next
	}
	if l.first == t {
		l.first = t.next
		l.skipDead()
	}
	if t.prev == nil {
		l.head = t.next
	} else {
		t.prev.next = t.next
	}
	if t.next == nil {
		l.tail = t.prev
	} else {
		t.next.prev = t.prev
	}
	t.prev, t.next = nil, nil
}

// count adds n to the counter for the task's current state.
func (l *taskList) count(t *task, n int) {
	switch {
	case t.flags&flagStaged != 0:
	case t.flags&flagDead != 0:
		l.dead += n
	case t.assignment != nil:
		l.running += n
	case t.flags&flagScheduled != 0:
		l.scheduled += n
		if t.state == queue.Deferred {
			l.deferred += n
		}
	default:
		l.pending += n
	}
}

// move updates the counters around a change of the task's state.
func (l *taskList) move(t *task, change func()) {
	l.count(t, -1)
	change()
	l.count(t, 1)
}

func (t *task) setDeferred() {
	t.list.move(t, func() { t.state, t.flags = queue.Deferred, t.flags|flagScheduled })
}
func (t *task) setPending() {
	t.list.move(t, func() { t.state, t.flags = queue.Pending, t.flags&^flagScheduled })
}
