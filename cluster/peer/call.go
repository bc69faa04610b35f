package peer

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"
)

// callKind is the kind of the stream that carries calls. Requests and responses
// have numbers, so many calls can share the stream.
const callKind = "call"

// Error is an error that a called node returned. Code is for the calling
// program, Message for its log.
type Error struct{ Code, Message string }

func (e *Error) Error() string {
	if e.Code == "" {
		return e.Message
	}
	return e.Code + ": " + e.Message
}

// CodeUnknownMethod is returned for a method without a handler. The called node
// is older or still starting.
const CodeUnknownMethod = "unknown_method"

// ErrLost reports that the connection broke after the request was sent. The
// request may have been executed.
var ErrLost = errors.New("connection lost before the response")

// MaxRequest is the limit for the body of a call in bytes.
const MaxRequest = MaxFrame - 256

// Call calls a method on the node at addr. An error that wraps ErrUnreachable
// means that nothing was sent. After ErrLost or an error of ctx, the outcome is
// unknown. An *Error is the node's response.
func (n *Net) Call(ctx context.Context, addr, method string, request []byte) ([]byte, error) {
	if len(method) > maxKind || len(request) > MaxRequest {
		return nil, &Error{Code: "too_large", Message: fmt.Sprintf("request %s of %d bytes", method, len(request))}
	}
	c, err := n.caller(ctx, addr)
	if err != nil {
		return nil, err
	}
	if err := n.ask(method, c.role); err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUnreachable, addr, err)
	}
	return c.call(ctx, method, request)
}

// Reach opens the connection for a Call to addr if there is none. It lets
// callers limit the time for connecting separately from the time for the
// response.
func (n *Net) Reach(ctx context.Context, addr string) error {
	_, err := n.caller(ctx, addr)
	return err
}

func (n *Net) caller(ctx context.Context, addr string) (*caller, error) {
	l, err := n.connTo(route{addr, peerStream})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	c, err := l.calling(ctx)
	if err != nil && !errors.Is(err, ErrUnreachable) {
		err = fmt.Errorf("%w: %s: %w", ErrUnreachable, addr, err)
	}
	return c, err
}

// calling returns the connection's call stream and opens it if necessary.
func (l *peerConn) calling(ctx context.Context) (*caller, error) {
	l.mu.Lock()
	c, outdated := l.caller, l.outdated()
	l.mu.Unlock()
	if c != nil && !outdated && !c.broken() {
		return c, nil
	}
	session, err := l.open(ctx)
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.caller != nil && l.caller != c && !l.caller.broken() {
		return l.caller, nil
	}
	role := l.who.role
	s, err := openStream(session, l.addr, callKind)
	if err != nil {
		return nil, err
	}
	c = &caller{stream: s, role: role, waiting: map[uint64]chan reply{}, ended: make(chan struct{})}
	l.caller = c
	l.n.work.Go(c.receive)
	return c, nil
}

// caller is the calling end of a call stream.
type caller struct {
	stream *framed
	role   Role // of the called node
	ended  chan struct{}

	mu      sync.Mutex
	next    uint64
	waiting map[uint64]chan reply
	err     error // why the stream ended
}

type reply struct {
	body []byte
	err  error
}

func (c *caller) broken() bool {
	select {
	case <-c.ended:
		return true
	default:
		return false
	}
}

func (c *caller) call(ctx context.Context, method string, request []byte) ([]byte, error) {
	ch := make(chan reply, 1)
	c.mu.Lock()
	if c.err != nil {
		defer c.mu.Unlock()
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, c.err)
	}
	c.next++
	id := c.next
	c.waiting[id] = ch
	c.mu.Unlock()
	if err := c.stream.Send(appendRequest(nil, id, timeLeft(ctx), method, request)); err != nil {
		c.fail(err)
	}
	select {
	case r := <-ch:
		return r.body, r.err
	case <-ctx.Done():
		c.mu.Lock()
		delete(c.waiting, id)
		c.mu.Unlock()
		return nil, ctx.Err()
	}
}

func timeLeft(ctx context.Context) time.Duration {
	if d, ok := ctx.Deadline(); ok {
		return max(time.Until(d), time.Millisecond)
	}
	return 0
}

func (c *caller) receive() {
	for {
		frame, err := c.stream.Recv()
		if err != nil {
			c.fail(err)
			return
		}
		id, r, err := readReply(frame)
		if err != nil {
			c.fail(err)
			return
		}
		c.mu.Lock()
		ch := c.waiting[id]
		delete(c.waiting, id)
		c.mu.Unlock()
		if ch != nil {
			ch <- r
		}
	}
}

// fail ends the stream. All waiting calls return ErrLost.
func (c *caller) fail(err error) {
	_ = c.stream.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return
	}
	c.err = err
	close(c.ended)
	for id, ch := range c.waiting {
		ch <- reply{err: fmt.Errorf("%w: %w", ErrLost, err)}
		delete(c.waiting, id)
	}
}

