package state

import (
	"encoding/binary"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// blobRetention keeps the blobs of an ended task until its result expires.
type blobRetention struct {
	due       int64
	id        queue.ID
	digests   []string
	namespace string // may read the blobs
	place     int32  // in the heap
}

func newBlobRetentions() heap.Heap[*blobRetention] {
	return heap.New(func(a, b *blobRetention) bool {
		if a.due != b.due {
			return a.due < b.due
		}
		return a.id.Compare(b.id) < 0
	}, func(h *blobRetention) *int32 { return &h.place })
}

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
	m.ref(t.spec.Namespace, digests)
	if extra := len(x.blobs) - queue.MaxTaskBlobs; extra > 0 {
		m.unref(t.spec.Namespace, x.blobs[1:1+extra])
		x.blobs = slices.Delete(x.blobs, 1, 1+extra)
	}
}

// holdBlobs retains the blobs of an ended task until due.
func (m *Machine) holdBlobs(t *task, due int64) {
	if t.extra == nil || len(t.extra.blobs) == 0 {
		return
	}
	m.storeBlobRetention(&blobRetention{due: due, id: t.id, namespace: t.spec.Namespace, digests: t.extra.blobs})
}

// never is the due time of blobs that belong to an unfinished run.
const never = int64(1<<63 - 1)

// hold retains the blobs of an ended task as long as its run exists.
func (r *run) hold(m *Machine, t *task) {
	if t.extra == nil || len(t.extra.blobs) == 0 {
		return
	}
	if r.due != 0 { // the run has ended, so its expiry is known
		m.holdBlobs(t, r.due)
		return
	}
	h := &blobRetention{due: never, id: t.id, namespace: t.spec.Namespace, digests: t.extra.blobs}
	m.storeBlobRetention(h)
	r.holds = append(r.holds, h)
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
func (r *run) holdOwn(m *Machine) {
	some := r.plan.blobs[r.retainedBlobs:min(r.retainedBlobs+m.max.blobsPerHold, len(r.plan.blobs))]
	place := uint32(r.retainedBlobs/m.max.blobsPerHold) + r.progress.Graph().Tasks() + 1
	m.storeBlobRetention(&blobRetention{due: r.due, id: r.id.Plus(place), namespace: r.plan.namespace, digests: some})
	m.unref(r.plan.namespace, some)
	r.retainedBlobs += len(some)
	m.spendBudget()
	m.charge(len(some))
}

// rehold changes the due time of a retention record.
func (m *Machine) rehold(h *blobRetention, due int64) {
	m.holds.Remove(h)
	m.countExpiring(h, -1)
	m.sink.Delete(blobRetentionKey(m.shard, *h))
	h.due = due
	m.storeBlobRetention(h)
	m.unref(h.namespace, h.digests) // storeBlobRetention has counted them again
}

// countExpiring counts retention records that will expire.
func (m *Machine) countExpiring(h *blobRetention, by int64) {
	if h.due == never || h.namespace == "" {
		return
	}
	s := m.usageOf(h.namespace)
	s.expiring += by
	m.dropEmptyUsage(s)
}

func (m *Machine) storeBlobRetention(h *blobRetention) {
	m.addBlobRetention(h)
	w := command.NewWriter(nil)
	w.Strings(h.digests)
	if h.namespace != "" {
		w.String(h.namespace)
	}
	m.sink.Put(blobRetentionKey(m.shard, *h), w.Done())
}

func (m *Machine) addBlobRetention(h *blobRetention) {
	h.place = -1
	m.holds.Push(h)
	m.countExpiring(h, 1)
	m.held[h.id] = h
	m.ref(h.namespace, h.digests)
}

// dropBlobRetentions releases blobs that are due, within the budget.
func (m *Machine) dropBlobRetentions() {
	for m.budget > 0 && m.holds.Len() > 0 && m.holds.Top().due <= m.now {
		m.dropBlobRetention(m.holds.Top())
		m.spendBudget()
	}
}

func (m *Machine) dropBlobRetention(h *blobRetention) {
	m.holds.Remove(h)
	m.countExpiring(h, -1)
	if m.held[h.id] == h {
		delete(m.held, h.id)
	}
	m.unref(h.namespace, h.digests)
	m.sink.Delete(blobRetentionKey(m.shard, *h))
}

// ref counts references to blobs. It reports the first reference to a blob as
// an effect, so that every server makes sure that it has the blob.
func (m *Machine) ref(namespace string, digests []string) {
	for _, d := range digests {
		m.useBlob(blobUse{namespace, d})
		if m.blobs[d]++; m.blobs[d] == 1 && m.effects != nil {
			m.effects.Blobs = append(m.effects.Blobs, d)
		}
	}
}

func (m *Machine) unref(namespace string, digests []string) {
	for _, d := range digests {
		m.leaveBlob(blobUse{namespace, d})
		if m.blobs[d]--; m.blobs[d] <= 0 {
			delete(m.blobs, d)
		}
	}
}

func blobRetentionKey(shard uint16, h blobRetention) []byte {
	k := binary.BigEndian.AppendUint64(Prefix(shard, kindBlob), uint64(h.due))
	return append(k, h.id[:]...)
}

func (m *Machine) loadBlobRetention(key, value []byte) error {
	r := command.NewReader(value)
	h := &blobRetention{digests: r.Strings()}
	if r.HasMore() {
		h.namespace = r.String()
	}
	if len(key) != 3+8+16 {
		r.Fail()
		return r.Err("blob hold")
	}
	h.due = int64(binary.BigEndian.Uint64(key[3:]))
	copy(h.id[:], key[11:])
	m.addBlobRetention(h)
	if run := m.runs[h.id.Run()]; h.due == never && run != nil {
		run.holds = append(run.holds, h)
	}
	return r.Err("blob hold")
}

// Blobs returns the digests of all referenced blobs, sorted.
func (m *Machine) Blobs() []string {
	m.mu.RLock()
	defer m.mu.RUnlock()
	list := make([]string, 0, len(m.blobs))
	for d := range m.blobs { // order: sorted below
		list = append(list, d)
	}
	slices.Sort(list)
	return list
}

// Referenced reports whether anything references a blob.
func (m *Machine) Referenced(digest string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.blobs[digest] > 0
}

// BlobReadable reports whether a namespace may read a blob. It may if it references the blob.
// unused is the answer for a blob that nothing references, as after an upload.
func (m *Machine) BlobReadable(namespace, digest string, unused bool) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.blobs[digest] == 0 {
		return unused
	}
	return m.blobUses[blobUse{namespace, digest}].refs > 0 || m.blobUses[blobUse{"", digest}].refs > 0
}
