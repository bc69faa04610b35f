package remote

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/windrow-dev/windrow/runtime/connect"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// link is one end of a stream in memory.
type link struct {
	in, out chan []byte
	closed  chan struct{}
	far     chan struct{} // closed by the other end
	once    *sync.Once
}

func newLink() (a, b *link) {
	x, y, cx, cy := make(chan []byte, 4), make(chan []byte, 4), make(chan struct{}), make(chan struct{})
	return &link{x, y, cx, cy, new(sync.Once)}, &link{y, x, cy, cx, new(sync.Once)}
}

var errLinkClosed = errors.New("closed")

func (l *link) Send(frame []byte) error {
	select {
	case <-l.closed:
	case <-l.far:
	case l.out <- append([]byte{}, frame...):
		return nil
	}
	return errLinkClosed
}

func (l *link) Recv() ([]byte, error) {
	select {
	case b := <-l.in:
		return b, nil
	case <-l.closed:
		return nil, errLinkClosed
	case <-l.far:
	}
	select {
	case b := <-l.in: // sent before the end
		return b, nil
	default:
		return nil, io.EOF
	}
}

func (l *link) SetReadDeadline(time.Time) error { return nil }
func (l *link) Close() error                    { l.once.Do(func() { close(l.closed) }); return nil }

// system serves a guest with a function.
type system func(ctx context.Context, guest net.Conn) error

func (s system) Serve(ctx context.Context, guest net.Conn) error {
	defer guest.Close()
	return s(ctx, guest)
}

// guestEnd is a guest's connection that remembers whether it was reset.
type guestEnd struct {
	net.Conn
	reset atomic.Bool // also a second time, when ctx ends
}

func (g *guestEnd) Reset() { g.reset.Store(true) }

// open connects a guest to a session on a server. wait returns what the guest sees after
// the end: whether the session was lost.
func open(t *testing.T, ctx context.Context, s system) (guest net.Conn, wait func() (lost bool)) {
	t.Helper()
	return openSession(t, ctx, s)
}

func openSession(t *testing.T, ctx context.Context, s connect.Session) (guest net.Conn, wait func() (lost bool)) {
	t.Helper()
	near, far := newLink()
	var work sync.WaitGroup
	work.Go(func() {
		_ = Serve(ctx, far, func(_ context.Context, request []byte) (connect.Session, error) {
			if string(request) != "request" {
				t.Errorf("the request is %q", request)
			}
			return s, nil
		})
	})
	opened, err := Open(ctx, near, []byte("request"))
	if err != nil || !connect.IsSecure(opened) || connect.LingerOf(opened) != connect.LingerOf(s) {
		t.Fatal(opened, err)
	}
	guest, host := net.Pipe()
	end := &guestEnd{Conn: host}
	work.Go(func() { _ = opened.Serve(ctx, end) })
	return guest, func() bool { work.Wait(); return end.reset.Load() }
}

func TestSession_carriesBytesInBothDirections(t *testing.T) {
	guest, wait := open(t, t.Context(), func(_ context.Context, guest net.Conn) error {
		_, err := io.CopyN(guest, guest, 300000)
		return err
	})
	text := strings.Repeat("0123456789", 30000)
	go func() { _, _ = io.WriteString(guest, text) }()
	b, err := io.ReadAll(guest)
	if err != nil || string(b) != text {
		t.Errorf("%d bytes, %v", len(b), err)
	}
	if wait() {
		t.Error("the guest sees a lost connection after a normal end")
	}
}

func TestSession_receivesTheLastBytesOfTheGuest(t *testing.T) {
	got := make(chan string, 1)
	guest, wait := open(t, t.Context(), func(_ context.Context, guest net.Conn) error {
		b, err := io.ReadAll(guest)
		got <- string(b)
		return err
	})
	_, _ = io.WriteString(guest, "bye")
	_ = guest.Close()
	if s := <-got; s != "bye" {
		t.Errorf("received %q", s)
	}
	wait()
}

