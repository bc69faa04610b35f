package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// shopSource is a part of sharedGuest whose task fails once, asks an external system, and starts another task.
const shopSource = `package main

import (
	"encoding/json"
	"errors"

	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/guest"
)

var _ = guest.Handle("order", func(ctx *guest.Context, _ struct{}) (json.RawMessage, error) {
	if ctx.Resume() != nil {
		return ctx.Call.Headers, nil
	}
	if ctx.Attempt() == 1 {
		return nil, errors.New("try again")
	}
	if err := ctx.Checkpoint("paid"); err != nil {
		return nil, err
	}
	if _, err := ctx.HTTP("bank").Post("/pay?card=4711", nil); err != nil {
		return nil, err
	}
	run, err := ctx.Spawn(canvas.S(".mail", 1))
	if err != nil {
		return nil, err
	}
	return nil, guest.Await(nil, guest.Runs(run))
}, guest.Connections("bank"))

var _ = guest.Handle("mail", func(*guest.Context, int) (int, error) { return 1, nil })
`

// TestTrace_connectsCallerAndTasks follows a call from its caller to the requests and the child tasks
// of its attempts, which run on another node.
func TestTrace_connectsCallerAndTasks(t *testing.T) {
	t.Parallel()
	spans, env := newCollector(t)
	parents := make(chan string, 1)
	bank := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { parents <- r.Header.Get("traceparent") }))
	defer bank.Close()

	server := testnode.New(t, "--role", "server", "--secrets-key-file", hookKey(t))
	server.Env = env
	cluster := testnode.Of(t, server)
	cluster.Found()
	worker := testnode.New(t, "--egress-allow", "127.0.0.1")
	worker.Env = env
	cluster.Join(worker)

	plain := server.Client()
	if _, err := plain.Connections.Put(t.Context(), "bank", wire.ConnectionSettings{BaseURL: bank.URL}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := plain.Modules.PushFile(t.Context(), "shop", sharedGuest(t)); err != nil {
		t.Fatal(err)
	}
	from := caller{strings.Repeat("ab", 16), strings.Repeat("cd", 8)}
	instantly := wire.Duration(0)
	task, err := from.client(t, server).Tasks.SubmitWait(t.Context(), wire.Call{Task: "shop.order", Input: json.RawMessage(`{}`), Retry: &wire.Retry{Max: 1, Backoff: &instantly}})
	if err != nil || task.State != "success" {
		t.Fatalf("%v, %+v", err, task)
	}
	if task.TraceID != from.trace {
		t.Errorf("the task shows trace %q", task.TraceID)
	}

	const request = "caller > POST /v1/tasks"
	const attempt = request + " > run shop.order"
	all := spans.wait(t, from.trace, from.span,
		request, request+" > write to log",
		request+" > wait in queue", request+" > wait in queue", request+" > wait in queue",
		attempt, attempt, attempt, // the retry, and the end after the child task
		attempt+" > start sandbox", attempt+" > save checkpoint", attempt+" > POST",
		attempt+" > wait in queue", attempt+" > run shop.mail", attempt+" > run shop.mail > start sandbox")
	failed, pay := 0, ""
	for _, s := range all {
		switch {
		case strings.HasPrefix(path(all, &s, from.span), "?"):
			t.Errorf("%s has no parent", s.name)
		case s.end < s.start:
			t.Errorf("%s ended before its start", s.name)
		}
		if s.name == "run shop.order" {
			if s.node != "w1" || s.attrs["windrow.worker"] != "w1" || s.attrs["messaging.message.id"] != task.ID {
				t.Errorf("the attempt is described as %v by %s", s.attrs, s.node)
			}
			if s.failed {
				failed++
			}
		}
		if s.name == "POST" {
			pay = s.id
		}
		if text := fmt.Sprint(s.attrs); strings.Contains(text, "4711") {
			t.Errorf("%s shows an argument: %s", s.name, text)
		}
	}
	if failed != 1 {
		t.Errorf("%d attempts failed", failed)
	}
	if got, want := <-parents, "00-"+from.trace+"-"+pay+"-01"; got != want {
		t.Errorf("the request to the other system carries %s, want %s", got, want)
	}
	var headers struct{ Traceparent string }
	if err := json.Unmarshal(task.Result, &headers); err != nil {
		t.Fatal(err)
	}
	if parts := strings.Split(headers.Traceparent, "-"); len(parts) != 4 || all[parts[2]].name != "run shop.order" {
		t.Errorf("the guest sees the parent %s", headers.Traceparent)
	}
}

