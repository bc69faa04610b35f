package peer

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"
)

// Stream exchanges frames with a peer. Several goroutines may call Send
// concurrently, but only one may call Recv. Both fail permanently once the
// stream or its connection has ended. A peer that disappears is detected within
// about a second.
type Stream interface {
	// Send writes one frame of at most MaxFrame bytes. It does not keep the
	// slice.
	Send(frame []byte) error
	// Recv returns the next frame, which the caller may keep. It returns io.EOF
	// once the peer has closed the stream.
	Recv() ([]byte, error)
	// RecvInto works like Recv, but reuses buf if the frame fits.
	RecvInto(buf []byte) ([]byte, error)
	// SetReadDeadline and SetWriteDeadline limit the time for Recv and Send. A
	// zero time removes the limit.
	SetReadDeadline(t time.Time) error
	SetWriteDeadline(t time.Time) error
	// Peer returns the node id that the peer sent. With TLS the peer's
	// certificate was verified, but certificates do not contain node ids.
	Peer() string
	// Close ends both directions. The peer's Recv returns io.EOF.
	Close() error
}

// framed is a Stream over a multiplexed connection.
type framed struct {
	conn net.Conn
	who  identity
	r    *bufio.Reader

	mu  sync.Mutex // held while writing
	buf []byte
}

func newFramed(conn net.Conn, who identity) *framed {
	return &framed{conn: conn, who: who, r: bufio.NewReaderSize(conn, 16<<10)}
}

// keepBuffer is the largest write buffer in bytes that an idle stream keeps.
const keepBuffer = 64 << 10

// Send implements Stream. It writes the header and the payload together,
// because each write becomes a separate frame of the multiplexer.
func (s *framed) Send(frame []byte) error {
	if len(frame) > MaxFrame {
		return errors.New("send: frame larger than MaxFrame")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.buf = appendFrame(s.buf[:0], frame)
	_, err := s.conn.Write(s.buf)
	if cap(s.buf) > keepBuffer {
		s.buf = nil
	}
	return err
}

// Recv implements Stream.
func (s *framed) Recv() ([]byte, error) { return readFrame(s.r) }

// RecvInto implements Stream.
func (s *framed) RecvInto(buf []byte) ([]byte, error) { return readFrameInto(s.r, buf) }

// SetReadDeadline implements Stream.
func (s *framed) SetReadDeadline(t time.Time) error { return s.conn.SetReadDeadline(t) }

// SetWriteDeadline implements Stream.
func (s *framed) SetWriteDeadline(t time.Time) error { return s.conn.SetWriteDeadline(t) }

// Peer implements Stream.
func (s *framed) Peer() string { return s.who.node }

// Close implements Stream.
func (s *framed) Close() error { return s.conn.Close() }

var (
	_ Stream    = (*framed)(nil)
	_ io.Closer = (*framed)(nil)
)

// MaxFrame is the limit for a frame of a stream in bytes. It bounds the memory
// that a faulty peer can make this node allocate. Larger data is sent in
// several frames.
const MaxFrame = 4 << 20

const frameHeader = 4

// ErrFrame reports that a peer sent a damaged frame.
var ErrFrame = errors.New("damaged frame")

// appendFrame appends a frame: the length in four bytes, big-endian, and the
// payload.
func appendFrame(dst, payload []byte) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(payload)))
	return append(dst, payload...)
}

// readFrame reads one frame. It returns io.EOF if the stream ended between
// frames.
func readFrame(r *bufio.Reader) ([]byte, error) { return readFrameInto(r, nil) }

func readFrameInto(r *bufio.Reader, buf []byte) (payload []byte, err error) {
	var head [frameHeader]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if n > MaxFrame {
		return nil, fmt.Errorf("%w: %d bytes, at most %d", ErrFrame, n, MaxFrame)
	}
	if buf != nil && int(n) <= cap(buf) {
		payload = buf[:n]
		_, err = io.ReadFull(r, payload)
	} else {
		payload, err = readExactly(r, int(n))
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return payload, err
}

// firstRead is the number of bytes that are allocated before any byte of a
// frame has arrived. The rest is allocated when these have arrived, so a length
// alone costs little memory.
const firstRead = 64 << 10

func readExactly(r io.Reader, n int) ([]byte, error) {
	b := make([]byte, min(n, firstRead))
	if _, err := io.ReadFull(r, b); err != nil {
		return nil, err
	}
	if len(b) == n {
		return b, nil
	}
	whole := make([]byte, n)
	copy(whole, b)
	_, err := io.ReadFull(r, whole[len(b):])
	return whole, err
}

// joinedWrites sends the header of a yamux frame together with its data. Yamux writes them
// one after the other, so the peer would get two packets and wake up twice. Only
// one goroutine writes.
type joinedWrites struct {
	net.Conn
	held []byte // a header whose data follows
}

// The header of a yamux frame: version, type, flags, stream and length.
const (
	muxHeader   = 12
	muxTypeAt   = 1
	muxLengthAt = 8
	muxData     = 0 // the type of frames with data
)

// Write implements net.Conn.
func (c *joinedWrites) Write(p []byte) (int, error) {
	if len(c.held) > 0 {
		_, err := c.Conn.Write(append(c.held, p...))
		c.held = c.held[:0]
		if err != nil {
			return 0, err
		}
		return len(p), nil
	}
	if len(p) == muxHeader && p[muxTypeAt] == muxData {
		if length := binary.BigEndian.Uint32(p[muxLengthAt:]); length > 0 && length <= keepBuffer {
			c.held = append(slices.Grow(c.held, muxHeader+int(length)), p...)
			return len(p), nil
		}
	}
	return c.Conn.Write(p)
}
