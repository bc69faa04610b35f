package lead_test

import (
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/cluster/lead/workerstream"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// pipe is one end of a stream in memory. Frames arrive in order, with a delay,
// or never once the stream is broken.
type pipe struct {
	in, out *direction
}

type direction struct {
	sky *faultyNetwork // nil: no disturbance

	mu       sync.Mutex
	frames   []late
	arrived  chan struct{}
	broken   chan struct{}
	once     sync.Once
	deadline *time.Timer
}

type late struct {
	frame []byte
	at    time.Time
}

func newDirection(sky *faultyNetwork) *direction {
	return &direction{sky: sky, arrived: make(chan struct{}, 1), broken: make(chan struct{})}
}

func (d *direction) disconnect() { d.once.Do(func() { close(d.broken) }) }

func newPipe(sky *faultyNetwork) (a, b *pipe) {
	there, back := newDirection(sky), newDirection(sky)
	return &pipe{in: back, out: there}, &pipe{in: there, out: back}
}

func (p *pipe) Send(frame []byte) error {
	d := p.out
	select {
	case <-d.broken:
		return io.ErrClosedPipe
	default:
	}
	at := time.Now()
	if d.sky != nil {
		if d.sky.below(300) == 0 {
			_ = p.Close()
			return errInjected
		}
		at = at.Add(time.Duration(d.sky.below(3000)) * time.Microsecond)
	}
	d.mu.Lock()
	d.frames = append(d.frames, late{append([]byte(nil), frame...), at})
	d.mu.Unlock()
	select {
	case d.arrived <- struct{}{}:
	default:
	}
	return nil
}

func (p *pipe) Recv() ([]byte, error) {
	d := p.in
	for {
		d.mu.Lock()
		if len(d.frames) > 0 {
			f := d.frames[0]
			d.frames = d.frames[1:]
			d.mu.Unlock()
			return f.frame, d.wait(f.at)
		}
		d.mu.Unlock()
		select {
		case <-d.arrived:
		case <-d.broken:
			return nil, io.EOF
		}
	}
}

// wait waits until a frame arrives. While the simulated network is interrupted,
// no frame does.
func (d *direction) wait(at time.Time) error {
	if d.sky != nil {
		d.sky.mu.Lock()
		if d.sky.until.After(at) {
			at = d.sky.until
		}
		d.sky.mu.Unlock()
	}
	left := time.Until(at)
	if left <= 0 {
		return nil // also if the other side has closed the stream after it
	}
	select {
	case <-time.After(left):
		return nil
	case <-d.broken:
		return io.EOF
	}
}

func (p *pipe) SetReadDeadline(t time.Time) error {
	d := p.in
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.deadline != nil {
		d.deadline.Stop()
		d.deadline = nil
	}
	if !t.IsZero() {
		d.deadline = time.AfterFunc(time.Until(t), d.disconnect)
	}
	return nil
}

func (p *pipe) Close() error {
	p.in.disconnect()
	p.out.disconnect()
	return nil
}

// far connects to the present leader over streams.
type far struct {
	c    *cluster
	sky  *faultyNetwork
	work *sync.WaitGroup
}

func (f far) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	client := workerstream.Client{Dial: func(context.Context) (workerstream.Stream, error) {
		here, there := newPipe(f.sky)
		f.work.Go(func() { _ = workerstream.Serve(context.Background(), there, f.c) })
		return here, nil
	}}
	return client.Connect(ctx, h)
}

func TestRemoteTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.lead()
		defer c.depose()
		var streams sync.WaitGroup
		defer streams.Wait()
		w := startWorker(t, "w", 1, far{c, nil, &streams}, newSandboxes(2))
		defer w.crash()
		v, result := c.await(c.submit(100, nil))
		if v.State != queue.Success || result != "100" {
			t.Fatalf("ended as %+v with %q", v, result)
		}
	})
}

func TestRemoteDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.lead()
		defer c.depose()
		var streams sync.WaitGroup
		defer streams.Wait()
		w := startWorker(t, "w", 1, far{c, nil, &streams}, newSandboxes(2))
		id := c.submit(100, nil)
		c.await(id)
		if err := w.Drain(t.Context()); err != nil {
			t.Fatal(err)
		}
		<-w.done
		if open := c.machine.Workers(); len(open) != 0 {
			t.Fatalf("sessions are open after the worker has left: %+v", open)
		}
	})
}

var _ workerstream.Stream = (*pipe)(nil)

// A worker without a valid hello receives an error, or the stream ends.
func TestServeTurnsAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		var streams sync.WaitGroup
		defer streams.Wait()
		_, err := far{c, nil, &streams}.Connect(t.Context(), &workerproto.Hello{Worker: "w"})
		if err == nil || errors.Is(err, workerproto.ErrNotLeader) {
			t.Fatalf("attached without a leader: %v", err)
		}
		here, there := newPipe(nil)
		if err := here.Send([]byte("hello?")); err != nil {
			t.Fatal(err)
		}
		if err := workerstream.Serve(t.Context(), there, c); !errors.Is(err, workerstream.ErrProtocol) {
			t.Fatalf("served a stranger: %v", err)
		}
		here, there = newPipe(nil)
		if err := workerstream.Serve(t.Context(), there, c); err == nil {
			t.Fatal("served a silent stream")
		}
		if _, err := here.Recv(); err == nil {
			t.Fatal("the stream is still open")
		}
	})
}
