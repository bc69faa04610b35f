package sandbox

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/durable/session"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// streams contains the open streams of an attempt. Each one is a socket from the
// parent, which does not block.
type streams struct {
	sessions map[uint32]*session.Session // by the numbers of the guest
	files    [abi.MaxStreams]int         // descriptor of each stream; 0 without one, as after a wait
	open     int
	buf      []byte // for received bytes, until the guest has read them
}

// maxReceive is the maximum number of bytes that RECEIVE returns.
const maxReceive = 256 << 10

// free returns a number for a new stream, or 0 if all are used.
func (s *streams) free() uint32 {
	for i := range uint32(abi.MaxStreams) {
		if s.sessions[i+1] == nil {
			return i + 1
		}
	}
	return 0
}

func (s *streams) add(n uint32, file int) {
	s.files[n-1] = file
	s.open++
}

func (s *streams) close(n uint32) {
	if s.files[n-1] != 0 {
		_ = unix.Close(s.files[n-1])
		s.files[n-1] = 0
		s.open--
	}
}

// closeAll closes the streams that an attempt has left open.
func (s *streams) closeAll() {
	for n := uint32(1); s.open > 0; n++ {
		s.close(n)
	}
	clear(s.sessions)
}

// connect opens a stream.
func (r *runner) connect(arg []byte) uint64 {
	if r.reactor && !r.image.begun { // the image would contain its number
		return r.refuse(abi.CodeMoment, errNoTask)
	}
	n := r.streams.free()
	if n == 0 {
		return r.refuse(abi.CodeRefused, fmt.Sprintf("an attempt can have at most %d open streams: close some of them", abi.MaxStreams))
	}
	code := r.askFor(&frame.HostCall{Op: abi.OpConnect, Stream: n, Data: arg})
	if int64(code) >= 0 {
		if r.streams.sessions == nil {
			r.streams.sessions = map[uint32]*session.Session{}
		}
		r.streams.sessions[n] = session.New(&streamConn{r: r, n: n}, arg)
	}
	return code
}

// receiveStream stores the descriptor of a new stream, which the parent has passed
// before its reply.
func (r *runner) receiveStream(n uint32) error {
	file, err := receiveFile()
	if err == nil {
		r.streams.add(n, file)
	}
	return err
}

// stream performs an operation on an open stream, whose number is at the start of
// the argument.
func (r *runner) stream(op int32, arg []byte) uint64 {
	if len(arg) < 4 {
		return r.refuse(abi.CodeArgument, "the number of the stream is missing")
	}
	n := binary.LittleEndian.Uint32(arg)
	if r.streams.sessions[n] == nil {
		return r.refuse(abi.CodeArgument, errNotOpen(n))
	}
	var code uint64
	switch op {
	case abi.OpClose:
		r.streams.close(n)
		delete(r.streams.sessions, n)
	case abi.OpReceive:
		code = r.receive(n, arg[4:])
	default:
		code = r.send(n, arg[4:], op == abi.OpSend)
	}
	if r.host.refusal == nil && r.page.Refused(r.attempt.Seq) {
		return r.ask(frame.OpStreamRefusal, nil) // as the answer to this call, the refusal is part of the replay log
	}
	return code
}

func errNotOpen(n uint32) string { return fmt.Sprintf("stream %d is not open", n) }

// errLost refuses an operation on a stream whose other side has closed it.
const errLost = "the connection was lost, or the other side has closed it"

const errNothing = "no bytes have arrived in this time"

// send sends bytes. Without wait, it sends those that the socket accepts now, and
// returns their number.
func (r *runner) send(stream uint32, b []byte, wait bool) uint64 {
	s, markers := r.streams.sessions[stream], &r.continuation.markers
	if !s.Conn.IsOpen() && s.Lost && (s.Postgres != nil || s.MySQL != nil) {
		r.logLine([]byte("[windrow: a database session could not be restored after the last wait or commit: connect again]"))
	}
	if !s.Conn.IsOpen() && s.Reopen(b) != nil {
		return r.refuse(abi.CodeReset, errLost)
	}
	file, sent := r.streams.files[stream-1], 0
	if markers.Hold(s, b) {
		markers.held, sent = s, len(b)
	}
	for sent < len(b) {
		n, err := unix.Write(file, b[sent:])
		switch {
		case err == nil:
			s.Sent(b[sent : sent+n])
			sent += n
		case errors.Is(err, unix.EINTR):
		case !errors.Is(err, unix.EAGAIN):
			return r.refuse(abi.CodeReset, errLost)
		case !wait:
			b = b[:sent]
		default:
			r.await([]unix.PollFd{{Fd: int32(file), Events: unix.POLLOUT}}, -1)
		}
	}
	if wait {
		return 0
	}
	return r.answer(binary.LittleEndian.AppendUint32(nil, uint32(sent)))
}

