// Package relay carries the commands of a guest to a system that has accepted the host's
// credentials, and its answers back.
package relay

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
)

const bufferBytes = 16 << 10

var (
	// ErrUnanswered reports that the guest left while the system worked for it.
	ErrUnanswered = errors.New("the task did not wait for the answer")
	// ErrUnfinished reports that the guest left in the middle of a command.
	ErrUnfinished = errors.New("the task did not finish its command")
)

// Fault returns an error of Run if the guest must see a lost connection, and nil if one side
// has ended the connection.
func Fault(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, ErrUnanswered) || errors.Is(err, ErrUnfinished) {
		return nil
	}
	return err
}

// Relay carries bytes between a guest and a system.
type Relay struct {
	// In contains what the guest sends. Before it waits for more, it sends what was
	// written to Out.
	In *bufio.Reader
	// Out contains what the system receives.
	Out *bufio.Writer

	guest   net.Conn
	waiting atomic.Bool // for an answer of the system
}

// New returns a relay for a guest that has no system yet.
func New(guest net.Conn) *Relay {
	r := &Relay{guest: guest, Out: bufio.NewWriterSize(io.Discard, bufferBytes)}
	r.In = bufio.NewReaderSize(source{r}, bufferBytes)
	return r
}

type source struct{ *Relay }

// Read implements io.Reader.
func (s source) Read(p []byte) (int, error) {
	if err := s.Out.Flush(); err != nil {
		return 0, err
	}
	return s.guest.Read(p)
}

// Next waits for a command of the guest. It returns false if the guest has left, and an
// error if the system is lost.
func (r *Relay) Next() (bool, error) {
	if _, err := r.In.Peek(1); err == nil {
		return true, nil
	}
	return false, r.Out.Flush()
}

// Expect notes that the system will answer the command that is sent next.
func (r *Relay) Expect() { r.waiting.Store(true) }

// Copy sends n bytes of the guest to the system.
//
// It must not use io.Copy, which reads straight into the buffer of Out. Such a read can flush
// that buffer, and the system would then receive old bytes instead of the new ones.
func (r *Relay) Copy(n int64) error {
	for n > 0 {
		if _, err := r.In.Peek(1); err != nil {
			return unfinished(err)
		}
		part, _ := r.In.Peek(int(min(n, int64(r.In.Buffered())))) // cannot fail for buffered bytes
		if _, err := r.Out.Write(part); err != nil {
			return err
		}
		_, _ = r.In.Discard(len(part))
		n -= int64(len(part))
	}
	return nil
}

// Skip ignores n bytes of the guest.
func (r *Relay) Skip(n int64) error {
	_, err := io.CopyN(io.Discard, r.In, n)
	return unfinished(err)
}

func unfinished(err error) error {
	if errors.Is(err, io.EOF) {
		return ErrUnfinished
	}
	return err
}

// Run carries bytes until one side or ctx ends, and then closes the guest. Send reads
// commands from In and writes them to Out. It returns nil when the guest leaves between
// two commands. If Run returns nil too, the connection to the system can be reset and used
// again: it is intact, but can still have answers that nobody has read.
func (r *Relay) Run(ctx context.Context, system net.Conn, send func() error) error {
	r.Out.Reset(system)
	release := Limit(ctx, system)
	defer release()
	ignore := context.AfterFunc(ctx, func() { _ = r.guest.Close() })
	defer ignore()
	received := make(chan error, 1)
	go func() { received <- r.receive(system) }()

	err := send()
	if err == nil {
		// Half a command would swallow the beginning of the next.
		err = r.Out.Flush()
	}
	interrupt(system)
	_ = r.guest.Close()
	lost := <-received
	switch {
	case lost != nil:
		return lost
	case err != nil:
		return err
	case r.waiting.Load():
		return ErrUnanswered
	}
	return nil
}

// receive carries answers to the guest. It returns nil if it was interrupted or the guest
// has left, and an error if the system ended the connection.
func (r *Relay) receive(system net.Conn) error {
	buf := make([]byte, bufferBytes)
	for {
		n, err := system.Read(buf)
		if n > 0 {
			r.waiting.Store(false)
			if _, err := r.guest.Write(buf[:n]); err != nil {
				return nil //nolint:nilerr // the guest has left, and the system is fine
			}
		}
		var timeout net.Error
		switch {
		case errors.As(err, &timeout) && timeout.Timeout():
			return nil
		case errors.Is(err, io.EOF):
			_ = r.guest.Close()
			return err
		case err != nil:
			connect.Reset(r.guest)
			return err
		}
	}
}

// skipBytes limits the answers that nobody has read. Login costs less than to read more.
const skipBytes = 1 << 20

// Limit ends all calls that wait for a connection when ctx ends. The connection stays
// intact if no call was writing. The caller must call release, after which the connection
// has no limit.
func Limit(ctx context.Context, c net.Conn) (release func()) {
	interrupted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		defer close(interrupted)
		interrupt(c)
	})
	return func() {
		if !stop() {
			<-interrupted
		}
		_ = c.SetDeadline(time.Time{})
	}
}

func interrupt(c net.Conn) { _ = c.SetDeadline(time.Unix(1, 0)) }

var errLongAnswer = errors.New("the task left too long an answer")

// beforeBytes is the number of bytes before a marker that SkipTo returns, if there are so
// many.
const beforeBytes = 256

// SkipTo reads the answers that a task has left, up to a marker that the host has just
// asked for. It returns the last bytes before the marker, and all after it that it has read.
func SkipTo(marker []byte, r io.Reader) (before, after []byte, err error) {
	buf := make([]byte, 0, bufferBytes)
	for read := 0; read < skipBytes; {
		n, err := r.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		if at := bytes.Index(buf, marker); at >= 0 {
			return buf[:at], buf[at+len(marker):], nil
		}
		if err != nil {
			return nil, nil, err
		}
		read += n
		// The marker can be in two parts.
		kept := copy(buf, buf[max(0, len(buf)-beforeBytes-len(marker)):])
		buf = buf[:kept]
	}
	return nil, nil, errLongAnswer
}

// Refuse reports a command that the host does not pass on. See connect.Refuse.
func (r *Relay) Refuse(message string) { connect.Refuse(r.guest, message) }
