package state

import (
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// The records of a task count towards the quota for bytes as long as they are stored. At any time, one owner counts them:
//
//   - the task, while it is unfinished;
//   - then its run, if it has one, and after that the workflow run of a map or the task that holds the run;
//   - the expiring.Table, once their expiry is known.

// keyBytes is about what the keys of a finished task or run and its expiry take.
const keyBytes = 64

// recordSizes holds the sizes of the records that a task has written since its creation, in bytes.
type recordSizes struct {
	Input, Decision    uint32 // of a workflow's node
	Checkpoint, Resume uint32 // these are deleted when the task ends
	Attempts, Result   uint32
	Failure, FailedLog uint32
	LargestAttempt     uint32 // see putAttempt
}

// storedBytes returns what an unfinished task counts.
func (t *task) storedBytes() int64 {
	if t.extra == nil {
		return int64(t.size)
	}
	s := &t.extra.sizes
	return int64(t.size + s.Input + s.Result + s.Decision + s.Checkpoint + s.Resume + s.Attempts + s.Failure + s.FailedLog)
}

func (t *task) sizes() *recordSizes { return &t.ensureExtra().sizes }

// resize sets one of the sizes of a task.
func (lg *ledger) resize(t *task, size *uint32, bytes int) {
	lg.quotas.Add(t.spec.Namespace, quota.Amounts{Bytes: int64(bytes) - int64(*size)})
	*size = uint32(bytes)
	lg.dirty.task(t)
}

// putCounted writes or replaces a record of a task. size is its field in the task's sizes.
func (lg *ledger) putCounted(t *task, size *uint32, key, value []byte) {
	lg.entry.Put(key, value)
	lg.resize(t, size, len(value))
}

// deleteCounted undoes putCounted.
func (lg *ledger) deleteCounted(t *task, size *uint32, key []byte) {
	lg.entry.Delete(key)
	lg.resize(t, size, 0)
}

// putAttempt writes the record of an attempt. The machine does not know the sizes of the old attempts that it has deleted,
// so it counts the most that the remaining ones can have.
func (lg *ledger) putAttempt(t *task, number uint32, record []byte) {
	lg.entry.Put(keys.Attempt(t.id, number), record)
	s := t.sizes()
	s.LargestAttempt = max(s.LargestAttempt, uint32(len(record)))
	lg.resize(t, &s.Attempts, min(int(s.Attempts)+len(record), queue.MaxAttempts*int(s.LargestAttempt)))
}

// growRun changes what a run counts for its ended tasks and nodes.
func (lg *ledger) growRun(r *run, bytes int64) {
	r.stored += bytes
	lg.quotas.Add(r.namespace, quota.Amounts{Bytes: bytes})
	lg.dirty.run(r)
}

// putFinished writes the record of an ended task, and counts it together with the bytes of its other records. r is its run, or nil.
func (lg *ledger) putFinished(r *run, record *taskRecord, others int64) {
	others += keyBytes
	if r == nil {
		record.Charge = queue.Charge{Bytes: others, Until: lg.expiring.Until(record.RemovedAt)}
	}
	encoded := record.encode()
	lg.entry.Put(keys.Finished(record.ID), encoded)
	if r == nil {
		lg.expiring.Add(record.Spec.Namespace, record.viewOf(encoded).Charge)
	} else {
		lg.growRun(r, others+int64(len(encoded)))
	}
}

// passDeadLetterToRun lets a run count the records of a dead letter, with the one that it will leave. The run may have ended by then.
func (lg *ledger) passDeadLetterToRun(t *task, r *run) {
	lg.growRun(r, t.storedBytes()+keyBytes+int64(len((&taskRecord{View: t.view()}).encode())))
	lg.quotas.Add(r.namespace, quota.Amounts{Bytes: -t.storedBytes()})
	t.extra.sizes = recordSizes{}
}

// chargeOfRun returns the charge for a run that ends with the view v.
func (lg *ledger) chargeOfRun(r *run, v *workflow.View) queue.Charge {
	return queue.Charge{Bytes: r.stored + r.ownBytes() + keyBytes + int64(len(encodeEndedRun(v))), Until: lg.expiring.Until(r.due)}
}
