package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Failed tasks have a small record each, besides their own. So readers find and group
// them without reading the records of all other tasks. A second record says which task
// ran the failed one again. The result of a task never changes, so its own record stays
// as it is.

const (
	failureExpected = 1 << iota
	failureConsequence
)

// recordFailure writes the record of a task that has failed. removed is the time at which the
// task is deleted, or 0 if that happens together with its run.
func (m *Machine) recordFailure(id queue.ID, s *queue.Spec, e *queue.Error, removed int64) {
	if e == nil {
		return
	}
	var flags byte
	if slices.Contains(s.Expected, e.Type) {
		flags |= failureExpected
	}
	if e.Type == queue.ErrDependency || e.Type == queue.ErrMarked {
		flags |= failureConsequence
	}
	e = e.Clip(queue.MaxFailureText)
	w := command.NewWriter(make([]byte, 0, 96+len(e.Message)))
	w.Byte(flags)
	w.String(s.Namespace)
	w.String(s.Module)
	w.String(s.Task)
	w.Bool(s.FullName)
	w.String(s.Queue)
	w.Int(m.entry.Now)
	w.Int(removed)
	command.WriteError(w, e)
	m.entry.Put(keys.Failure(m.entry.Shard, id), w.Done())
	if removed != 0 {
		m.entry.Expire(removed, keys.FailureMark(id), 0)
	}
}

// DecodeFailure decodes the record of a failure. The result does not alias the value.
func DecodeFailure(id queue.ID, value []byte) (queue.FailedTask, error) {
	r := command.NewReader(value)
	flags := r.Byte()
	s := queue.Spec{Namespace: r.String(), Module: r.String(), Task: r.String(), FullName: r.Bool()}
	f := queue.FailedTask{ID: id, Namespace: s.Namespace, Module: s.Module, Task: s.Task, Name: s.Name(), Queue: r.String(), At: r.Int(), RemovedAt: r.Int(),
		Expected: flags&failureExpected != 0, Consequence: flags&failureConsequence != 0}
	e := command.ReadError(r)
	f.Type, f.Message = e.Type, queue.ClipText(e.Message, queue.MaxFailureText)
	return f, r.Err("failure record")
}

// retriedFor is the time in nanoseconds for which the machine itself knows that a task was
// retried. It refuses a second retry that is based on an older read. The record that
// readers use stays as long as the task.
const retriedFor = int64(600e9)

// keepsRetried is longer than any failure record stays. It limits how long a record of a
// retry can remain if its task was deleted at the same time.
const keepsRetried = int64(366 * 24 * 3600e9)

// noteRetried records that a new task runs a failed one again.
func (rs *runs) noteRetried(failed, retry queue.ID) {
	rs.entry.Put(keys.Retried(rs.entry.Shard, failed), slices.Clone(retry[:]))
	rs.entry.Expire(rs.entry.After(keepsRetried), keys.FailureMark(failed), 0)
	rs.keepReopened(&reopened{id: failed, ended: -1, due: rs.entry.After(retriedFor)})
}

// dismiss marks failures as dismissed. The marks are deleted with the failures.
func (rs *runs) dismiss(ids []queue.ID) command.Result {
	for _, id := range ids {
		rs.entry.Spend()
		rs.entry.Put(keys.Dismissed(rs.entry.Shard, id), []byte{1})
		rs.entry.Expire(rs.entry.After(keepsRetried), keys.FailureMark(id), 0)
	}
	return command.Result{}
}

// forgetTimeout deletes the failure of a run that had exceeded its timeout, and continues.
func (rs *runs) forgetTimeout(run queue.ID) {
	rs.entry.Delete(keys.Failure(rs.entry.Shard, run))
	rs.entry.Delete(keys.Dismissed(rs.entry.Shard, run))
}

// canRetry reports whether a task can be run again: it is a dead letter, or it has ended
// and nobody has retried it lately. The proposer has checked that it failed.
func (m *Machine) canRetry(id queue.ID) bool {
	return m.runs.reopened[id] == nil && (m.tasks.byID[id] == nil || m.tasks.dead[id] != nil)
}

// failedTasks returns the current tasks of those nodes that have failed.
func (r *run) failedTasks(nodes []uint32) map[uint32]queue.ID {
	failed := map[uint32]queue.ID{}
	for _, n := range nodes {
		if state, _, _ := r.progress.State(n); state == queue.Failure && r.progress.Graph().Kind(n) == workflow.Task {
			failed[n] = r.id.Plus(r.progress.Place(n) + 1)
		}
	}
	return failed
}

// noteReplaced records for the failed tasks of cleared nodes which tasks replace them.
func (m *Machine) noteReplaced(r *run, nodes []uint32, failed map[uint32]queue.ID) {
	for _, n := range nodes {
		old, ok := failed[n]
		if now := r.id.Plus(r.progress.Place(n) + 1); ok && now != old {
			m.entry.Put(keys.Retried(m.entry.Shard, old), slices.Clone(now[:]))
		}
	}
}
