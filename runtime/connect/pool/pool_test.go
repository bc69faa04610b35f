package pool

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// fakeConn records what the pool does with a connection.
type fakeConn struct {
	login    string
	dead     atomic.Bool
	closed   atomic.Bool
	resets   atomic.Int32
	resetErr error
}

func (c *fakeConn) Alive() bool { return !c.dead.Load() }

func (c *fakeConn) Reset(ctx context.Context) error {
	c.resets.Add(1)
	if errors.Is(c.resetErr, context.DeadlineExceeded) {
		<-ctx.Done()
	}
	return c.resetErr
}

func (c *fakeConn) Close() error {
	c.closed.Store(true)
	return nil
}

// run calls test in a synctest bubble, with a pool of fake connections.
func run(t *testing.T, test func(t *testing.T, p *Pool[*fakeConn])) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		p := New(func(_ context.Context, to *connect.Target) (*fakeConn, error) {
			if to.Password == "wrong" {
				return nil, errors.New("wrong password")
			}
			return &fakeConn{login: to.Login}, nil
		})
		defer func() { _ = p.Close() }()
		test(t, p)
	})
}

func target(name, login, size string) *connect.Target {
	to := &connect.Target{Namespace: "default", Name: name, Login: login}
	if size != "" {
		to.Extra = map[string]json.RawMessage{"pool_size": json.RawMessage(size)}
	}
	return to
}

func get(t *testing.T, p *Pool[*fakeConn], to *connect.Target) *Lease[*fakeConn] {
	t.Helper()
	l, err := p.Get(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestPool_keepsConnectionsAfterReset(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		first := get(t, p, target("db", "ann", ""))
		if err := first.Keep(); err != nil {
			t.Fatal(err)
		}
		second := get(t, p, target("db", "ann", ""))
		if second.Conn != first.Conn || first.Conn.resets.Load() != 1 {
			t.Errorf("got another connection, or %d resets", first.Conn.resets.Load())
		}
		other := get(t, p, target("other", "ann", ""))
		if other.Conn == first.Conn {
			t.Error("two connections of a namespace share a login")
		}
		foreign := target("db", "ann", "")
		foreign.Namespace = "guests"
		second.Drop()
		third := get(t, p, foreign)
		if third.Conn == first.Conn {
			t.Error("two namespaces share a login")
		}
		synctest.Wait()
		if !first.Conn.closed.Load() {
			t.Error("a dropped connection is open")
		}
		other.Drop()
		third.Drop()
	})
}

func TestLease_closesWhatCannotBeReset(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		for _, fault := range []error{errors.New("half a message"), context.DeadlineExceeded} {
			l := get(t, p, target("db", "ann", "1"))
			l.Conn.resetErr = fault
			if err := l.Keep(); !errors.Is(err, fault) {
				t.Errorf("got %v, want %v", err, fault)
			}
			next := get(t, p, target("db", "ann", "1"))
			if next.Conn == l.Conn || !l.Conn.closed.Load() {
				t.Errorf("kept after %v", fault)
			}
			next.Drop()
		}
	})
}

func TestPool_replacesDeadConnections(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		l := get(t, p, target("db", "ann", ""))
		_ = l.Keep()
		l.Conn.dead.Store(true)
		next := get(t, p, target("db", "ann", ""))
		if next.Conn == l.Conn {
			t.Error("got a dead connection")
		}
		next.Drop()
	})
}

func TestPool_limitsConnections(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		to := target("db", "ann", `"2"`)
		a, b := get(t, p, to), get(t, p, to)
		var busy *BusyError
		if _, err := p.Get(t.Context(), to); !errors.As(err, &busy) || !strings.Contains(err.Error(), `2 connections of "db"`) {
			t.Errorf("got %v", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := p.Get(ctx, to); err == nil {
			t.Error("got a connection for an ended attempt")
		}
		waited := make(chan *Lease[*fakeConn])
		go func() {
			l, _ := p.Get(t.Context(), to)
			waited <- l
		}()
		synctest.Wait()
		_ = a.Keep()
		l := <-waited
		if l == nil || l.Conn != a.Conn {
			t.Fatal("a waiting caller did not get the free connection")
		}
		l.Drop()
		b.Drop()
	})
}

func TestPool_limitsOneAttempt(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		to := target("db", "ann", "2")
		to.Attempt = "first"
		began := time.Now()
		a, b := get(t, p, to), get(t, p, to)
		go func() {
			_, err := p.Get(t.Context(), to)
			if busy, ok := errors.AsType[*BusyError](err); !ok || !busy.Own || time.Since(began) != waitLimit {
				t.Errorf("got %v after %s", err, time.Since(began))
			}
		}()
		other := *to
		other.Attempt, other.HostTLS, other.Others = "second", true, []*connect.Target{target("archive", "ann", "")}
		deadline, cancel := context.WithTimeout(t.Context(), waitLimit+time.Second)
		defer cancel()
		if _, err := p.Get(deadline, &other); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("another attempt: got %v after %s", err, time.Since(began))
		}
		_ = a.Keep()
		c := get(t, p, &other)
		if c.Conn != a.Conn {
			t.Error("another attempt does not get the kept connection")
		}
		b.Drop()
		if len(p.users) != 1 {
			t.Errorf("%d attempts use connections, want 1", len(p.users))
		}
		c.Drop()
	})
}

