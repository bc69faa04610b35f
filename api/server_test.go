package api_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// bench is a server of the API for a shared node. Its requests use a namespace of their own, which
// has the module etl.
type bench struct {
	t      testing.TB
	node   *inprocess.Node
	ns     string
	spy    *spy
	srv    *api.Server
	memory *submit.MemoryBudget
	client *http.Client
	url    string
	log    *safeBuffer
}

type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *safeBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *safeBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// limit sets the limits of the submitter.
func limit(l submit.Limits) func(*api.Config) {
	return func(c *api.Config) {
		c.Submitter = submit.New(submit.Config{Cluster: c.Backends.State.(*spy).Backend.(submit.Cluster), Log: c.Log, Limits: l})
	}
}

// newBench returns a bench whose server does not listen.
func newBench(t testing.TB, on *inprocess.Shared, change ...func(*api.Config)) *bench {
	t.Helper()
	b := &bench{t: t, log: &safeBuffer{}, client: &http.Client{Transport: &http.Transport{}}}
	b.node, b.ns = on.Get(t)
	b.offer("etl", `[{"name":"load"},{"name":"main"}]`)
	cfg := api.Config{Backends: b.node.Instance().Backends(), Log: slog.New(slog.NewTextHandler(b.log, nil))}
	b.spy = spyOn(&cfg.Backends)
	limit(submit.Limits{})(&cfg)
	for _, fn := range change {
		fn(&cfg)
	}
	var err error
	if b.srv, err = api.New(cfg); err != nil {
		t.Fatal(err)
	}
	b.memory = cfg.Submitter.Memory
	return b
}

// start starts a server on loopback that runs until the test ends.
func start(t testing.TB, change ...func(*api.Config)) *bench {
	t.Helper()
	return startOn(t, &shared, change...)
}

func startOn(t testing.TB, on *inprocess.Shared, change ...func(*api.Config)) *bench {
	t.Helper()
	b := newBench(t, on, change...)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	srv := b.srv
	b.url = "http://" + ln.Addr().String()
	done := make(chan error, 1)
	go func() { done <- srv.Serve(ln) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
		defer cancel()
		b.client.CloseIdleConnections()
		if err := srv.Shutdown(ctx); err != nil {
			t.Errorf("shutdown: %v", err)
		}
		if err := <-done; err != nil {
			t.Errorf("serve: %v", err)
		}
	})
	return b
}

// answer is an HTTP answer.
type answer struct {
	t      testing.TB
	status int
	header http.Header
	body   string
}

// do sends a request and guesses the content type of the body. headers have the
// form "Name: value".
func (b *bench) do(method, path, body string, headers ...string) *answer {
	b.t.Helper()
	req, err := http.NewRequest(method, b.url+path, strings.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	if body != "" {
		req.Header.Set("Content-Type", wire.TypeJSON)
	}
	if !strings.Contains(path, "namespace=") {
		req.Header.Set(wire.HeaderNamespace, b.ns)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if name == "Host" {
			req.Host = value
		}
		req.Header.Set(name, value)
		if value == "" {
			req.Header.Del(name)
		}
	}
	return b.send(req)
}

func (b *bench) send(req *http.Request) *answer {
	b.t.Helper()
	resp, err := b.client.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	if resp.Header.Get(wire.HeaderIndex) == "" {
		b.t.Errorf("%s %s: no %s", req.Method, req.URL.Path, wire.HeaderIndex)
	}
	return &answer{t: b.t, status: resp.StatusCode, header: resp.Header, body: string(body)}
}

// ok checks the status and decodes the body into v.
func (a *answer) ok(status int, v any) *answer {
	a.t.Helper()
	if a.status != status {
		a.t.Fatalf("got %d %s, want %d", a.status, a.body, status)
	}
	if v != nil {
		d := json.NewDecoder(strings.NewReader(a.body))
		d.DisallowUnknownFields()
		if err := d.Decode(v); err != nil {
			a.t.Fatalf("%v in %s", err, a.body)
		}
	}
	return a
}

// problem checks that the answer is an error with this status and code.
func (a *answer) problem(status int, code string) wire.Problem {
	a.t.Helper()
	var p wire.Problem
	if a.header.Get("Content-Type") != wire.TypeProblem {
		a.t.Fatalf("got %d %s %s, want a problem", a.status, a.header.Get("Content-Type"), a.body)
	}
	a.ok(status, &p)
	if p.Code != code || p.Status != status || p.Title == "" || p.Detail == "" {
		a.t.Fatalf("got %s, want %d %s", a.body, status, code)
	}
	return p
}

// urlOf returns the URL of a path with a query, in the namespace of the bench.
func (b *bench) urlOf(pathAndQuery string) string { return b.url + pathAndQuery + "&namespace=" + b.ns }

// submit submits a task and returns its id.
func (b *bench) submit(body string, headers ...string) queue.ID {
	b.t.Helper()
	var sub wire.Submitted
	b.do("POST", "/v1/tasks", body, headers...).ok(202, &sub)
	id, err := queue.ParseID(sub.ID)
	if err != nil {
		b.t.Fatal(err)
	}
	return id
}

func (b *bench) task(id queue.ID) wire.Task {
	b.t.Helper()
	var task wire.Task
	b.do("GET", "/v1/tasks/"+id.String(), "").ok(200, &task)
	return task
}

// until waits for a condition. The test fails if it takes too long.
func (b *bench) until(holds func() bool) {
	b.t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	give := time.After(time.Minute)
	for !holds() {
		select {
		case <-tick.C:
		case <-give:
			b.t.Fatal("it never came to hold")
		}
	}
}

// A server that is stopped before it serves does not start.
func TestShutdownBeforeServe(t *testing.T) {
	t.Parallel()
	srv := newBench(t, &shared).srv
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := srv.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := srv.Serve(ln); err != nil {
		t.Fatal(err)
	}
}
