// Package blobref is the part of the state machine that counts references to blobs, and their sizes.
package blobref

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/cluster/state/shrink"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
)

// Table counts the references to blobs.
type Table struct {
	entry    *entry.Entry
	quotas   *quota.Table
	refs     map[string]int // by digest
	uses     map[blobUse]blobCount
	unsized  map[blobUse]struct{} // blobs whose size the leader has not reported
	due      heap.Heap[*Retention]
	retained map[queue.ID]*Retention
	peak     struct{ refs, uses, unsized, retained int }
}

// New creates an empty table.
func New(e *entry.Entry, q *quota.Table) Table {
	sooner := func(a, b *Retention) bool { return a.due < b.due || a.due == b.due && a.Compare(b) < 0 }
	return Table{entry: e, quotas: q, refs: map[string]int{}, uses: map[blobUse]blobCount{}, unsized: map[blobUse]struct{}{},
		retained: map[queue.ID]*Retention{}, due: heap.New(sooner, func(h *Retention) *int32 { return &h.place })}
}

// Shrink releases memory.
func (x *Table) Shrink() {
	x.refs, x.uses = shrink.Map(x.refs, &x.peak.refs), shrink.Map(x.uses, &x.peak.uses)
	x.unsized, x.retained = shrink.Map(x.unsized, &x.peak.unsized), shrink.Map(x.retained, &x.peak.retained)
}

// Retention keeps the blobs of an ended task until its result expires, or the files of a run.
type Retention struct {
	due       int64
	id        queue.ID
	digests   []string
	names     []string // of the files with which a run was started; theirs are the first digests, and layers follow
	namespace string   // may read the blobs
	place     int32    // in the heap
}

// ID returns the id of the task.
func (h *Retention) ID() queue.ID { return h.id }

// Layers returns the changes of a run's files, oldest first. The list never changes. h can be nil.
func (h *Retention) Layers() []string {
	if h == nil {
		return nil
	}
	return h.digests[len(h.names):]
}

// Files returns the files of a run. h can be nil.
func (h *Retention) Files() *queue.SharedFiles {
	files := &queue.SharedFiles{Layers: h.Layers()}
	if h != nil {
		for i, name := range h.names {
			files.Inputs = append(files.Inputs, queue.File{Name: name, Digest: h.digests[i]})
		}
	}
	return files
}

// Due returns when the blobs are released.
func (h *Retention) Due() int64 { return h.due }

// Compare orders retentions by their ids.
func (h *Retention) Compare(o *Retention) int { return h.id.Compare(o.id) }

// Retain references blobs under an id until due.
func (x *Table) Retain(id queue.ID, namespace string, digests []string, due int64) *Retention {
	h := &Retention{due: due, id: id, namespace: namespace, digests: digests}
	x.store(h)
	return h
}

// RetainFiles references the files with which a run starts, until it is rescheduled.
func (x *Table) RetainFiles(run queue.ID, namespace string, files []queue.File) *Retention {
	h := &Retention{due: Never, id: run, namespace: namespace, digests: queue.DigestsOf(files)}
	for _, f := range files {
		h.names = append(h.names, f.Name)
	}
	x.entry.Charge(len(files))
	x.store(h)
	return h
}

// Extend adds a blob to a retention.
func (x *Table) Extend(h *Retention, digest string) {
	h.digests = append(slices.Clip(h.digests), digest)
	x.Ref(h.namespace, []string{digest})
	x.write(h)
}

// Retained returns the retention with an id, or nil.
func (x *Table) Retained(id queue.ID) *Retention { return x.retained[id] }

// RetainsAny reports whether there is a retention.
func (x *Table) RetainsAny() bool { return len(x.retained) > 0 }

// Never is the due time of blobs that belong to an unfinished run.
const Never = int64(1<<63 - 1)

// Reschedule changes the due time of a retention record.
func (x *Table) Reschedule(h *Retention, due int64) {
	x.due.Remove(h)
	x.countExpiring(h, -1)
	x.entry.Delete(retentionKey(*h))
	h.due = due
	x.store(h)
	x.Unref(h.namespace, h.digests) // store has counted them again
}

