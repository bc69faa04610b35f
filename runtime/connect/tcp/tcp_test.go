package tcp

import (
	"bufio"
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/sdk/abi"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var loopback = connect.Options{Guard: egress.Guard{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}}

// target returns a connection to an address, with extra settings.
func target(t *testing.T, addr net.Addr, extra map[string]string) *connect.Target {
	t.Helper()
	to := &connect.Target{Name: "x", Host: "127.0.0.1", Port: addr.(*net.TCPAddr).Port, Extra: map[string]json.RawMessage{}}
	for name, text := range extra {
		raw, err := json.Marshal(text)
		if err != nil {
			t.Fatal(err)
		}
		to.Extra[name] = raw
	}
	return to
}

// serve serves one connection with a function.
func serve(t *testing.T, f func(*net.TCPConn)) net.Addr {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		defer ln.Close()
		c, err := ln.Accept()
		if err == nil {
			defer c.Close()
			f(c.(*net.TCPConn))
		}
	}()
	return ln.Addr()
}

// guestEnd is a guest's connection that remembers whether it was reset.
type guestEnd struct {
	net.Conn
	reset bool
}

func (g *guestEnd) Reset() { g.reset = true }

// talk opens a session, sends a request, and returns everything that the guest receives.
func talk(t *testing.T, to *connect.Target, request string) (response string, lost, secure bool) {
	t.Helper()
	session, err := New(loopback).Open(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	guest, host := net.Pipe()
	end, done := &guestEnd{Conn: host}, make(chan struct{})
	go func() { defer close(done); _ = session.Serve(t.Context(), end) }()
	go func() { _, _ = io.WriteString(guest, request) }()
	b, _ := io.ReadAll(guest)
	<-done
	return string(b), end.reset, connect.IsSecure(session)
}

func TestSession_carriesBytes(t *testing.T) {
	addr := serve(t, func(c *net.TCPConn) { _, _ = io.CopyN(c, c, 5) })
	if got, lost, secure := talk(t, target(t, addr, nil), "hello"); got != "hello" || lost || secure {
		t.Errorf("%q, %v, %v", got, lost, secure)
	}
	addr = serve(t, func(c *net.TCPConn) {
		_, _ = io.ReadFull(c, make([]byte, 5))
		_ = c.SetLinger(0)
	})
	if got, lost, _ := talk(t, target(t, addr, nil), "hello"); got != "" || !lost {
		t.Errorf("after a reset: %q, %v", got, lost)
	}
}

// TestSession_endsWithTheGuest verifies that the system receives the last bytes, and that
// a session ends although the system does not.
func TestSession_endsWithTheGuest(t *testing.T) {
	received := make(chan string, 1)
	addr := serve(t, func(c *net.TCPConn) {
		b, _ := io.ReadAll(c)
		received <- string(b)
	})
	session, err := New(loopback).Open(t.Context(), target(t, addr, nil))
	if err != nil {
		t.Fatal(err)
	}
	guest, host := net.Pipe()
	go func() { _, _ = io.WriteString(guest, "bye"); _ = guest.Close() }()
	if err := session.Serve(t.Context(), host); err != nil {
		t.Error(err)
	}
	if got := <-received; got != "bye" {
		t.Errorf("received %q", got)
	}
	ctx, cancel := context.WithCancel(t.Context())
	session, err = New(loopback).Open(ctx, target(t, serve(t, func(c *net.TCPConn) { _, _ = io.ReadAll(c) }), nil))
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	_, host = net.Pipe()
	_ = session.Serve(ctx, host) // returns
}

func TestOpen_verifiesCertificates(t *testing.T) {
	system := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "hi") }))
	defer system.Close()
	system.Config.ErrorLog = nil
	authority := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: system.Certificate().Raw}))
	addr := system.Listener.Addr()
	got, _, secure := talk(t, target(t, addr, map[string]string{"tls": "verify", "ca": authority}), "GET / HTTP/1.0\r\n\r\n")
	if !strings.HasSuffix(got, "hi") || !secure {
		t.Errorf("%q, %v", got, secure)
	}
	for name, c := range map[string]struct {
		extra map[string]string
		kind  connect.Kind
	}{
		"unknown authority": {map[string]string{"tls": "verify"}, connect.Denied},
		"other name":        {map[string]string{"tls": "verify", "ca": authority, "server_name": "db.invalid"}, connect.Denied},
		"wrong setting":     {map[string]string{"tls": "perhaps"}, connect.Denied},
	} {
		if _, err := New(loopback).Open(t.Context(), target(t, addr, c.extra)); err == nil || connect.Explain(err).Kind != c.kind {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOpen_checksTheAddress(t *testing.T) {
	to := target(t, &net.TCPAddr{Port: 4}, nil) // no server gets this port
	if _, err := New(connect.Options{}).Open(t.Context(), to); err == nil || connect.Explain(err).Kind != connect.Missing {
		t.Errorf("loopback: %v", err)
	}
	if _, err := New(loopback).Open(t.Context(), to); err == nil || connect.Explain(err).Kind != connect.Refused {
		t.Errorf("a closed port: %v", err)
	}
	if _, err := New(loopback).Open(t.Context(), &connect.Target{Host: "127.0.0.1"}); err == nil || connect.Explain(err).Kind != connect.Denied {
		t.Errorf("no port: %v", err)
	}
}

// fetch requests a page as a guest does. With a request for TLS, it returns the answer to that first.
func fetch(t *testing.T, guard *egress.Guard, host string, port int, askTLS string) string {
	t.Helper()
	began := time.Now()
	s, err := OpenPublic(t.Context(), guard, host, port)
	if d, ok := s.(*dialing); ok && time.Since(began) >= connect.DownWithin { // on a busy machine, the error can come later
		<-d.done
		if d.err != nil {
			d.cancel()
			err = connect.ExplainPublic(host, d.err)
		}
	}
	if err != nil {
		return err.Error()
	}
	guest, end := net.Pipe()
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Serve(t.Context(), end) }()
	defer func() { _ = guest.Close(); <-done }()
	in := bufio.NewReader(guest)
	if askTLS != "" {
		_, _ = io.WriteString(guest, abi.TLSRequest+askTLS+"\n")
		if answer, _ := in.ReadString('\n'); answer != abi.TLSAnswer+abi.TLSDone+"\n" {
			return answer
		}
	}
	_, _ = io.WriteString(guest, "GET / HTTP/1.0\r\n\r\n")
	page, _ := io.ReadAll(in)
	return string(page)
}

var scheme = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	_, _ = io.WriteString(w, map[bool]string{true: "with TLS", false: "plain"}[r.TLS != nil])
})

