package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// revokeTask revokes an unfinished task.
func (ts *tasks) revokeTask(t *task, terminate bool) {
	if !terminate && t.extra.lastWait() != nil {
		ts.requestCleanup(t)
		return
	}
	if t.assignment == nil {
		if t.extra != nil && t.extra.stage != nil {
			t.flags |= flagRevoked
			ts.dirty.task(t)
			return
		}
		if t.state == queue.Deferred {
			ts.dropDeferral(t)
		}
		ts.end(t, queue.Revoked, &queue.Outcome{Error: ts.runTable.whyRevoked(t.ref())}, "")
		return
	}
	t.flags |= flagRevoked
	if terminate {
		t.flags |= flagTerminate
	}
	ts.dirty.task(t)
	ts.effects.Kills = append(ts.effects.Kills, Kill{Session: t.assignment.session.id, Fence: t.assignment.fence, ID: t.id, Terminate: terminate})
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
		if t.assignment == nil && t.extra.lastWait() != nil {
			ts.revokeTask(t, true)
		} else if t.assignment == nil && t.state != queue.Deferred && t.flags&(flagDead|flagStaged) == 0 {
			ts.end(t, queue.Revoked, &queue.Outcome{Error: revokedError()}, "")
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
