package tracing

import (
	"context"
	"crypto/rand"

	"go.opentelemetry.io/otel/trace"
)

// ids creates the ids of spans. It implements the SDK's IDGenerator.
type ids struct{}

// idKey is the key of the place that a new span gets.
type idKey struct{}

// withID returns a context whose next span gets the id of place.
func withID(ctx context.Context, place Context) context.Context {
	if place.IsZero() {
		return ctx
	}
	return context.WithValue(ctx, idKey{}, place.span.SpanID())
}

// NewIDs returns the ids of a new trace and its first span.
func (ids) NewIDs(context.Context) (id trace.TraceID, span trace.SpanID) {
	_, _ = rand.Read(id[:]) // never fails
	_, _ = rand.Read(span[:])
	return id, span
}

// NewSpanID returns the id of a span in an existing trace.
func (ids) NewSpanID(ctx context.Context, _ trace.TraceID) (span trace.SpanID) {
	if id, ok := ctx.Value(idKey{}).(trace.SpanID); ok {
		return id
	}
	_, _ = rand.Read(span[:])
	return span
}
