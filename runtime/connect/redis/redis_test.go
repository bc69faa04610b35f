package redis

import (
	"context"
	"log/slog"
	"net"
	"sync"
	"testing"

	driver "github.com/redis/go-redis/v9"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testservice"
)

// start starts the server of the tests.
var start = testservice.Redis

// TestServer runs all tests that need a real server.
func TestServer(t *testing.T) {
	s := start(t)
	for name, test := range map[string]func(*testing.T, *testservice.Server){
		"driver":           testDriver,
		"TLS":              testTLS,
		"reset leftovers":  testLeftovers,
		"unlike a new one": testUnlikeNew,
		"scripts":          testScripts,
		"refused commands": testRefusals,
	} {
		t.Run(name, func(t *testing.T) { test(t, s) })
	}
}

func target(s *testservice.Server) *connect.Target {
	return &connect.Target{Namespace: "default", Name: "cache", Type: "redis", Host: s.Host, Port: s.Port, Schema: s.Database, Login: s.Login, Password: s.Password}
}

// protocol returns the protocol, which may connect to loopback.
func protocol(t testing.TB) *Protocol {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.0/8"})
	if err != nil {
		t.Fatal(err)
	}
	p := New(connect.Options{Guard: egress.Guard{Allow: allow}, Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))})
	t.Cleanup(func() { _ = p.Close() })
	return p
}

// attempt is a task that uses a connection.
type attempt struct {
	t      testing.TB
	ctx    context.Context
	end    context.CancelFunc
	p      *Protocol
	to     *connect.Target
	served sync.WaitGroup
}

func begin(t testing.TB, p *Protocol, to *connect.Target) *attempt {
	a := &attempt{t: t, p: p, to: to}
	a.ctx, a.end = context.WithCancel(t.Context())
	t.Cleanup(a.wait)
	return a
}

// wait ends the attempt.
func (a *attempt) wait() {
	a.end()
	a.served.Wait()
}

// dial returns a stream of the task.
func (a *attempt) dial() net.Conn {
	a.t.Helper()
	s, err := a.p.Open(a.ctx, a.to)
	if err != nil {
		a.t.Fatal(err)
	}
	guest, host := net.Pipe()
	a.served.Go(func() { _ = s.Serve(a.ctx, host) })
	return guest
}

// client returns a client with one connection.
func (a *attempt) client(change ...func(*driver.Options)) *driver.Client {
	a.t.Helper()
	o := &driver.Options{
		Addr: "127.0.0.1:6379", Username: "anyone", Password: "anything", PoolSize: 1, MaxRetries: -1,
		Dialer: func(context.Context, string, string) (net.Conn, error) { return a.dial(), nil },
	}
	for _, f := range change {
		f(o)
	}
	return driver.NewClient(o)
}

func testDriver(t *testing.T, s *testservice.Server) {
	p := protocol(t)
	var first int64
	for _, version := range []int{2, 3} {
		a := begin(t, p, target(s))
		c := a.client(func(o *driver.Options) { o.Protocol = version })
		if got, err := c.Set(a.ctx, "key", version, 0).Result(); err != nil || got != "OK" {
			t.Errorf("RESP%d: %q, %v", version, got, err)
		}
		if got, err := c.Get(a.ctx, "key").Int(); err != nil || got != version {
			t.Errorf("RESP%d: %d, %v", version, got, err)
		}
		if user, err := c.Do(a.ctx, "ACL", "WHOAMI").Text(); err != nil || user != s.Login {
			t.Errorf("RESP%d: user %q, %v", version, user, err)
		}
		id := c.ClientID(a.ctx).Val()
		if first == 0 {
			first = id
		} else if id != first {
			t.Errorf("the connection was not kept: %d, then %d", first, id)
		}
		_ = c.Close()
		a.wait()
	}
}
