package state

import (
	"cmp"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// failedCalls keeps the continuations of failed durable functions, so that a person can resume them.
//
// The result of a task never changes, so a new task continues the call. Apply cannot copy values in the store. Therefore the
// record, the signals, the checkpoint and the children of a call stay under the id of the task that began it: taskRef.call.
type failedCalls struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable

	byOwner, byCall map[queue.ID]*failedCall
	expiry          heap.Heap[*failedCall]
}

// failedCall is a call that no task runs at the moment.
type failedCall struct {
	id queue.ID
	// owner is the task that has failed. If reserved is set, it is the upcoming task of a workflow step, which will resume the call.
	owner         queue.ID
	reserved      bool
	namespace     string
	continuation  *continuation
	hasCheckpoint bool
	due           int64
	pos           int32
}

// resumableFor is the time in nanoseconds for which a failed call is kept, unless its task is deleted earlier.
const resumableFor = int64(30 * 24 * 3600e9)

func newFailedCalls(lg *ledger, tt *taskTable, rt *runTable) failedCalls {
	before := func(a, b *failedCall) bool { return cmp.Or(cmp.Compare(a.due, b.due), a.id.Compare(b.id)) < 0 }
	return failedCalls{
		ledger: lg, taskTable: tt, runTable: rt,
		byOwner: map[queue.ID]*failedCall{}, byCall: map[queue.ID]*failedCall{},
		expiry: heap.New(before, func(c *failedCall) *int32 { return &c.pos }),
	}
}

// keep takes the continuation from a task that fails, and reports whether it has. It also marks the task
// if its manual retry needs a choice, which is so even if only an earlier call of it has waited or committed.
func (fc *failedCalls) keep(t *task) bool {
	f := t.extra.continuationOrNil()
	if !t.extra.isDurable() {
		if f != nil && f.hadDurableCall {
			t.extra.resumePoint = &queue.ResumePoint{}
		}
		return false
	}
	c := &failedCall{
		id: t.ref().call, owner: t.id, namespace: t.spec.Namespace, continuation: f,
		hasCheckpoint: t.flags&flagTaskCheckpoint != 0, due: fc.entry.After(min(retention(t.spec.ResultTTL, queue.Failure), resumableFor)),
	}
	t.extra.resumePoint = &queue.ResumePoint{Waited: f.wait != nil, Committed: f.commits.current > 0, StartedChildren: f.startedChildren, Until: c.due}
	t.extra.continuation = nil
	t.flags &^= flagTaskCheckpoint
	fc.add(c)
	fc.store(c)
	return true
}

// resume lets a new task continue the call that an owner has, and reports whether there is one.
func (fc *failedCalls) resume(owner queue.ID, t *task) bool {
	if !fc.has(t.spec.Namespace, owner) {
		return false
	}
	c := fc.byOwner[owner]
	fc.remove(c)
	x := t.ensureExtra()
	x.begunBy, x.continuation = c.id, c.continuation
	x.continuation.skipped = 0
	t.madeProgress()
	if c.hasCheckpoint {
		t.flags |= flagTaskCheckpoint
	}
	if x.lastWait().cleansUp() { // finishing the clean-up is no success
		fc.setCancelPhase(t.ensureCancellation(), cancelRaising, 0)
	}
	fc.taskTable.resumers[c.id] = t
	fc.dirty.task(t)
	return true
}

func (fc *failedCalls) has(namespace string, owner queue.ID) bool {
	c := fc.byOwner[owner]
	return c != nil && c.namespace == namespace
}

// reserve passes the call of a failed step to the step's next task, which does not exist yet.
func (fc *failedCalls) reserve(failed, next queue.ID) {
	if c := fc.byOwner[failed]; c != nil {
		fc.remove(c)
		c.owner, c.reserved = next, true
		c.due = fc.entry.After(resumableFor)
		fc.add(c)
		fc.store(c)
	}
}

// drop deletes the call that an owner has, if any.
func (fc *failedCalls) drop(owner queue.ID) {
	c := fc.byOwner[owner]
	if c == nil {
		return
	}
	fc.remove(c)
	fc.runTable.releaseAll(c.id)
	c.continuation.release(fc.ledger, c.namespace, c.id)
	if c.hasCheckpoint {
		fc.entry.Delete(keys.TaskCheckpoint(c.id))
	}
}

// dropTasksOf deletes the calls of one step of a deleted run's tasks.
func (fc *failedCalls) dropTasksOf(f *command.FinishedRun) {
	from := uint64(f.Step) * command.DeleteStep
	for n := from; n < from+command.DeleteStep && len(fc.byOwner) > 0; n++ {
		fc.entry.Charge(1)
		fc.drop(f.ID.Run().Plus(uint32(n)))
	}
}

// sweep deletes expired calls, within the budget. They set no timer, so this can happen late.
func (fc *failedCalls) sweep() {
	for fc.entry.Budget > 0 && fc.expiry.Len() > 0 && fc.expiry.Top().due <= fc.entry.Now {
		fc.entry.Spend()
		c := fc.expiry.Top()
		if c.reserved && fc.runTable.byID[c.owner.Run()] != nil { // without the call, the step would start at its first line
			fc.reserve(c.owner, c.owner)
		} else {
			fc.drop(c.owner)
		}
	}
}

// add indexes a call. Its record stops counting as one that unfinished tasks need, so that it cannot block a namespace whose key is lost.
func (fc *failedCalls) add(c *failedCall) {
	fc.byOwner[c.owner], fc.byCall[c.id] = c, c
	fc.expiry.Push(c)
	fc.quotas.Add(c.namespace, quota.Amounts{Recorded: -1})
}

// remove undoes add and store.
func (fc *failedCalls) remove(c *failedCall) {
	delete(fc.byOwner, c.owner)
	delete(fc.byCall, c.id)
	fc.expiry.Remove(c)
	fc.quotas.Add(c.namespace, quota.Amounts{Recorded: 1})
	fc.entry.Delete(keys.ByID(keys.KindFailedCall, c.id))
}

type failedCallRecord struct {
	ID, Owner               queue.ID
	Namespace               string
	Continuation            continuationRecord
	HasCheckpoint, Reserved bool
	Due                     int64
}

func (fc *failedCalls) store(c *failedCall) {
	fc.entry.Put(keys.ByID(keys.KindFailedCall, c.id), codec.Encode(&failedCallRecord{
		ID: c.id, Owner: c.owner, Namespace: c.namespace, Continuation: *c.continuation.toRecord(),
		HasCheckpoint: c.hasCheckpoint, Reserved: c.reserved, Due: c.due,
	}))
}

func (fc *failedCalls) load(_, value []byte) error {
	r, err := codec.Decode[failedCallRecord](value)
	if err != nil {
		return err
	}
	c := &failedCall{
		id: r.ID, owner: r.Owner, namespace: r.Namespace, continuation: r.Continuation.restore(),
		hasCheckpoint: r.HasCheckpoint, reserved: r.Reserved, due: r.Due,
	}
	c.continuation.count(fc.ledger, c.namespace)
	fc.add(c)
	return nil
}

// runnerOf returns the task that runs a call: the one with that id, or the one that has resumed it. It can be nil.
func (tt *taskTable) runnerOf(call queue.ID) *task { return cmp.Or(tt.resumers[call], tt.byID[call]) }

// callOf returns the id of the call that a task runs.
func (tt *taskTable) callOf(id queue.ID) queue.ID {
	if t := tt.byID[id]; t != nil {
		return t.ref().call
	}
	return id
}
