package endpoint

import (
	"strings"

	"github.com/windrow-dev/windrow/queue/tracing"
)

// startSpan starts the span of a request, and lets Context carry it. A request that only reads has
// one if it belongs to the trace of its client. It starts no trace, because the web UI and probes
// send many of them.
func (req *Request) startSpan() {
	e := req.endpoint
	from := tracing.Parse(req.Header("traceparent"), req.Header("tracestate"))
	if from.IsZero() && !e.has(Writes) {
		return
	}
	req.running, req.span = req.service.Tracer.StartTrace(from.In(req.running), tracing.Server, e.Method+" "+e.Path,
		tracing.String(tracing.HTTPMethod, e.Method), tracing.String(tracing.HTTPRoute, e.Path))
	req.Context = req.running
}

// endSpan ends the span of a request. err is the error that the client receives.
func (req *Request) endSpan(err error) {
	status := req.HTTP.Response().StatusCode()
	if err != nil {
		p := ProblemOf(err)
		status = p.Status
		if status >= 500 {
			req.span.Fail(p.Code)
		} else {
			req.span.Set(tracing.String(tracing.ErrorType, p.Code))
		}
	}
	req.span.Set(tracing.Int(tracing.HTTPStatus, status))
	if req.Namespace != "" {
		req.span.Set(tracing.String(tracing.Namespace, req.Namespace))
	}
	req.span.End()
}

// TraceURL returns the address of the page with a trace, or "" if there is none.
func (req *Request) TraceURL(at tracing.Context) string {
	if at.IsZero() || req.service.TraceURL == "" {
		return ""
	}
	return strings.ReplaceAll(req.service.TraceURL, "{trace_id}", at.TraceID())
}