func TestOpenPublic_startsTLSOnRequest(t *testing.T) {
	internet := egresstest.New(t)
	internet.Name("other.example", internet.Serve("shop.example", scheme))
	guard := &egress.Guard{Network: internet.Network()}
	for _, x := range []struct {
		host      string
		port      int
		ask, want string
	}{
		{"shop.example", 80, "", "plain"},
		{"shop.example", 443, "verify shop.example", "with TLS"},
		{"shop.example", 8443, "verify ", "with TLS"},
		{"other.example", 443, "verify other.example", "certificate x509: certificate is valid for shop.example"},
		{"other.example", 443, "unknown other.example", "certificate x509"},
		{"other.example", 443, "require other.example", "with TLS"},
		{"shop.example", 80, "verify shop.example", "failed tls: first record"},
		{"shop.example", 81, "", "shop.example refused the connection"},
		{"none.example", 80, "", "the host name none.example is unknown"},
	} {
		if got := fetch(t, guard, x.host, x.port, x.ask); !strings.Contains(got, x.want) {
			t.Errorf("%+v: %q", x, got)
		}
	}
	guard.Roots = nil
	if got := fetch(t, guard, "shop.example", 443, "verify "); !strings.Contains(got, "certificate x509") {
		t.Errorf("an unknown authority gives %q", got)
	}
}

func TestOpenPublic_reachesOnlyPublicAddresses(t *testing.T) {
	internet := egresstest.New(t)
	internet.Name("shop.example", internet.Serve("shop.example", scheme), "127.0.0.1")
	guard := &egress.Guard{Network: internet.Network()}
	if first, second := fetch(t, guard, "shop.example", 80, ""), fetch(t, guard, "shop.example", 80, ""); !strings.HasSuffix(first, "plain") ||
		!strings.Contains(second, "not a public address") {
		t.Errorf("with a changing DNS answer: %q, then %q", first, second)
	}
	for _, address := range []string{"127.0.0.1", "0.0.0.0", "10.1.2.3", "169.254.169.254", "168.63.129.16", "100.100.100.200", "::1", "fd00:ec2::254",
		"::ffff:127.0.0.1", "::ffff:169.254.169.254", "64:ff9b::a9fe:a9fe", "64:ff9b:1::a00:1", "2002:a9fe:a9fe::"} {
		internet.Name("evil.example", address)
		for _, host := range []string{address, "evil.example"} {
			// A machine without IPv6 fails before the check.
			if got := fetch(t, guard, host, 80, ""); got != host+" is not a public address: a system in a private network needs a connection" && got != host+" is unreachable" {
				t.Errorf("%s as %s: %q", address, host, got)
			}
		}
	}
	if got := internet.Connected(); len(got) != 1 {
		t.Errorf("connected to %v", got)
	}
}

func TestOpenPublic_doesNotWaitForASlowHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard := &egress.Guard{Network: egress.Network{Dial: func(ctx context.Context, _ *net.Dialer, _ string) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}}}
		s, err := OpenPublic(t.Context(), guard, "slow.example", 443)
		if err != nil || connect.IsSecure(s) {
			t.Fatalf("%v, %v", s, err)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		_, host := net.Pipe()
		end := &guestEnd{Conn: host}
		if err := s.Serve(ended, end); !errors.Is(err, context.Canceled) || !end.reset {
			t.Errorf("%v, reset %v", err, end.reset)
		}
	})
}

func TestSession_resetsAConnectionThatItCutsOff(t *testing.T) {
	ctx, cutOff := context.WithCancel(t.Context())
	defer cutOff()
	ended := make(chan error, 1)
	addr := serve(t, func(c *net.TCPConn) {
		_, err := io.ReadAll(c)
		ended <- err
	})
	session, err := New(loopback).Open(ctx, target(t, addr, nil))
	if err != nil {
		t.Fatal(err)
	}
	guest, host := net.Pipe()
	go func() {
		_, _ = io.WriteString(guest, "the first half")
		cutOff()
	}()
	_ = session.Serve(ctx, host)
	if <-ended == nil {
		t.Error("the system sees a normal end")
	}
}
