package state

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
)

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
func (m *Machine) useBlob(use blobUse) {
	c := m.blobUses[use]
	if c.refs++; c.refs == 1 && use.namespace != "" {
		m.unsized[use] = struct{}{}
		if m.effects != nil {
			m.effects.Unsized = true
		}
	}
	m.blobUses[use] = c
}

// leaveBlob removes a reference. With the last one, the blob no longer counts
// towards the namespace's quota.
func (m *Machine) leaveBlob(use blobUse) {
	c := m.blobUses[use]
	if c.refs--; c.refs > 0 {
		m.blobUses[use] = c
		return
	}
	delete(m.blobUses, use)
	if c.size == 0 {
		delete(m.unsized, use)
		return
	}
	m.countBytes(use.namespace, -c.size)
	m.sink.Delete(blobSizeKey(m.shard, use))
}

// sizeBlobs stores sizes that the leader has measured. From then on the blobs
// count towards the quotas of the namespaces that reference them.
func (m *Machine) sizeBlobs(c *command.SizeBlobs) command.Result {
	m.charge(len(c.Blobs))
	for i := range c.Blobs {
		b := &c.Blobs[i]
		use := blobUse{b.Namespace, b.Digest}
		if _, ok := m.unsized[use]; !ok {
			continue
		}
		size := min(max(b.Size, 1), maxBlobSize)
		m.setBlobSize(use, size)
		m.sink.Put(blobSizeKey(m.shard, use), ints(size))
	}
	return command.Result{}
}

func (m *Machine) setBlobSize(use blobUse, size int64) {
	delete(m.unsized, use)
	m.blobUses[use] = blobCount{m.blobUses[use].refs, size}
	m.countBytes(use.namespace, size)
}

func (m *Machine) countBytes(namespace string, by int64) {
	s := m.usageOf(namespace)
	s.bytes += by
	m.dropEmptyUsage(s)
}

func blobSizeKey(shard uint16, use blobUse) []byte {
	return namedKey(shard, kindBlobSize, use.namespace, use.digest)
}

func (m *Machine) loadBlobSize(key, value []byte) error {
	names, rest, ok := namesOf(key, 2)
	if !ok || len(rest) > 0 {
		return fmt.Errorf("%w: key of a blob's size", command.ErrDamaged)
	}
	use := blobUse{names[0], names[1]}
	var size int64
	if err := readInts(value, &size); err != nil {
		return err
	}
	if _, ok := m.unsized[use]; ok { // an unexpected record must not stop the server from starting
		m.setBlobSize(use, size)
	}
	return nil
}

// BlobCounted reports whether a blob counts towards a namespace's quota.
func (m *Machine) BlobCounted(namespace, digest string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.blobUses[blobUse{namespace, digest}].size > 0
}

// UnsizedBlobs returns the blobs whose size the leader must report, ordered by
// namespace and digest.
func (m *Machine) UnsizedBlobs() []command.BlobSize {
	m.mu.RLock()
	defer m.mu.RUnlock()
	list := make([]command.BlobSize, 0, len(m.unsized))
	for use := range m.unsized { // order: sorted below
		list = append(list, command.BlobSize{Namespace: use.namespace, Digest: use.digest})
	}
	slices.SortFunc(list, func(a, b command.BlobSize) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Digest, b.Digest))
	})
	return list
}