// countExpiring counts retention records that will expire.
func (x *Table) countExpiring(h *Retention, by int64) {
	if h.due == Never || h.namespace == "" {
		return
	}
	x.quotas.Add(h.namespace, quota.Amounts{Expiring: by})
}

func (x *Table) store(h *Retention) {
	x.add(h)
	x.write(h)
}

// retentionRecord is the stored form of a Retention.
type retentionRecord struct {
	Namespace string
	Digests   []string
	Names     []string
}

func (x *Table) write(h *Retention) {
	x.entry.Put(retentionKey(*h), codec.Encode(&retentionRecord{Namespace: h.namespace, Digests: h.digests, Names: h.names}))
}

func (x *Table) add(h *Retention) {
	h.place = -1
	x.due.Push(h)
	x.countExpiring(h, 1)
	x.retained[h.id] = h
	x.Ref(h.namespace, h.digests)
}

// heldFor is the time in nanoseconds after which Sweep asks again whether a retention is held.
const heldFor = int64(3600e9)

// Sweep releases blobs that are due and not held, within the budget.
func (x *Table) Sweep(held func(queue.ID) bool) {
	for x.entry.Budget > 0 && x.due.Len() > 0 && x.due.Top().due <= x.entry.Now {
		if h := x.due.Top(); held(h.id) {
			x.Reschedule(h, x.entry.After(heldFor))
		} else {
			x.Release(h)
		}
		x.entry.Spend()
	}
}

// Release deletes a retention.
func (x *Table) Release(h *Retention) {
	x.due.Remove(h)
	x.countExpiring(h, -1)
	if x.retained[h.id] == h {
		delete(x.retained, h.id)
	}
	x.Unref(h.namespace, h.digests)
	x.entry.Delete(retentionKey(*h))
}

// Ref counts references to blobs. It reports the first reference to a blob as
// an effect, so that every server makes sure that it has the blob.
func (x *Table) Ref(namespace string, digests []string) {
	for _, d := range digests {
		x.useBlob(blobUse{namespace, d})
		x.refs[d]++
		if x.refs[d] == 1 && x.entry.Notices != nil {
			x.entry.Notices.Blobs = append(x.entry.Notices.Blobs, d)
		}
	}
}

// Unref undoes Ref.
func (x *Table) Unref(namespace string, digests []string) {
	for _, d := range digests {
		x.leaveBlob(blobUse{namespace, d})
		x.refs[d]--
		if x.refs[d] <= 0 {
			delete(x.refs, d)
		}
	}
}

func retentionKey(h Retention) []byte {
	k := binary.BigEndian.AppendUint64(keys.Prefix(keys.KindBlob), uint64(h.due))
	return append(k, h.id[:]...)
}

// LoadRetention restores a retention from its record.
func (x *Table) LoadRetention(key, value []byte) (*Retention, error) {
	if len(key) != 1+8+16 {
		return nil, fmt.Errorf("%w: key of a blob retention", codec.ErrDamaged)
	}
	record, err := codec.Decode[retentionRecord](value)
	if err != nil {
		return nil, err
	}
	if len(record.Names) > len(record.Digests) {
		return nil, fmt.Errorf("%w: a retained file has no digest", codec.ErrDamaged)
	}
	h := &Retention{due: int64(binary.BigEndian.Uint64(key[1:])), id: queue.ID(key[9:]), digests: record.Digests, names: record.Names, namespace: record.Namespace}
	x.add(h)
	return h, nil
}

// BlobReader has the methods that are safe for concurrent use.
type BlobReader struct {
	mu *sync.RWMutex
	of *Table
}

// NewReader creates a BlobReader. Whoever changes of must hold mu.
func NewReader(mu *sync.RWMutex, of *Table) BlobReader { return BlobReader{mu, of} }

// Blobs returns the digests of all referenced blobs, sorted.
func (r BlobReader) Blobs() []string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.Sorted(maps.Keys(r.of.refs))
}

// SharedFiles returns the files of a run.
func (r BlobReader) SharedFiles(run queue.ID) *queue.SharedFiles {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.of.retained[run].Files()
}

// Referenced reports whether anything references a blob.
func (r BlobReader) Referenced(digest string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.of.refs[digest] > 0
}

