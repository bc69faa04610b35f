package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Failed tasks have a small record each, besides their own. So readers find and group
// them without reading the records of all other tasks. A second record says which task
// ran the failed one again. The result of a task never changes, so its own record stays
// as it is.

// DecodeFailure decodes the record of a failure. The result does not alias the value.
func DecodeFailure(id queue.ID, value []byte) (queue.FailedTask, error) {
	r, err := codec.Decode[failureRecord](value)
	s := queue.Spec{Namespace: r.Namespace, Module: r.Module, Task: r.Task, FullName: r.FullName}
	f := queue.FailedTask{
		ID: id, Namespace: r.Namespace, Module: r.Module, Task: r.Task, Name: s.Name(), Queue: r.Queue,
		At: r.At, RemovedAt: r.RemovedAt, Expected: r.Expected, Consequence: r.Consequence,
	}
	f.Type, f.Message = r.Error.Type, queue.ClipText(r.Error.Message, queue.MaxFailureText)
	return f, err
}

// retriedFor is the time in nanoseconds for which the machine itself knows that a task was
// retried. It refuses a second retry that is based on an older read. The record that
// readers use stays as long as the task.
const retriedFor = int64(600e9)

// keepsRetried is longer than any failure record stays. It limits how long a record of a
// retry can remain if its task was deleted at the same time.
const keepsRetried = int64(366 * 24 * 3600e9)

// noteRetried records that a new task runs a failed one again.
func (rt *runTable) noteRetried(failed, retry queue.ID) {
	rt.entry.Put(keys.Retried(failed), slices.Clone(retry[:]))
	rt.entry.Expire(rt.entry.After(keepsRetried), keys.FailureMark(failed), 0)
	rt.keepReopened(&reopened{id: failed, ended: -1, due: rt.entry.After(retriedFor)})
}

// dismiss marks failures as dismissed. The marks are deleted with the failures.
func (rt *runTable) dismiss(ids []queue.ID) command.Result {
	for _, id := range ids {
		rt.entry.Spend()
		rt.entry.Put(keys.Dismissed(id), []byte{1})
		rt.entry.Expire(rt.entry.After(keepsRetried), keys.FailureMark(id), 0)
	}
	return command.Result{}
}

// forgetTimeout deletes the failure of a run that had exceeded its timeout, and continues.
func (rt *runTable) forgetTimeout(run queue.ID) {
	rt.entry.Delete(keys.Failure(run))
	rt.entry.Delete(keys.Dismissed(run))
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
