package host

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// StreamRequest is the request of an attempt for a stream. The attempt waits until
// Accept or Refuse is called.
type StreamRequest interface {
	// Data returns the argument of CONNECT.
	Data() []byte
	// Refuse refuses the request with an error code of the guest ABI and a message.
	Refuse(code int64, message string)
	// Accept opens the stream and returns the host's end, which the caller must close.
	// The guest's end is closed as soon as the attempt has ended, perhaps already
	// before Accept returns. Bytes that the guest has sent can still be read after
	// that. Flags is 0 or abi.StreamSecure.
	Accept(flags uint32) net.Conn
}

// streamRequest implements StreamRequest.
type streamRequest struct {
	h    *Host
	c    *child
	call *frame.HostCall
}

func (r *streamRequest) Data() []byte {
	request, _ := r.split()
	return request
}

// split returns the argument of CONNECT, and the first bytes for the stream that can
// follow it after a zero byte.
func (r *streamRequest) split() (request, first []byte) {
	request, first, _ = bytes.Cut(r.call.Data, []byte{0})
	return request, first
}

func (r *streamRequest) Refuse(code int64, message string) {
	r.h.post(replyEvent{c: r.c, r: &frame.HostCallReply{Seq: r.call.Seq, Code: min(code, -1), Data: []byte(message)}})
}

func (r *streamRequest) Accept(flags uint32) net.Conn {
	s, theirs, err := newStream(r.call.Stream)
	if err != nil {
		r.h.log.Error("failed to open a stream for a task", "err", err)
		r.Refuse(abi.CodeUnreachable, "the node cannot open a stream: see its log")
		ended, guest := net.Pipe()
		_ = guest.Close()
		return ended
	}
	s.seq = r.call.Seq
	answer := binary.LittleEndian.AppendUint32(nil, r.call.Stream)
	answer = binary.LittleEndian.AppendUint32(answer, flags)
	reply := &frame.HostCallReply{Seq: r.call.Seq, Data: answer}
	s.open = sync.OnceFunc(func() {
		if !r.h.post(replyEvent{c: r.c, r: reply, stream: s, theirs: theirs}) {
			_ = theirs.Close()
		}
	})
	_, s.first = r.split()
	if len(s.first) == 0 {
		s.open()
	} else {
		time.AfterFunc(openWithin, s.open)
	}
	return s
}

const (
	// openWithin is the longest time that a stream waits for the answer to its first
	// bytes before the guest receives it.
	openWithin = 5 * time.Millisecond
	// fits is the number of bytes that a stream accepts while nobody reads them.
	fits = 32 << 10
)

// stream is the host's end of a stream. The guest's end is in the sandbox.
type stream struct {
	*net.UnixConn
	number uint32
	seq    uint64 // of its attempt
	// first contains bytes that the guest has sent with its CONNECT. It then receives the
	// stream together with the answer to them, so that it waits only once.
	first []byte
	open  func() // passes the other end to the guest, if that has not happened

	mu      sync.Mutex
	reset   bool
	refusal string
	child   *child // while the guest has the other end
}

// newStream creates both ends of a stream.
func newStream(number uint32) (s *stream, theirs *os.File, err error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("create a stream: %w", err)
	}
	unix.CloseOnExec(pair[0])
	unix.CloseOnExec(pair[1])
	ours, theirs := os.NewFile(uintptr(pair[0]), "stream"), os.NewFile(uintptr(pair[1]), "stream")
	defer ours.Close()                    // FileConn copies the descriptor
	err = unix.SetNonblock(pair[1], true) // after NewFile, whose file would else become blocking again
	conn, ferr := net.FileConn(ours)
	unixConn, ok := conn.(*net.UnixConn)
	if err = errors.Join(err, ferr); err != nil || !ok {
		_ = theirs.Close()
		return nil, nil, fmt.Errorf("create a stream: %w", err)
	}
	return &stream{UnixConn: unixConn, number: number, open: func() {}}, theirs, nil
}

// Read implements net.Conn.
func (s *stream) Read(p []byte) (int, error) {
	if len(s.first) > 0 {
		n := copy(p, s.first)
		s.first = s.first[n:]
		return n, nil
	}
	s.open()
	return s.UnixConn.Read(p)
}

// Write implements net.Conn.
func (s *stream) Write(p []byte) (int, error) {
	if len(p) > fits {
		s.open()
	}
	defer s.open()
	return s.UnixConn.Write(p)
}

// Close implements net.Conn.
func (s *stream) Close() error {
	defer s.open()
	return s.UnixConn.Close()
}

// Reset lets the guest see a lost connection once the stream is closed.
func (s *stream) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reset = true
	s.publish()
}

// Refuse makes the attempt fail with a message, even if the guest handles the stream's error.
func (s *stream) Refuse(message string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refusal = cmp.Or(s.refusal, message)
	s.publish()
}

// publish shows the stream's state on the status page. The caller holds s.mu.
func (s *stream) publish() {
	if s.child == nil {
		return
	}
	s.child.page.SetReset(s.number, s.reset)
	if s.refusal != "" {
		s.child.streamRefusal.Store(new(s.refusal))
		s.child.page.Refuse(s.seq)
	}
}

// begin connects the stream to the status page of its sandbox.
func (s *stream) begin(c *child) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.child = c
	s.publish()
}

// end stops the traffic with the sandbox. Bytes that have arrived can still be read.
func (s *stream) end() {
	s.mu.Lock()
	s.child = nil
	s.mu.Unlock()
	raw, err := s.SyscallConn()
	if err == nil {
		_ = raw.Control(func(fd uintptr) { _ = unix.Shutdown(int(fd), unix.SHUT_RDWR) }) // fails if it is closed
	}
}

// openStream passes a stream to the sandbox, before the reply to its CONNECT. A stream
// with the same number has been closed by the guest.
func (c *child) openStream(s *stream, theirs *os.File) error {
	if old := c.streams[s.number-1]; old != nil {
		old.end()
	}
	c.streams[s.number-1] = s
	s.begin(c)
	return c.pass(theirs)
}

// endStreams ends the streams of an attempt that has ended.
func (c *child) endStreams() {
	for i, s := range c.streams {
		if s != nil {
			s.end()
			c.streams[i] = nil
		}
	}
}
