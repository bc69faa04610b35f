package api_test

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestLoopbackEdge(t *testing.T) {
	t.Parallel()
	b := start(t)
	port := b.url[strings.LastIndexByte(b.url, ':')+1:]
	for _, h := range []string{"Host: localhost", "Host: LOCALHOST:" + port, "Host: 127.0.0.1:" + port, "Host: 127.8.8.8", "Host: [::1]:" + port, "Host: [::1]",
		"Origin: http://127.0.0.1:" + port, "Sec-Fetch-Site: same-origin", "Sec-Fetch-Site: none"} {
		b.do("GET", "/v1/queues", "", h).ok(200, nil)
	}
	for _, h := range []string{"Host: evil.example", "Host: 127.0.0.1.evil.example", "Host: localhost.evil.example", "Host: 10.0.0.1:" + port, "Host: 0.0.0.0",
		"Host: [::]"} {
		b.do("GET", "/v1/queues", "", h).problem(403, "forbidden_host")
	}
	for _, h := range []string{"Origin: https://evil.example", "Origin: null", "Origin: http://127.0.0.1:1", "Origin: http://localhost.evil.example",
		"Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site"} {
		b.do("POST", "/v1/tasks", `{"task":"etl.load"}`, h).problem(403, "forbidden_origin")
		b.do("POST", "/v1/tasks", "--x--", h, "Content-Type: multipart/form-data; boundary=x").problem(403, "forbidden_origin")
		b.do("GET", "/v1/queues", "", h).problem(403, "forbidden_origin")
	}
	for _, h := range []string{"Content-Type: text/plain", "Content-Type: application/x-www-form-urlencoded", "Content-Type: "} {
		b.do("POST", "/v1/tasks", `{"task":"etl.load"}`, h).problem(415, "unsupported_media_type")
	}
	b.do("POST", "/v1/tasks", `{"task":"etl.load"}`, "Content-Type: Application/JSON; charset=utf-8").ok(202, nil)
	if len(b.tasks()) != 1 {
		t.Fatal("a refused request took effect")
	}
	// An absolute request target is checked even if the Host header is allowed.
	b.raw("GET http://evil.example/v1/queues HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n").problem(403, "forbidden_host")
}

func TestInsecureEdge(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Insecure, c.Hosts = true, []string{"windrow.firm.com"} })
	for _, h := range []string{"node.example", "10.0.0.1:8080", "[fd00::1]:8080", "windrow", "windrow:8080", "windrow.jobs.svc.cluster.local", "windrow.firm.com",
		"WINDROW.firm.com:80", "localhost"} {
		b.do("GET", "/v1/queues", "", "Host: "+h).ok(200, nil)
	}
	for _, h := range []string{"evil.com", "10.0.0.1.evil.com", "windrow.firm.com.evil.com:8080", "other.firm.com"} {
		b.do("GET", "/v1/queues", "", "Host: "+h).problem(403, "forbidden_host")
	}
	for _, h := range []string{"Origin: http://evil.com", "Origin: null", "Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site"} {
		b.do("POST", "/v1/queues/default/purge", "", h).problem(403, "forbidden_origin")
	}
	b.do("GET", "/v1/queues", "", "X-Forwarded-For: 10.0.0.9").ok(200, nil)
}

func TestEdge_refusesProxiesWithoutAuthentication(t *testing.T) {
	t.Parallel()
	b := start(t)
	for _, h := range []string{"X-Forwarded-For: 10.0.0.9", "Forwarded: for=10.0.0.9", "Via: 1.1 nginx", "X-Real-IP: 10.0.0.9", "X-Forwarded-Proto: https"} {
		if a := b.do("GET", "/v1/queues", "", h); !strings.Contains(a.body, "--auth token") {
			t.Errorf("%s: %s", h, a.body)
		} else {
			a.problem(403, "forbidden_host")
		}
	}
}

// The proxy_pass of nginx sends its own Host header, and by default no header
// that names the client.
func TestEdge_refusesPlainNginx(t *testing.T) {
	t.Parallel()
	b := start(t)
	const request = "GET /v1/queues HTTP/1.0\r\nHost: 127.0.0.1:8080\r\nConnection: close\r\n\r\n"
	b.raw(request).problem(403, "forbidden_host")
	b.raw(strings.Replace(request, "/v1/queues", "/livez", 1)).ok(200, nil)
	open := start(t, func(c *api.Config) { c.Insecure = true })
	open.raw(request).ok(200, nil)
}

