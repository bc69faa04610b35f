package wasi

import (
	"bytes"
	"errors"
	"io"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// exchange is one request with its response. It normally reads only when the guest asks, so a body of any size needs one buffer.
type exchange struct {
	host     *Host
	conn     *conn
	request  *outgoingBody
	response responseParser
	ahead    bytes.Buffer // content that precedes the rest of the response, and its error; see readAhead
	err      *httpError
	held     int

	firstByte    deadline
	betweenBytes canon.Option[uint64]
	nextByte     *deadline // set while the guest waits for more of the body
}

// connect sets conn, which is closed if that fails.
func (x *exchange) connect(host string, port uint16, secure bool, options *requestOptions) {
	h := x.host
	by := h.after(options.connect)
	var err netError
	x.conn, err = h.connect(host, port)
	switch {
	case err != "":
		x.conn = &conn{host: h, readErr: err, writeErr: err}
	case h.isReady(by):
		x.conn.close(errTimeout)
	case secure && !x.conn.secure:
		x.conn.startTLS(by)
	}
	x.conn.exchange = x
	x.firstByte = h.after(options.firstByte)
}

func (x *exchange) fail(reason *httpError) {
	if x.err == nil && x.response.state != complete {
		x.err = reason
	}
	x.conn.close(reason)
}

// closeIfDone frees the stream as early as possible, because an attempt has few.
func (x *exchange) closeIfDone() {
	if x.response.state == complete && x.request.finished {
		x.conn.closeAfterSending()
	}
}

// readUntil parses what has arrived. It returns true if the goal is reached, the response is complete, or err is set.
func (x *exchange) readUntil(w *waitSet, goal func() bool) bool {
	for c := x.conn; x.err == nil; {
		if c.handshake != nil {
			return x.timedOut(w)
		}
		var err *httpError
		c.in, err = x.response.parse(c.in)
		x.host.hold(&x.held, x.response.fieldBytes+x.ahead.Cap())
		switch {
		case err != nil:
			x.fail(err)
		case x.response.state == complete:
			x.closeIfDone()
			return true
		case goal():
			return true
		case errors.Is(c.readErr, io.EOF) && x.response.state == inBodyUntilClose:
			x.response.state = complete
		case c.readErr != nil:
			x.fail(httpErrorOf(c.readErr))
		case c.receive(w):
			x.nextByte = nil
		default:
			return x.timedOut(w)
		}
	}
	return true
}

func (x *exchange) timedOut(w *waitSet) bool {
	limit := x.firstByte
	if x.response.hasHead() {
		if x.nextByte == nil {
			x.nextByte = new(x.host.after(x.betweenBytes))
		}
		limit = *x.nextByte
	}
	if limit.ready(w) {
		x.fail(&httpError{ConnectionReadTimeout: true})
	}
	return x.err != nil
}

func (x *exchange) headReady(w *waitSet) bool {
	x.request.send(nil)
	return x.readUntil(w, x.response.hasHead)
}

func (x *exchange) contentReady(w *waitSet) bool {
	return x.readUntil(w, func() bool { return x.response.available(x.conn.in) > 0 })
}

// maxReadAhead is the size in bytes above which a body keeps its stream until the guest reads it.
const maxReadAhead = 1 << 20

// readAhead buffers what has arrived of the response, to free its stream. It returns false if that cannot succeed without the guest.
func (x *exchange) readAhead(w *waitSet) bool {
	if !x.request.finished {
		return false
	}
	for x.contentReady(w) && x.err == nil && x.response.state != complete {
		n := x.response.available(x.conn.in)
		if x.ahead.Len()+n > maxReadAhead {
			return false
		}
		x.ahead.Write(x.conn.in[:n])
		x.conn.in = x.response.consume(x.conn.in, n)
	}
	return true
}

// ready and Read make the exchange the source of the response's body.
func (x *exchange) ready(w *waitSet) bool { return x.ahead.Len() > 0 || x.contentReady(w) }

func (x *exchange) Read(p []byte) (int, error) {
	switch {
	case x.ahead.Len() > 0:
		return x.ahead.Read(p)
	case x.err != nil:
		return 0, x.err
	case x.response.state == complete:
		return 0, io.EOF
	}
	n := copy(p, x.conn.in[:x.response.available(x.conn.in)])
	x.conn.in = x.response.consume(x.conn.in, n)
	return n, nil
}

// trailersReady skips the rest of the body.
func (x *exchange) trailersReady(w *waitSet) bool {
	for x.contentReady(w) {
		if x.err != nil || x.response.state == complete {
			return true
		}
		x.conn.in = x.response.consume(x.conn.in, x.response.available(x.conn.in))
	}
	return false
}

// abandon ends an exchange whose response the guest can no longer read. A finished request is still sent.
func (x *exchange) abandon() {
	x.response, x.ahead = responseParser{state: complete}, bytes.Buffer{}
	x.host.hold(&x.held, 0)
	x.request.send(nil)
	x.closeIfDone()
}