func TestSession_isLost(t *testing.T) {
	read := func(_ context.Context, guest net.Conn) error {
		_, err := guest.Read(make([]byte, 1))
		return err
	}
	ctx, cancel := context.WithCancel(t.Context())
	_, wait := open(t, ctx, read)
	cancel()
	if !wait() {
		t.Error("the guest sees a normal end after its node has stopped")
	}
	guest, wait := open(t, t.Context(), func(_ context.Context, guest net.Conn) error {
		connect.Reset(guest)
		return nil
	})
	_, _ = guest.Read(make([]byte, 1))
	if !wait() {
		t.Error("the guest sees a normal end after an error of the system")
	}
}

func TestOpen_returnsTheErrorOfTheServer(t *testing.T) {
	near, far := newLink()
	go func() {
		_ = Serve(t.Context(), far, func(context.Context, []byte) (connect.Session, error) {
			return nil, &connect.Error{Kind: connect.Refused, Message: "wrong password"}
		})
	}()
	_, err := Open(t.Context(), near, nil)
	if e := connect.Explain(err); e.Kind != connect.Refused || e.Message != "wrong password" {
		t.Errorf("%+v", err)
	}
	near, far = newLink()
	_ = far.Close()
	if _, err := Open(t.Context(), near, nil); !errors.Is(err, connect.ErrRelayLost) {
		t.Errorf("%+v", err)
	}
}

func TestSession_hidesALostServerFromTheGuest(t *testing.T) {
	for _, stopsGracefully := range []bool{false, true} {
		near, far := newLink()
		ctx, stop := context.WithCancel(t.Context())
		go func() {
			_ = Serve(ctx, far, func(context.Context, []byte) (connect.Session, error) {
				return system(func(ctx context.Context, _ net.Conn) error { <-ctx.Done(); return nil }), nil
			})
		}()
		opened, err := Open(t.Context(), near, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !stopsGracefully {
			_ = far.Close()
		}
		stop()
		guest, host := net.Pipe()
		if err := opened.Serve(t.Context(), host); !errors.Is(err, connect.ErrRelayLost) {
			t.Errorf("the session has ended with %v", err)
		}
		if err := guest.SetDeadline(time.Time{}); err != nil {
			t.Errorf("the guest's connection is closed: %v", err)
		}
	}
}

// lingering is a session that can take an hour for the last bytes of its guest.
type lingering struct{ system }

func (lingering) Linger() time.Duration { return time.Hour }

func TestSession_waitsForASlowSystem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guest, wait := openSession(t, t.Context(), connect.WithPool(lingering{func(ctx context.Context, guest net.Conn) error {
			_, err := io.ReadAll(guest)
			select {
			case <-time.After(time.Minute):
			case <-ctx.Done():
				t.Error("the session was cut off")
			}
			return err
		}}, connect.Pool{}))
		_ = guest.Close()
		wait()
	})
}

func TestServe_leavesTheStreamOpenForASlowGuest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near := serveOnLink(t, func(_ context.Context, guest net.Conn) error {
			_, err := io.WriteString(guest, "unread")
			return err
		})
		defer func() { _ = near.Close() }()
		select {
		case <-time.After(time.Hour):
		case <-near.far:
			t.Error("the server has closed the stream")
		}
	})
}

func TestServe_reportsALostWorkerToTheSession(t *testing.T) {
	ended := make(chan error, 1)
	_ = serveOnLink(t, func(_ context.Context, guest net.Conn) error {
		_, err := io.ReadAll(guest)
		ended <- err
		return err
	}).Close()
	if err := <-ended; !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}

// serveOnLink opens a session, and returns the worker's end of its stream.
func serveOnLink(t *testing.T, s system) *link {
	t.Helper()
	near, far := newLink()
	go func() {
		_ = Serve(t.Context(), far, func(context.Context, []byte) (connect.Session, error) { return s, nil })
	}()
	if _, err := Open(t.Context(), near, nil); err != nil {
		t.Fatal(err)
	}
	return near
}
