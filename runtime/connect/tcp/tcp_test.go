package tcp

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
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
	if _, err := New(connect.Options{}).Open(t.Context(), to); err == nil || connect.Explain(err).Kind != connect.Denied {
		t.Errorf("loopback: %v", err)
	}
	if _, err := New(loopback).Open(t.Context(), to); err == nil || connect.Explain(err).Kind != connect.Refused {
		t.Errorf("a closed port: %v", err)
	}
	if _, err := New(loopback).Open(t.Context(), &connect.Target{Host: "127.0.0.1"}); err == nil || connect.Explain(err).Kind != connect.Denied {
		t.Errorf("no port: %v", err)
	}
}
