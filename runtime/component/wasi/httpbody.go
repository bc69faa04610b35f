package wasi

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// outgoingBody writes a request as HTTP/1.1. The guest can write and finish it before or after it calls handle.
//
// Libraries open a body even for a request that has none, and some servers reject an empty chunked one. So the head is held back
// until there are bytes, the body is finished, or the guest waits for the response.
type outgoingBody struct {
	canon.Resource `wit:"wasi:http/types#outgoing-body"`
	host           *Host
	length         int64 // -1 for chunks
	written        int64
	hasStream      bool
	finished       bool
	err            *httpError

	exchange     *exchange // nil before handle
	usuallyEmpty bool      // the method is GET or HEAD
	head         []byte    // until it is sent
	early        []byte    // encoded before handle
	held         int
}

func (b *outgoingBody) openStream() (*outputStream, canon.Failed) {
	if b.hasStream {
		return nil, true
	}
	b.hasStream = true
	return &outputStream{Resource: b.Child(), stream: stream{host: b.host}, sink: b}, false
}

// attach starts sending.
func (b *outgoingBody) attach(x *exchange, method string, head []byte) {
	early := b.early
	b.exchange, b.head, b.early = x, head, nil
	b.usuallyEmpty = method == "GET" || method == "HEAD"
	b.host.hold(&b.held, len(head))
	if len(early) > 0 || b.finished || b.length >= 0 {
		b.send(early)
	}
}

// discard releases the body of a message that will never be sent.
func (b *outgoingBody) discard() {
	if b.exchange == nil {
		b.early, b.err = nil, errProtocol
		b.host.hold(&b.held, 0)
	}
}

// send passes on encoded bytes, after the head. Without any, it sends only the head.
func (b *outgoingBody) send(encoded []byte) {
	if b.exchange == nil {
		b.host.hold(&b.held, len(b.early)+len(encoded))
		b.early = append(b.early, encoded...)
		return
	}
	if b.head != nil {
		encoded = slices.Concat(b.head, b.chooseFraming(len(encoded) > 0).appendTo(nil), encoded)
		b.head = nil
		b.host.hold(&b.held, 0)
	}
	if len(encoded) > 0 {
		b.exchange.conn.write(encoded)
	}
}

// chooseFraming returns the header that tells the server where the body ends, if one is missing.
func (b *outgoingBody) chooseFraming(hasChunks bool) fieldList {
	switch {
	case b.length >= 0:
		return nil
	case hasChunks, !b.finished && !b.usuallyEmpty:
		return fieldList{{Name: "transfer-encoding", Value: []byte("chunked")}}
	}
	b.length = 0
	if b.usuallyEmpty {
		return nil
	}
	return fieldList{{Name: "content-length", Value: []byte("0")}}
}

func (b *outgoingBody) ready(*waitSet) bool {
	return b.exchange == nil || len(b.exchange.conn.out) == 0
}

// smallBody is the size in bytes up to which a body can be written to a connection that has failed. Libraries give up at
// an error of the body, but only the response has the reason, such as an invalid certificate or the status 413.
const smallBody = 1 << 20

func (b *outgoingBody) failure() error {
	switch {
	case b.err != nil:
		return b.err
	case b.exchange != nil && b.exchange.conn.writeErr != nil && b.written > smallBody:
		return io.EOF
	}
	return nil
}

func (b *outgoingBody) Write(p []byte) (int, error) {
	b.written += int64(len(p))
	if b.length >= 0 && b.written > b.length {
		b.abort(b.sizeError())
		return 0, b.err
	}
	for part := range slices.Chunk(p, chunkSize) {
		if b.length < 0 {
			part = fmt.Appendf(nil, "%x\r\n%s\r\n", len(part), part)
		}
		b.send(part)
	}
	return len(p), nil
}

func (b *outgoingBody) sizeError() *httpError {
	return &httpError{HTTPRequestBodySize: new(canon.Some(uint64(b.written)))}
}

func finishBody(body canon.Own[*outgoingBody], trailers canon.Option[canon.Own[*fields]]) *httpError {
	if !trailers.IsSome {
		return body.Value.finish(nil)
	}
	defer trailers.Value.Value.Drop()
	return body.Value.finish(trailers.Value.Value.list)
}

func (b *outgoingBody) finish(trailers fieldList) *httpError {
	b.finished = true
	headSent := b.exchange != nil && b.head == nil
	switch {
	case b.err != nil:
	case b.length >= 0 && b.written != b.length:
		b.abort(b.sizeError())
	case b.length >= 0 && len(trailers) > 0:
		b.abort(&httpError{InternalError: new(canon.Some("HTTP/1.1 cannot send trailers with a content-length"))})
	case b.length < 0 && (headSent || b.written > 0 || len(trailers) > 0):
		b.send(trailers.appendTo([]byte("0\r\n")))
	default:
		b.send(nil)
	}
	if b.exchange != nil {
		b.exchange.closeIfDone()
	}
	return b.err
}

// Drop aborts the request unless it is complete. The server must not take a part of a body for the whole.
func (b *outgoingBody) Drop() {
	if b.written == b.length || b.written == 0 && b.usuallyEmpty {
		_ = b.finish(nil) // the response reports it
	} else {
		b.abort(errProtocol)
	}
}

func (b *outgoingBody) abort(reason *httpError) {
	b.finished, b.err = true, cmp.Or(b.err, reason)
	// A server that has stopped reading, or has already answered, may explain why in its response.
	if x := b.exchange; x != nil && x.conn.writeErr == nil && x.response.status < 300 {
		x.fail(b.err)
	}
}
