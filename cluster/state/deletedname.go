package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue/heap"
)

// nameKept is the time in nanoseconds for which the last version number of a
// deleted document is remembered. A new document with the same name continues
// from it, so that a client which has read the old document cannot mistake the
// new one for it.
const nameKept = int64(3600e9)

// deletedName is the name of a deleted document, which is forgotten at due.
type deletedName struct {
	due int64
	catalog.Key
}

func compareDeletedNames(a, b deletedName) int {
	return cmp.Or(cmp.Compare(a.due, b.due), a.Compare(b.Key))
}

// keepLast stores a document's last version number. It is kept as long as the
// document has versions, and for nameKept afterwards.
func (m *Machine) keepLast(e *catalog.Entry) {
	if i, ok := slices.BinarySearchFunc(m.deletedNames, deletedName{e.ForgetAt, e.Key}, compareDeletedNames); ok {
		m.deletedNames = slices.Delete(m.deletedNames, i, i+1) // a restart finds only one for each name
	}
	if e.Newest() != nil {
		m.entry.Put(keys.LastVersion(m.entry.Shard, e.Key), command.Ints(int64(e.Last)))
		return
	}
	e.ForgetAt = m.entry.After(nameKept)
	m.deletedNames = heap.InsertSorted(m.deletedNames, deletedName{e.ForgetAt, e.Key}, compareDeletedNames)
	m.entry.Put(keys.LastVersion(m.entry.Shard, e.Key), command.Ints(int64(e.Last), e.ForgetAt))
}

// forgetNames forgets, within the budget, names that are due. They set no
// timer, so this can happen late.
func (m *Machine) forgetNames() {
	for m.entry.Budget > 0 && len(m.deletedNames) > 0 && (m.deletedNames[0].due <= m.entry.Now || len(m.deletedNames) > m.max.deletedNames) {
		n := m.deletedNames[0]
		m.deletedNames = m.deletedNames[1:]
		m.entry.Spend()
		if e := m.catalog.Get(n.Key); e != nil && e.Newest() != nil { // the name was used again
			m.keepLast(e)
		} else {
			m.catalog.Forget(n.Key)
			m.entry.Delete(keys.LastVersion(m.entry.Shard, n.Key))
		}
	}
}

func (m *Machine) loadLast(k catalog.Key, v []byte) error {
	r := command.NewReader(v)
	last, due := uint32(r.Int()), int64(0)
	if r.HasMore() {
		due = r.Int()
		m.deletedNames = append(m.deletedNames, deletedName{due, k}) // sorted after all records are loaded
	}
	m.catalog.LoadLast(k, last, due)
	return r.Err("last version of a document")
}
