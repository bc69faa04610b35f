package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// revoke ends a task that has not started. If the task is assigned, its worker
// drops it unless the attempt is running. With Terminate the worker stops a
// running attempt too; the task then ends as the worker reports.
func (m *Machine) revoke(c *command.Revoke) command.Result {
	t := m.tasks.byID[c.ID]
	if t == nil {
		if refused := m.revokeUpcoming(c.Namespace, c.ID); refused != nil {
			return *refused
		}
		return command.Result{}
	}
	if t.spec.Namespace != c.Namespace || t.flags&flagStaged != 0 && !t.extra.stage.accepted {
		return *command.Refuse(command.CodeNotFound, "no_open_task", c.ID)
	}
	if t.flags&flagDead != 0 {
		return *command.Refuse(command.CodeEnded, "task_finished", c.ID)
	}
	m.revokeTask(t, c.Terminate)
	return command.Result{}
}

// revokeMany revokes the unfinished tasks of a list. A revoked task stays unfinished while it runs,
// or while its batch starts. It counts as refused unless this command is the first to terminate it.
func (m *Machine) revokeMany(c *command.RevokeMany) command.Result {
	var out command.Result
	for i, id := range c.IDs {
		t := m.tasks.byID[id]
		if t == nil && m.revokeUpcoming(c.Namespace, id) == nil {
			continue
		}
		if t == nil || t.spec.Namespace != c.Namespace || t.flags&flagDead != 0 || t.hidden() {
			out.Refused = append(out.Refused, uint32(i))
			continue
		}
		if t.flags&flagRevoked != 0 && (!c.Terminate || t.assignment == nil || t.flags&flagTerminate != 0) || t.cleansUp() && !c.Terminate {
			out.Refused = append(out.Refused, uint32(i))
		}
		m.entry.Spend()
		m.revokeTask(t, c.Terminate)
	}
	return out
}

// revokeTask revokes an unfinished task.
func (m *Machine) revokeTask(t *task, terminate bool) {
	if !terminate && t.lastWait() != nil {
		t.cancel(m)
		return
	}
	if t.assignment == nil {
		if t.extra != nil && t.extra.stage != nil {
			t.flags |= flagRevoked
			m.dirty.task(t)
			return
		}
		if t.state == queue.Deferred {
			m.dropDeferral(t)
		}
		m.end(t, queue.Revoked, &queue.Outcome{Error: m.runs.whyRevoked(t)}, "")
		return
	}
	t.flags |= flagRevoked
	if terminate {
		t.flags |= flagTerminate
	}
	m.dirty.task(t)
	m.effects.Kills = append(m.effects.Kills, Kill{Session: t.assignment.session.id, Fence: t.assignment.fence, ID: t.id, Terminate: terminate})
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
func (m *Machine) purge(c *command.Purge) command.Result {
	l := m.tasks.queues[queueName{c.Namespace, c.Queue}]
	if l == nil || l.head == nil {
		return command.Result{}
	}
	p := &l.purge
	if p.to == 0 {
		p.order = m.nextJob()
		m.work.add(p)
	}
	p.next, p.done, p.to = l.head, 0, m.seq
	m.ReadyQueueChanged(m.matching.ReadyQueue(l.namespace, l.name))
	return command.Result{}
}

// step implements job.
func (p *purge) step(m *Machine) bool {
	for p.next != nil && p.next.Seq <= p.to && m.entry.Budget > 0 {
		t := p.next
		p.next, p.done = t.next, t.Seq
		m.entry.Spend()
		if t.assignment == nil && t.lastWait() != nil {
			m.revokeTask(t, true)
		} else if t.assignment == nil && t.state != queue.Deferred && t.flags&(flagDead|flagStaged) == 0 {
			m.end(t, queue.Revoked, &queue.Outcome{Error: revokedError()}, "")
		}
	}
	m.ReadyQueueChanged(m.matching.ReadyQueue(p.list.namespace, p.list.name))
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
