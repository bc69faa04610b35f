package sandbox

import (
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
)

// memory is the linear memory of a child. Each instance gets the same memory,
// which is cleared in between. Allocating it for each attempt would make small
// attempts 50% slower. The blocks of files are counted from its far end, so that
// both share one limit.
type memory struct {
	region  region
	blocks  blocks
	limit   int64       // limit of the current attempt in bytes
	size    int64       // current size of the linear memory in bytes
	tell    func(int64) // called when the memory of the attempt grows; can be nil
	used    int64       // bytes that an instance may have written since the last clear
	held    int64       // bytes in Go's heap that count towards the limit, for a component
	lent    bool
	refused bool  // the current attempt was refused more memory
	shrinks bool  // the next call of Reallocate is from shrink
	initial int64 // size in bytes of the image with which instances start; 0 without one
}

// begin prepares the memory for an attempt with the given limit in bytes.
func (m *memory) begin(limit int64) error {
	m.limit, m.held, m.refused = limit, 0, false
	m.clear()
	m.clearBlocks()
	err := m.region.reserve(limit)
	m.blocks.reset(limit)
	return err
}

// again prepares for an attempt that uses the instance of the previous one.
func (m *memory) again(limit int64) {
	m.limit, m.held, m.refused = limit, 0, false
	m.clearBlocks()
	m.blocks.reset(limit)
	m.grown()
}

// hold changes held, and reports whether the attempt is still within its limit.
func (m *memory) hold(size int64) bool {
	if size > 0 && m.size+m.held+size > m.blocks.low {
		m.refused = true
		return false
	}
	m.held += size
	return true
}

// clear zeroes the linear memory.
func (m *memory) clear() {
	m.region.clear(m.used)
	m.used, m.size, m.lent = 0, 0, false
}

// Allocate implements experimental.MemoryAllocator.
func (m *memory) Allocate(_, _ uint64) experimental.LinearMemory {
	if m.lent {
		// In Wasm 2.0 an instance has one memory, so never lend it twice.
		return noMemory{m}
	}
	m.lent = true
	return m
}

// Reallocate implements experimental.LinearMemory.
func (m *memory) Reallocate(size uint64) []byte {
	if m.shrinks {
		return m.region.bytes[:m.size:m.size]
	}
	size = max(size, uint64(m.initial))
	if size+uint64(m.held) > uint64(min(m.limit, m.blocks.low)) {
		m.refused = true
		return nil
	}
	m.size = int64(size)
	m.used = max(m.used, int64(size))
	if b := &m.blocks; m.region.guarded && m.size > b.lowest { // the pages of deleted files would stay in addition
		m.region.releaseFiles(b.lowest, m.size)
	}
	m.region.expose(m.size)
	m.grown()
	return m.region.bytes[:size:size]
}

// Guarded implements experimental.GuardedMemory, which our patches add to wazero.
func (m *memory) Guarded() bool { return m.region.guarded }

// shrink undoes the growth of an instance's memory, and reports whether that was possible. If not, the instance must be closed.
// wazero has no function for this, but it accepts a buffer of any size when the memory grows.
func (m *memory) shrink(linear api.Memory, size int64) bool {
	if int64(linear.Size()) == size {
		return true
	}
	zeroPages(m.region.bytes[size:m.size])
	m.size, m.used, m.shrinks = size, size, true
	linear.Grow(1)
	m.shrinks = false
	m.region.expose(size)
	return int64(linear.Size()) == size
}

// grown reports the memory of the attempt, so that the parent knows it after a
// kill.
func (m *memory) grown() {
	if m.tell != nil {
		m.tell(m.size - m.initial + m.blocks.peak())
	}
}

// Free implements experimental.LinearMemory.
func (m *memory) Free() { m.clear() }

// noMemory is the linear memory that Allocate returns while the real one is in use.
type noMemory struct{ m *memory }

func (r noMemory) Reallocate(uint64) []byte {
	r.m.refused = true
	return nil
}

func (noMemory) Free() {}
