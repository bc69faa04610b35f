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

// revokeMany revokes the unfinished tasks of a list.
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
		m.entry.Spend()
		m.revokeTask(t, c.Terminate)
	}
	return out
}

// revokeTask revokes an unfinished task.
func (m *Machine) revokeTask(t *task, terminate bool) {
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
