package workerstream

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// requestsAtOnce limits the reports and heartbeats of one worker that are processed at the same
// time.
const requestsAtOnce = 8

// Serve is the leader's side of a stream. It attaches the worker that sends a
// hello and transfers messages until either side ends. It closes the stream.
func Serve(ctx context.Context, s Stream, leader workerproto.Connector) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	defer stop()
	defer func() { _ = s.Close() }()
	h, err := receiveHello(s)
	if err != nil {
		return fmt.Errorf("read a worker's hello: %w", err)
	}
	c, err := leader.Connect(ctx, h)
	if err != nil {
		_ = s.Send(encode(kindRefused, new(err.Error()))) // if this fails, the worker notices the end of the stream
		return fmt.Errorf("register worker %s: %w", h.Worker, err)
	}
	defer c.Close()
	if err := s.Send(encodeGreeting(kindAttached, c.HelloReply())); err != nil {
		return fmt.Errorf("respond to worker %s: %w", h.Worker, err)
	}
	v := &server{stream: s, conn: c, cancel: cancel, turns: make(chan struct{}, requestsAtOnce)}
	v.work.Go(func() { v.stopUnlessLeaving(v.push(ctx)) })
	v.stop(v.receive(ctx))
	v.work.Wait()
	return fmt.Errorf("worker %s: %w", h.Worker, v.why)
}

func receiveHello(s Stream) (*workerproto.Hello, error) {
	if err := s.SetReadDeadline(time.Now().Add(helloWithin)); err != nil {
		return nil, err
	}
	frame, err := s.Recv()
	if err != nil {
		return nil, err
	}
	h, err := decodeGreeting[workerproto.Hello](kindHello, frame)
	if err != nil {
		return nil, err
	}
	return &h, s.SetReadDeadline(time.Time{})
}

// server serves one stream.
type server struct {
	stream Stream
	conn   workerproto.Conn
	cancel context.CancelFunc
	turns  chan struct{}
	work   sync.WaitGroup
	once   sync.Once
	why    error
	// leaving is set when the worker ends its session. The answer must be sent
	// before the connection ends.
	leaving atomic.Bool
}

// stop ends the stream. Serve returns the first reason.
func (v *server) stop(err error) {
	v.once.Do(func() {
		v.why = err
		v.cancel()
		v.conn.Close()
		_ = v.stream.Close()
	})
}

// stopUnlessLeaving is stop for the errors that the end of a session causes in all other requests. Without
// its answer, a leaving worker would open a new session, only to end that one, too.
func (v *server) stopUnlessLeaving(err error) {
	if !v.leaving.Load() {
		v.stop(err)
	}
}

func (v *server) push(ctx context.Context) error {
	for {
		p, err := v.conn.Recv(ctx)
		if err != nil {
			return err
		}
		if err := v.stream.Send(encodePush(&p)); err != nil {
			return err
		}
	}
}

func (v *server) receive(ctx context.Context) error {
	for {
		frame, err := v.stream.Recv()
		if err != nil {
			return err
		}
		if err := v.take(ctx, frame); err != nil {
			return err
		}
	}
}

func (v *server) take(ctx context.Context, frame []byte) error {
	if len(frame) == 0 {
		return fmt.Errorf("%w: empty", ErrProtocol)
	}
	switch kind(frame[0]) {
	case kindBeat:
		n, b, err := decodeNumbered[workerproto.Heartbeat](kindBeat, frame)
		if err != nil {
			return err
		}
		return v.respond(ctx, n, func() (workerproto.ReportReply, error) { return workerproto.ReportReply{}, v.conn.Heartbeat(ctx, b) })
	case kindReport:
		n, r, err := decodeNumbered[workerproto.Report](kindReport, frame)
		if err != nil {
			return err
		}
		return v.respond(ctx, n, func() (workerproto.ReportReply, error) { return v.conn.Report(ctx, &r) })
	case kindEnd:
		n, begun, err := decodeNumbered[[]queue.Fence](kindEnd, frame)
		if err != nil {
			return err
		}
		v.leaving.Store(true)
		if err := v.conn.End(ctx, begun); err != nil {
			return err
		}
		return cmp.Or(v.stream.Send(encodeNumbered(kindAnswer, n, workerproto.ReportReply{})), workerproto.ErrEnded)
	default:
		return fmt.Errorf("%w: kind %d", ErrProtocol, frame[0])
	}
}

// respond handles a request in another goroutine, because it waits for other servers, and sends the answer.
func (v *server) respond(ctx context.Context, n uint64, handle func() (workerproto.ReportReply, error)) error {
	select {
	case v.turns <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	v.work.Go(func() {
		defer func() { <-v.turns }()
		a, err := handle()
		if err == nil {
			err = v.stream.Send(encodeNumbered(kindAnswer, n, a))
		}
		if err != nil {
			v.stopUnlessLeaving(err)
		}
	})
	return nil
}
