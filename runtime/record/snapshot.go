package record

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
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
}

// Begin starts a snapshot of up to limit bytes. With 0, the Writer only computes the checksum.
func (w *Writer) Begin(memorySize int64, globals []uint64, limit int) {
	*w = Writer{plain: binary.AppendUvarint(w.plain[:0], uint64(memorySize)), limit: limit}
	w.plain = binary.AppendUvarint(w.plain, uint64(len(globals)))
	for _, g := range globals {
		w.plain = binary.AppendUvarint(w.plain, g)
	}
}

// Page adds the changes of the page at an offset. Pages must come in order.
func (w *Writer) Page(at int64, now, image *[PageSize]byte) {
	const word, line = 8, 64
	if at < w.end {
		panic("the pages of a snapshot are not in order")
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

// Finish returns the snapshot, or nil if it has reached its limit.
func (w *Writer) Finish() (snapshot []byte) {
	w.flush()
	snapshot, w.chunks = w.chunks, nil
	if len(snapshot) >= w.limit {
		return nil
	}
	return snapshot
}

// Restore applies a snapshot to an instance that equals its image. prepare sets the globals, and returns the memory with the given size.
func Restore(snapshot []byte, prepare func(memorySize uint64, globals []uint64) ([]byte, error)) error {
	plain, snapshot, err := cutChunk(nil, snapshot)
	in := reader{rest: plain}
	size, count := in.number(), in.number()
	if err != nil || in.failed || count > uint64(len(in.rest)) {
		return ErrDamaged
	}
	globals := make([]uint64, count)
	for i := range globals {
		globals[i] = in.number()
	}
	memory, err := prepare(size, globals)
	for err == nil && len(in.rest)+len(snapshot) > 0 {
		if len(in.rest) == 0 {
			plain, snapshot, err = cutChunk(plain[:0], snapshot)
			in.rest = plain
		}
		skip, run := in.number(), in.bytes()
		if in.failed || skip > uint64(len(memory)) || len(run) > len(memory[skip:]) {
			return ErrDamaged
		}
		memory = memory[int(skip)+copy(memory[skip:], run):]
	}
	return err
}
