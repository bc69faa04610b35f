package httpproxy

import (
	"context"
	"net/http"
	"strconv"

	"github.com/windrow-dev/windrow/queue/tracing"
)

// Span is the span of a request to an external system.
type Span struct{ span *tracing.Span }

// StartSpan starts the span of a request. The system can continue the trace, unless the guest has
// sent it another place. The span has neither path nor query, because they can contain arguments.
func StartSpan(r *http.Request) (context.Context, Span) {
	ctx, span := tracing.Start(r.Context(), tracing.Client, r.Method,
		tracing.String(tracing.HTTPMethod, r.Method), tracing.String(tracing.ServerAddress, r.URL.Hostname()))
	if span != nil && r.Header.Get("Traceparent") == "" {
		tracing.Of(ctx).Each(r.Header.Set)
	}
	return ctx, Span{span}
}

// End ends the span when the header of the response has arrived, or with an error.
func (s Span) End(resp *http.Response, err error) {
	if err == nil {
		s.span.Set(tracing.Int(tracing.HTTPStatus, resp.StatusCode))
		if resp.StatusCode >= http.StatusBadRequest {
			s.span.Fail(strconv.Itoa(resp.StatusCode))
		}
	}
	s.span.EndWith(err)
}
