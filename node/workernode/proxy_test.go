package workernode

import (
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// serversAt returns a list with one server.
func serversAt(t *testing.T, addr string) *Servers {
	t.Helper()
	link, err := peer.Listen(
		peer.Config{Addr: "127.0.0.1:0", NodeID: "w", Secrets: func() [][]byte { return [][]byte{make([]byte, peer.MinSecret)} },
			Log: discard, Cluster: func() peer.ClusterID { return peer.ClusterID{} }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = link.Close() })
	s := NewServers(Config{Net: link, Log: discard})
	s.known = []Server{{ID: "s", HTTPAddr: addr}}
	return s
}

var discard = slog.New(slog.DiscardHandler)

func ask(t *testing.T, p http.Handler, method string) (int, wire.Problem) {
	t.Helper()
	w := httptest.NewRecorder()
	p.ServeHTTP(w, httptest.NewRequest(method, "/v1/tasks", strings.NewReader("{}")))
	var out wire.Problem
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil {
		t.Fatalf("%d %q: %v", w.Code, w.Body.String(), err)
	}
	return w.Code, out
}

// If a server may have received a request, the proxy must not say that nothing
// was done.
func TestProxy_tellsWhetherAnythingWasDone(t *testing.T) {
	dying := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		c, _, err := w.(http.Hijacker).Hijack()
		if err == nil {
			_ = c.Close()
		}
	}))
	defer dying.Close()
	const gone = "127.0.0.1:4" // no server gets this port
	for _, tc := range []struct {
		addr, method string
		status       int
		code         string
	}{
		{dying.Listener.Addr().String(), "POST", 504, wire.CodeUnknownOutcome},
		{dying.Listener.Addr().String(), "DELETE", 504, wire.CodeUnknownOutcome},
		{dying.Listener.Addr().String(), "GET", 503, wire.CodeNoLeader},
		{gone, "POST", 503, wire.CodeNoLeader},
	} {
		proxy := &Proxy{Servers: serversAt(t, tc.addr), Log: discard, Scheme: "http", Local: true}
		status, p := ask(t, proxy.Forward(&http.Transport{}), tc.method)
		if status != tc.status || p.Code != tc.code || p.Status != status {
			t.Errorf("%s to %s: %d %+v", tc.method, tc.addr, status, p)
		}
	}
}

// A worker that is reachable from other machines must not give access to
// servers without authentication.
func TestProxy_refusesWithoutTokens(t *testing.T) {
	var served int
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { served++; _, _ = io.WriteString(w, "{}") }))
	defer srv.Close()
	for name, tc := range map[string]struct {
		local, insecure, guards bool
		served                  int
	}{
		"beyond loopback":                  {false, false, false, 0},
		"beyond loopback, with tokens":     {false, false, true, 1},
		"beyond loopback, though insecure": {false, true, false, 1},
		"loopback":                         {true, false, false, 1},
	} {
		served = 0
		proxy := &Proxy{Servers: serversAt(t, srv.Listener.Addr().String()), Log: discard, Scheme: "http", Local: tc.local, Insecure: tc.insecure}
		proxy.Servers.guards = tc.guards
		status, p := ask(t, proxy.Forward(&http.Transport{}), "GET")
		if served != tc.served || tc.served == 0 && (status != 503 || p.Code == "") {
			t.Errorf("%s: served %d, %d %+v", name, served, status, p)
		}
	}
}

// The time limit applies to the request body, not to the answer.
func TestProxy_slowBodies(t *testing.T) {
	got := make(chan error, 1)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		limitBody(w, r, 50*time.Millisecond, func() {})
		_, err := io.ReadAll(r.Body)
		got <- err
	}))
	defer srv.Close()
	body, writer := io.Pipe()
	defer func() { _ = writer.Close() }()
	go func() {
		resp, err := http.Post(srv.URL, "application/json", body)
		if err == nil {
			_ = resp.Body.Close()
		}
	}()
	if _, err := writer.Write([]byte("{")); err != nil {
		t.Fatal(err)
	}
	if err := <-got; err == nil {
		t.Error("a body that never ends was waited for")
	}
}

func TestHTTPServer_unfinishedRequestsGiveWay(t *testing.T) {
	began := make(chan struct{})
	srv := httptest.NewUnstartedServer(nil)
	srv.Config = NewHTTPServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			began <- struct{}{}
			_, _ = io.Copy(io.Discard, r.Body)
		}
	}), 4)
	srv.Start()
	defer srv.Close()
	for range 2 { // all that one client can have
		c, err := net.Dial("tcp", srv.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := io.WriteString(c, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2000000\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		<-began
	}
	resp, err := srv.Client().Get(srv.URL)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
}
