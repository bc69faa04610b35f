package wasi

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// conn is a stream of the guest ABI, with buffers that keep it from blocking. The node checks its address and logs in, as for any other task.
type conn struct {
	host     *Host
	number   uint32    // 0 once it is closed
	secure   bool      // it needs no TLS
	exchange *exchange // nil for a socket

	in, out           []byte
	inHeld, outHeld   int   // out keeps its array, and so its charge, until all of it is sent
	readErr, writeErr error // readErr follows the bytes in in, and is io.EOF after a normal end

	handshake *deadline // set until the node has answered startTLS
	lingers   bool      // it closes when out is empty
}

// Errors of a TLS handshake.
var (
	errCertificate = errors.New("the server's certificate cannot be verified")
	errHandshake   = errors.New("the TLS handshake has failed")
)

// connect blocks until the node has opened a stream.
func (h *Host) connect(host string, port uint16) (*conn, netError) {
	if !h.makeRoom() {
		h.explain(fmt.Appendf(nil, "an attempt can have at most %d open sockets and requests: finish or drop some before you start more", abi.MaxStreams))
		return nil, errSocketLimit
	}
	request, _ := json.Marshal(map[string]any{"host": host, "port": port}) // strings and numbers cannot fail
	answer, code := h.system.Call(abi.OpConnect, request)
	if code >= 0 {
		c := &conn{host: h, number: binary.LittleEndian.Uint32(answer), secure: answer[4]&abi.StreamSecure != 0}
		h.conns = append(h.conns, c)
		return c, ""
	}
	h.explain(answer)
	switch code {
	case abi.CodeConnectionRefused:
		return nil, errRefused
	case abi.CodeUnreachable:
		return nil, errUnreachable
	case abi.CodeTimedOut:
		return nil, errTimeout
	case abi.CodeReset:
		return nil, errReset
	}
	return nil, errDenied
}

// roomPatience is how long makeRoom waits for a response.
const roomPatience = 30 * time.Second

// makeRoom reports whether another stream can be opened. If all are in use, it waits until it has received a whole response.
// Programs start many requests at once, and those with a garbage collector leave responses unread.
func (h *Host) makeRoom() bool {
	hasRoom := func() bool { return len(h.conns) < abi.MaxStreams || slices.ContainsFunc(h.conns, (*conn).isClosed) }
	h.advance()
	if hasRoom() {
		return true
	}
	limit := h.after(canon.Some(uint64(roomPatience)))
	h.await(eventFunc(func(w *waitSet) bool {
		oneMayClose := false
		for _, c := range h.conns {
			if c.lingers || c.exchange != nil && c.exchange.readAhead(w) {
				oneMayClose = true
			}
			if hasRoom() {
				break
			}
		}
		return hasRoom() || !oneMayClose || limit.ready(w)
	}))
	return hasRoom()
}

func (c *conn) call(op int32, arg []byte) ([]byte, int64) {
	return c.host.system.Call(op, append(binary.LittleEndian.AppendUint32(nil, c.number), arg...))
}

// startTLS lets the node encrypt the stream. Written bytes wait until it has verified the server.
func (c *conn) startTLS(by deadline) {
	c.handshake = &by
	if _, code := c.call(abi.OpSend, []byte(abi.TLSRequest+abi.TLSVerify+" \n")); code < 0 {
		c.close(errReset)
	}
}

func (c *conn) continueTLS(w *waitSet) {
	for bytes.IndexByte(c.in, '\n') < 0 && c.readErr == nil {
		if !c.receive(w) {
			if c.handshake.ready(w) {
				c.close(errTimeout)
			}
			return
		}
	}
	line, rest, _ := bytes.Cut(c.in, []byte("\n"))
	word, message, _ := bytes.Cut(line[min(len(line), len(abi.TLSAnswer)):], []byte(" "))
	switch {
	case !bytes.HasPrefix(line, []byte(abi.TLSAnswer)):
		c.close(errHandshake)
	case string(word) == abi.TLSDone:
		c.in, c.handshake = rest, nil
	case string(word) == abi.TLSCertificate:
		c.host.explain(message)
		c.close(errCertificate)
	default:
		c.host.explain(message)
		c.close(errHandshake)
	}
}

// receive appends to in, or sets readErr. It returns false if nothing has arrived.
func (c *conn) receive(w *waitSet) bool {
	const noWait = 0
	arg := binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, chunkSize), noWait)
	switch b, code := c.call(abi.OpReceive, arg); {
	case code == abi.CodeAgain:
		w.watch(c.number)
		return false
	case code < 0:
		c.readErr = errReset
	case len(b) == 0:
		c.readErr = io.EOF
	default:
		c.host.hold(&c.inHeld, len(c.in)+len(b))
		c.in = append(c.in, b...)
	}
	return true
}

// write buffers bytes, and sends as many as possible.
func (c *conn) write(b []byte) {
	if c.writeErr == nil {
		c.host.hold(&c.outHeld, max(c.outHeld, len(c.out)+len(b)))
		c.out = append(c.out, b...)
		c.send()
	}
}

func (c *conn) send() {
	for len(c.out) > 0 && c.handshake == nil {
		offered := min(len(c.out), 2*chunkSize)
		answer, code := c.call(abi.OpTrySend, c.out[:offered])
		if code < 0 {
			c.out, c.writeErr = nil, errReset
			break
		}
		sent := int(binary.LittleEndian.Uint32(answer))
		c.out = c.out[sent:]
		if sent < offered {
			return
		}
	}
	if len(c.out) == 0 {
		c.out = nil // or the empty slice would keep its array
		c.host.hold(&c.outHeld, 0)
	}
}

func (c *conn) advance(w *waitSet) {
	if c.handshake != nil {
		c.continueTLS(w)
	}
	c.send()
	if c.lingers {
		c.closeAfterSending()
	}
}

func (c *conn) watchOutput(w *waitSet) {
	if len(c.out) > 0 && c.handshake == nil {
		w.watch(c.number | abi.PollSend)
	}
}

func (c *conn) closeAfterSending() {
	c.lingers = true
	if len(c.out) == 0 {
		c.close(io.EOF)
	}
}

// close discards both buffers. All further reads and writes fail with the reason.
func (c *conn) close(reason error) {
	if !c.isClosed() {
		c.call(abi.OpClose, nil)
		c.host.hold(&c.inHeld, 0)
		c.host.hold(&c.outHeld, 0)
		*c = conn{host: c.host, readErr: reason, writeErr: reason}
	}
}

func (c *conn) isClosed() bool { return c.number == 0 }

// flushPatience is how long Flush waits for a peer that accepts no bytes.
const flushPatience = 10 * time.Second

// Flush sends buffered bytes before the attempt ends, as a kernel does after its process has exited.
func (h *Host) Flush() {
	for before := h.unsent(); before > 0; before = h.unsent() {
		limit := h.after(canon.Some(uint64(flushPatience)))
		h.await(eventFunc(func(w *waitSet) bool { return h.unsent() < before || limit.ready(w) }))
		if h.unsent() == before {
			h.explain(fmt.Appendf(nil, "%d bytes that the task did not flush were not sent, because the peer does not read them", before))
			return
		}
	}
}

func (h *Host) unsent() (n int) {
	for _, c := range h.conns {
		n += len(c.out)
	}
	return n
}
