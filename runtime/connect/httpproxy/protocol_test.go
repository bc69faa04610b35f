package httpproxy

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const token = "t0ken-t0ken-t0ken"

// system starts an external system, and returns a connection to it.
func system(t testing.TB, path string, h http.HandlerFunc) (*httptest.Server, *connect.Target) {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s, &connect.Target{Namespace: "default", Name: "crm", Type: "http", BaseURL: s.URL + path, Token: token}
}

func loopback(t testing.TB) egress.Guard {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	return egress.Guard{Allow: allow}
}

// dialer returns a function that opens streams to a system, as a guest does.
func dialer(t testing.TB, to *connect.Target, guard egress.Guard) func(context.Context, string, string) (net.Conn, error) {
	t.Helper()
	p := New(connect.Options{Guard: guard, Log: slog.New(slog.NewTextHandler(panics{t}, &slog.HandlerOptions{Level: slog.LevelDebug}))})
	served := make(chan error)
	streams := 0
	t.Cleanup(func() {
		for range streams {
			if err := <-served; err != nil {
				t.Errorf("Serve: %v", err)
			}
		}
		_ = p.Close()
	})
	return func(context.Context, string, string) (net.Conn, error) {
		s, err := p.Open(t.Context(), to)
		if err != nil {
			return nil, err
		}
		streams++
		guest, host := net.Pipe()
		go func() { served <- s.Serve(context.Background(), host) }()
		return guest, nil
	}
}

// panics is a log that must not report a panic.
type panics struct{ testing.TB }

func (t panics) Write(text []byte) (int, error) {
	if strings.Contains(string(text), "panic") {
		t.Errorf("%s", text)
	}
	return len(text), nil
}

// client returns an HTTP client of a guest.
func client(t testing.TB, to *connect.Target) *http.Client {
	t.Helper()
	transport := &http.Transport{DialContext: dialer(t, to, loopback(t)), DisableCompression: true, ExpectContinueTimeout: continueWithin}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func get(t testing.TB, c *http.Client, url string) (*http.Response, string) {
	t.Helper()
	resp, err := c.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp, string(body)
}

func TestProtocol_keepsReasonWithoutCredentials(t *testing.T) {
	_, to := system(t, "", func(w http.ResponseWriter, _ *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			defer conn.Close()
			fmt.Fprintf(conn, "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 401 Expired %s\r\nContent-Length: 2\r\n\r\nno", token)
		}
	})
	resp, body := get(t, client(t, to), "http://crm/")
	if !strings.HasPrefix(resp.Status, "401 Expired ") || strings.Contains(resp.Status, token) || body != "no" {
		t.Errorf("got %q with the body %q", resp.Status, body)
	}
}

func TestProtocol_addsCredentials(t *testing.T) {
	s, to := system(t, "/v1", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "%s|%s|%t|%v|%s", r.URL.RequestURI(), r.Host, r.Header.Get("Authorization") == "Bearer "+token, r.Header.Values("X-Team"), r.Header.Get("X_Team"))
	})
	to.Headers = map[string]string{"X-Team": "data"}
	c := client(t, to)
	host := strings.TrimPrefix(s.URL, "http://")
	for _, url := range []string{"http://crm/a%2Fb?c=d%20e&f", "http://CRM:8080/a%2Fb?c=d%20e&f", s.URL + "/v1/a%2Fb?c=d%20e&f"} {
		r, err := http.NewRequest(http.MethodGet, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header = http.Header{"Authorization": {"Basic guest"}, "X-Team": {"other"}, "X_team": {"other"}, "Connection": {"X-Team"}}
		resp, err := c.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if want := "/v1/a%2Fb?c=d%20e&f|" + host + "|true|[data]|"; string(body) != want {
			t.Errorf("%s: %s, want %s", url, body, want)
		}
	}
}