func TestEdge_linksToThePageWork(t *testing.T) {
	t.Parallel()
	b := start(t)
	link := []string{"Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: navigate", "Sec-Fetch-Dest: document"}
	b.do("GET", "/v1/queues", "", link...).ok(200, nil)
	b.do("POST", "/v1/queues/default/purge", "", link...).problem(403, "forbidden_origin")
	b.do("GET", "/v1/queues", "", "Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: navigate", "Sec-Fetch-Dest: iframe").problem(403, "forbidden_origin")
}

// raw sends bytes and reads one answer.
func (b *bench) raw(request string) *answer {
	b.t.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(b.url, "http://"))
	if err != nil {
		b.t.Fatal(err)
	}
	defer conn.Close()
	if _, err := io.WriteString(conn, request); err != nil {
		b.t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		b.t.Fatalf("%.60q: %v", request, err)
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	if resp.Header.Get(wire.HeaderIndex) == "" {
		b.t.Errorf("%.60q: no index", request)
	}
	return &answer{b.t, resp.StatusCode, resp.Header, string(body)}
}

// Errors that Fiber and fasthttp detect are problems, too.
func TestFibersOwnErrors(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("GET", "/v2/nothing", "").problem(404, "no_route")
	b.do("GET", "/v1/tasks/", "").problem(404, "no_route")
	p := b.do("DELETE", "/v1/tasks", "")
	p.problem(405, "method_not_allowed")
	if !strings.Contains(p.header.Get("Allow"), "POST") {
		t.Errorf("Allow: %q", p.header.Get("Allow"))
	}
	b.do("OPTIONS", "/v1/tasks", "").problem(405, "method_not_allowed")
	b.do("BREW", "/v1/tasks", "").problem(405, "method_not_allowed")
	// The server reads all of these bytes. Otherwise it would reset the connection, which can destroy its answer.
	for _, begin := range []string{"GET /v1/queues HTTP/1.1\r\nHost: localhost\r\nX-Long: ", "GET /v1/queues?x="} {
		b.raw(begin+strings.Repeat("x", endpoint.HeaderLimit-len(begin))).problem(431, "header_too_large")
	}
	b.raw("this is not http\r\n\r\n").problem(400, "bad_request")
	b.raw("GET /v1/queues HTTP/1.1\r\nHost: a b\r\nBad Header\r\n\r\n").problem(400, "bad_request")
	b.raw("POST /v1/tasks HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 99999999999\r\nExpect: "+
		"100-continue\r\n\r\n").problem(413, "too_large")
	b.raw("POST /v1/tasks HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: -5\r\n\r\n").problem(400, "bad_request")
	b.raw("POST /v1/tasks HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n").problem(408, "timeout")
	if a := b.do("HEAD", "/v1/queues", ""); a.status != 200 || a.body != "" {
		t.Errorf("%+v", a)
	}
}

// The client does not see the details of an internal error. It receives an id
// that finds them in the log.
func TestInternalErrors(t *testing.T) {
	t.Parallel()
	b := start(t, new(members).replace)
	for _, node := range []string{"boom", "panic"} {
		a := b.do("DELETE", "/v1/cluster/nodes/"+node, "")
		p := a.problem(500, "internal")
		if strings.Contains(a.body, "secret") || p.Incident == "" || !strings.Contains(b.log.String(), p.Incident) ||
			!strings.Contains(b.log.String(), "secret of the node") {
			t.Fatalf("%s\n%s", a.body, b.log)
		}
	}
}

// unwell is a node that reports problems.
type unwell struct {
	api.Probes
	notReady error
	lowDisk  string
}

func (u unwell) Ready() error    { return u.notReady }
func (u unwell) LowDisk() string { return u.lowDisk }

func TestProbes(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("GET", "/livez", "").ok(200, nil)
	b.do("GET", "/readyz", "").ok(200, nil)
	behind := start(t, func(c *api.Config) {
		c.Backends.Probes = unwell{Probes: c.Backends.Probes, notReady: errors.New("catching up")}
	})
	if p := behind.do("GET", "/readyz", "").problem(503, "busy"); !strings.Contains(p.Detail, "catching up") {
		t.Fatal(p)
	}
	if a := b.do("GET", "/metrics", "").ok(200, nil); !strings.Contains(a.body, "windrow_") {
		t.Fatal(a.body)
	}
	b.do("GET", "/", "").ok(200, nil)
}