// BlobReadable reports whether a namespace may read a blob. It may if it references the blob.
// unused is the answer for a blob that nothing references, as after an upload.
func (r BlobReader) BlobReadable(namespace, digest string, unused bool) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if r.of.refs[digest] == 0 {
		return unused
	}
	return r.of.uses[blobUse{namespace, digest}].refs > 0 || r.of.uses[blobUse{"", digest}].refs > 0
}

// blobUse identifies a blob together with a namespace that references it.
type blobUse struct{ namespace, digest string }

// blobCount holds the number of references from a namespace to a blob, and the
// bytes that the blob takes of the namespace's quota. The size is 0 until the
// leader has reported it.
type blobCount struct{ refs, size int64 }

// maxBlobSize limits a reported size, so that the sum of many sizes cannot
// overflow.
const maxBlobSize = int64(1) << 40

// useBlob counts a reference. The module of the built-in tasks has no namespace, and counts
// towards no quota.
func (x *Table) useBlob(use blobUse) {
	c := x.uses[use]
	c.refs++
	if c.refs == 1 && use.namespace != "" {
		x.unsized[use] = struct{}{}
		if x.entry.Notices != nil {
			x.entry.Notices.Unsized = true
		}
	}
	x.uses[use] = c
}

// leaveBlob removes a reference. With the last one, the blob no longer counts
// towards the namespace's quota.
func (x *Table) leaveBlob(use blobUse) {
	c := x.uses[use]
	c.refs--
	if c.refs > 0 {
		x.uses[use] = c
		return
	}
	delete(x.uses, use)
	if c.size == 0 {
		delete(x.unsized, use)
		return
	}
	x.quotas.Add(use.namespace, quota.Amounts{Bytes: -c.size})
	x.entry.Delete(blobSizeKey(use))
}

// sizeRecord is the stored size of a blob.
type sizeRecord struct{ Bytes int64 }

// SetSizes stores sizes that the leader has measured. From then on the blobs
// count towards the quotas of the namespaces that reference them.
func (x *Table) SetSizes(c *command.SizeBlobs) command.Result {
	x.entry.Charge(len(c.Blobs))
	for i := range c.Blobs {
		b := &c.Blobs[i]
		use := blobUse{b.Namespace, b.Digest}
		if _, ok := x.unsized[use]; !ok {
			continue
		}
		size := min(max(b.Size, 1), maxBlobSize)
		x.setBlobSize(use, size)
		x.entry.Put(blobSizeKey(use), codec.Encode(&sizeRecord{Bytes: size}))
	}
	return command.Result{}
}

func (x *Table) setBlobSize(use blobUse, size int64) {
	delete(x.unsized, use)
	x.uses[use] = blobCount{x.uses[use].refs, size}
	x.quotas.Add(use.namespace, quota.Amounts{Bytes: size})
}

func blobSizeKey(use blobUse) []byte {
	return keys.ByNames(keys.KindBlobSize, use.namespace, use.digest)
}

// LoadSize restores the size of a blob, after all references.
func (x *Table) LoadSize(key, value []byte) error {
	names, rest, ok := keys.Names(key, 2)
	if !ok || len(rest) > 0 {
		return fmt.Errorf("%w: key of a blob's size", codec.ErrDamaged)
	}
	use := blobUse{names[0], names[1]}
	record, err := codec.Decode[sizeRecord](value)
	if err != nil {
		return err
	}
	if _, ok := x.unsized[use]; ok { // an unexpected record must not stop the server from starting
		x.setBlobSize(use, record.Bytes)
	}
	return nil
}

// BlobCounted reports whether a blob counts towards a namespace's quota.
func (r BlobReader) BlobCounted(namespace, digest string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.of.uses[blobUse{namespace, digest}].size > 0
}

// UnsizedBlobs returns the blobs whose size the leader must report, ordered by
// namespace and digest.
func (r BlobReader) UnsizedBlobs() []command.BlobSize {
	r.mu.RLock()
	defer r.mu.RUnlock()
	list := make([]command.BlobSize, 0, len(r.of.unsized))
	for use := range r.of.unsized { // order: sorted below
		list = append(list, command.BlobSize{Namespace: use.namespace, Digest: use.digest})
	}
	slices.SortFunc(list, func(a, b command.BlobSize) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Digest, b.Digest))
	})
	return list
}
