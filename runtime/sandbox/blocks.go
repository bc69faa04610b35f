package sandbox

// blockSize is the unit in which files use memory, in bytes.
const blockSize = 4096

// blocks manages the blocks for files at the far end of region.files. Blocks are
// allocated from the end downwards. The number of a block is its offset in
// units of blockSize. All bytes at or above low that belong to no file are
// zero.
type blocks struct {
	top, low int64  // offsets; no file is below low
	lowest   int64  // lowest value of low since reset
	freed    []bool // released blocks, by distance from top
	spare    []uint32
	free     int64 // number of true values in freed
}

func (b *blocks) reset(limit int64) {
	top := limit &^ (blockSize - 1)
	*b = blocks{top: top, low: top, lowest: top, freed: b.freed[:0], spare: b.spare[:0]}
}

// slot returns the index of a block in freed.
func (b *blocks) slot(n uint32) int64 { return b.top/blockSize - 1 - int64(n) }

// peak returns the maximum number of bytes that files used since reset.
func (b *blocks) peak() int64 { return b.top - b.lowest }

// canAllocate reports whether files can use n more blocks.
func (m *memory) canAllocate(n int64) bool {
	return n <= m.blocks.free+(m.blocks.low-m.size-m.held)/blockSize
}

// take returns the number of a block of zeros. Call canAllocate first.
func (m *memory) take() uint32 {
	b := &m.blocks
	for len(b.spare) > 0 {
		n := b.spare[len(b.spare)-1]
		b.spare = b.spare[:len(b.spare)-1]
		if at := b.slot(n); at < int64(len(b.freed)) && b.freed[at] {
			b.freed[at] = false
			b.free--
			return n
		}
	}
	b.low -= blockSize
	b.lowest = min(b.lowest, b.low)
	b.freed = append(b.freed, false)
	return uint32(b.low / blockSize)
}

// block returns the bytes of a block.
func (m *memory) block(n uint32) []byte {
	return m.region.files[int64(n)*blockSize:][:blockSize:blockSize]
}

// release frees a block. Free blocks at the low end return to the linear
// memory.
func (m *memory) release(n uint32) {
	clear(m.block(n))
	b := &m.blocks
	b.freed[b.slot(n)] = true
	b.free++
	if int64(n)*blockSize != b.low {
		b.spare = append(b.spare, n)
		return
	}
	for last := len(b.freed) - 1; last >= 0 && b.freed[last]; last-- {
		b.freed = b.freed[:last]
		b.low += blockSize
		b.free--
	}
}

// clearBlocks zeroes all memory that files have used.
func (m *memory) clearBlocks() {
	if b := &m.blocks; b.lowest < b.top {
		zeroPages(m.region.files[b.lowest:b.top])
	}
}