// TestProtocol_refusesHostileRequests verifies that a request reaches the system only
// below the connection's URL, and that each request reaches it as one.
func TestProtocol_refusesHostileRequests(t *testing.T) {
	var mu sync.Mutex
	var reached []string
	s, to := system(t, "/v1", func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		mu.Lock()
		defer mu.Unlock()
		reached = append(reached, r.Method+" "+r.URL.RequestURI())
	})
	dial := dialer(t, to, loopback(t))
	host := strings.TrimPrefix(s.URL, "http://")
	for request, want := range map[string]string{
		"GET /admin HTTP/1.1\r\nHost: " + host:                                     "403",
		"GET /v1x HTTP/1.1\r\nHost: " + host:                                       "403",
		"GET /v1/../admin HTTP/1.1\r\nHost: " + host:                               "403",
		"GET /%2e%2e/admin HTTP/1.1\r\nHost: crm":                                  "403",
		"GET /..;/admin HTTP/1.1\r\nHost: crm":                                     "403",
		"GET http://evil.example/v1/a HTTP/1.1\r\nHost: crm":                       "421",
		"GET //evil.example/a HTTP/1.1\r\nHost: crm":                               "200", // below /v1
		"GET /a HTTP/1.1\r\nHost: evil.example":                                    "421",
		"GET /a HTTP/1.1\r\nHost: crm@evil.example":                                "400",
		"GET /a HTTP/1.1\r\nHost: crm\r\nHost: evil.example":                       "400",
		"GET /a HTTP/1.1":                                                          "400",
		"GET /a\x01 HTTP/1.1\r\nHost: crm":                                         "400",
		"GET /a HTTP/1.1\r\nHost: crm\r\nX: a\rY: b":                               "400",
		"GET /a HTTP/1.1\r\nHost: crm\r\nX : a":                                    "400",
		"CONNECT evil.example:443 HTTP/1.1\r\nHost: crm":                           "4",
		"TRACE / HTTP/1.1\r\nHost: crm":                                            "405",
		"trace / HTTP/1.1\r\nHost: crm":                                            "405",
		"OPTIONS * HTTP/1.1\r\nHost: crm":                                          "4",
		"GET /a HTTP/1.1\r\nHost: crm\r\nX: " + strings.Repeat("a", 80<<10):        "431",
		"POST /a HTTP/1.1\r\nHost: crm\r\nContent-Length: 3\r\nContent-Length: 40": "400",
		"POST /a HTTP/1.1\r\nHost: crm\r\nTransfer-Encoding: x":                    "501",
		"POST /two HTTP/1.1\r\nHost: crm\r\nContent-Length: 40\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nGET /three HTTP/1.1\r\nHost: crm": "200",
		"POST /a HTTP/1.1\r\nHost: crm\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n":                                                            "400",
	} {
		conn, err := dial(t.Context(), "", "")
		if err != nil {
			t.Fatal(err)
		}
		go func() { _, _ = io.WriteString(conn, request+"\r\n\r\n") }()
		line, err := bufio.NewReader(conn).ReadString('\n')
		if err != nil || !strings.HasPrefix(line, "HTTP/1.1 "+want) {
			t.Errorf("%.100q: %q, %v, want %s", request, line, err, want)
		}
		_ = conn.Close()
	}
	mu.Lock()
	defer mu.Unlock()
	for _, r := range reached {
		if !slices.Contains([]string{"GET /v1//evil.example/a", "POST /v1/two", "GET /v1/three", "POST /v1/a"}, r) {
			t.Errorf("the system was reached with %s", r)
		}
	}
}

// TestProtocol_failsLikeADirectConnection verifies that a client gets an error from a system that is
// down, not a response.
func TestProtocol_failsLikeADirectConnection(t *testing.T) {
	s, to := system(t, "", func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/crash" {
			panic(http.ErrAbortHandler)
		}
	})
	dial := dialer(t, to, loopback(t))
	for _, x := range []struct{ path, want string }{{"/crash", ""}, {"/down", "windrow: connection crm: the system refused the connection"}} {
		conn, err := dial(t.Context(), "", "")
		if err != nil {
			t.Fatal(err)
		}
		in := bufio.NewReader(conn)
		if x.path == "/down" {
			fmt.Fprint(conn, "GET / HTTP/1.1\r\nHost: crm\r\n\r\n")
			for line := ""; line != "\r\n" && err == nil; line, err = in.ReadString('\n') {
			}
			s.Close()
		}
		fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: crm\r\n\r\n", x.path)
		if got, _ := io.ReadAll(in); !strings.HasPrefix(string(got), x.want) || strings.Contains(string(got), "HTTP/") || strings.Contains(string(got), "127.0.0.1") {
			t.Errorf("%s: %q", x.path, got)
		}
	}
	if _, err := dial(t.Context(), "", ""); connect.Explain(err).Kind != connect.Refused {
		t.Errorf("a connect gives %v", err)
	}
}