func TestToken(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	guard, _, err := auth.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(dir + "/" + auth.FileName)
	if err != nil {
		t.Fatal(err)
	}
	b := start(t, func(c *api.Config) { c.Auth = guard })
	token := strings.TrimSpace(string(text))
	a := b.do("GET", "/v1/queues", "")
	a.problem(401, "unauthorized")
	if a.header.Get("WWW-Authenticate") == "" {
		t.Error("no WWW-Authenticate")
	}
	for _, h := range []string{"Authorization: " + token, "Authorization: Bearer " + token + "x", "Authorization: Bearer ", "Authorization: Basic " + token} {
		b.do("GET", "/v1/queues", "", h).problem(401, "unauthorized")
		b.do("POST", "/v1/tasks", `{"task":"etl.load"}`, h).problem(401, "unauthorized")
	}
	b.do("GET", "/metrics", "").problem(401, "unauthorized")
	b.do("GET", "/nothing", "").problem(401, "unauthorized")
	// With a token, the node may have any host name.
	b.do("GET", "/v1/queues", "", "Authorization: Bearer "+token, "Host: node.example").ok(200, nil)
	b.do("GET", "/livez", "").ok(200, nil)
	b.do("GET", "/", "").ok(200, nil)
}

// emptyGuard is the guard of a new cluster.
type emptyGuard struct{ *auth.Token }

func (emptyGuard) Identify([]byte) *auth.Access { return nil }
func (emptyGuard) Empty() bool                  { return true }

func TestToken_newClusterAsksToTryAgain(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Auth = emptyGuard{} })
	b.do("GET", "/v1/queues", "", "Authorization: Bearer "+auth.Generate()).problem(503, "no_leader")
	b.do("GET", "/livez", "").ok(200, nil)
}

func TestTLS(t *testing.T) {
	t.Parallel()
	other := httptest.NewUnstartedServer(nil)
	other.StartTLS()
	defer other.Close()
	b := start(t, func(c *api.Config) {
		c.TLS = &tls.Config{Certificates: other.TLS.Certificates, MinVersion: tls.VersionTLS13}
	})
	resp, err := other.Client().Get(strings.Replace(b.url, "http:", "https:", 1) + "/livez")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	other.Client().CloseIdleConnections()
	if resp.StatusCode != 200 || resp.TLS == nil {
		t.Fatal(resp.Status)
	}
}

// A client that sends very slowly is disconnected, and its slot is free again.
func TestSlowloris(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) {
		c.Timeouts.Header, c.Timeouts.Body, c.Timeouts.Idle = 300*time.Millisecond, 300*time.Millisecond, 300*time.Millisecond
	})
	addr := strings.TrimPrefix(b.url, "http://")
	for name, begin := range map[string]string{
		"nothing": "",
		"head":    "POST /v1/tasks HTTP/1.1\r\nHost: localhost\r\nX-A: ",
		"body":    "POST /v1/tasks HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 1000\r\n\r\n{",
		"large":   "PUT /v1/modules/a HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/wasm\r\nContent-Length: 10000000\r\n\r\n\x00asm",
		"chunked": "PUT /v1/modules/a HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/wasm\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nabc",
		"idle":    "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conn, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := io.WriteString(conn, begin); err != nil {
				t.Fatal(err)
			}
			stop := make(chan struct{})
			defer close(stop)
			go func() {
				for name != "nothing" && name != "idle" {
					select {
					case <-stop:
						return
					case <-time.After(50 * time.Millisecond):
						if _, err := conn.Write([]byte("x")); err != nil {
							return
						}
					}
				}
			}()
			// A long limit. The server must not wait for a body that never
			// ends.
			if err := conn.SetReadDeadline(time.Now().Add(30 * time.Second)); err != nil {
				t.Fatal(err)
			}
			if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatal("the connection is still open")
			}
		})
	}
}

// Fiber reuses the memory of a request after its handler has returned. Proposed
// commands must not change with it. The test compares a thousand bodies.
func TestKeptBodies(t *testing.T) {
	t.Parallel()
	b := startOn(t, &crowded)
	var wg sync.WaitGroup
	for client := range 8 {
		wg.Go(func() {
			for i := range 125 {
				name := fmt.Sprintf("%03d-%d", i, client)
				body := fmt.Sprintf(`{"task":"etl.load","args":[%q],"queue":"q-%s","unique_key":"u-%s","fairness_key":"f-%s","labels":{"l":"l-%s"},`+
					`"retry":{"on":["t-%s"]}}`, name, name, name, name, name, name)
				resp, err := http.Post(b.urlOf("/v1/tasks?"), wire.TypeJSON, strings.NewReader(body))
				if err != nil {
					t.Error(err)
					return
				}
				resp.Body.Close()
				if resp.StatusCode != 202 {
					t.Errorf("status %d", resp.StatusCode)
				}
			}
		})
	}
	wg.Wait()
	proposed := b.spy.proposed()
	if len(proposed) != 1000 {
		t.Fatalf("%d were proposed", len(proposed))
	}
	for _, c := range proposed {
		s := c.(*command.Submit)
		call, spec := s.Calls.List[0], s.Calls.Specs[0]
		p, err := queue.DecodePayload(call.Payload)
		name, ok := strings.CutPrefix(spec.Queue, "q-")
		if err != nil || !ok || string(p.Args) != fmt.Sprintf("[%q]", name) || call.UniqueKey != "u-"+name || call.FairnessKey != "f-"+name ||
			string(p.Labels) != `{"l":"l-`+name+`"}` || spec.Retry.On[0] != "t-"+name {
			t.Fatalf("%+v %+v %s", call, spec, p.Args)
		}
	}
}

