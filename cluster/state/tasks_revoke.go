package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// terminate ends a task without a clean-up. If an attempt is running, the worker kills it first.
func (ts *tasks) terminate(t *task) {
	if t.extra != nil && t.extra.stage != nil { // it ends when its batch reaches it
		t.flags |= flagRevoked
		ts.dirty.task(t)
		return
	}
	if a := t.assignment; a != nil {
		t.flags |= flagRevoked | flagTerminate
		ts.dirty.task(t)
		ts.effects.Kills = append(ts.effects.Kills, Kill{Session: a.session.id, Fence: a.fence, ID: t.id, Terminate: true})
		return
	}
	if t.state == queue.Deferred {
		ts.dropDeferral(t)
	}
	ts.endCancelled(t, &queue.Outcome{}, "")
}

// purge is the progress of purging a queue. It visits the tasks in the order of
// their submission, in steps within the budget. Tasks that it must not revoke
// cost budget too, because a queue can contain any number of running tasks and
// dead letters.
type purge struct {
	list  *taskList
	next  *task  // next task to visit; nil at the end and if no purge is running
	done  uint64 // Seq of the last visited task
	to    uint64 // Seq of the last task to visit; 0 if no purge is running
	order uint64 // position among the jobs
}

func (p *purge) place() uint64 { return p.order }

// purge starts to revoke all tasks that wait in a queue now.
func (ts *tasks) purge(c *command.Purge) command.Result {
	l := ts.taskTable.queues[queueName{c.Namespace, c.Queue}]
	if l == nil || l.head == nil {
		return command.Result{}
	}
	p := &l.purge
	if p.to == 0 {
		p.order = ts.nextJob()
		ts.work.add(p)
	}
	p.next, p.done, p.to = l.head, 0, ts.seq
	ts.ReadyQueueChanged(ts.queues.matching.ReadyQueue(l.namespace, l.name))
	return command.Result{}
}

// stepPurge implements job.
func (ts *tasks) stepPurge(p *purge) bool {
	for p.next != nil && p.next.Seq <= p.to && ts.entry.Budget > 0 {
		t := p.next
		p.next, p.done = t.next, t.Seq
		ts.entry.Spend()
		waits := t.assignment == nil && t.flags&(flagDead|flagStaged) == 0
		if waits && (t.state != queue.Deferred || t.extra.inCall()) {
			ts.cancel(t, atNextWait)
		}
	}
	ts.ReadyQueueChanged(ts.queues.matching.ReadyQueue(p.list.namespace, p.list.name))
	if p.next != nil && p.next.Seq <= p.to {
		return false
	}
	p.next, p.done, p.to = nil, 0, 0
	return true
}

// load finds the position of a stored purge.
func (p *purge) load() {
	p.next = p.list.head
	for p.next != nil && p.next.Seq <= p.done {
		p.next = p.next.next
	}
}
