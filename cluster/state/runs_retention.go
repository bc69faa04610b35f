package state

import (
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// The items of a map, and the iterations of a loop, are deleted together with their workflow run. Their own run ends
// first, when that time is not known yet. So the workflow run takes over its record and its blobs, and sets their expiry later.

// endedItems is an ended run of the kind command.KindItems.
type endedItems struct {
	id     queue.ID
	owner  *run
	record []byte // an encoded endedRunRecord
}

// ownerOf returns the workflow run that will set the expiry of a run, or nil.
func (rt *runTable) ownerOf(r *run) *run {
	if owner := rt.byID[r.parent.Run()]; r.kind == command.KindItems && owner != nil && owner.due == 0 {
		return owner
	}
	return nil
}

// handOverBlobs passes the retentions of a run's blobs to its owner.
func (rs *runs) handOverBlobs(r *run, owner *run) {
	for r.retainedBlobs < r.ownBlobs() {
		r.holds = append(r.holds, rs.retainRunBlobs(r))
	}
	rs.entry.Charge(len(r.holds))
	owner.holds, r.holds = append(owner.holds, r.holds...), nil
	owner.keepUntil = max(owner.keepUntil, r.keepUntil)
	rs.dirty.run(owner)
}

// keepItems makes a workflow run remember the record of an ended run.
func (rt *runTable) keepItems(owner *run, id queue.ID, record []byte) {
	rt.addItems(&endedItems{id, owner, record})
	rt.entry.Put(keys.ByID(keys.KindItems, id), record)
}

func (rt *runTable) addItems(x *endedItems) {
	at, _ := slices.BinarySearchFunc(x.owner.items, x.id, func(o *endedItems, id queue.ID) int { return o.id.Compare(id) })
	x.owner.items = slices.Insert(x.owner.items, at, x)
	rt.items[x.id] = x
}

// expireItems sets the expiry of the first run that a workflow run has kept.
func (rs *runs) expireItems(owner *run) {
	x := owner.items[0]
	owner.items = owner.items[1:]
	delete(rs.runTable.items, x.id)
	rs.entry.Spend()
	rs.entry.Delete(keys.ByID(keys.KindItems, x.id))
	v, _ := DecodeRun(x.record) // the machine has encoded or loaded it
	v.RemovedAt, v.Charge.Until = owner.due, rs.expiring.Until(owner.due)
	rs.growRun(owner, -v.Charge.Bytes)
	rs.expiring.Add(owner.namespace, v.Charge)
	rs.entry.Put(keys.EndedRun(x.id), encodeEndedRun(&v))
	rs.entry.Put(append(keys.ItemsOf(owner.id), x.id[:]...), []byte{1})
	rs.entry.ExpireRun(owner.due, x.id, v.Tasks)
}

// reopenItems undoes expireItems for a reopened workflow run. It skips records that have changed since the proposer read them.
func (rs *runs) reopenItems(r *run, records [][]byte) {
	for _, record := range records {
		rs.entry.Spend()
		v, err := DecodeRun(slices.Clone(record))
		if err != nil || v.Kind != command.KindItems || v.Parent.Run() != r.id || v.RemovedAt <= rs.entry.Now ||
			rs.runTable.items[v.ID] != nil || rs.runTable.reopened[v.ID] != nil {
			continue
		}
		rs.expiring.Remove(r.namespace, v.Charge)
		rs.growRun(r, v.Charge.Bytes)
		v.RemovedAt = workflow.WithParent
		record = encodeEndedRun(&v)
		rs.entry.Put(keys.EndedRun(v.ID), record)
		rs.runTable.keepItems(r, v.ID, record)
		rs.reholdItems(r, &v)
	}
}

// reholdItems retains the blobs of an ended run of items until r ends. Those of its calls follow those of its tasks.
func (rs *runs) reholdItems(r *run, v *workflow.View) {
	for n := uint32(0); rs.blobs.RetainsAny(); n++ {
		rs.entry.Charge(1)
		if h := rs.blobs.Retained(v.ID.Plus(n)); h != nil {
			rs.blobs.Reschedule(h, blobref.Never)
			r.holds = append(r.holds, h)
		} else if n > v.Tasks {
			return
		}
	}
}

func (rt *runTable) loadItems(_, value []byte) error {
	record := slices.Clone(value)
	v, err := DecodeRun(record)
	owner := rt.byID[v.Parent.Run()]
	if err != nil || owner == nil || v.RemovedAt != workflow.WithParent {
		return fmt.Errorf("%w: items without their run", codec.ErrDamaged)
	}
	rt.addItems(&endedItems{v.ID, owner, record})
	return nil
}

// heldRun is an ended run that does not expire yet, because the task that has started it can still ask for its result.
type heldRun struct {
	id, holder queue.ID
	due        int64 // its ordinary expiry
	tasks      uint32
	namespace  string
	charge     queue.Charge
}

// maxHeldRuns limits the runs that one task holds, because it may never ask for them. The oldest then expire as usual.
const maxHeldRuns = 10_000

// expireOrHold lets a run that has ended expire, unless its holder is unfinished or can be resumed.
func (rs *runs) expireOrHold(r *run, tasks uint32, charge queue.Charge) {
	table, wanted := rs.runTable, false
	var wait *lastWait
	if c := rs.failedCalls.byCall[r.holder]; c != nil {
		wait, wanted = c.continuation.wait, true
	} else if t := rs.taskTable.runnerOf(r.holder); t != nil {
		wait, wanted = t.extra.lastWait(), t.flags&flagDead == 0
	}
	if !wanted || table.held[r.id] != nil {
		rs.entry.ExpireRun(r.due, r.id, tasks)
		rs.expiring.Add(r.namespace, charge)
		return
	}
	table.addHeld(&heldRun{r.id, r.holder, r.due, tasks, r.namespace, charge})
	record := heldRunRecord{ID: r.id, Holder: r.holder, Due: r.due, Tasks: tasks, Namespace: r.namespace, Charge: charge}
	rs.entry.Put(keys.ByID(keys.KindHeldRun, r.id), codec.Encode(&record))
	if list := table.heldBy[r.holder]; len(list) > maxHeldRuns {
		oldest := slices.IndexFunc(list, func(h *heldRun) bool { return wait == nil || !slices.Contains(wait.runs, h.id) })
		table.release(list[max(oldest, 0)])
	}
}

func (rt *runTable) placeOfHeld(h *heldRun) int {
	at, _ := slices.BinarySearchFunc(rt.heldBy[h.holder], h, func(a, b *heldRun) int { return a.id.Compare(b.id) })
	return at
}

func (rt *runTable) addHeld(h *heldRun) {
	rt.quotas.Add(h.namespace, quota.Amounts{Bytes: h.charge.Bytes})
	rt.held[h.id], rt.heldBy[h.holder] = h, slices.Insert(rt.heldBy[h.holder], rt.placeOfHeld(h), h)
}

// release lets a held run expire.
func (rt *runTable) release(h *heldRun) {
	at := rt.placeOfHeld(h)
	rt.heldBy[h.holder] = slices.Delete(rt.heldBy[h.holder], at, at+1)
	if len(rt.heldBy[h.holder]) == 0 {
		delete(rt.heldBy, h.holder)
	}
	delete(rt.held, h.id)
	rt.entry.Delete(keys.ByID(keys.KindHeldRun, h.id))
	rt.entry.ExpireRun(max(h.due, rt.entry.Now), h.id, h.tasks)
	rt.quotas.Add(h.namespace, quota.Amounts{Bytes: -h.charge.Bytes})
	rt.expiring.Add(h.namespace, h.charge)
}

func (rt *runTable) releaseAll(holder queue.ID) {
	rt.entry.Charge(8 * len(rt.heldBy[holder]))
	for _, h := range slices.Backward(rt.heldBy[holder]) {
		rt.release(h)
	}
}

// holds reports whether the run of a task is held, or is about to be.
func (rt *runTable) holds(id queue.ID) bool {
	r := rt.byID[id.Run()]
	return rt.held[id.Run()] != nil || r != nil && !r.holder.IsZero()
}

func (rt *runTable) loadHeldRun(_, value []byte) error {
	record, err := codec.Decode[heldRunRecord](value)
	if err != nil {
		return err
	}
	rt.addHeld(&heldRun{record.ID, record.Holder, record.Due, record.Tasks, record.Namespace, record.Charge})
	return nil
}

// deleteFinished deletes ended tasks and runs before they expire. Readers no
// longer find them from now on, and the next sweep deletes their other records.
func (rs *runs) deleteFinished(c *command.DeleteFinished) command.Result {
	var out command.Result
	for i := range c.Tasks {
		rs.entry.Spend()
		if f := &c.Tasks[i]; rs.deleteTask(c.Namespace, f) {
			rs.expiring.Refund(c.Namespace, f.ID, f.Charge, c.ReadAfter)
		} else {
			out.Refused = append(out.Refused, uint32(i))
		}
	}
	for i := range c.Runs {
		rs.entry.Spend()
		if f := &c.Runs[i]; rs.deleteRun(f) {
			rs.expiring.Refund(c.Namespace, f.ID, f.Charge, c.ReadAfter)
		} else {
			out.Refused = append(out.Refused, uint32(len(c.Tasks)+i))
		}
	}
	return out
}

func (rs *runs) deleteTask(namespace string, f *command.FinishedTask) bool {
	if rs.runTable.byID[f.ID.Run()] != nil || rs.runTable.items[f.ID.Run()] != nil {
		return false // the run, or the workflow run of its map, still needs the task's record and blobs
	}
	if t := rs.taskTable.byID[f.ID]; t != nil {
		if t.flags&flagDead == 0 || t.flags&flagRun != 0 || t.spec.Namespace != namespace {
			return false
		}
		rs.tasks.expireDeadLetter(t, rs.entry.Now) // a dead letter is still in memory
	}
	rs.failedCalls.drop(f.ID)
	rs.entry.Delete(keys.Finished(f.ID))
	rs.entry.Delete(keys.Failure(f.ID)) // that it was retried expires later, at its own time
	rs.entry.Expire(rs.entry.Now, f.ID, f.Attempts)
	if h := rs.blobs.Retained(f.ID); h != nil {
		rs.blobs.Release(h)
	}
	return true
}

// deletedFor is the time in nanoseconds for which a deleted workflow run is
// remembered. During this time a command to clear it may arrive from a client
// that has read it before.
const deletedFor = int64(600e9)

func (rs *runs) deleteRun(f *command.FinishedRun) bool {
	id := f.ID.Run()
	if rs.runTable.byID[id] != nil || rs.runTable.items[id] != nil || rs.runTable.held[id] != nil || len(rs.taskTable.awaiting[id]) > 0 {
		return false
	}
	if f.Step == 0 {
		rs.entry.Delete(keys.EndedRun(id))
		rs.entry.ExpireRun(rs.entry.Now, id, f.Tasks)
		if f.Workflow {
			rs.runTable.noteDeleted(id)
		}
	}
	rs.failedCalls.dropTasksOf(f)
	rs.dropRunBlobs(f)
	return true
}

// noteDeleted makes the machine refuse to reopen a run that was deleted.
func (rt *runTable) noteDeleted(id queue.ID) {
	rt.keepReopened(&reopened{id: id, ended: -1, due: rt.entry.After(deletedFor)})
}

// dropRunBlobs releases the blobs of one step of a run's tasks. With the last
// step it also releases those of the run's own calls, whose ids follow those of
// the tasks.
func (rs *runs) dropRunBlobs(f *command.FinishedRun) {
	if !rs.blobs.RetainsAny() {
		return
	}
	from := uint64(f.Step) * command.DeleteStep
	to := from + command.DeleteStep
	rs.entry.Charge(command.DeleteStep)
	for n := from; n < to; n++ {
		if h := rs.blobs.Retained(f.ID.Run().Plus(uint32(n))); h != nil {
			rs.blobs.Release(h)
		}
	}
	if f.Step+1 < f.Steps() {
		return
	}
	for n := to; rs.blobs.Retained(f.ID.Run().Plus(uint32(n))) != nil; n++ {
		rs.blobs.Release(rs.blobs.Retained(f.ID.Run().Plus(uint32(n))))
	}
}