// TestTrace_includesRuns checks that the tasks of canvases, workflows and schedules belong to the
// trace of what has started them.
func TestTrace_includesRuns(t *testing.T) {
	t.Parallel()
	spans, env := newCollector(t)
	n := testnode.New(t)
	n.Env = env
	n.Start()
	plain := n.Client()
	testnode.Push(t, plain, guests.Echo)

	from := caller{strings.Repeat("12", 16), strings.Repeat("34", 8)}
	echo := func() wire.Canvas {
		return canvas.Sig(wire.Call{Task: "echo.main", Input: json.RawMessage(`1`), Immutable: true})
	}
	run, err := from.client(t, n).Runs.SubmitWait(t.Context(), canvas.Chain(echo(), echo()))
	if err != nil || run.State != "success" || run.TraceID != from.trace {
		t.Fatalf("%v, %+v", err, run)
	}
	first := "caller > POST /v1/canvas > run echo.main"
	spans.wait(t, from.trace, from.span, first, first)
	if task, err := plain.Tasks.Get(t.Context(), run.Tasks["chain-1"].TaskID); err != nil || task.TraceID != from.trace {
		t.Errorf("%v: the second task shows trace %q", err, task.TraceID)
	}

	text := `{"tasks": {"list": {"task": "echo.main", "input": [1, 2]}, "each": {"map": {"over": "${tasks.list.result}", "do": {"task": "echo.main", "input": "${item}"}}}}}`
	if _, err := plain.Workflows.PutText(t.Context(), "flow", []byte(text), false, false); err != nil {
		t.Fatal(err)
	}
	from.trace = strings.Repeat("56", 16)
	if _, err := from.client(t, n).Workflows.Start(t.Context(), "flow", wire.WorkflowStart{}); err != nil {
		t.Fatal(err)
	}
	first = "caller > POST /v1/workflows/:name/runs > run echo.main"
	spans.wait(t, from.trace, from.span, first, first, first)

	second := wire.Duration(time.Second)
	if _, err := plain.Schedules.Put(t.Context(), "often", wire.ScheduleDefinition{Every: &second, Call: &wire.Call{Task: "echo.main"}}); err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the run of a schedule", func() error {
		for r, err := range plain.Runs.List(t.Context(), windrow.RunFilter{}) {
			if err != nil || r.Schedule != "often" {
				return fmt.Errorf("%w: the newest run is %+v", err, r)
			}
			spans.wait(t, r.TraceID, "", "start run", "start run > run echo.main")
			return nil
		}
		return fmt.Errorf("none")
	})
}

// TestTrace_showsLostAttempts kills a worker, which cannot record its attempt. The leader does so.
func TestTrace_showsLostAttempts(t *testing.T) {
	t.Parallel()
	spans, env := newCollector(t)
	server := testnode.New(t, "--role", "server")
	server.Env = env
	cluster := testnode.Of(t, server)
	cluster.Found()
	testnode.Push(t, server.Client(), guests.Sleep)
	dead, other := testnode.New(t), testnode.New(t)
	dead.Env, other.Env = env, env
	cluster.Join(dead)

	from := caller{strings.Repeat("78", 16), strings.Repeat("9a", 8)}
	client := from.client(t, server)
	submitted, err := client.Tasks.Submit(t.Context(), sleepFor(2000))
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the task to be started", func() error {
		if task, err := client.Tasks.Get(t.Context(), submitted.ID); err != nil || !started(task) {
			return fmt.Errorf("%w: %+v", err, task)
		}
		return nil
	})
	dead.Kill()
	cluster.Join(other)
	attempt := "caller > POST /v1/tasks > run sleep.main"
	lost := 0
	for _, s := range spans.wait(t, from.trace, from.span, attempt, attempt) {
		if s.name == "run sleep.main" && s.attrs["error.type"] == "worker_lost" {
			lost++
		}
	}
	if lost != 1 {
		t.Errorf("%d attempts are shown as lost", lost)
	}
}

// TestTrace_deadCollectorDelaysNothing runs a task while nobody accepts spans.
func TestTrace_deadCollectorDelaysNothing(t *testing.T) {
	t.Parallel()
	n := testnode.New(t, "--otlp-endpoint", "http://"+testnode.FreeAddr(t))
	n.Env = []string{"OTEL_BSP_SCHEDULE_DELAY=10", "OTEL_BSP_EXPORT_TIMEOUT=100", "OTEL_BSP_MAX_QUEUE_SIZE=1"}
	n.Start()
	c := n.Client()
	testnode.Push(t, c, guests.Echo)
	for range 20 {
		if task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "echo.main"}); err != nil || task.State != "success" {
			t.Fatalf("%v, %+v", err, task)
		}
	}
	testnode.Poll(t, "dropped spans", func() error {
		if text := string(n.Do("GET", "/metrics", nil).Body); !strings.Contains(text, `windrow_trace_spans_total{result="dropped"}`) || strings.Contains(text, `{result="dropped"} 0`) {
			return fmt.Errorf("none is counted")
		}
		if !strings.Contains(n.Log(), "the collector accepts no traces") {
			return fmt.Errorf("the log does not say it")
		}
		return nil
	})
	since := time.Now()
	n.Stop()
	if took := time.Since(since); took > 15*time.Second {
		t.Errorf("stopping took %v", took)
	}
	if found := strings.Count(n.Log(), "the collector accepts no traces"); found != 1 {
		t.Errorf("%d warnings in the log", found)
	}
}