// callsAtOnce is the limit of concurrent calls from one node. Further calls
// wait in its connection.
const callsAtOnce = 1024

// serveCalls serves the calls of a call stream.
func (n *Net) serveCalls(ctx context.Context, s Stream) {
	who := s.(*framed).who //nolint:forcetypeassert // every stream that Net serves is one
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var work sync.WaitGroup
	defer work.Wait()
	turns := make(chan struct{}, callsAtOnce)
	for {
		frame, err := s.Recv()
		if err != nil {
			cancel()
			return
		}
		q, err := readRequest(frame)
		if err != nil {
			n.log.Warn("damaged call", "node", s.Peer(), "error", err)
			cancel()
			return
		}
		turns <- struct{}{}
		work.Go(func() {
			defer func() { <-turns }()
			ctx, end := q.context(ctx)
			defer end() // handlers can wait for this to know that their reply is sent
			body, err := n.answer(ctx, q, who)
			_ = s.Send(writeReply(q.id, body, err)) // Recv reports a broken stream
		})
	}
}

// context returns the context for the handler of a request.
func (q request) context(parent context.Context) (context.Context, context.CancelFunc) {
	if q.limit > 0 {
		return context.WithTimeout(parent, q.limit)
	}
	return context.WithCancel(parent)
}

func (n *Net) answer(ctx context.Context, q request, who identity) ([]byte, error) {
	n.mu.Lock()
	handle := n.calls[q.method]
	n.mu.Unlock()
	if handle == nil {
		return nil, &Error{Code: CodeUnknownMethod, Message: q.method}
	}
	if err := n.permit(q.method, who); err != nil {
		return nil, err
	}
	body, err := handle(ctx, q.body)
	if err == nil && len(body) > MaxFrame-replyHeader {
		return nil, &Error{Code: "too_large", Message: fmt.Sprintf("response to %s of %d bytes", q.method, len(body))}
	}
	return body, err
}

// request is an encoded call: number, time limit in milliseconds (0 for none),
// method and body.
type request struct {
	id     uint64
	limit  time.Duration
	method string
	body   []byte
}

func appendRequest(dst []byte, id uint64, limit time.Duration, method string, body []byte) []byte {
	dst = binary.AppendUvarint(dst, id)
	dst = binary.AppendUvarint(dst, uint64(limit.Milliseconds()))
	dst = binary.AppendUvarint(dst, uint64(len(method)))
	dst = append(dst, method...)
	return append(dst, body...)
}

// maxLimit keeps a peer's time limit in the range of time.Duration.
const maxLimit = 24 * time.Hour

func readRequest(b []byte) (request, error) {
	id, b, ok1 := uvarint(b)
	ms, b, ok2 := uvarint(b)
	n, b, ok3 := uvarint(b)
	if !ok1 || !ok2 || !ok3 || n > uint64(len(b)) {
		return request{}, fmt.Errorf("%w: request", ErrFrame)
	}
	limit := time.Duration(min(ms, uint64(maxLimit/time.Millisecond))) * time.Millisecond
	return request{id: id, limit: limit, method: string(b[:n]), body: b[n:]}, nil
}

const (
	replyOK byte = iota
	replyError
)

// replyHeader is an upper bound for the bytes before a response's body.
const replyHeader = 16

func writeReply(id uint64, body []byte, err error) []byte {
	dst := binary.AppendUvarint(make([]byte, 0, len(body)+replyHeader), id)
	if err == nil {
		return append(append(dst, replyOK), body...)
	}
	e := &Error{Message: err.Error()}
	if own, ok := errors.AsType[*Error](err); ok {
		e = own
	}
	dst = append(dst, replyError)
	dst = binary.AppendUvarint(dst, uint64(len(e.Code)))
	dst = append(dst, e.Code...)
	return append(dst, e.Message...)
}

func readReply(b []byte) (uint64, reply, error) {
	id, b, ok := uvarint(b)
	if !ok || len(b) == 0 {
		return 0, reply{}, fmt.Errorf("%w: response", ErrFrame)
	}
	status, b := b[0], b[1:]
	switch status {
	case replyOK:
		return id, reply{body: b}, nil
	case replyError:
		n, rest, ok := uvarint(b)
		if ok && n <= uint64(len(rest)) {
			return id, reply{err: &Error{Code: string(rest[:n]), Message: string(rest[n:])}}, nil
		}
	}
	return 0, reply{}, fmt.Errorf("%w: response", ErrFrame)
}

func uvarint(b []byte) (uint64, []byte, bool) {
	v, n := binary.Uvarint(b)
	if n <= 0 {
		return 0, nil, false
	}
	return v, b[n:], true
}