// receive returns the next bytes of a stream. The argument contains their maximum
// number, and the milliseconds to wait.
func (r *runner) receive(n uint32, arg []byte) uint64 {
	if len(arg) != 8 {
		return r.refuse(abi.CodeArgument, "RECEIVE accepts a stream, a limit and the milliseconds to wait")
	}
	limit := min(binary.LittleEndian.Uint32(arg), maxReceive)
	wait := int32(binary.LittleEndian.Uint32(arg[4:]))
	if limit == 0 {
		return r.refuse(abi.CodeArgument, "the limit of RECEIVE is 0")
	}
	s, file := r.streams.sessions[n], r.streams.files[n-1]
	switch unread := s.Unread[:min(len(s.Unread), int(limit))]; {
	case len(unread) > 0:
		s.Unread = s.Unread[len(unread):]
		return r.answer(unread)
	case file == 0 && s.IsIdle():
		r.await(nil, wait)
		return r.refuse(abi.CodeAgain, errNothing)
	case file == 0:
		return r.refuse(abi.CodeReset, errLost)
	}
	if len(r.streams.buf) < int(limit) {
		r.streams.buf = make([]byte, limit)
	}
	for {
		got, err := unix.Read(file, r.streams.buf[:limit])
		if !errors.Is(err, unix.EINTR) && !errors.Is(err, unix.EAGAIN) {
			s.Received(r.streams.buf[:max(got, 0)])
		}
		switch {
		case err == nil && got == 0 && !r.page.IsReset(n):
			return r.answer(nil)
		case err == nil && got > 0:
			return r.answer(r.streams.buf[:got])
		case errors.Is(err, unix.EINTR):
		case !errors.Is(err, unix.EAGAIN):
			return r.refuse(abi.CodeReset, errLost)
		case wait == 0 || r.await([]unix.PollFd{{Fd: int32(file), Events: unix.POLLIN}}, wait) == 0:
			return r.refuse(abi.CodeAgain, errNothing)
		}
	}
}

// poll waits for streams. The argument contains the milliseconds to wait, and the
// numbers of the streams.
func (r *runner) pollStreams(arg []byte) uint64 {
	if len(arg) < 4 || len(arg)%4 != 0 || len(arg) > 8+2*4*abi.MaxStreams {
		return r.refuse(abi.CodeArgument, "POLL accepts the milliseconds to wait, and the numbers of streams")
	}
	wait := int32(binary.LittleEndian.Uint32(arg))
	list, ready := make([]unix.PollFd, 0, len(arg)/4), make([]byte, len(arg)/4-1)
	cancelAt := -1
	for arg = arg[4:]; len(arg) > 0; arg = arg[4:] {
		n, events := binary.LittleEndian.Uint32(arg), int16(unix.POLLIN)
		if n == abi.PollCancelled {
			cancelAt = len(list)
			list = append(list, unix.PollFd{Fd: -1})
			continue
		}
		if n&abi.PollSend != 0 {
			n, events = n&^abi.PollSend, unix.POLLOUT
		}
		s := r.streams.sessions[n]
		if s == nil {
			return r.refuse(abi.CodeArgument, errNotOpen(n))
		}
		file := r.streams.files[n-1]
		if events == unix.POLLIN && len(s.Unread) > 0 || file == 0 && (events == unix.POLLOUT || !s.IsIdle()) {
			ready[len(list)], wait = 1, 0
		}
		list = append(list, unix.PollFd{Fd: int32(cmp.Or(file, -1)), Events: events})
	}
	if cancelAt < 0 {
		r.await(list, wait)
	} else if r.awaitOrCancel(list, wait) {
		ready[cancelAt] = 1
	}
	for i := range list {
		if list[i].Revents != 0 {
			ready[i] = 1
		}
	}
	return r.answer(ready)
}

// await suspends the guest until a stream is ready, and returns the number of those
// that are. It waits for at most the given milliseconds, or without a limit if they
// are negative, and until the deadline. It reports this to the parent, which lets
// another attempt compute in the meantime.
func (r *runner) await(list []unix.PollFd, milliseconds int32) int {
	began := time.Now()
	r.page.SetWaiting(true)
	defer r.page.SetWaiting(false)
	left := func() time.Duration {
		if milliseconds < 0 {
			return r.stop.left()
		}
		return min(r.stop.left(), max(0, time.Duration(milliseconds)*time.Millisecond-time.Since(began)))
	}
	n := pollBriefly(list, left())
	for again := n == 0; again; {
		var err error
		// Rounded up, so that the limit has passed afterwards.
		n, err = unix.Poll(list, int(min((left()+time.Millisecond-1)/time.Millisecond, 1<<30)))
		again = errors.Is(err, unix.EINTR)
	}
	r.stop.check()
	return max(n, 0)
}

// streamConn implements session.Conn.
type streamConn struct {
	r   *runner
	n   uint32
	buf []byte
}

func (c *streamConn) file() int { return c.r.streams.files[c.n-1] }

// IsOpen implements session.Conn.
func (c *streamConn) IsOpen() bool { return c.file() != 0 }

// Close implements session.Conn.
func (c *streamConn) Close() { c.r.streams.close(c.n) }

// Open implements session.Conn.
func (c *streamConn) Open(request []byte) error {
	c.Close()
	_, err := c.r.askQuietly(&frame.HostCall{Op: abi.OpConnect, Stream: c.n, Data: request})
	return err
}

// Transfer implements session.Conn.
func (c *streamConn) Transfer(out []byte) (unsent, in []byte, err error) {
	if c.buf == nil {
		c.buf = make([]byte, 16<<10)
	}
	waits := func(err error) bool { return errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) }
	for c.IsOpen() {
		events := int16(unix.POLLIN)
		if len(out) > 0 {
			if n, err := unix.Write(c.file(), out); err == nil {
				return out[n:], nil, nil
			} else if !waits(err) {
				break
			}
			events |= unix.POLLOUT
		}
		c.r.await([]unix.PollFd{{Fd: int32(c.file()), Events: events}}, -1)
		if n, err := unix.Read(c.file(), c.buf); n > 0 {
			return out, c.buf[:n], nil
		} else if !waits(err) {
			break
		}
	}
	return nil, nil, session.ErrLost
}
