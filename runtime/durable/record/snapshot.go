package record

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
)

// PageSize is the unit in which a Writer compares memory, in bytes.
const PageSize = 4096

const (
	wordSize = 8  // runs consist of whole words
	lineSize = 64 // unchanged memory is skipped in steps of this size
)

// Writer writes a snapshot: the size of a memory, the globals, and the runs of 8-byte words that differ from the image.
// The image is the state of a freshly initialized instance.
// Equal instances give equal bytes, whichever unchanged pages the Writer has seen.
//
// All numbers are unsigned varints. A run starts with its distance from the end of the previous run. If the words at the
// offsets 16, 24 and 64 have changed, the snapshot is, before compression:
//
//	memory size, number of globals, each global
//	16, 16, the bytes 16 to 31
//	32, 8, the bytes 64 to 71
//
// Invariant: runs are in ascending order, and none crosses the end of a page or of a compressed chunk. So a reader needs
// only one chunk and one page at a time.
type Writer struct {
	plain  []byte      // the chunk that is not compressed yet
	chunks []byte      // compressed
	limit  int         // for chunks, in bytes
	end    int64       // of the last run in the memory
	size   int64       // of the chunks before compression
	sum    uint32      // of the chunks before compression
	base   *baseReader // nil unless the snapshot applies on top of another one
}

// Begin starts a snapshot of up to limit bytes. With 0, the Writer only computes the checksum.
func (w *Writer) Begin(memorySize int64, globals []uint64, limit int) {
	*w = Writer{plain: binary.AppendUvarint(w.plain[:0], uint64(memorySize)), limit: limit}
	w.plain = binary.AppendUvarint(w.plain, uint64(len(globals)))
	for _, g := range globals {
		w.plain = binary.AppendUvarint(w.plain, g)
	}
}

// Against makes the snapshot that has just begun relative to a base snapshot: it contains only what has changed since then.
func (w *Writer) Against(base []byte) {
	w.base = &baseReader{}
	w.base.open(base)
	w.base.next()
}

// Page adds the changes of the page at an offset. Pages must come in order.
func (w *Writer) Page(offset int64, current, image *[PageSize]byte) {
	if offset < w.end {
		panic("the pages of a snapshot are not in order")
	}
	if w.base != nil {
		image = w.base.pageAt(offset, image)
	}
	if bytes.Equal(current[:], image[:]) {
		return
	}
	for i := 0; i < PageSize; {
		if i%lineSize == 0 && bytes.Equal(current[i:i+lineSize], image[i:i+lineSize]) {
			i += lineSize
			continue
		}
		start := i
		for i < PageSize && !sameWord(current[i:], image[i:]) {
			i += wordSize
		}
		if i > start {
			w.addRun(offset+int64(start), current[start:i])
		}
		i += wordSize // the word that has ended the run is unchanged
	}
	if len(w.plain) >= chunkSize {
		w.flush()
	}
}

func sameWord(a, b []byte) bool { return [wordSize]byte(a) == [wordSize]byte(b) }

func (w *Writer) addRun(offset int64, run []byte) {
	w.plain = binary.AppendUvarint(w.plain, uint64(offset-w.end))
	w.plain = appendBytes(w.plain, run)
	w.end = offset + int64(len(run))
}

// flush ends the current chunk. Past the limit it drops the bytes, but still counts them in Sum and Size.
func (w *Writer) flush() {
	if len(w.chunks) < w.limit && len(w.plain) > 0 {
		w.chunks = appendChunk(w.chunks, w.plain)
	}
	w.sum = w.Sum()
	w.size = w.Size()
	w.plain = w.plain[:0]
}

// Sum returns the checksum of the snapshot.
func (w *Writer) Sum() uint32 { return crc32.Update(w.sum, crc32.IEEETable, w.plain) }

// Size returns the size of the snapshot in bytes before compression.
func (w *Writer) Size() int64 { return w.size + int64(len(w.plain)) }

// Finish returns the snapshot, or nil if it has reached its limit or has left out a page of its base.
func (w *Writer) Finish() (snapshot []byte) {
	w.flush()
	snapshot = w.chunks
	w.chunks = nil
	// A page that was not compared would be restored with the base's bytes, which may be out of date.
	missesBasePage := w.base != nil && !w.base.isCovered()
	if len(snapshot) >= w.limit || missesBasePage {
		return nil
	}
	return snapshot
}

// Restore applies a snapshot to an instance that equals its image. If the snapshot has a base, restore that first.
// prepare sets the globals, and returns the memory with the given size.
func Restore(snapshot []byte, prepare func(memorySize uint64, globals []uint64) ([]byte, error)) error {
	var in snapshotReader
	size, globals := in.open(snapshot)
	if in.damaged {
		return ErrDamaged
	}
	memory, err := prepare(size, globals)
	if err != nil {
		return err
	}
	for in.next() {
		if in.runEnd() > uint64(len(memory)) {
			return ErrDamaged
		}
		copy(memory[in.offset:], in.run)
	}
	if in.damaged {
		return ErrDamaged
	}
	return nil
}

// snapshotReader reads the runs of a snapshot in order, and decompresses one chunk at a time.
type snapshotReader struct {
	offset  uint64 // offset of run in the memory
	run     []byte // nil after the last one
	damaged bool

	chunks []byte // those that are still compressed
	plain  []byte // the current chunk
	unread reader // of plain
}

// open reads the beginning of a snapshot.
func (s *snapshotReader) open(snapshot []byte) (memorySize uint64, globals []uint64) {
	s.chunks = snapshot
	s.nextChunk()
	memorySize = s.unread.number()
	for count := s.unread.number(); count > 0 && !s.unread.failed; count-- {
		globals = append(globals, s.unread.number())
	}
	s.damaged = s.unread.failed
	return memorySize, globals
}

func (s *snapshotReader) nextChunk() {
	s.plain, s.chunks, _ = cutChunk(s.plain[:0], s.chunks) // a damaged chunk has no bytes, so that reading it fails
	s.unread.rest = s.plain
}

// runEnd returns the offset after the current run.
func (s *snapshotReader) runEnd() uint64 { return s.offset + uint64(len(s.run)) }

// next advances to the next run, and reports whether there is one.
func (s *snapshotReader) next() bool {
	previousEnd := s.runEnd()
	s.run = nil
	if s.damaged || len(s.unread.rest)+len(s.chunks) == 0 {
		return false
	}
	if len(s.unread.rest) == 0 {
		s.nextChunk()
	}
	gap := s.unread.number()
	run := s.unread.bytes()
	if s.unread.failed || gap > math.MaxUint32 {
		s.damaged = true
		return false
	}
	s.offset = previousEnd + gap
	s.run = run
	return true
}

// baseReader reconstructs the pages of a base snapshot in order, so that a Writer needs no second copy of the memory.
type baseReader struct {
	snapshotReader
	page [PageSize]byte
}

// pageAt returns the page at an offset as it was in the base snapshot. The result is valid until the next call.
func (b *baseReader) pageAt(offset int64, image *[PageSize]byte) *[PageSize]byte {
	b.page = *image
	start := uint64(offset)
	// A run in a page that was left out is never consumed, which isCovered detects.
	for b.run != nil && b.offset >= start && b.runEnd() <= start+PageSize {
		copy(b.page[b.offset-start:], b.run)
		b.next()
	}
	return &b.page
}

// isCovered reports whether pageAt has been asked for every page that the base snapshot changes.
func (b *baseReader) isCovered() bool { return b.run == nil && !b.damaged }
