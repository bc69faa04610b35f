package workerstream

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// Client connects a worker to a leader on another node.
type Client struct {
	// Dial opens a stream of Kind to the present leader.
	Dial func(ctx context.Context) (Stream, error)
}

var _ workerproto.Connector = (*Client)(nil)

// Connect implements Connector.
func (c *Client) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	s, err := c.Dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("connect to the leader: %w", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	a, err := greet(s, h)
	if !stop() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		_ = s.Close()
		return nil, fmt.Errorf("register with the leader: %w", err)
	}
	r := &streamConn{stream: s, attached: a, wake: make(chan struct{}, 1), done: make(chan struct{}), waiting: map[uint64]chan workerproto.ReportReply{}}
	r.work.Go(func() { r.fail(r.receive()) })
	return r, nil
}

func greet(s Stream, h *workerproto.Hello) (workerproto.HelloReply, error) {
	if err := s.SetReadDeadline(time.Now().Add(helloWithin)); err != nil {
		return workerproto.HelloReply{}, err
	}
	if err := s.Send(encodeGreeting(kindHello, *h)); err != nil {
		return workerproto.HelloReply{}, err
	}
	frame, err := s.Recv()
	if err != nil {
		return workerproto.HelloReply{}, err
	}
	a, err := decodeAttached(frame)
	if err != nil {
		return workerproto.HelloReply{}, err
	}
	return a, s.SetReadDeadline(time.Time{})
}

// streamConn is the worker's side of a stream.
type streamConn struct {
	stream   Stream
	attached workerproto.HelloReply
	wake     chan struct{}
	done     chan struct{}
	work     sync.WaitGroup

	mu      sync.Mutex
	pushes  []workerproto.Push
	next    uint64
	waiting map[uint64]chan workerproto.ReportReply
	err     error
}

var _ workerproto.Conn = (*streamConn)(nil)

// HelloReply implements Conn.
func (r *streamConn) HelloReply() workerproto.HelloReply { return r.attached }

// Recv implements Conn.
func (r *streamConn) Recv(ctx context.Context) (workerproto.Push, error) {
	for {
		r.mu.Lock()
		if len(r.pushes) > 0 {
			p := r.pushes[0]
			r.pushes = r.pushes[1:]
			if len(r.pushes) == 0 {
				r.pushes = nil
			}
			r.mu.Unlock()
			return p, nil
		}
		err := r.err
		r.mu.Unlock()
		if err != nil {
			return workerproto.Push{}, err
		}
		select {
		case <-r.wake:
		case <-r.done:
		case <-ctx.Done():
			return workerproto.Push{}, ctx.Err()
		}
	}
}

// Heartbeat implements Conn.
func (r *streamConn) Heartbeat(ctx context.Context, b workerproto.Heartbeat) error {
	_, err := r.ask(ctx, func(n uint64) []byte { return encodeNumbered(kindBeat, n, b) })
	return err
}

// Report implements Conn.
func (r *streamConn) Report(ctx context.Context, x *workerproto.Report) (workerproto.ReportReply, error) {
	return r.ask(ctx, func(n uint64) []byte { return encodeNumbered(kindReport, n, *x) })
}

// End implements Conn.
func (r *streamConn) End(ctx context.Context, begun []queue.Fence) error {
	_, err := r.ask(ctx, func(n uint64) []byte { return encodeNumbered(kindEnd, n, begun) })
	return err
}

// Close implements Conn.
func (r *streamConn) Close() {
	r.fail(workerproto.ErrClosed)
	r.work.Wait()
}

// ask sends a numbered frame and waits for its answer.
func (r *streamConn) ask(ctx context.Context, encode func(n uint64) []byte) (workerproto.ReportReply, error) {
	ch := make(chan workerproto.ReportReply, 1)
	r.mu.Lock()
	if r.err != nil {
		defer r.mu.Unlock()
		return workerproto.ReportReply{}, r.err
	}
	r.next++
	n := r.next
	r.waiting[n] = ch
	r.mu.Unlock()
	if err := r.stream.Send(encode(n)); err != nil {
		r.fail(err)
	}
	select {
	case a := <-ch:
		return a, nil
	case <-r.done:
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.waiting, n)
	select {
	case a := <-ch:
		return a, nil
	default:
	}
	if r.err != nil {
		return workerproto.ReportReply{}, r.err
	}
	return workerproto.ReportReply{}, ctx.Err()
}

func (r *streamConn) receive() error {
	for {
		frame, err := r.stream.Recv()
		if err != nil {
			return err
		}
		if len(frame) == 0 {
			return fmt.Errorf("%w: empty", ErrProtocol)
		}
		switch kind(frame[0]) {
		case kindPush:
			p, err := decodePush(frame)
			if err != nil {
				return err
			}
			r.mu.Lock()
			r.pushes = append(r.pushes, p)
			r.mu.Unlock()
			select {
			case r.wake <- struct{}{}:
			default:
			}
		case kindAnswer:
			n, a, err := decodeNumbered[workerproto.ReportReply](kindAnswer, frame)
			if err != nil {
				return err
			}
			r.mu.Lock()
			ch := r.waiting[n]
			delete(r.waiting, n)
			r.mu.Unlock()
			if ch != nil {
				ch <- a
			}
		default:
			return fmt.Errorf("%w: kind %d", ErrProtocol, frame[0])
		}
	}
}

// fail ends the connection. Only the first reason is stored.
func (r *streamConn) fail(err error) {
	r.mu.Lock()
	if r.err == nil {
		r.err = err
		close(r.done)
	}
	r.mu.Unlock()
	_ = r.stream.Close()
}