func TestProtocol_opensNoNeedlessConnections(t *testing.T) {
	for size, want := range map[string]int32{"10": 1, "0": 3} {
		var opened atomic.Int32
		s := httptest.NewUnstartedServer(http.NotFoundHandler())
		s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
			if state == http.StateNew {
				opened.Add(1)
			}
		}
		s.Start()
		t.Cleanup(s.Close)
		c := client(t, &connect.Target{Name: "crm", BaseURL: s.URL, Extra: map[string]json.RawMessage{"pool_size": json.RawMessage(size)}})
		for range 3 {
			get(t, c, "http://crm/")
			c.CloseIdleConnections()
		}
		if opened.Load() != want {
			t.Errorf("pool_size %s: %d connections, want %d", size, opened.Load(), want)
		}
	}
}

// TestProtocol_followsRedirectsInTheGuest verifies that a redirect leads to a URL that the
// guest can use.
func TestProtocol_followsRedirectsInTheGuest(t *testing.T) {
	s, to := system(t, "/v1", func(w http.ResponseWriter, r *http.Request) { w.Header().Set("Location", r.URL.Query().Get("to")) })
	c := client(t, to)
	for to, want := range map[string]string{
		"/v1/b%2Fc?d": "/b%2Fc?d", s.URL + "/v1/b": "/b", "b": "/b", "/other": s.URL + "/other", "https://evil.example/v1/b": "https://evil.example/v1/b", "": "",
	} {
		if resp, _ := get(t, c, "http://crm/a?to="+url.QueryEscape(to)); resp.Header.Get("Location") != want {
			t.Errorf("%s becomes %s, want %s", to, resp.Header.Get("Location"), want)
		}
		if resp, _ := get(t, c, s.URL+"/v1/a?to="+url.QueryEscape(to)); resp.Header.Get("Location") != to {
			t.Errorf("%s becomes %s for the real host", to, resp.Header.Get("Location"))
		}
	}
}

// TestProtocol_hidesCredentials verifies that no part of a response returns credentials.
func TestProtocol_hidesCredentials(t *testing.T) {
	_, to := system(t, "", func(w http.ResponseWriter, r *http.Request) {
		sent := r.Header.Get("Authorization")
		w.Header().Set("Link", sent)
		w.WriteHeader(http.StatusEarlyHints)
		w.Header().Set("Trailer", "X-End")
		w.Header().Set("Content-Type", r.URL.Query().Get("type"))
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(w, "%s and %s", sent, sent)
		w.Header().Set("X-End", sent)
	})
	dial := dialer(t, to, loopback(t))
	for _, kind := range []string{"text/html", "application/problem+json", ""} {
		conn, err := dial(t.Context(), "", "")
		if err != nil {
			t.Fatal(err)
		}
		go fmt.Fprintf(conn, "GET /?type=%s HTTP/1.1\r\nHost: crm\r\nTE: trailers\r\nConnection: close\r\n\r\n", kind)
		all, err := io.ReadAll(conn)
		text := string(all)
		if err != nil || strings.Contains(text, token) || strings.Count(text, "***") < 4 || !strings.Contains(text, "103 Early Hints") || !strings.Contains(text, "X-End: Bearer ***") {
			t.Errorf("%s: %v\n%s", kind, err, text)
		}
	}
}

