package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/keyvalue"
	"github.com/windrow-dev/windrow/queue"
)

// changeState changes the key-value state. Only the current attempt of a task may do
// so, so that a lost attempt changes nothing.
func (m *Machine) changeState(c *command.ChangeState) command.Result {
	namespace, task := c.Namespace, c.Task
	if !c.ID.IsZero() {
		t := m.tasks.byID[c.ID]
		if t == nil || t.assignment == nil || t.assignment.fence != c.Fence {
			return *command.Refuse(command.CodeSession, "attempt_outdated")
		}
		namespace, task = t.spec.Namespace, t.spec.name
	}
	return m.once(c, namespace, c.Idem, func() command.Result {
		plan, refused := m.keyValues.Plan(namespace, task, c.Changes)
		if refused != nil {
			return *refused
		}
		m.writeState(plan)
		return command.Result{}
	})
}

// stateError returns the error of an attempt whose changes are refused. After a conflict,
// the task is retried: its next attempt reads the new values.
func stateError(refused *command.Result) *queue.Error {
	if refused.Code != command.CodeConflict {
		return refused.AsError()
	}
	e, retry := refused.AsError(), true
	e.Type, e.Retry = queue.ErrStateConflict, &retry
	return e
}

// writeState executes a transaction. All changed keys get the same new version.
func (m *Machine) writeState(plan keyvalue.Transaction) {
	if len(plan) > 0 {
		m.seq++ // its numbers are never used twice
		m.dirty.machine = true
		m.keyValues.Commit(plan, m.seq)
	}
}

// saveTaskCheckpoint stores the task checkpoint for the task's next attempts.
// Only the current attempt may save one, so that a lost attempt changes
// nothing.
func (m *Machine) saveTaskCheckpoint(c *command.SaveTaskCheckpoint) command.Result {
	t := m.tasks.byID[c.ID]
	if t == nil || t.assignment == nil || t.assignment.fence != c.Fence {
		return *command.Refuse(command.CodeSession, "attempt_outdated")
	}
	if len(c.Value) == 0 {
		m.dropTaskCheckpoint(t)
		return command.Result{}
	}
	m.entry.Put(keys.TaskCheckpoint(m.entry.Shard, t.id), c.Value)
	if t.flags&flagTaskCheckpoint == 0 {
		t.flags |= flagTaskCheckpoint
		m.dirty.task(t)
	}
	return command.Result{}
}

// dropTaskCheckpoint deletes the task checkpoint. It happens at the latest when
// the task ends.
func (m *Machine) dropTaskCheckpoint(t *task) {
	if t.flags&flagTaskCheckpoint == 0 {
		return
	}
	t.flags &^= flagTaskCheckpoint
	m.entry.Delete(keys.TaskCheckpoint(m.entry.Shard, t.id))
	m.dirty.task(t)
}

// HasTaskCheckpoint reports whether a task has a checkpoint, and whether fence
// belongs to its current attempt. Both are false for any other attempt.
func (m *Machine) HasTaskCheckpoint(id queue.ID, fence queue.Fence) (keeps, present bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	t := m.tasks.byID[id]
	if t == nil || t.assignment == nil || t.assignment.fence != fence {
		return false, false
	}
	return t.flags&flagTaskCheckpoint != 0, true
}
