package tracing

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/windrow-dev/windrow/queue"
)

const parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

func TestContext_travelsInHeaders(t *testing.T) {
	at := Parse(parent, "vendor=1")
	for headers, want := range map[string]string{
		"":                      `{"traceparent":"` + parent + `","tracestate":"vendor=1"}`,
		`{"a":{"b":1}}`:         `{"a":{"b":1},"traceparent":"` + parent + `","tracestate":"vendor=1"}`,
		"null":                  `{"traceparent":"` + parent + `","tracestate":"vendor=1"}`,
		`{"traceparent":"old"}`: `{"traceparent":"` + parent + `","tracestate":"vendor=1"}`,
	} {
		got := at.AddTo([]byte(headers))
		if string(got) != want {
			t.Errorf("%s became %s", headers, got)
		}
		if back := FromHeaders(got); back.TraceID() != at.TraceID() || !back.Sampled() {
			t.Errorf("%s carries trace %q", got, back.TraceID())
		}
	}
}

func TestContext_ignoresWrongHeaders(t *testing.T) {
	for _, headers := range []string{"", "null", "[]", `{"traceparent":1}`, `{"traceparent":"00-0-0-0"}`, `{"traceparent":"` + strings.ToUpper(parent) + `"}`, `{"traceparent`} {
		if at := FromHeaders([]byte(headers)); !at.IsZero() || at.TraceID() != "" {
			t.Errorf("%s carries trace %q", headers, at.TraceID())
		}
	}
	if got := (Context{}).AddTo([]byte(`{"a":1}`)); string(got) != `{"a":1}` {
		t.Errorf("without a trace, the headers became %s", got)
	}
}

// Each task of a request stores the context, so a client must not make it large.
func TestParse_limitsState(t *testing.T) {
	for size, want := range map[int]string{100: "a=" + strings.Repeat("x", 100), 10_000: ""} {
		if got := Parse(parent, "a="+strings.Repeat("x", size)).span.TraceState().String(); got != want {
			t.Errorf("a tracestate of %d bytes became %d bytes", size, len(got))
		}
	}
}