// TestHandedMemory checks the same for the namespace and the idempotency key.
func TestHandedMemory(t *testing.T) {
	t.Parallel()
	var kept []*command.Submit
	b := start(t, proposeTo(func(c command.Command) error {
		kept = append(kept, c.(*command.Submit))
		return nil
	}))
	for i := range 1000 {
		body := fmt.Sprintf(`{"task":"etl.load","args":["%04d"],"queue":"q%04d","idempotency_key":"k%04d"}`, i, i, i)
		b.do("POST", "/v1/tasks", body, wire.HeaderNamespace+": "+fmt.Sprintf("n%04d", i)).ok(202, nil)
	}
	for i, s := range kept {
		want := fmt.Sprintf("n%04d q%04d k%04d", i, i, i)
		if got := s.Namespace + " " + s.Calls.Specs[0].Queue + " " + s.Idem.Key; got != want ||
			!bytes.Contains(s.Calls.List[0].Payload, fmt.Appendf(nil, `["%04d"]`, i)) {
			t.Fatalf("got %s %q, want %s", got, s.Calls.List[0].Payload, want)
		}
	}
}

func TestLogs(t *testing.T) {
	t.Parallel()
	b := start(t)
	id, log, end := b.live()
	log <- "line 1\n"
	path := "/v1/tasks/" + id.String() + "/logs"
	b.until(func() bool { return b.do("GET", path, "").body != "" })
	if a := b.do("GET", path, "").ok(200, nil); a.body != "line 1\n" || !strings.HasPrefix(a.header.Get("Content-Type"), "text/plain") {
		t.Fatal(a)
	}
	b.do("GET", "/v1/tasks/01890a5d-ac96-774b-bcce-b302099a8057/logs", "").problem(404, "not_found")
	b.do("GET", path+"?follow=maybe", "").problem(400, "bad_request")
	b.do("GET", path+"?attempt=0", "").problem(400, "bad_request")

	resp, err := http.Get(b.urlOf(path + "?follow=true"))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	r := bufio.NewReader(resp.Body)
	for i := 1; i <= 3; i++ {
		if line, err := r.ReadString('\n'); err != nil || line != fmt.Sprintf("line %d\n", i) {
			t.Fatalf("%q %v", line, err)
		}
		if i < 3 {
			log <- fmt.Sprintf("line %d\n", i+1)
		}
	}
	end()
	if rest, err := io.ReadAll(r); err != nil || len(rest) > 0 {
		t.Fatalf("%q %v", rest, err)
	}
}

// A log that is streamed as events can continue from the id of any event. It
// never splits characters, and it reports the end of the task.
func TestLogEvents(t *testing.T) {
	t.Parallel()
	b := start(t)
	id, log, end := b.live()
	log <- "line 1\n"
	follow := func(last string) *bufio.Reader {
		t.Helper()
		req, err := http.NewRequest(http.MethodGet, b.urlOf("/v1/tasks/"+id.String()+"/logs?follow=true"), nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Accept", "text/event-stream")
		req.Header.Set("Last-Event-ID", last)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { resp.Body.Close() })
		if kind := resp.Header.Get("Content-Type"); kind != "text/event-stream" {
			t.Fatalf("content type %s", kind)
		}
		return bufio.NewReader(resp.Body)
	}
	expect := func(r *bufio.Reader, want ...string) {
		t.Helper()
		for _, w := range append(want, "") {
			if line, err := r.ReadString('\n'); err != nil || line != w+"\n" {
				t.Fatalf("got %q, %v, want %q", line, err, w)
			}
		}
	}
	worker := b.node.Server().ID
	whole := follow("")
	expect(whole, "id: 1-7-"+worker, "event: log", `data: {"attempt":1,"text":"line 1\n"}`)
	log <- "caf\xc3"
	expect(whole, "id: 1-10-"+worker, "event: log", `data: {"attempt":1,"text":"caf"}`)
	log <- "\xa9\n"
	expect(whole, "id: 1-13-"+worker, "event: log", `data: {"attempt":1,"text":"é\n"}`)
	log <- `progress {"done":1}`
	expect(whole, "id: 1-13-"+worker, "event: progress", `data: {"attempt":1,"progress":{"done":1}}`)
	part := follow("1-4-" + worker)
	expect(part, "id: 1-13-"+worker, "event: log", `data: {"attempt":1,"text":" 1\ncafé\n"}`)
	end()
	expect(whole, "id: 1-13-"+worker, "event: end", `data: {"attempt":1,"state":"success"}`)
	if rest, err := io.ReadAll(whole); err != nil || len(rest) > 0 {
		t.Fatalf("%q %v", rest, err)
	}
	for _, last := range []string{"x", "1", "1-2", "0-1-w", "1--3-w", "99999999999-1-w"} {
		if a := b.do("GET", "/v1/tasks/"+id.String()+"/logs?after="+last, "").problem(400, "bad_request"); !strings.Contains(a.Detail, "invalid log position") {
			t.Errorf("%s: %s", last, a.Detail)
		}
	}
}

