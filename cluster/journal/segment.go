package journal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/windrow-dev/windrow/internal/codec"
)

// A segment is a file of batches, named after the index of its first batch.
// Each batch is stored as its length, a checksum and its bytes. If a crash
// leaves an incomplete batch at the end, the next start removes it.

const segmentSuffix = ".events"

// maxBatch limits the memory that a damaged length can make a reader allocate.
// A log entry causes about 2,000 transitions.
const maxBatch = 16 << 20

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var errTorn = errors.New("incomplete batch")

// segment is one file of the journal. New batches are appended to the last one.
type segment struct {
	path        string
	first, last uint64 // indexes of its first and last batch
	begun       int64  // machine time of the first batch
	size        int64
}

func segmentPath(dir string, first uint64) string {
	return filepath.Join(dir, fmt.Sprintf("%020d%s", first, segmentSuffix))
}

func isSegment(name string) bool { return strings.HasSuffix(name, segmentSuffix) }

func appendFramed(dst, raw []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(raw)))
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(raw, castagnoli))
	return append(dst, raw...)
}

// readFramed returns the bytes of the next batch. It returns io.EOF at the end
// and errTorn if the batch is incomplete or damaged.
func readFramed(r *bufio.Reader) ([]byte, error) {
	var head [8]byte
	switch _, err := io.ReadFull(r, head[:]); {
	case errors.Is(err, io.EOF):
		return nil, io.EOF
	case err != nil:
		return nil, errTorn
	}
	n := binary.LittleEndian.Uint32(head[:])
	if n > maxBatch {
		return nil, errTorn
	}
	raw := make([]byte, n)
	if _, err := io.ReadFull(r, raw); err != nil {
		return nil, errTorn
	}
	if crc32.Checksum(raw, castagnoli) != binary.LittleEndian.Uint32(head[4:]) {
		return nil, errTorn
	}
	return raw, nil
}

// openSegment reads the whole file and removes an incomplete batch at its end.
func openSegment(path string) (*segment, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	s := &segment{path: path}
	r := bufio.NewReaderSize(f, 256<<10)
	for {
		raw, err := readFramed(r)
		if errors.Is(err, io.EOF) {
			return s, nil
		}
		var b batch
		if err == nil {
			b, err = codec.Decode[batch](raw)
		}
		if err != nil {
			return s, f.Truncate(s.size)
		}
		if s.size == 0 {
			s.first, s.begun = b.Index, b.Time
		}
		s.last = b.Index
		s.size += int64(8 + len(raw))
	}
}

// headOf reads only the first batch of a segment that is not the last one. So
// the start time does not depend on the number of stored events. Readers detect
// damage in the rest of the file.
func headOf(path string) (*segment, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	raw, err := readFramed(bufio.NewReader(f))
	if err != nil { // unreadable
		return &segment{path: path}, nil
	}
	b, err := codec.Decode[batch](raw)
	if err != nil {
		return &segment{path: path}, nil
	}
	return &segment{path: path, first: b.Index, last: b.Index, begun: b.Time, size: info.Size()}, nil
}

// read calls fn for each batch of a segment, starting at an offset. It returns
// the offset that it has reached.
func (s *segment) read(from int64, fn func(*batch) bool) (int64, error) {
	f, err := os.Open(s.path)
	if err != nil {
		return from, err
	}
	defer f.Close()
	if _, err := f.Seek(from, io.SeekStart); err != nil {
		return from, err
	}
	r := bufio.NewReader(f) // a small buffer: a reader that follows the journal calls this for each entry
	for {
		raw, err := readFramed(r)
		if err != nil { // the end, or a batch that is being written
			return from, nil
		}
		b, err := codec.Decode[batch](raw)
		if err != nil {
			return from, fmt.Errorf("%s: %w", s.path, err)
		}
		from += int64(8 + len(raw))
		if !fn(&b) {
			return from, nil
		}
	}
}
