// Package frame defines the protocol between a node and its sandbox processes.
// They exchange length-prefixed frames over two pipes. A page of shared memory
// shows which attempt the child is running.
//
// The package only encodes and decodes; the packages runtime/host and
// runtime/sandbox decide who sends what. The parent must treat a child as
// hostile. So every decoder checks all limits, and none allocates memory just
// because a length says so.
package frame

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

const (
	// MaxFrame is the maximum length of a frame's payload in bytes. It fits one
	// result or input of 64 MiB with its other fields.
	MaxFrame = 66 << 20
	// MaxAttempts is the maximum number of attempts in a frame.
	MaxAttempts = 64
	// SoftFrame is the length in bytes at which a sender stops adding messages
	// to a frame. Only a single large message makes a frame longer.
	SoftFrame = 256 << 10

	headLen = 4
	// step is the number of bytes that a reader allocates before any data have
	// arrived.
	step = 1 << 20
)

// ErrProtocol reports data that no correct implementation sends.
var ErrProtocol = errors.New("protocol violation")

// Kind is the first byte of a frame's payload.
type Kind byte

// Kinds of frames.
const (
	KindLoad          Kind = 1 // parent: module to load; the first frame
	KindAttempts      Kind = 2 // parent: attempts to run in this order; none to wake a cancelled one
	KindReady         Kind = 3 // child: the module is loaded and the protection layers are active
	KindFailed        Kind = 4 // child: loading has failed; the last frame
	KindMessages      Kind = 5 // child: results, log, progress and host calls
	KindHostCallReply Kind = 6 // parent: reply to a host call of the running attempt
	KindImage         Kind = 7 // parent: image for the following attempts; its file arrives over FDPassed
)

// Begin starts a frame and can reuse buf. Append messages to the result, and
// then call End.
func Begin(buf []byte, k Kind) []byte {
	return append(buf[:0], 0, 0, 0, 0, byte(k))
}

// End sets the length of a frame that Begin started.
func End(buf []byte) []byte {
	binary.LittleEndian.PutUint32(buf, uint32(len(buf)-headLen))
	return buf
}

// Reader reads frames. Without fresh, the payload from Next is valid until the
// next call.
type Reader struct {
	r     io.Reader
	fresh bool
	buf   []byte // buf[at:] has been read but not returned
	at    int
	frame []byte
	spare []byte // buf before the last Detach
}

// NewReader returns a reader for r. If fresh is set, every frame has its own
// memory, so that decoded values can be kept.
func NewReader(r io.Reader, fresh bool) *Reader {
	return &Reader{r: r, fresh: fresh, buf: make([]byte, 0, 64<<10)}
}

// Peek waits for the next frame and returns the length that its head claims.
// Next refuses an invalid length.
func (r *Reader) Peek() (int64, error) {
	if err := r.need(headLen); err != nil {
		return 0, err
	}
	return int64(binary.LittleEndian.Uint32(r.buf[r.at:])), nil
}

// Next returns the kind and the payload of the next frame, which has at most
// max bytes. At the end of the input it returns io.EOF.
func (r *Reader) Next(max int) (Kind, []byte, error) {
	if err := r.need(headLen); err != nil {
		return 0, nil, err
	}
	n := int(binary.LittleEndian.Uint32(r.buf[r.at:]))
	if n < 1 || n > max || n > MaxFrame {
		return 0, nil, fmt.Errorf("%w: a frame of %d bytes", ErrProtocol, n)
	}
	r.at += headLen
	payload, err := r.take(n)
	if err != nil {
		return 0, nil, err
	}
	return Kind(payload[0]), payload[1:], nil
}

// Detach keeps everything that Next has returned valid until the next call of Detach.
// Later frames use other memory.
func (r *Reader) Detach() {
	if r.spare == nil {
		r.spare = make([]byte, 0, cap(r.buf))
	}
	r.buf, r.spare = append(r.spare[:0], r.buf[r.at:]...), r.buf
	r.at, r.frame = 0, nil
}

// Buffered reports whether the next frame has arrived completely, so that Next
// does not wait.
func (r *Reader) Buffered() bool {
	have := len(r.buf) - r.at
	return have >= headLen && have-headLen >= int(binary.LittleEndian.Uint32(r.buf[r.at:]))
}

// need waits until at least n bytes are available. n must not exceed the size
// of the buffer.
func (r *Reader) need(n int) error {
	if len(r.buf)-r.at >= n {
		return nil
	}
	rest := copy(r.buf, r.buf[r.at:])
	r.buf, r.at = r.buf[:rest], 0
	for len(r.buf) < n {
		got, err := r.r.Read(r.buf[len(r.buf):cap(r.buf)])
		r.buf = r.buf[:len(r.buf)+got]
		if err != nil && len(r.buf) < n {
			if err == io.EOF && len(r.buf) > 0 {
				return io.ErrUnexpectedEOF
			}
			return err
		}
	}
	return nil
}

// take returns the next n bytes. It allocates memory as they arrive.
func (r *Reader) take(n int) ([]byte, error) {
	if !r.fresh && n <= cap(r.buf) {
		if err := r.need(n); err != nil {
			return nil, unexpected(err)
		}
		b := r.buf[r.at : r.at+n : r.at+n]
		r.at += n
		return b, nil
	}
	b := r.frame[:0]
	if r.fresh || cap(b) < min(n, step) {
		b = make([]byte, 0, min(n, step))
	}
	have := min(n, len(r.buf)-r.at)
	b = append(b, r.buf[r.at:r.at+have]...)
	r.at += have
	for len(b) < n {
		if len(b) == cap(b) {
			grown := make([]byte, len(b), min(n, 2*cap(b)))
			copy(grown, b)
			b = grown
		}
		got, err := r.r.Read(b[len(b):min(cap(b), n)])
		b = b[:len(b)+got]
		if err != nil && len(b) < n {
			return nil, unexpected(err)
		}
	}
	if !r.fresh && cap(b) <= 4*step {
		r.frame = b
	}
	return b, nil
}

func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