// When the server shuts down, it ends all waiting requests and all streams.
func TestShutdownEndsWaits(t *testing.T) {
	t.Parallel()
	b := start(t)
	id := b.submit(`{"task":"etl.load"}`)
	got := make(chan *answer, 1)
	go func() { got <- b.do("GET", "/v1/tasks/"+id.String()+"?wait=1h", "") }()
	resp, err := http.Get(b.urlOf("/v1/tasks/" + id.String() + "/logs?follow=true"))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b.until(func() bool { return b.spy.waiting.Load() > 0 })
	b.srv.EndWaits()
	(<-got).ok(200, nil)
	if _, err := io.ReadAll(resp.Body); err != nil {
		t.Fatal(err)
	}
}

func TestBodyBudget(t *testing.T) {
	t.Parallel()
	b := start(t, limit(submit.Limits{Requests: 1 << 20}))
	b.do("POST", "/v1/tasks", `{"task":"etl.load","input":"`+strings.Repeat("x", 2<<20)+`"}`).problem(503, "busy")
	b.do("POST", "/v1/tasks", `{"task":"etl.load","input":"`+strings.Repeat("x", 100<<10)+`"}`).ok(202, nil)
	if b.memory.Used() != 0 {
		t.Fatal("budget was not given back")
	}
}

// A stream without output ends when its client disconnects. A HEAD request
// starts no stream.
func TestAbandonedStream(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Timeouts.Probe = 10 * time.Millisecond })
	id := b.submit(`{"task":"etl.load"}`)
	url := b.urlOf("/v1/tasks/" + id.String() + "/logs?follow=true")
	ctx, leave := context.WithCancel(context.Background())
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b.until(func() bool { return b.spy.following.Load() == 1 })
	b.do("HEAD", "/v1/tasks/"+id.String()+"/logs?follow=true", "").ok(200, nil)
	if n := b.spy.following.Load(); n != 1 {
		t.Fatalf("%d streams", n)
	}
	leave()
	b.until(func() bool { return b.spy.following.Load() == 0 })
}

// Clients that open connections without sending anything do not block others.
func TestConnections_silentClientsGiveWay(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Limits.Connections = 20 })
	addr := strings.TrimPrefix(b.url, "http://")
	for range 200 {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	b.raw("GET /v1/queues HTTP/1.1\r\nHost: localhost\r\n\r\n").ok(200, nil) // the newest connection
	if open, closed := b.srv.Connections(); open > 10 || closed < 190 {
		t.Errorf("%d connections are open, %d were closed", open, closed)
	}
}

func TestConnections_strangersWithUnfinishedRequestsGiveWay(t *testing.T) {
	t.Parallel()
	guard, _, err := auth.Load(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, begin := range map[string]string{
		"one byte":    "P",
		"large body":  "POST /v1/tasks HTTP/1.1\r\nHost: a\r\nContent-Length: 2000000\r\n\r\n",
		"chunks":      "POST /v1/tasks HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n",
		"public path": "POST /v1/signin HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			b := start(t, func(c *api.Config) { c.Auth, c.Limits.Connections = guard, 20 })
			for range 200 {
				c, err := net.Dial("tcp", strings.TrimPrefix(b.url, "http://"))
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				_, _ = io.WriteString(c, begin) // the server may have closed it
			}
			b.raw("GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n").ok(200, nil)
		})
	}
}
