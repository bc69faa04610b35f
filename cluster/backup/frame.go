package backup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

const (
	formatName = "windrow-backup "
	magic      = formatName + "3\n"
)

// The kinds of frames.
const (
	frameInfo     = 'i' // wire.Backup
	frameBlob     = 'b' // digest of the blob that follows
	frameState    = 's' // wire.Backup as of the state that follows
	framePlain    = 'd' // data of the entry
	framePacked   = 'z' // data of the entry, compressed with zstd
	frameEntryEnd = '.' // SHA-256 of the entry's data
	frameEnd      = 'e' // wire.Backup as of the end; the backup is complete
	frameFailed   = '!' // why the server could not complete the backup
)

const (
	// chunk is the size of the pieces into which the data of an entry is divided,
	// in bytes.
	chunk = 1 << 20
	// frameHead is the number of bytes before the content of a frame.
	frameHead = 9
	// frameLimit bounds the memory that a reader allocates for a damaged file.
	frameLimit = chunk + 64<<10
)

// ErrDamaged reports that a file is not a complete backup.
var ErrDamaged = errors.New("not a complete backup")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// writeFrame writes a frame whose body consists of kind and parts.
func writeFrame(w io.Writer, kind byte, content []byte) error {
	head := make([]byte, frameHead)
	head[8] = kind
	binary.LittleEndian.PutUint32(head, uint32(len(content)+1))
	sum := crc32.Update(crc32.Checksum(head[8:], castagnoli), castagnoli, content)
	binary.LittleEndian.PutUint32(head[4:], sum)
	if _, err := w.Write(head); err != nil {
		return err
	}
	_, err := w.Write(content)
	return err
}

// readFrame reads a frame. It uses buf if that is large enough.
func readFrame(r io.Reader, buf []byte) (kind byte, content []byte, err error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, incomplete(err)
	}
	n := binary.LittleEndian.Uint32(head[:])
	if n == 0 || n > frameLimit {
		return 0, nil, fmt.Errorf("%w: a part has the invalid length %d", ErrDamaged, n)
	}
	if uint32(cap(buf)) < n {
		buf = make([]byte, n)
	}
	body := buf[:n]
	if _, err := io.ReadFull(r, body); err != nil {
		return 0, nil, incomplete(err)
	}
	if crc32.Checksum(body, castagnoli) != binary.LittleEndian.Uint32(head[4:]) {
		return 0, nil, fmt.Errorf("%w: a part has a wrong checksum", ErrDamaged)
	}
	return body[0], body[1:], nil
}

// incomplete converts an early end of the file. Other errors stay as they are.
func incomplete(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: the end is missing", ErrDamaged)
	}
	return err
}
