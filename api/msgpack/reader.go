package msgpack

import (
	"bufio"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
)

// maxDepth limits the number of containers that the reader remembers. The JSON
// decoder has its own limit, with better error messages.
const maxDepth = 512

const (
	// piece is the number of bytes of a string that are converted at a time. It
	// must be a multiple of 3 for base64.
	piece = 3 << 10
	// enough is the number of buffered bytes at which the reader stops
	// converting until they are read.
	enough = 1 << 10
)

// Error reports invalid MessagePack, or a value that JSON cannot represent.
type Error struct {
	At  int64 // position of the last byte read, from 1
	Why string
}

// Error implements error.
func (e *Error) Error() string { return fmt.Sprintf("byte %d: %s", e.At, e.Why) }

// Reader converts values to JSON, one per line. It uses only a few KiB of
// memory, whatever their size. It does not validate UTF-8, because JSON
// decoders do.
type Reader struct {
	in    *bufio.Reader
	at    int64 // number of bytes read from in
	out   []byte
	sent  int // number of bytes of out that have been returned
	begun bool
	open  []container
	text  rest
	err   error
}

// container is an array or a map that is not complete yet.
type container struct {
	left  uint64 // number of remaining values; for a map, including keys
	pairs bool
	first bool
}

// rest is the remaining part of a string or of bytes.
type rest struct {
	left   uint64
	binary bool
}

// NewReader returns a Reader for any number of values in in.
func NewReader(in io.Reader) *Reader {
	return &Reader{in: bufio.NewReaderSize(in, piece)}
}

// Read implements io.Reader. It returns errors of the underlying reader
// unchanged.
func (r *Reader) Read(p []byte) (int, error) {
	if r.sent == len(r.out) {
		r.out, r.sent = r.out[:0], 0
		for r.err == nil && len(r.out) < enough {
			r.err = r.step()
		}
	}
	n := copy(p, r.out[r.sent:])
	r.sent += n
	if n == 0 && r.sent == len(r.out) {
		return 0, r.err
	}
	return n, nil
}

// step converts the next piece.
func (r *Reader) step() error {
	if r.text.left > 0 {
		return r.more()
	}
	key := false
	if n := len(r.open); n > 0 {
		c := &r.open[n-1]
		if c.left == 0 {
			r.out = append(r.out, c.end())
			r.open = r.open[:n-1]
			return nil
		}
		key = c.pairs && c.left%2 == 0
		r.out = c.separate(r.out)
		c.left--
	} else {
		if _, err := r.in.Peek(1); err != nil {
			return err // the end is allowed between two values
		}
		if r.begun {
			r.out = append(r.out, '\n')
		}
		r.begun = true
	}
	code, err := r.number(1)
	if err != nil {
		return err
	}
	if key && (code < 0xa0 || code > 0xbf) && (code < 0xd9 || code > 0xdb) {
		return r.wrong("the key of a map is not a string")
	}
	return r.value(byte(code))
}

func (c *container) end() byte {
	if c.pairs {
		return '}'
	}
	return ']'
}

// separate writes the separator before the next value.
func (c *container) separate(dst []byte) []byte {
	switch {
	case c.first:
		c.first = false
	case c.pairs && c.left%2 == 1:
		return append(dst, ':')
	default:
		return append(dst, ',')
	}
	return dst
}

// enter starts a container.
func (r *Reader) enter(n uint64, pairs bool) error {
	if len(r.open) == maxDepth {
		return r.wrong("the value is nested too deeply")
	}
	c := container{left: n, pairs: pairs, first: true}
	if pairs {
		c.left = 2 * n
		r.out = append(r.out, '{')
	} else {
		r.out = append(r.out, '[')
	}
	r.open = append(r.open, c)
	return nil
}

// begin starts a string.
func (r *Reader) begin(n uint64, binary bool) error {
	r.out = append(r.out, '"')
	if n == 0 {
		r.out = append(r.out, '"')
	}
	r.text = rest{left: n, binary: binary}
	return nil
}

// more converts the next piece of a string.
func (r *Reader) more() error {
	b, err := r.take(int(min(r.text.left, piece)))
	if err != nil {
		return err
	}
	r.out = AppendPiece(r.out, b, r.text.binary)
	r.text.left -= uint64(len(b))
	if r.text.left == 0 {
		r.out = append(r.out, '"')
	}
	return nil
}

// AppendPiece appends a piece of a JSON string without quotes. The string
// contains text, or bytes as base64. For bytes, the length of every piece
// except the last must be a multiple of 3.
func AppendPiece(dst, b []byte, binary bool) []byte {
	if binary {
		return base64.StdEncoding.AppendEncode(dst, b)
	}
	return appendText(dst, b)
}

// appendText escapes only the characters that JSON requires.
func appendText(dst, b []byte) []byte {
	const hex = "0123456789abcdef"
	for _, c := range b {
		switch {
		case c == '"' || c == '\\':
			dst = append(dst, '\\', c)
		case c < ' ':
			dst = append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		default:
			dst = append(dst, c)
		}
	}
	return dst
}

// take returns the next n bytes, at most piece. They are valid until the next
// call.
func (r *Reader) take(n int) ([]byte, error) {
	b, err := r.in.Peek(n)
	if err != nil {
		r.at += int64(len(b))
		if errors.Is(err, io.EOF) {
			return nil, r.wrong("the value is incomplete")
		}
		return nil, err
	}
	r.at += int64(n)
	_, err = r.in.Discard(n)
	return b, err
}

// number reads a number of n bytes, at most 8, in big-endian order.
func (r *Reader) number(n int) (uint64, error) {
	b, err := r.take(n)
	v := uint64(0)
	for _, c := range b {
		v = v<<8 | uint64(c)
	}
	return v, err
}

func (r *Reader) wrong(why string) error { return &Error{At: r.at, Why: why} }
