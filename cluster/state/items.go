package state

import (
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// The items of a map, and the iterations of a loop, are deleted together with their workflow run. Their own run ends
// first, when that time is not known yet. So the workflow run takes over its record and its blobs, and sets their expiry later.

// endedItems is an ended run of the kind command.KindItems.
type endedItems struct {
	id     queue.ID
	owner  *run
	record []byte // see appendRun
}

// ownerOf returns the workflow run that will set the expiry of a run, or nil.
func (rs *runs) ownerOf(r *run) *run {
	if owner := rs.byID[r.parent.Run()]; r.kind == command.KindItems && owner != nil && owner.due == 0 {
		return owner
	}
	return nil
}

// handOverBlobs passes the retentions of a run's blobs to its owner.
func (r *run) handOverBlobs(m *Machine, owner *run) {
	for r.retainedBlobs < r.ownBlobs() {
		r.holds = append(r.holds, r.holdOwn(m))
	}
	m.entry.Charge(len(r.holds))
	owner.holds, r.holds = append(owner.holds, r.holds...), nil
	owner.keepUntil = max(owner.keepUntil, r.keepUntil)
	m.dirty.run(owner)
}

// keepItems makes a workflow run remember the record of an ended run.
func (rs *runs) keepItems(owner *run, id queue.ID, record []byte) {
	rs.addItems(&endedItems{id, owner, record})
	rs.entry.Put(keys.ByID(rs.entry.Shard, keys.KindItems, id), record)
}

func (rs *runs) addItems(x *endedItems) {
	at, _ := slices.BinarySearchFunc(x.owner.items, x.id, func(o *endedItems, id queue.ID) int { return o.id.Compare(id) })
	x.owner.items = slices.Insert(x.owner.items, at, x)
	rs.items[x.id] = x
}

// expireItems sets the expiry of the first run that a workflow run has kept.
func (rs *runs) expireItems(owner *run) {
	x := owner.items[0]
	owner.items = owner.items[1:]
	delete(rs.items, x.id)
	rs.entry.Spend()
	rs.entry.Delete(keys.ByID(rs.entry.Shard, keys.KindItems, x.id))
	v, _ := DecodeRun(x.record) // the machine has encoded or loaded it
	v.RemovedAt = owner.due
	rs.entry.Put(keys.EndedRun(rs.entry.Shard, x.id), appendRun(nil, &v))
	rs.entry.Put(append(keys.ItemsOf(rs.entry.Shard, owner.id), x.id[:]...), []byte{1})
	rs.entry.ExpireRun(owner.due, x.id, v.Tasks)
}

// reopenItems undoes expireItems for a reopened workflow run. It skips records that have changed since the proposer read them.
func (r *run) reopenItems(m *Machine, records [][]byte) {
	for _, record := range records {
		m.entry.Spend()
		v, err := DecodeRun(slices.Clone(record))
		if err != nil || v.Kind != command.KindItems || v.Parent.Run() != r.id || v.RemovedAt <= m.entry.Now ||
			m.runs.items[v.ID] != nil || m.runs.reopened[v.ID] != nil {
			continue
		}
		v.RemovedAt = workflow.WithParent
		record = appendRun(nil, &v)
		m.entry.Put(keys.EndedRun(m.entry.Shard, v.ID), record)
		m.runs.keepItems(r, v.ID, record)
		r.reholdItems(m, &v)
	}
}

// reholdItems retains the blobs of an ended run of items until r ends. Those of its calls follow those of its tasks.
func (r *run) reholdItems(m *Machine, v *workflow.View) {
	for n := uint32(0); m.blobs.RetainsAny(); n++ {
		m.entry.Charge(1)
		if h := m.blobs.Retained(v.ID.Plus(n)); h != nil {
			m.blobs.Reschedule(h, blobref.Never)
			r.holds = append(r.holds, h)
		} else if n > v.Tasks {
			return
		}
	}
}

func (rs *runs) loadItems(_, value []byte) error {
	record := slices.Clone(value)
	v, err := DecodeRun(record)
	owner := rs.byID[v.Parent.Run()]
	if err != nil || owner == nil || v.RemovedAt != workflow.WithParent {
		return fmt.Errorf("%w: items without their run", command.ErrDamaged)
	}
	rs.addItems(&endedItems{v.ID, owner, record})
	return nil
}
