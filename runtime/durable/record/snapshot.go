package record

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
)

// PageSize is the unit in which a Writer compares memory, in bytes.
const PageSize = 4096

// Writer writes a snapshot: the size of a memory, the globals, and the runs of 8-byte words that differ from the image.
// Equal instances give equal bytes, whichever unchanged pages the Writer has seen.
type Writer struct {
	plain  []byte // the chunk that is not compressed yet
	chunks []byte
	limit  int
	end    int64 // of the last run in the memory
	size   int64 // of the chunks before compression
	sum    uint32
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
func (w *Writer) Page(at int64, now, image *[PageSize]byte) {
	const word, line = 8, 64
	if at < w.end {
		panic("the pages of a snapshot are not in order")
	}
	if w.base != nil {
		image = w.base.pageAt(at, image)
	}
	if bytes.Equal(now[:], image[:]) {
		return
	}
	for i := 0; i < PageSize; i += word {
		if i%line == 0 && bytes.Equal(now[i:i+line], image[i:i+line]) {
			i += line - word
			continue
		}
		from := i
		for i < PageSize && [word]byte(now[i:]) != [word]byte(image[i:]) {
			i += word
		}
		if i > from {
			w.plain = appendBytes(binary.AppendUvarint(w.plain, uint64(at+int64(from)-w.end)), now[from:i])
			w.end = at + int64(i)
		}
	}
	if len(w.plain) >= chunkSize {
		w.flush()
	}
}

func (w *Writer) flush() {
	if len(w.chunks) < w.limit && len(w.plain) > 0 {
		w.chunks = appendChunk(w.chunks, w.plain)
	}
	w.sum, w.size, w.plain = w.Sum(), w.Size(), w.plain[:0]
}

// Sum returns the checksum of the snapshot.
func (w *Writer) Sum() uint32 { return crc32.Update(w.sum, crc32.IEEETable, w.plain) }

// Size returns the size of the snapshot in bytes before compression.
func (w *Writer) Size() int64 { return w.size + int64(len(w.plain)) }

// Finish returns the snapshot, or nil if it has reached its limit or has left out a page of its base.
func (w *Writer) Finish() (snapshot []byte) {
	w.flush()
	snapshot, w.chunks = w.chunks, nil
	if len(snapshot) >= w.limit || w.base != nil && !w.base.isCovered() {
		return nil
	}
	return snapshot
}

// Restore applies a snapshot to an instance that equals its image. prepare sets the globals, and returns the memory with the given size.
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
		if in.at+uint64(len(in.run)) > uint64(len(memory)) {
			return ErrDamaged
		}
		copy(memory[in.at:], in.run)
	}
	if in.damaged {
		return ErrDamaged
	}
	return nil
}

// snapshotReader reads the runs of a snapshot in order, and decompresses one chunk at a time.
type snapshotReader struct {
	at      uint64 // offset of run in the memory
	run     []byte // nil after the last one
	damaged bool

	chunks, plain []byte
	unread        reader // of plain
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

// next advances to the next run, and reports whether there is one.
func (s *snapshotReader) next() bool {
	end := s.at + uint64(len(s.run))
	s.run = nil
	if s.damaged || len(s.unread.rest)+len(s.chunks) == 0 {
		return false
	}
	if len(s.unread.rest) == 0 {
		s.nextChunk()
	}
	skip, run := s.unread.number(), s.unread.bytes()
	if s.unread.failed || skip > math.MaxUint32 {
		s.damaged = true
		return false
	}
	s.at, s.run = end+skip, run
	return true
}

// baseReader reconstructs the pages of a base snapshot in order, so that a Writer needs no second copy of the memory.
type baseReader struct {
	snapshotReader
	page [PageSize]byte
}

// pageAt returns the page at an offset as it was in the base snapshot. The result is valid until the next call.
func (b *baseReader) pageAt(at int64, image *[PageSize]byte) *[PageSize]byte {
	b.page = *image
	for start := uint64(at); b.run != nil && b.at >= start && b.at+uint64(len(b.run)) <= start+PageSize; b.next() {
		copy(b.page[b.at-start:], b.run)
	}
	return &b.page
}

// isCovered reports whether pageAt has been asked for every page that the base snapshot changes.
func (b *baseReader) isCovered() bool { return b.run == nil && !b.damaged }