// A typing error in the attributes must not stop a node.
func TestNew_acceptsWrongAttributes(t *testing.T) {
	t.Setenv("OTEL_RESOURCE_ATTRIBUTES", "a=b,wrong")
	var log bytes.Buffer
	tracer, err := New(t.Context(), Config{Endpoint: "http://127.0.0.1:1", Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), "OTEL_RESOURCE_ATTRIBUTES") {
		t.Errorf("the log does not name the variable: %s", &log)
	}
	if err := tracer.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestContinue_keepsOtherTraces(t *testing.T) {
	request := Parse(parent, "")
	same := `{"traceparent":"` + strings.Replace(parent, "b7ad", "ffff", 1) + `"}`
	if got := request.Continue([]byte(same)); !strings.Contains(string(got), parent) {
		t.Errorf("a call of the same trace does not belong to the request: %s", got)
	}
	other := `{"traceparent":"` + strings.Replace(parent, "0af7", "ffff", 1) + `"}`
	if got := request.Continue([]byte(other)); string(got) != other {
		t.Errorf("a call of another trace became %s", got)
	}
}

func TestAttempt_hasAStableID(t *testing.T) {
	at := Parse(parent, "")
	task, assignment := queue.NewID(1, 2), queue.Fence{Index: 3, Ord: 4}
	first := at.Attempt(task, assignment)
	if !first.span.Equal(at.Attempt(task, assignment).span) || first.TraceID() != at.TraceID() || first.span.SpanID() == at.span.SpanID() {
		t.Errorf("the attempt is at %+v", first)
	}
	if first.span.Equal(at.Attempt(task, queue.Fence{Index: 3, Ord: 5}).span) {
		t.Error("two attempts have the same id")
	}
}

func TestTracer_recordsTrees(t *testing.T) {
	kept := tracetest.NewInMemoryExporter()
	tracer, err := newTracer(t.Context(), Config{Node: "n1", Log: slog.New(slog.DiscardHandler)}, kept)
	if err != nil {
		t.Fatal(err)
	}
	ctx, request := tracer.StartTrace(Parse(parent, "").In(t.Context()), Server, "request")
	_, inner := Start(Copy(t.Context(), ctx), Internal, "inner")
	inner.EndWith(errors.New("card 4711 is not valid"))
	request.End()
	a := &Assignment{ID: queue.NewID(1, 2), Spec: &queue.Spec{Module: "m", Task: "t"}}
	tracer.RecordAttempt(Of(ctx), a, time.Unix(1, 0), time.Unix(2, 0), "")
	tracer.Record(&Operation{Parent: Of(ctx).Attempt(a.ID, a.Fence), Name: "below", Start: time.Unix(1, 0), End: time.Unix(2, 0)})
	if err := tracer.provider.ForceFlush(t.Context()); err != nil {
		t.Fatal(err)
	}
	above, byID := map[string]string{}, map[string]string{"b7ad6b7169203331": "caller"}
	spans := kept.GetSpans()
	for _, s := range spans {
		byID[s.SpanContext.SpanID().String()] = s.Name
	}
	for _, s := range spans {
		above[s.Name] = byID[s.Parent.SpanID().String()]
		if s.Status.Description != "" && s.Status.Description != "error" {
			t.Errorf("%s has the message %q", s.Name, s.Status.Description)
		}
	}
	if above["request"] != "caller" || above["inner"] != "request" || above["run m.t"] != "request" || above["below"] != "run m.t" {
		t.Errorf("the spans are below %v", above)
	}
}

func TestTracer_nilRecordsNothing(t *testing.T) {
	var none *Tracer
	ctx, span := none.StartTrace(t.Context(), Server, "request")
	span.Set(String("a", "b"))
	span.Fail("x")
	span.EndWith(nil)
	if _, inner := Start(none.In(ctx, Parse(parent, "")), Internal, "inner"); inner != nil || !Of(none.In(ctx, Parse(parent, ""))).IsZero() {
		t.Error("a nil Tracer passes traces on")
	}
	none.Record(&Operation{})
	if err := none.Close(ctx); err != nil {
		t.Error(err)
	}
}

func TestTracer_isOffByDefault(t *testing.T) {
	t.Setenv(endpointVar, "")
	if tracer, err := New(t.Context(), Config{}); tracer != nil || err != nil {
		t.Errorf("%v, %v", tracer, err)
	}
	t.Setenv(endpointVar, "http://localhost:4318")
	t.Setenv(disabledVar, "true")
	if tracer, err := New(t.Context(), Config{}); tracer != nil || err != nil {
		t.Errorf("with %s: %v, %v", disabledVar, tracer, err)
	}
}

func TestTracesURL_acceptsBaseURLs(t *testing.T) {
	for in, want := range map[string]string{
		"http://localhost:4318": "http://localhost:4318/v1/traces", "https://a.example/otlp/": "https://a.example/otlp/v1/traces",
		"http://localhost:4318/v1/traces": "http://localhost:4318/v1/traces", "localhost:4318": "", "grpc://localhost:4317": "",
	} {
		if got, err := TracesURL(in); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: %q, %v", in, got, err)
		}
	}
}

// stuck is an exporter whose collector does not respond, until it is released.
type stuck struct{ released chan struct{} }

func (s stuck) ExportSpans(context.Context, []sdktrace.ReadOnlySpan) error {
	<-s.released
	return errors.New("no response")
}

func (stuck) Shutdown(context.Context) error { return nil }

func TestQueue_dropsAndCountsSpans(t *testing.T) {
	t.Setenv(queueVar, "10")
	var dropped atomic.Int64
	var log bytes.Buffer
	collector := stuck{make(chan struct{})}
	tracer, err := newTracer(t.Context(), Config{Log: slog.New(slog.NewTextHandler(&log, nil)), Exported: func(_, n int) { dropped.Add(int64(n)) }}, collector)
	if err != nil {
		t.Fatal(err)
	}
	for range 100 {
		_, span := tracer.StartTrace(t.Context(), Internal, "x")
		span.End() // must not block
	}
	if n := dropped.Load(); n != 90 {
		t.Errorf("%d spans are dropped while the queue is full, want 90", n)
	}
	close(collector.released)
	if err := tracer.Close(t.Context()); err != nil {
		t.Error(err)
	}
	if n := dropped.Load(); n != 100 || strings.Count(log.String(), "level=WARN") != 1 {
		t.Errorf("%d spans are dropped in the end; log: %s", n, log.String())
	}
}

// BenchmarkHeaders measures what a traced task costs before it is stored.
func BenchmarkHeaders(b *testing.B) {
	at := Parse(parent, "")
	b.ReportAllocs()
	for b.Loop() {
		at.Continue(nil)
	}
}
