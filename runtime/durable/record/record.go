// Package record defines the format in which a sandbox stores a function that waits, or that has failed. DESIGN.md explains
// how it continues. Records outlive releases, so numbers here are never reused.
//
// A guest may have written any bytes into a record, so only sandboxes use this package.
package record

import (
	"encoding/binary"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// Continuation is a decoded record: the state from which a durable function resumes. All its parts can be empty.
type Continuation struct {
	// Origin leads to the memory with which the function has started. For a script, it identifies the image. For another
	// module, it is the log of its initialization.
	Origin []byte
	// Base is a large snapshot from an earlier wait, or from this one. It is encoded first, so that workers can store it separately.
	Base []byte
	// Snapshot is the state of the instance at a wait, from a Writer. It applies on top of Base. Frames is its call stack.
	Snapshot, Frames []byte
	// Log has the host's answers since the snapshot, or since the start. It is compressed; see Log.Start.
	Log []byte
	// ExternalState is the function's state outside the guest's memory, such as the state of its streams.
	ExternalState []byte
	// CommitMarkers says where the log continues in PostgreSQL.
	CommitMarkers []byte
	// Seed is a secret from which the key of the next commit markers is derived. Each wait has a new one.
	Seed []byte
}

// HasSnapshot reports whether the log starts at a wait, and not at the function's first line.
func (r *Continuation) HasSnapshot() bool { return r.Base != nil || r.Snapshot != nil }

// Restore applies the record's snapshots in order. See the function Restore.
func (r *Continuation) Restore(prepare func(memorySize uint64, globals []uint64) ([]byte, error)) error {
	for _, snapshot := range [][]byte{r.Base, r.Snapshot} {
		if snapshot == nil {
			continue
		}
		if err := Restore(snapshot, prepare); err != nil {
			return err
		}
	}
	return nil
}

// parts returns the parts by their numbers.
func (r *Continuation) parts() []*[]byte {
	return []*[]byte{&r.Origin, &r.Snapshot, &r.Frames, &r.Log, &r.ExternalState, &r.CommitMarkers, &r.Seed, frame.RecordBase: &r.Base}
}

// Append encodes the record. Another one can follow, whose parts then replace those of the first.
func (r *Continuation) Append(b []byte) []byte {
	if len(r.Base) > 0 {
		b = appendBytes(append(b, frame.RecordBase), r.Base)
	}
	for number, part := range r.parts() {
		if len(*part) > 0 && number != frame.RecordBase {
			b = appendBytes(append(b, byte(number)), *part)
		}
	}
	return b
}

// ErrDamaged reports bytes that no sandbox of this release writes.
const ErrDamaged = Diverged("the record is damaged, or needs a newer version of Windrow")

// Decode adds the parts in b to the record. They alias b.
func (r *Continuation) Decode(b []byte) error {
	for in := (reader{rest: b}); len(in.rest) > 0; {
		number, part := in.number(), in.bytes()
		if in.failed || number >= uint64(len(r.parts())) {
			return ErrDamaged
		}
		*r.parts()[number] = part
	}
	return nil
}

func appendBytes(b, p []byte) []byte { return append(binary.AppendUvarint(b, uint64(len(p))), p...) }

// reader reads numbers and bytes. After a failure, it has none left.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) number() uint64 {
	v, n := binary.Uvarint(r.rest)
	if n <= 0 {
		*r = reader{failed: true}
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

func (r *reader) bytes() (b []byte) {
	n := r.number()
	if n > uint64(len(r.rest)) {
		*r = reader{failed: true}
		return nil
	}
	b, r.rest = r.rest[:n:n], r.rest[n:]
	return b
}

// chunkSize is the number of bytes that are compressed together. So a large memory needs no copy.
const chunkSize = 1 << 20

// Both work on the caller's thread. Their options are valid.
var (
	encoder = sync.OnceValue(func() *zstd.Encoder {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(chunkSize),
			zstd.WithAllLitEntropyCompression(true)) // otherwise, text without repetitions is not compressed at all
		return e
	})
	decoder = sync.OnceValue(func() *zstd.Decoder {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(2*chunkSize))
		return d
	})
)

const chunkHead = 4 // bytes for the length of a compressed chunk

func appendChunk(b, plain []byte) []byte {
	at := len(b)
	b = encoder().EncodeAll(plain, append(b, make([]byte, chunkHead)...))
	binary.LittleEndian.PutUint32(b[at:], uint32(len(b)-at-chunkHead))
	return b
}

func compress(plain []byte) (b []byte) {
	for chunk := range slices.Chunk(plain, chunkSize) {
		b = appendChunk(b, chunk)
	}
	return b
}

// decompress appends up to limit bytes to an empty buffer.
func decompress(plain, b []byte, limit int) (_ []byte, err error) {
	var chunk []byte
	for len(b) > 0 {
		chunk, b, err = cutChunk(chunk[:0], b)
		if err != nil || len(plain)+len(chunk) > limit {
			return nil, ErrDamaged
		}
		plain = append(plain, chunk...)
	}
	return plain, nil
}

// cutChunk appends the content of the first chunk of b to a buffer. That must be empty, because the decoder's limit includes it.
func cutChunk(buffer, b []byte) (plain, rest []byte, err error) {
	if len(b) < chunkHead || int64(binary.LittleEndian.Uint32(b)) > int64(len(b)-chunkHead) {
		return nil, nil, ErrDamaged
	}
	end := chunkHead + int(binary.LittleEndian.Uint32(b))
	if plain, err = decoder().DecodeAll(b[chunkHead:end], buffer); err != nil {
		return nil, nil, ErrDamaged
	}
	return plain, b[end:], nil
}
