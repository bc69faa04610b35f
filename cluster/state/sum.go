package state

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/windrow-dev/windrow/queue"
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
	for i := range m.effects.Transitions {
		mv := &m.effects.Transitions[i]
		m.entrySum += mix(idSum(mv.ID), uint64(mv.To)<<32|uint64(mv.Attempt))
	}
	for i := range m.effects.Assigned {
		a := &m.effects.Assigned[i]
		m.entrySum += mix(idSum(a.ID), mix(a.Session.Index, a.Fence.Index<<20|uint64(a.Fence.Ord)))
	}
	m.sum = max(mix(m.sum+m.index, m.entrySum), 1)
	m.dirty.machine = true
}

// summing adds the records that an entry writes to the checksum. It leaves out
// the records of a checkpoint, because each server writes checkpoints at other entries.
type summing struct {
	Sink
	m *Machine
}

func (s summing) Put(key, value []byte) {
	if s.m.effects != nil {
		s.m.entrySum += mix(sumOf(key), sumOf(value)+1)
	}
	s.Sink.Put(key, value)
}

func (s summing) Delete(key []byte) {
	if s.m.effects != nil {
		s.m.entrySum += mix(sumOf(key), 0)
	}
	s.Sink.Delete(key)
}

func (s summing) Expire(shard uint16, at int64, id queue.ID, attempts uint32) {
	s.m.entrySum += mix(idSum(id), uint64(at)+uint64(attempts))
	s.Sink.Expire(shard, at, id, attempts)
}

func (s summing) ExpireRun(shard uint16, at int64, id queue.ID, tasks uint32) {
	s.m.entrySum += mix(idSum(id), uint64(at)+uint64(tasks))
	s.Sink.ExpireRun(shard, at, id, tasks)
}

var sumTable = crc32.MakeTable(crc32.Castagnoli)

func sumOf(b []byte) uint64 { return uint64(len(b))<<32 | uint64(crc32.Checksum(b, sumTable)) }

func idSum(id queue.ID) uint64 {
	return mix(binary.LittleEndian.Uint64(id[:8]), binary.LittleEndian.Uint64(id[8:]))
}

// mix combines two numbers into 64 well-distributed bits (the finalizer of
// SplitMix64).
func mix(a, b uint64) uint64 {
	x := a*0x9e3779b97f4a7c15 + b
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