func TestProtocol_refusesDataWithCredentials(t *testing.T) {
	_, to := system(t, "", func(w http.ResponseWriter, r *http.Request) {
		before, _ := strconv.Atoi(r.URL.Query().Get("before"))
		body := strings.Repeat("x", before) + token + " and more"
		if r.URL.Query().Has("sized") {
			w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		}
		w.Header().Set("Content-Type", "application/json")
		_ = http.NewResponseController(w).Flush()
		_, _ = io.WriteString(w, body)
	})
	dial := dialer(t, to, loopback(t))
	for query, explained := range map[string]bool{"before=5&sized": true, "before=0": true, "before=300000": true, "before=300000&sized": false} {
		conn, err := dial(t.Context(), "", "")
		if err != nil {
			t.Fatal(err)
		}
		go fmt.Fprintf(conn, "GET /?%s HTTP/1.1\r\nHost: crm\r\n\r\n", query)
		all, _ := io.ReadAll(conn)
		text := string(all)
		if strings.Contains(text, token[:4]) || strings.Contains(text, "*") || strings.Contains(text, "contains a credential") != explained {
			t.Errorf("%s: the guest receives %s", query, strings.ReplaceAll(text, "xx", ""))
		}
		resp, err := http.ReadResponse(bufio.NewReader(strings.NewReader(text)), nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(resp.Body); err == nil && resp.StatusCode != http.StatusBadGateway {
			t.Errorf("%s: the guest sees no error", query)
		}
		_ = resp.Body.Close()
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

// TestProtocol_streamsBodies verifies that the memory does not depend on the size.
func TestProtocol_streamsBodies(t *testing.T) {
	const size = 50 << 20
	_, to := system(t, "", func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).EnableFullDuplex()
		_, _ = io.Copy(w, r.Body)
	})
	c := client(t, to)
	for _, length := range []int64{size, -1} {
		r, err := http.NewRequest(http.MethodPut, "http://crm/", io.NopCloser(io.LimitReader(zeros{}, size)))
		if err != nil {
			t.Fatal(err)
		}
		r.ContentLength = length
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		resp, err := c.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		n, err := io.Copy(io.Discard, resp.Body)
		_ = resp.Body.Close()
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; n != size || err != nil || used > 5<<20 {
			t.Errorf("%d bytes came back, %v, with %d KiB of memory", n, err, used>>10)
		}
	}
}

// TestProtocol_passesOnEvents verifies that parts of a response arrive before its end,
// and that the end of a request reaches the system.
func TestProtocol_passesOnEvents(t *testing.T) {
	left := make(chan struct{})
	_, to := system(t, "", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprint(w, "data: 1\n\n")
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
		close(left)
	})
	resp, err := client(t, to).Get("http://crm/")
	if err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 100)
	if n, err := resp.Body.Read(b); string(b[:n]) != "data: 1\n\n" {
		t.Errorf("%q, %v", b[:n], err)
	}
	_ = resp.Body.Close()
	<-left
}

func TestProtocol_supportsExpectAndTrailers(t *testing.T) {
	_, to := system(t, "", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/full" {
			w.WriteHeader(http.StatusInsufficientStorage)
			return
		}
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Trailer", "X-Sum")
		fmt.Fprintf(w, "%s %s", body, r.Trailer.Get("X-Sum"))
		w.Header().Set("X-Sum", "8")
	})
	c := client(t, to)
	put := func(path string, body io.Reader) *http.Response {
		r, err := http.NewRequest(http.MethodPut, "http://crm"+path, body)
		if err != nil {
			t.Fatal(err)
		}
		r.ContentLength = -1
		r.Header.Set("Expect", "100-continue")
		r.Trailer = http.Header{"X-Sum": {"7"}}
		resp, err := c.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		return resp
	}
	resp := put("/", strings.NewReader("body"))
	body, _ := io.ReadAll(resp.Body)
	_ = resp.Body.Close()
	if string(body) != "body 7" || resp.Trailer.Get("X-Sum") != "8" {
		t.Errorf("%s, trailers %v", body, resp.Trailer)
	}
	resp = put("/full", unread{t})
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusInsufficientStorage {
		t.Error(resp.Status)
	}
}

// unread is a body that nobody may read.
type unread struct{ t *testing.T }

func (u unread) Read([]byte) (int, error) {
	u.t.Error("the body was sent although the system has refused it")
	return 0, io.EOF
}

