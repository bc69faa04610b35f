package connect_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
)

// brokenSystem accepts connections, and calls a function with each.
func brokenSystem(t *testing.T, accepted func(net.Conn)) *connect.Target {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			accepted(c)
		}
	}()
	return target("127.0.0.1", ln.Addr().(*net.TCPAddr).Port)
}

var loopback = egress.Guard{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}}

// TestProtocols_reportLostSystems uses a system that closes every connection. The task must
// learn this at once, with a reason if the protocol can carry one.
func TestProtocols_reportLostSystems(t *testing.T) {
	to := brokenSystem(t, func(c net.Conn) { _ = c.Close() })
	silent := []string{"aws", "http", "tcp"} // the guest sees the same end as with a direct connection
	for name, p := range protocols(t, loopback) {
		server := &connect.Server{Protocols: map[string]connect.Protocol{"": p}, Log: slog.New(slog.DiscardHandler)}
		s, err := server.Open(t.Context(), to)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		const reason = "the system closed the connection"
		if answer := converse(t.Context(), s, requests[name], reason); !strings.Contains(answer, reason) != slices.Contains(silent, name) {
			t.Errorf("%s: %q", name, answer)
		}
	}
}

// TestProtocols_reportSystemsThatAreDown verifies that a task gets what its driver takes for a connection
// error: either its connect fails, or the protocol has a code for this.
func TestProtocols_reportSystemsThatAreDown(t *testing.T) {
	codes := map[string]string{"aws": "windrow: connection", "mysql": "\xff\xd3\x07", "postgres": "C08001", "redis": "-LOADING"}
	for name, p := range protocols(t, loopback) {
		began := time.Now()
		s, err := p.Open(t.Context(), target("127.0.0.1", 1))
		for i := 0; i < 5 && err == nil && codes[name] == "" && time.Since(began) >= connect.DownWithin; i++ { // a busy machine was too slow for Open
			converse(t.Context(), s, "", "") // ends the session
			began = time.Now()
			s, err = p.Open(t.Context(), target("127.0.0.1", 1))
		}
		if err != nil || codes[name] == "" {
			if codes[name] != "" || err == nil || connect.Explain(err).Kind != connect.Refused {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		if answer := converse(t.Context(), s, requests[name], "refused"); !strings.Contains(answer, codes[name]) || strings.Contains(answer, "HTTP/") {
			t.Errorf("%s: %q", name, answer)
		}
	}
}

func TestAWS_keepsNamesOfMetadata(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header()["x-amz-meta-order-id"] = []string{"7"} }))
	defer s.Close()
	session, err := protocols(t, loopback)["aws"].Open(t.Context(), target("127.0.0.1", s.Listener.Addr().(*net.TCPAddr).Port))
	if err != nil {
		t.Fatal(err)
	}
	if answer := converse(t.Context(), session, requests["aws"], "\r\n\r\n"); !strings.Contains(answer, "x-amz-meta-order-id: 7") {
		t.Error(answer)
	}
}

// TestProtocols_endWithTheAttempt uses a system that never answers. When the attempt ends, so
// does its stream.
func TestProtocols_endWithTheAttempt(t *testing.T) {
	for name, p := range protocols(t, loopback) {
		ctx, end := context.WithCancel(t.Context())
		to := brokenSystem(t, func(c net.Conn) {
			t.Cleanup(func() { _ = c.Close() })
			end()
		})
		s, err := p.Open(t.Context(), to)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if answer := converse(ctx, s, requests[name], "never"); strings.Contains(answer, "200 OK") {
			t.Errorf("%s: %q", name, answer)
		}
	}
}
