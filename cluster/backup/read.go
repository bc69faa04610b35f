package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Reader reads and verifies a backup.
type Reader struct {
	// Info describes the backup as of its start. After the last entry, it also names
	// the keys that the backup needs, and the blobs that it lacks.
	Info wire.Backup

	r     *bufio.Reader
	z     *zstd.Decoder
	buf   []byte
	plain []byte // decompressed data
	data  []byte // data of the entry that Read has not returned yet
	sum   hash.Hash
	entry *Entry // nil between entries
	state bool   // the state was read
	at    int64
}

// Entry is a blob or the state.
type Entry struct {
	// Digest identifies a blob. It is empty for the state.
	Digest string
	// State describes the backup as of its state. It is nil for a blob.
	State *wire.Backup
}

// NewReader reads the head of a backup.
func NewReader(r io.Reader) (*Reader, error) {
	b, err := newReader(r)
	if err != nil {
		return nil, err
	}
	head := make([]byte, len(magic))
	if _, err := io.ReadFull(b.r, head); err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, err
	}
	if string(head) == formatName+"1\n" || string(head) == formatName+"2\n" {
		return nil, fmt.Errorf("%w: it has the format of a development build, and only that build can restore it", ErrDamaged)
	}
	if string(head) != magic {
		return nil, fmt.Errorf("%w: it does not start with %q", ErrDamaged, magic[:len(magic)-1])
	}
	b.at = int64(len(magic))
	return b, b.begin()
}

// NewContinuation reads the head of a continuation.
func NewContinuation(r io.Reader) (*Reader, error) {
	b, err := newReader(r)
	if err != nil {
		return nil, err
	}
	return b, b.begin()
}

func newReader(r io.Reader) (*Reader, error) {
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(chunk), zstd.WithDecoderLowmem(true))
	return &Reader{r: bufio.NewReaderSize(r, 64<<10), z: z}, err
}

// begin reads the description.
func (b *Reader) begin() error {
	kind, content, err := b.frame()
	if err != nil {
		return err
	}
	if kind != frameInfo {
		return unexpected(kind)
	}
	return describe(content, &b.Info)
}

// Offset returns the number of bytes that were read. After Read has returned
// io.EOF, the backup can be continued there.
func (b *Reader) Offset() int64 { return b.at }

func describe(text []byte, info *wire.Backup) error {
	if err := json.Unmarshal(text, info); err != nil {
		return fmt.Errorf("%w: its description cannot be read: %w", ErrDamaged, err)
	}
	return nil
}

func unexpected(kind byte) error {
	return fmt.Errorf("%w: unexpected part of kind %q", ErrDamaged, kind)
}

// frame reads the next frame. It returns an error if the server could not
// complete the backup.
func (b *Reader) frame() (byte, []byte, error) {
	kind, content, err := readFrame(b.r, b.buf)
	if err != nil {
		return 0, nil, err
	}
	b.buf = content[:0]
	b.at += int64(frameHead + len(content))
	if kind == frameFailed {
		return 0, nil, fmt.Errorf("%w: the server could not complete it: %s", ErrDamaged, content)
	}
	return kind, content, nil
}

// Next skips the rest of the current entry and returns the next one. It returns
// io.EOF after the last entry of a complete backup.
func (b *Reader) Next() (*Entry, error) {
	if b.entry != nil {
		if _, err := io.Copy(io.Discard, b); err != nil {
			return nil, err
		}
	}
	kind, content, err := b.frame()
	for err == nil && kind == frameInfo { // a continuation starts here
		kind, content, err = b.frame()
	}
	if err != nil {
		return nil, err
	}
	e := &Entry{}
	switch {
	case kind == frameEnd && b.state:
		b.Info = wire.Backup{}
		if err := describe(content, &b.Info); err != nil {
			return nil, err
		}
		return nil, io.EOF
	case kind == frameEnd:
		return nil, fmt.Errorf("%w: it has no state", ErrDamaged)
	case kind == frameBlob:
		e.Digest = string(content)
	case kind == frameState && !b.state:
		b.state, e.State = true, &wire.Backup{}
		if err := describe(content, e.State); err != nil {
			return nil, err
		}
	default:
		return nil, unexpected(kind)
	}
	b.entry, b.sum, b.data = e, sha256.New(), nil
	return e, nil
}

// Read implements io.Reader for the data of the current entry. It returns io.EOF
// only if all of the data is valid.
func (b *Reader) Read(p []byte) (int, error) {
	for len(b.data) == 0 {
		if b.entry == nil {
			return 0, io.EOF
		}
		if err := b.fill(); err != nil {
			return 0, err
		}
	}
	n := copy(p, b.data)
	b.data = b.data[n:]
	return n, nil
}

// fill reads the next piece of data, or the end of the entry.
func (b *Reader) fill() error {
	kind, content, err := b.frame()
	if err != nil {
		return err
	}
	switch kind {
	case framePlain:
		b.data = content
	case framePacked:
		if b.plain, err = b.z.DecodeAll(content, b.plain[:0]); err != nil {
			return fmt.Errorf("%w: a part cannot be decompressed: %w", ErrDamaged, err)
		}
		b.data = b.plain
	case frameEntryEnd:
		return b.endEntry(content)
	default:
		return unexpected(kind)
	}
	b.sum.Write(b.data)
	return nil
}

func (b *Reader) endEntry(want []byte) error {
	got := b.sum.Sum(nil)
	if !bytes.Equal(got, want) {
		return fmt.Errorf("%w: an entry has a wrong checksum", ErrDamaged)
	}
	if d := b.entry.Digest; d != "" && d != "sha256:"+hex.EncodeToString(got) {
		return fmt.Errorf("%w: the data of blob %s is different", ErrDamaged, d)
	}
	b.entry = nil
	return nil
}