// TestForward_continuesAfterUnreadBodies verifies that the next request works if the host
// does not need the end of a body. AWS's SDKs send such bodies.
func TestForward_continuesAfterUnreadBodies(t *testing.T) {
	s, to := system(t, "", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = w.Write(body)
	})
	log := slog.New(slog.NewTextHandler(panics{t}, &slog.HandlerOptions{Level: slog.LevelDebug}))
	upstreams := NewUpstreams(loopback(t), log, NewHTTPLogin)
	defer upstreams.Close()
	up, login, err := upstreams.Get(to)
	if err != nil {
		t.Fatal(err)
	}
	forward := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		up.Forward(w, r, &Exchange{Hidden: login.hidden, Prepare: func(out *http.Request) (err error) {
			out.URL, err = url.Parse(s.URL)
			out.Body, out.ContentLength, out.TransferEncoding = io.NopCloser(io.LimitReader(out.Body, 4)), 4, nil
			return err
		}})
	})
	var served sync.WaitGroup
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		guest, host := net.Pipe()
		served.Go(func() { _ = Serve(context.Background(), host, forward, log) })
		return guest, nil
	}}
	for range 20 {
		resp, err := (&http.Client{Transport: transport}).Post("http://crm/", "", struct{ io.Reader }{strings.NewReader("body and more")})
		if err != nil {
			t.Fatal(err)
		}
		if body, err := io.ReadAll(resp.Body); string(body) != "body" {
			t.Errorf("%q, %v", body, err)
		}
		_ = resp.Body.Close()
	}
	transport.CloseIdleConnections()
	served.Wait()
}

func TestProtocol_supportsWebSocket(t *testing.T) {
	_, to := system(t, "", func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Upgrade") == "" {
			return
		}
		conn, rw, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()
		fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		line, _ := rw.ReadString('\n')
		fmt.Fprint(conn, "echo "+line)
	})
	dial := dialer(t, to, loopback(t))
	for protocol, want := range map[string]string{"websocket": "101", "h2c": "200"} {
		conn, err := dial(t.Context(), "", "")
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: crm\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", protocol)
		r := bufio.NewReader(conn)
		resp, err := http.ReadResponse(r, nil)
		if err != nil || !strings.HasPrefix(resp.Status, want) {
			t.Fatalf("%s: %v, %v", protocol, resp, err)
		}
		if protocol == "websocket" {
			fmt.Fprint(conn, "hello\n")
			if line, err := r.ReadString('\n'); line != "echo hello\n" {
				t.Errorf("%q, %v", line, err)
			}
		}
		_ = conn.Close()
	}
}

// TestServe_endsWithItsContext verifies that a silent guest does not keep the stream open.
func TestServe_endsWithItsContext(t *testing.T) {
	_, to := system(t, "", func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // without this, the system would not notice the end of the connection
		<-r.Context().Done()
	})
	p := New(connect.Options{Guard: loopback(t), Log: slog.New(slog.DiscardHandler)})
	defer func() { _ = p.Close() }()
	for _, request := range []string{"", "GET / HTTP/1.1\r\n", "GET / HTTP/1.1\r\nHost: crm\r\n\r\n", "POST / HTTP/1.1\r\nHost: crm\r\nContent-Length: 100000\r\n\r\nslow"} {
		s, err := p.Open(t.Context(), to)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		guest, host := net.Pipe()
		served := make(chan error)
		go func() { served <- s.Serve(ctx, host) }()
		if _, err := io.WriteString(guest, request); err != nil {
			t.Fatal(err)
		}
		cancel()
		if err := <-served; err != nil {
			t.Error(err)
		}
		if _, err := guest.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("the stream is still open: %v", err)
		}
	}
}

// BenchmarkRequest compares a request through the host with a direct one.
func BenchmarkRequest(b *testing.B) {
	s, to := system(b, "", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"ok": true}`) })
	for name, url := range map[string]string{"direct": s.URL, "connection": "http://crm/"} {
		b.Run(name, func(b *testing.B) {
			c := http.DefaultClient
			if name == "connection" {
				c = client(b, to)
			}
			for b.Loop() {
				get(b, c, url)
			}
		})
	}
}
