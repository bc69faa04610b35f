package redact

import (
	"errors"
	"io"
)

// ErrFound reports that data contains a credential.
var ErrFound = errors.New("the response contains a credential of the connection, which tasks must not see: " +
	"request less data, or change the credential if it is an ordinary word")

// bufferSize is the number of bytes that a Reader reads at once.
const bufferSize = 32 << 10

// reader replaces each byte of a credential by *, so that the length of the text
// stays the same. It passes on all bytes that it has, except an end that can be
// the start of a credential.
type reader struct {
	io.Closer
	r    *Redactor
	body io.Reader
	buf  []byte
	// buf[out:ready] is for the caller. buf[ready:end] waits for more bytes, and
	// its first masked bytes belong to a credential.
	out, ready, end, masked int
	err                     error
	strict                  bool // the stream ends before the first credential
}

// Reader returns a stream with * in place of each byte of a credential. It is for messages, such
// as the body of an error.
func (r *Redactor) Reader(body io.ReadCloser) io.ReadCloser { return r.reader(body, false) }

// StrictReader returns a stream that changes nothing, and fails with ErrFound before the first
// credential. It is for data.
func (r *Redactor) StrictReader(body io.ReadCloser) io.ReadCloser { return r.reader(body, true) }

func (r *Redactor) reader(body io.ReadCloser, strict bool) io.ReadCloser {
	if r.ends == nil {
		return body
	}
	return &reader{Closer: body, r: r, body: body, buf: make([]byte, bufferSize+r.longest), strict: strict}
}

// Read implements io.Reader.
func (s *reader) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	for s.out == s.ready {
		if s.err != nil {
			return 0, s.err
		}
		s.fill()
	}
	n := copy(p, s.buf[s.out:s.ready])
	s.out += n
	return n, nil
}

func (s *reader) fill() {
	s.end = copy(s.buf, s.buf[s.ready:s.end])
	s.out, s.ready = 0, 0
	n, err := s.body.Read(s.buf[s.end:])
	s.end += n
	s.err = err
	hold := 0
	if err == nil {
		hold = s.r.unfinished(s.buf[:s.end])
	}
	s.ready = s.end - hold
	if !s.strict {
		s.mask()
	} else if start, _ := s.r.next(s.buf[:s.end], 0); start < s.end {
		s.ready, s.err = min(s.ready, start), ErrFound
	}
}

// mask hides the credentials in buf[:ready]. The bytes behind it stay as they
// are, because a second credential can overlap the end of the first.
func (s *reader) mask() {
	covered, all := s.masked, s.buf[:s.end]
	s.masked = max(0, covered-s.ready)
	for start, end := s.r.next(all, 0); start < s.ready; start, end = s.r.next(all, end) {
		hide(all[:s.ready], start, end)
		s.masked = max(s.masked, end-s.ready)
	}
	hide(all[:s.ready], 0, covered)
}

func hide(b []byte, start, end int) {
	for i := start; i < min(end, len(b)); i++ {
		b[i] = '*'
	}
}

// unfinished returns the length of the longest end of b that starts a form
// without completing it.
func (r *Redactor) unfinished(b []byte) int {
	for n := min(r.longest-1, len(b)); n > 0; n-- {
		end := b[len(b)-n:]
		for _, form := range r.forms {
			if len(form) <= n {
				break // the others are shorter
			}
			if hasPrefix(end, form[:n]) {
				return n
			}
		}
	}
	return 0
}
