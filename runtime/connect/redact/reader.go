package redact

import (
	"bytes"
	"errors"
	"io"
	"math/bits"
)

// ErrFound reports that data contains a credential.
var ErrFound = errors.New("the response contains a credential of the connection, which tasks must not see: " +
	"request less data, or change the credential if it is an ordinary word")

const (
	// bufferSize is the number of bytes that a reader reads at once.
	bufferSize = 32 << 10
	// leastHeld is the minimum number of bytes that a reader holds back.
	leastHeld = 256
	// lineEnds are the bytes after which a reader holds nothing back, so that events arrive at once.
	lineEnds = "\r\n"
)

// reader replaces each byte of a credential by *, so that the length of the text stays the same.
// The end of a line that is not complete can be the start of a credential. The reader always
// holds back the same number of its bytes, whatever they are.
type reader struct {
	io.ReadCloser
	search
	strict bool // the stream ends before the first credential
	hold   int  // a power of two, which does not show the length of a credential

	raw    []byte // as it has arrived
	ready  int    // the bytes of raw before this are in out
	masked int    // number of bytes after those that belong to a credential
	out    bytes.Buffer
	err    error
}

// Reader returns a stream with * in place of each byte of a credential. It is for messages, such
// as the body of an error.
func (r *Redactor) Reader(body io.ReadCloser) io.ReadCloser { return r.reader(body, false) }

// StrictReader returns a stream that changes nothing, and fails with ErrFound before the first
// credential. It is for data.
func (r *Redactor) StrictReader(body io.ReadCloser) io.ReadCloser { return r.reader(body, true) }

func (r *Redactor) reader(body io.ReadCloser, strict bool) io.ReadCloser {
	if len(r.forms) == 0 {
		return body
	}
	hold := max(leastHeld, 1<<bits.Len(uint(r.longest)))
	return &reader{ReadCloser: body, search: search{Redactor: r}, strict: strict, hold: hold, raw: make([]byte, 0, bufferSize+hold)}
}

// Read implements io.Reader.
func (s *reader) Read(p []byte) (int, error) {
	for s.out.Len() == 0 && len(p) > 0 {
		if s.err != nil {
			return 0, s.err
		}
		s.fill()
	}
	return s.out.Read(p)
}

// fill reads the next piece, and moves to out what need not be held back.
func (s *reader) fill() {
	held := copy(s.raw, s.raw[s.ready:])
	var n int
	n, s.err = s.ReadCloser.Read(s.raw[held : held+bufferSize])
	s.raw, s.ready = s.raw[:held+n], held+n
	if s.err == nil {
		from := max(0, len(s.raw)-s.hold)
		s.ready = from + bytes.LastIndexAny(s.raw[from:], lineEnds) + 1
	}
	s.out.Write(s.raw[:s.ready])
	hide(s.out.Bytes(), 0, s.masked)
	s.masked = max(0, s.masked-s.ready)
	s.each(s.raw, func(start, end int) {
		if s.strict {
			s.out.Truncate(min(start, s.out.Len()))
			s.err = ErrFound
		} else if start < s.ready { // the next call finds the others again
			hide(s.out.Bytes(), start, end)
			s.masked = max(s.masked, end-s.ready)
		}
	})
}

func hide(b []byte, start, end int) {
	for i := start; i < min(end, len(b)); i++ {
		b[i] = '*'
	}
}
