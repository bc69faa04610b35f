package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// maxPiece is the maximum number of bytes in a frame. A stream can only carry other
// frames after it.
const maxPiece = 32 << 10

// Types of frames.
const (
	frameData byte = iota
	frameClose
	frameReset
	frameRefusal // its text is the message of connect.Refuse
)

// relay carries the bytes between a connection and a stream, until one of them or ctx ends. Each side waits while the other
// one does not read. It then closes both, except that it leaves the connection open if it returns connect.ErrRelayLost.
func relay(ctx context.Context, conn net.Conn, s Stream) error {
	stop := context.AfterFunc(ctx, func() {
		connect.Reset(conn)
		_ = s.Close()
	})
	defer stop()
	var work sync.WaitGroup
	var ended atomic.Bool // by this node
	work.Go(func() {
		last := send(s, conn)
		ended.Store(true)
		// A server that stops must look lost, and not as if the external system had hung up. Otherwise the stream stays open,
		// because closing it would leave the other node only a limited time to read the rest.
		if ctx.Err() != nil || s.Send([]byte{last}) != nil {
			_ = s.Close()
		}
	})
	defer work.Wait()

	last, err := receive(conn, s)
	lost := err != nil && !ended.Load() && ctx.Err() == nil
	_ = s.Close()
	switch {
	case lost:
		_ = conn.SetReadDeadline(time.Unix(1, 0)) // ends send
		return fmt.Errorf("%w: %w", connect.ErrRelayLost, err)
	case last == frameClose:
		_ = conn.Close()
	default:
		connect.Reset(conn)
	}
	return nil
}

// send sends the bytes of a connection to a stream, and returns how the connection has ended.
func send(s Stream, from net.Conn) (last byte) {
	frame := make([]byte, 1+maxPiece)
	frame[0] = frameData
	reported := new(reports) // only the session on a server makes reports
	if p, ok := from.(*pipe); ok {
		reported = p.reported
	}
	for {
		n, err := from.Read(frame[1:])
		if message := reported.refusal.Swap(nil); message != nil { // it must arrive before the error for the driver
			_ = s.Send(append([]byte{frameRefusal}, *message...))
		}
		if n > 0 {
			_ = s.Send(frame[:1+n]) // only receive can tell whether the other node was lost or has ended the session
		}
		switch {
		case err == nil:
		case reported.reset.Load(), !errors.Is(err, io.EOF):
			return frameReset
		default:
			return frameClose
		}
	}
}

// receive writes the bytes of a stream to a connection, and returns how the other node has ended the session.
func receive(to net.Conn, s Stream) (last byte, err error) {
	for {
		frame, err := s.Recv()
		if err != nil || len(frame) == 0 {
			return frameReset, err
		}
		switch frame[0] {
		case frameData:
			_, _ = to.Write(frame[1:]) // if it is closed, send still forwards its last bytes, and then ends the session
		case frameRefusal:
			connect.Refuse(to, string(frame[1:]))
		default:
			return frame[0], nil
		}
	}
}

// reports holds what a session and its relay tell each other besides the bytes.
type reports struct {
	lost    atomic.Bool            // the guest's last bytes may not have arrived
	reset   atomic.Bool            // the guest's end was closed because of an error
	refusal atomic.Pointer[string] // not sent yet
}

// pipe is the other end of a guest's connection on a server.
type pipe struct {
	net.Conn
	reported *reports
}

// newPipe returns the connection for a session, and its other end.
func newPipe() (guest *guestPipe, far *pipe) {
	a, b := net.Pipe()
	reported := new(reports)
	return &guestPipe{a, reported}, &pipe{b, reported}
}

// guestPipe is the connection that a session serves.
type guestPipe struct {
	net.Conn
	reported *reports
}

// Read implements net.Conn.
func (p *guestPipe) Read(b []byte) (int, error) {
	n, err := p.Conn.Read(b)
	if errors.Is(err, io.EOF) && p.reported.lost.Load() {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// Reset lets the guest see a lost connection. connect.Reset calls it.
func (p *guestPipe) Reset() { p.reported.reset.Store(true) }

// Refuse fails the guest's attempt. connect.Refuse calls it.
func (p *guestPipe) Refuse(message string) { p.reported.refusal.CompareAndSwap(nil, &message) }
