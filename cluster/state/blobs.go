package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/queue"
)

// blobsOf adds blobs to those that a task references. A task keeps at most
// queue.MaxTaskBlobs: the oldest ones belong to attempts that are no longer
// stored. The first blob always stays, because it may hold the task's
// arguments.
func (m *Machine) blobsOf(t *task, digests []string) {
	if len(digests) == 0 {
		return
	}
	x := t.ensureExtra()
	x.blobs = append(slices.Clip(x.blobs), digests...)
	m.blobs.Ref(t.spec.Namespace, digests)
	if extra := len(x.blobs) - queue.MaxTaskBlobs; extra > 0 {
		m.blobs.Unref(t.spec.Namespace, x.blobs[1:1+extra])
		x.blobs = slices.Delete(x.blobs, 1, 1+extra)
	}
}

// holdBlobs retains the blobs of an ended task until due.
func (m *Machine) holdBlobs(t *task, due int64) {
	if t.extra == nil || len(t.extra.blobs) == 0 {
		return
	}
	m.blobs.Retain(t.id, t.spec.Namespace, t.extra.blobs, due)
}

// hold retains the blobs of an ended task as long as its run exists.
func (r *run) hold(m *Machine, t *task) {
	if t.extra == nil || len(t.extra.blobs) == 0 {
		return
	}
	if r.due != 0 { // the run has ended, so its expiry is known
		m.holdBlobs(t, r.due)
		return
	}
	r.holds = append(r.holds, m.blobs.Retain(t.id, t.spec.Namespace, t.extra.blobs, blobref.Never))
}

// ownBlobs returns the number of blobs that the run's plan references by
// itself. The blobs of a workflow belong to the workflow's version instead.
func (r *run) ownBlobs() int {
	if r.plan.shared {
		return 0
	}
	return len(r.plan.blobs)
}

// holdOwn retains the next part of the blobs that the run's calls reference.
// The ids of these records follow those of the run's tasks.
func (r *run) holdOwn(m *Machine) *blobref.Retention {
	some := r.plan.blobs[r.retainedBlobs:min(r.retainedBlobs+m.max.blobsPerHold, len(r.plan.blobs))]
	place := uint32(r.retainedBlobs/m.max.blobsPerHold) + r.progress.Graph().Tasks() + 1
	h := m.blobs.Retain(r.id.Plus(place), r.plan.namespace, some, r.due)
	m.blobs.Unref(r.plan.namespace, some)
	r.retainedBlobs += len(some)
	m.entry.Spend()
	m.entry.Charge(len(some))
	return h
}

// loadRetention restores a retention record. Its run is already loaded.
func (m *Machine) loadRetention(key, value []byte) error {
	h, err := m.blobs.LoadRetention(key, value)
	if err != nil || h.Due() != blobref.Never {
		return err
	}
	if r := m.runs.byID[h.ID().Run()]; r != nil {
		r.holds = append(r.holds, h)
	} else if x := m.runs.items[h.ID().Run()]; x != nil {
		x.owner.holds = append(x.owner.holds, h)
	}
	return nil
}