func TestPool_changedTargetStopsOldConnections(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		used, idle := get(t, p, target("db", "ann", "2")), get(t, p, target("db", "ann", "2"))
		_ = idle.Keep()
		extra := get(t, p, target("db", "ann", "2"))
		waited := make(chan string)
		go func() {
			l, err := p.Get(t.Context(), target("db", "ann", "2"))
			if err != nil {
				waited <- err.Error()
				return
			}
			defer l.Drop()
			waited <- l.Conn.login
		}()
		synctest.Wait()
		fresh := get(t, p, target("db", "bob", "2"))
		if fresh.Conn.login != "bob" {
			t.Errorf("logged in as %s", fresh.Conn.login)
		}
		synctest.Wait()
		_ = used.Keep()
		if login := <-waited; login != "bob" {
			t.Errorf("a waiting caller got %q", login)
		}
		extra.Drop()
		synctest.Wait()
		if !used.Conn.closed.Load() || !idle.Conn.closed.Load() {
			t.Error("connections with the old login are open")
		}
		fresh.Drop()
	})
}

func TestPool_reportsFailedLogins(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		to := target("db", "ann", "1")
		to.Password = "wrong"
		for range 3 {
			if _, err := p.Get(t.Context(), to); err == nil || err.Error() != "wrong password" {
				t.Errorf("got %v", err)
			}
		}
	})
}

func TestPool_closesUnusedConnections(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		l := get(t, p, target("db", "ann", ""))
		_ = l.Keep()
		time.Sleep(ageLimit - time.Second) //nolint:forbidigo // in a bubble
		synctest.Wait()
		if l.Conn.closed.Load() {
			t.Error("closed too early")
		}
		time.Sleep(2 * idleCheck) //nolint:forbidigo // in a bubble
		synctest.Wait()
		p.mu.Lock()
		defer p.mu.Unlock()
		if !l.Conn.closed.Load() || len(p.groups) > 0 {
			t.Errorf("closed: %v, groups: %d", l.Conn.closed.Load(), len(p.groups))
		}
	})
}

func TestLease_closesOldConnections(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		l := get(t, p, target("db", "ann", ""))
		time.Sleep(ageLimit + time.Second) //nolint:forbidigo // in a bubble
		if err := l.Keep(); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		if !l.Conn.closed.Load() {
			t.Error("an old connection was kept")
		}
	})
}

func TestPool_keepsConnectionsForTheirModule(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		use := func(module, zone string) *fakeConn {
			to := target("db", "ann", "2")
			to.Module, to.Parameters = module, map[string]string{"TimeZone": zone}
			l := get(t, p, to)
			_ = l.Keep()
			return l.Conn
		}
		shop, payroll := use("shop", "UTC"), use("payroll", "UTC")
		if shop == payroll || use("payroll", "UTC") != payroll || use("shop", "UTC") != shop {
			t.Error("the modules do not have a connection each")
		}
		if tokyo := use("shop", "Asia/Tokyo"); tokyo == shop || tokyo == payroll {
			t.Error("got a connection with other parameters")
		}
		if !payroll.closed.Load() || shop.closed.Load() {
			t.Error("the connection that was unused longest has not made room for the third")
		}
	})
}

func TestPool_sizeZeroLogsInEachTime(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		var all []*Lease[*fakeConn]
		for range defaultSize + 1 {
			all = append(all, get(t, p, target("db", "ann", "0")))
		}
		for _, l := range all {
			if err := l.Keep(); err != nil || !l.Conn.closed.Load() || l.Conn.resets.Load() > 0 {
				t.Errorf("kept or reset: %v", err)
			}
		}
	})
}

func TestPool_noticesFailovers(t *testing.T) {
	for _, fault := range []error{ErrReadOnly, context.DeadlineExceeded} {
		run(t, func(t *testing.T, p *Pool[*fakeConn]) {
			to := target("db", "ann", "")
			a, b := get(t, p, to), get(t, p, to)
			_, _ = a.Keep(), b.Keep()
			a.Conn.resetErr, b.Conn.resetErr = fault, fault
			time.Sleep(checkAfter) //nolint:forbidigo // in a bubble
			began := time.Now()
			next := get(t, p, to)
			defer next.Drop()
			synctest.Wait()
			if !a.Conn.closed.Load() || !b.Conn.closed.Load() || next.Conn.closed.Load() || time.Since(began) > resetLimit {
				t.Errorf("%v: connections to the former server are open, or were checked for %s", fault, time.Since(began))
			}
		})
	}
}

func TestPool_Close(t *testing.T) {
	run(t, func(t *testing.T, p *Pool[*fakeConn]) {
		l := get(t, p, target("db", "ann", ""))
		_ = l.Keep()
		_ = p.Close()
		if _, err := p.Get(t.Context(), target("db", "ann", "")); !errors.Is(err, ErrClosed) || !l.Conn.closed.Load() {
			t.Errorf("got %v, closed: %v", err, l.Conn.closed.Load())
		}
	})
}

func TestSize(t *testing.T) {
	for raw, want := range map[string]int{"": 10, "null": 10, "3": 3, `"4"`: 4, "0": 0, "-1": -1, "1001": -1, "1.5": -1, "true": -1, "{}": -1} {
		if got, err := Size(target("db", "ann", raw)); got != max(want, 0) || (err == nil) != (want >= 0) {
			t.Errorf("%q: %d, %v", raw, got, err)
		}
	}
}

func TestAlive(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	for name, end := range map[string]func(net.Conn){
		"closed":  func(c net.Conn) { _ = c.Close() },
		"written": func(c net.Conn) { _, _ = c.Write([]byte("bye")) },
	} {
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		server, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		if !Alive(client) {
			t.Errorf("%s: dead before", name)
		}
		end(server)
		for deadline := time.Now().Add(3 * time.Minute); Alive(client); {
			if time.Now().After(deadline) {
				t.Fatalf("%s: still alive", name)
			}
		}
		_, _ = client.Close(), server.Close()
	}
}
