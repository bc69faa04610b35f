package connlimit

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"syscall"
	"testing"

	"pgregory.net/rapid"
)

// fakeConn is a connection that records whether it was closed.
type fakeConn struct {
	net.Conn
	from   string
	closed bool
}

func (c *fakeConn) Close() error         { c.closed = true; return nil }
func (c *fakeConn) RemoteAddr() net.Addr { return text(c.from) }

type text string

func (text) Network() string  { return "tcp" }
func (t text) String() string { return string(t) }

// TestLimiter_closesTheOldestThatWaits verifies that a client with many idle
// connections only loses its own.
func TestLimiter_closesTheOldestThatWaits(t *testing.T) {
	l := New(4, 3)
	open := func(from string) *fakeConn {
		c := &fakeConn{from: from}
		l.Opened(c)
		return c
	}
	busy, other := open("10.0.0.1:1"), open("10.0.0.2:1")
	l.Busy(busy)
	first, second := open("10.0.0.1:2"), open("10.0.0.1:3")
	if fourth := open("10.0.0.1:4"); !first.closed || fourth.closed || busy.closed || other.closed || second.closed {
		t.Fatal("want the client's own first silent connection closed")
	}
	if fifth := open("10.0.0.3:1"); !other.closed || fifth.closed || busy.closed {
		t.Fatal("want the oldest silent connection closed")
	}
	for _, c := range []string{"10.0.0.4:1", "10.0.0.5:1", "10.0.0.6:1"} {
		l.Busy(open(c))
	}
	if last := open("10.0.0.7:1"); !last.closed {
		t.Error("a connection above the limit was kept although all others are busy")
	}
	if n, closed := l.Counts(); n != 4 || closed != 6 {
		t.Errorf("%d open, %d closed", n, closed)
	}
}

func TestLimiter_holdsItsLimits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.IntRange(1, 8).Draw(t, "limit")
		l := New(limit, rapid.IntRange(1, limit).Draw(t, "per client"))
		var conns []*fakeConn
		for i := range rapid.IntRange(1, 100).Draw(t, "steps") {
			if len(conns) == 0 || rapid.Bool().Draw(t, "open") {
				c := &fakeConn{from: fmt.Sprintf("[fd00:0:0:%d::%d]:1", rapid.IntRange(1, 3).Draw(t, "client"), i)}
				conns = append(conns, c)
				l.Opened(c)
			} else {
				c := rapid.SampledFrom(conns).Draw(t, "conn")
				rapid.SampledFrom([]func(net.Conn){l.Busy, l.Waits, l.Closed, func(c net.Conn) { _ = c.Close(); l.Closed(c) }}).Draw(t, "change")(c)
			}
			if len(l.conns) > l.max || l.waiting.Len() > len(l.conns) {
				t.Fatalf("%d connections, %d wait, the limit is %d", len(l.conns), l.waiting.Len(), l.max)
			}
			for _, c := range l.clients {
				if c.open > l.perClient || c.open < 1 {
					t.Fatalf("a client has %d connections, the limit is %d", c.open, l.perClient)
				}
			}
			for c := range l.conns {
				if c.(*fakeConn).closed {
					t.Fatal("a closed connection is counted")
				}
			}
		}
		for _, c := range conns {
			l.Closed(c)
		}
		if len(l.conns)+len(l.clients)+l.waiting.Len() > 0 {
			t.Fatal("something was left behind")
		}
	})
}

// short is a listener that first fails for lack of file descriptors.
type short struct {
	net.Listener
	errs []error
}

func (s *short) Accept() (net.Conn, error) {
	err := s.errs[0]
	s.errs = slices.Delete(s.errs, 0, 1)
	if err != nil {
		return nil, &net.OpError{Op: "accept", Err: err}
	}
	return &fakeConn{}, nil
}
func (s *short) Addr() net.Addr { return text("127.0.0.1:1") }
func (s *short) Close() error   { return nil }

func TestPatient_waitsOutAShortage(t *testing.T) {
	ln := RetryAccept(&short{errs: []error{syscall.EMFILE, syscall.ENFILE, syscall.ECONNABORTED, nil, syscall.EMFILE, net.ErrClosed, syscall.EMFILE}}, slog.New(slog.DiscardHandler))
	if _, err := ln.Accept(); err != nil {
		t.Fatal(err)
	}
	if _, err := ln.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("closed under a waiting Accept: %v", err)
	}
	_ = ln.Close()
	if _, err := ln.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

func TestShare_dependsOnOpenFiles(t *testing.T) {
	for files, want := range map[int]int{256: 128, 1024: 512, 4096: 2048, 20000: 15904, 1 << 20: 1<<20 - 4096} {
		if got := Share(files); got != want {
			t.Errorf("%d files leave %d connections, want %d", files, got, want)
		}
	}
	if OpenFiles() < 1 {
		t.Error(OpenFiles())
	}
}
