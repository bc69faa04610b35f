// Package stream makes a net.Conn from the operations of the host for streams.
package stream

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/sdk/abi"
)

// Host performs operations of the guest ABI.
type Host struct {
	Call func(op int32, arg []byte) (answer []byte, err error)
	// IsAgain reports whether an error has the code abi.CodeAgain.
	IsAgain func(error) bool
}

// Addr is the address of an external system, as the task has written it.
type Addr string

// Network implements net.Addr.
func (Addr) Network() string { return "tcp" }

// String implements net.Addr.
func (a Addr) String() string { return string(a) }

// conn is a stream of the host.
type conn struct {
	host   *Host
	number uint32
	addr   Addr
	secure bool // the host protects it
	waits  *Waits

	mu                    sync.Mutex
	closed                bool
	readLimit, writeLimit time.Time // deadlines
}

// Dial opens a stream to the system of a connection. All connections of an attempt have
// the same waits.
func Dial(host *Host, address string, waits *Waits) (net.Conn, error) {
	to := struct {
		Host string `json:"host"`
		Port int    `json:"port,omitempty"`
	}{Host: address}
	if name, port, err := net.SplitHostPort(address); err == nil {
		to.Host = name
		if to.Port, err = strconv.Atoi(port); err != nil {
			return nil, fmt.Errorf("port %q is not a number", port)
		}
	}
	ask, err := json.Marshal(to)
	if err != nil {
		return nil, err
	}
	answer, err := host.Call(abi.OpConnect, ask)
	if err != nil {
		return nil, err
	}
	if len(answer) != 8 {
		return nil, fmt.Errorf("the host returned %d bytes", len(answer))
	}
	secure := binary.LittleEndian.Uint32(answer[4:])&abi.StreamSecure != 0
	return &conn{host: host, number: binary.LittleEndian.Uint32(answer), addr: Addr(address), secure: secure, waits: waits}, nil
}

// StartTLS lets the host encrypt a new stream, unless it protects the stream already.
func StartTLS(stream net.Conn) error {
	if c, ok := stream.(*conn); ok && c.secure {
		return nil
	}
	if _, err := io.WriteString(stream, abi.TLSRequest+abi.TLSVerify+" \n"); err != nil {
		return err
	}
	var line []byte
	for next := []byte{0}; next[0] != '\n'; line = append(line, next...) { // what follows the line is the server's
		if _, err := io.ReadFull(stream, next); err != nil {
			return err
		}
		if len(line) < len(abi.TLSAnswer) && next[0] != abi.TLSAnswer[len(line)] {
			return errors.New("the connection is not encrypted: set tls to verify in its extra settings")
		}
	}
	if answer := string(line[len(abi.TLSAnswer) : len(line)-1]); answer != abi.TLSDone {
		return errors.New("TLS: " + answer)
	}
	return nil
}

// maxPiece is the maximum number of bytes of one operation.
const maxPiece = 256 << 10

// state returns the deadline for an operation, or an error if the operation is not
// possible any more.
func (c *conn) state(limit *time.Time) (time.Time, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
		return *limit, net.ErrClosed
	case !limit.IsZero() && !time.Now().Before(*limit):
		return *limit, os.ErrDeadlineExceeded
	}
	return *limit, nil
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	ask := binary.LittleEndian.AppendUint32(make([]byte, 0, 12), c.number)
	ask = binary.LittleEndian.AppendUint32(ask, uint32(min(len(p), maxPiece)))
	wait := c.waits.begin(c.number)
	defer wait.end()
	for {
		limit, err := c.state(&c.readLimit)
		if err != nil {
			return 0, c.fail("read", err)
		}
		pause := wait.yield(limit)
		if pause > 0 && !wait.alone() {
			wait.poll(c.host, pause)
			pause = 0
		}
		if _, err = c.state(&c.readLimit); err != nil { // another goroutine has run
			return 0, c.fail("read", err)
		}
		b, err := c.host.Call(abi.OpReceive, binary.LittleEndian.AppendUint32(ask, pause))
		switch {
		case c.host.IsAgain(err):
			continue
		case err != nil:
			return 0, c.fail("read", err)
		case len(b) == 0:
			return 0, io.EOF
		}
		return copy(p, b), nil
	}
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (sent int, err error) {
	wait := c.waits.begin(c.number | abi.PollSend)
	defer wait.end()
	for sent < len(p) {
		limit, err := c.state(&c.writeLimit)
		if err != nil {
			return sent, c.fail("write", err)
		}
		piece := p[sent:min(len(p), sent+maxPiece)]
		answer, err := c.host.Call(abi.OpTrySend, append(binary.LittleEndian.AppendUint32(make([]byte, 0, 4+len(piece)), c.number), piece...))
		if err != nil || len(answer) != 4 {
			return sent, c.fail("write", err)
		}
		n := int(binary.LittleEndian.Uint32(answer))
		sent += n
		if n == len(piece) {
			continue
		}
		if pause := wait.yield(limit); pause > 0 {
			wait.poll(c.host, pause)
		}
	}
	return sent, nil
}

func (c *conn) fail(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: c.addr, Err: err}
}

// Close implements net.Conn.
func (c *conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return c.fail("close", net.ErrClosed)
	}
	c.closed = true
	_, err := c.host.Call(abi.OpClose, binary.LittleEndian.AppendUint32(nil, c.number))
	return err
}

// LocalAddr implements net.Conn.
func (c *conn) LocalAddr() net.Addr { return Addr("task") }

// RemoteAddr implements net.Conn.
func (c *conn) RemoteAddr() net.Addr { return c.addr }

// SetDeadline implements net.Conn.
func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

// SetReadDeadline implements net.Conn. It also ends a Read that waits.
func (c *conn) SetReadDeadline(t time.Time) error { return c.setLimit(&c.readLimit, t) }

// SetWriteDeadline implements net.Conn. It also ends a Write that waits.
func (c *conn) SetWriteDeadline(t time.Time) error { return c.setLimit(&c.writeLimit, t) }

func (c *conn) setLimit(limit *time.Time, t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return c.fail("set", net.ErrClosed)
	}
	*limit = t
	return nil
}
