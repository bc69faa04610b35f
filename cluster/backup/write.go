package backup

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Writer writes a backup. The result is complete only after End.
type Writer struct {
	w io.Writer
	z *zstd.Encoder
}

// NewWriter writes the head of a backup, or of a continuation.
func NewWriter(w io.Writer, info *wire.Backup, continues bool) (*Writer, error) {
	z, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest),
		zstd.WithWindowSize(chunk), zstd.WithLowerEncoderMem(true), zstd.WithEncoderCRC(false))
	if err != nil {
		return nil, err
	}
	if !continues {
		if _, err := io.WriteString(w, magic); err != nil {
			return nil, err
		}
	}
	b := &Writer{w: w, z: z}
	return b, b.describe(frameInfo, info)
}

func (b *Writer) describe(kind byte, info *wire.Backup) error {
	text, err := json.Marshal(info)
	if err != nil {
		return fmt.Errorf("describe the backup: %w", err)
	}
	return writeFrame(b.w, kind, text)
}

// Blob writes a blob.
func (b *Writer) Blob(digest string, r io.Reader) error {
	if err := writeFrame(b.w, frameBlob, []byte(digest)); err != nil {
		return err
	}
	return b.data(func(w io.Writer) error {
		_, err := io.Copy(w, r)
		return err
	})
}

// State writes the state of the cluster.
func (b *Writer) State(info *wire.Backup, write func(io.Writer) error) error {
	if err := b.describe(frameState, info); err != nil {
		return err
	}
	return b.data(write)
}

// End marks the backup as complete, and describes it again. Only now it is known what it lacks.
func (b *Writer) End(info *wire.Backup) error { return b.describe(frameEnd, info) }

// Fail stores why the backup cannot be completed. Readers return this reason.
func (b *Writer) Fail(reason error) error {
	text := reason.Error()
	return writeFrame(b.w, frameFailed, []byte(text[:min(len(text), chunk)]))
}

func (b *Writer) data(write func(io.Writer) error) error {
	d := &dataWriter{to: b, sum: sha256.New(), piece: make([]byte, 0, chunk)}
	if err := write(d); err != nil {
		return err
	}
	if err := d.flush(); err != nil {
		return err
	}
	return writeFrame(b.w, frameEntryEnd, d.sum.Sum(nil))
}

// dataWriter divides the data of an entry into pieces and compresses them.
type dataWriter struct {
	to     *Writer
	sum    hash.Hash
	piece  []byte
	packed []byte
}

// Write implements io.Writer.
func (d *dataWriter) Write(p []byte) (int, error) {
	n := len(p)
	d.sum.Write(p)
	for len(p) > 0 {
		k := min(len(p), chunk-len(d.piece))
		d.piece = append(d.piece, p[:k]...)
		p = p[k:]
		if len(d.piece) < chunk {
			continue
		}
		if err := d.flush(); err != nil {
			return 0, err
		}
	}
	return n, nil
}

func (d *dataWriter) flush() error {
	if len(d.piece) == 0 {
		return nil
	}
	kind, content := byte(framePlain), d.piece
	d.packed = d.to.z.EncodeAll(d.piece, d.packed[:0])
	if len(d.packed) < len(d.piece) {
		kind, content = framePacked, d.packed
	}
	err := writeFrame(d.to.w, kind, content)
	d.piece = d.piece[:0]
	return err
}
