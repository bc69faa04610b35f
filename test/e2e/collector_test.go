package e2e

import (
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"

	windrow "github.com/windrow-dev/windrow/sdk"

	"github.com/windrow-dev/windrow/test/testnode"
)

// collector is a small OpenTelemetry collector, which keeps all spans.
type collector struct {
	*httptest.Server
	mu    sync.Mutex
	spans []tracedSpan
}

// tracedSpan is a span as the collector has received it. Ids are in hexadecimal digits.
type tracedSpan struct {
	name, trace, id, parent, node string
	start, end                    uint64
	attrs                         map[string]string
	failed                        bool
}

// newCollector starts a collector. env lets a node send its spans there quickly.
func newCollector(t *testing.T) (c *collector, env []string) {
	c = &collector{}
	c.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		var request coltrace.ExportTraceServiceRequest
		if err != nil || r.URL.Path != "/v1/traces" || proto.Unmarshal(body, &request) != nil {
			t.Errorf("the collector does not understand %s %s", r.Method, r.URL.Path)
		}
		c.keep(&request)
		w.Header().Set("Content-Type", "application/x-protobuf")
	}))
	t.Cleanup(c.Close)
	return c, []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + c.URL, "OTEL_BSP_SCHEDULE_DELAY=50"}
}

func (c *collector) keep(request *coltrace.ExportTraceServiceRequest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range request.GetResourceSpans() {
		node := ""
		for _, a := range resource.GetResource().GetAttributes() {
			if a.GetKey() == "service.instance.id" {
				node = a.GetValue().GetStringValue()
			}
		}
		for _, scope := range resource.GetScopeSpans() {
			for _, s := range scope.GetSpans() {
				span := tracedSpan{name: s.GetName(), trace: hex.EncodeToString(s.GetTraceId()), id: hex.EncodeToString(s.GetSpanId()), parent: hex.EncodeToString(s.GetParentSpanId()),
					node: node, start: s.GetStartTimeUnixNano(), end: s.GetEndTimeUnixNano(), attrs: map[string]string{}, failed: s.GetStatus().GetCode() == 2}
				for _, a := range s.GetAttributes() {
					span.attrs[a.GetKey()] = a.GetValue().GetStringValue()
					if span.attrs[a.GetKey()] == "" {
						span.attrs[a.GetKey()] = fmt.Sprint(a.GetValue().GetIntValue())
					}
				}
				c.spans = append(c.spans, span)
			}
		}
	}
}

// in returns the spans of a trace by their ids.
func (c *collector) in(trace string) map[string]tracedSpan {
	c.mu.Lock()
	defer c.mu.Unlock()
	found := map[string]tracedSpan{}
	for _, s := range c.spans {
		if s.trace == trace {
			found[s.id] = s
		}
	}
	return found
}

// path returns the names of a span and all spans above it, the highest one first. Caller stands for
// the span of the caller, and ? for a missing span.
func path(spans map[string]tracedSpan, s *tracedSpan, caller string) string {
	switch above, ok := spans[s.parent]; {
	case ok:
		return path(spans, &above, caller) + " > " + s.name
	case s.parent == "":
		return s.name
	case s.parent == caller:
		return "caller > " + s.name
	}
	return "? > " + s.name
}

// wait waits until a trace has spans with all of these paths, and returns its spans.
func (c *collector) wait(t *testing.T, trace, caller string, paths ...string) map[string]tracedSpan {
	t.Helper()
	var spans map[string]tracedSpan
	testnode.Poll(t, "the spans of a trace", func() error {
		spans = c.in(trace)
		found := map[string]int{}
		for _, s := range spans {
			found[path(spans, &s, caller)]++
		}
		for _, p := range paths {
			found[p]--
			if found[p] < 0 {
				return fmt.Errorf("no span %q; there are %v", p, found)
			}
		}
		return nil
	})
	return spans
}

// caller is a program whose active span is always the same.
type caller struct{ trace, span string }

// client returns a client whose requests continue the trace of the caller.
func (c caller) client(t *testing.T, n *testnode.Node) *windrow.Client {
	client, err := windrow.New(windrow.Config{Servers: []string{n.URL()}, Token: n.Token,
		Propagate: func(_ context.Context, h http.Header) { h.Set("traceparent", "00-"+c.trace+"-"+c.span+"-01") }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}
