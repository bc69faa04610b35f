package state

import (
	"github.com/windrow-dev/windrow/cluster/state/entry"
)

// Servers compare a checksum of everything that the state machine has done.
// Each entry adds the records that it wrote, its transitions and its
// assignments, in any order. The entries are chained. So two servers have the
// same checksum at an index only if all entries had the same effects on both. A
// difference in memory shows with the first entry whose effects differ.

// Checksum returns the checksum after the last entry.
func (m *Machine) Checksum() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.sum
}

// chain adds the current entry to the checksum.
func (m *Machine) chain() {
	sum := m.entry.Sum()
	for i := range m.effects.Transitions {
		mv := &m.effects.Transitions[i]
		sum += entry.Mix(entry.IDSum(mv.ID), uint64(mv.To)<<32|uint64(mv.Attempt))
	}
	for i := range m.effects.Assigned {
		a := &m.effects.Assigned[i]
		sum += entry.Mix(entry.IDSum(a.ID), entry.Mix(a.Session.Index, a.Fence.Index<<20|uint64(a.Fence.Ord)))
	}
	m.sum = max(entry.Mix(m.sum+m.entry.Index, sum), 1)
	m.dirty.machine = true
}
