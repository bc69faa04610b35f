// Package tracing records OpenTelemetry spans, and passes the context of a trace on: from requests
// to tasks, and from tasks to their host calls and child tasks. No other package uses the
// library of OpenTelemetry.
//
// A task carries its place in the trace in its headers, a run in its metadata. Both are in the log,
// so a trace survives restarts and continues on other nodes. The state machine does not know it.
package tracing

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
)

// Tracer records spans. A nil Tracer records none.
type Tracer struct {
	provider *sdktrace.TracerProvider
	spans    trace.Tracer
}

// Attr is an attribute of a span. It must never contain a secret, an argument or a result.
type Attr attribute.KeyValue

// String returns an attribute with a text.
func String(name, value string) Attr { return Attr(attribute.String(name, value)) }

// Int returns an attribute with a number.
func Int[T ~int | ~int64 | ~uint32 | ~uint64](name string, value T) Attr {
	return Attr(attribute.Int64(name, int64(value)))
}

// Bool returns an attribute with a truth value.
func Bool(name string, value bool) Attr { return Attr(attribute.Bool(name, value)) }

func keyValues(attrs []Attr) []attribute.KeyValue {
	converted := make([]attribute.KeyValue, len(attrs))
	for i, attr := range attrs {
		converted[i] = attribute.KeyValue(attr)
	}
	return converted
}

// Kind says how the operation of a span is related to other systems.
type Kind trace.SpanKind

// The kinds of spans.
const (
	Internal = Kind(trace.SpanKindInternal)
	Server   = Kind(trace.SpanKindServer)   // a request of a client
	Client   = Kind(trace.SpanKindClient)   // a request to another system
	Consumer = Kind(trace.SpanKindConsumer) // a task that runs
	Producer = Kind(trace.SpanKindProducer) // a task that is created
)

// tracerKey is the key of the Tracer that a context carries.
type tracerKey struct{}

// In returns a context that carries t and a place in a trace, so that Start records spans there.
func (t *Tracer) In(ctx context.Context, at Context) context.Context {
	if t == nil || at.IsZero() {
		return ctx
	}
	return context.WithValue(at.In(ctx), tracerKey{}, t)
}

// Copy returns ctx with the trace that from carries.
func Copy(ctx, from context.Context) context.Context {
	t, _ := from.Value(tracerKey{}).(*Tracer)
	return t.In(ctx, Of(from))
}

// Start starts a span below the one that ctx carries. The returned context carries the new span. If
// ctx carries no recorded trace, the span is nil.
func Start(ctx context.Context, kind Kind, name string, attrs ...Attr) (context.Context, *Span) {
	t, _ := ctx.Value(tracerKey{}).(*Tracer)
	if t == nil || !Of(ctx).Sampled() {
		return ctx, nil
	}
	return t.StartTrace(ctx, kind, name, attrs...)
}

// StartTrace is like Start, but starts a new trace if ctx carries none. The sampler decides whether
// it is recorded. If not, the span is nil, and tasks need not carry the trace.
func (t *Tracer) StartTrace(ctx context.Context, kind Kind, name string, attrs ...Attr) (context.Context, *Span) {
	if t == nil {
		return ctx, nil
	}
	inner, span := t.spans.Start(ctx, name, trace.WithSpanKind(trace.SpanKind(kind)), trace.WithAttributes(keyValues(attrs)...))
	if !span.SpanContext().IsSampled() {
		return ctx, nil
	}
	return context.WithValue(inner, tracerKey{}, t), &Span{span}
}

// Record records an operation that has ended.
func (t *Tracer) Record(o *Operation) {
	if t == nil || !o.Parent.Sampled() {
		return
	}
	ctx := withID(o.Parent.In(context.Background()), o.Place)
	_, span := t.spans.Start(ctx, o.Name, trace.WithSpanKind(trace.SpanKind(o.Kind)), trace.WithTimestamp(o.Start), trace.WithAttributes(keyValues(o.Attrs)...))
	if o.Error != "" {
		(&Span{span}).Fail(o.Error)
	}
	span.End(trace.WithTimestamp(o.End))
}

// Operation is an operation that has ended.
type Operation struct {
	Parent Context
	// Place is the place of the operation itself, if other spans refer to it. Otherwise it gets
	// a random id.
	Place      Context
	Kind       Kind
	Name       string
	Start, End time.Time
	Error      string // the type of its error, or empty
	Attrs      []Attr
}

// Span is an operation that is running. All methods of a nil Span do nothing.
type Span struct{ span trace.Span }

// Set adds attributes.
func (s *Span) Set(attrs ...Attr) {
	if s != nil {
		s.span.SetAttributes(keyValues(attrs)...)
	}
}

// Fail marks the operation as failed, with the type of the error. The message of an error can
// contain arguments, so it is not recorded.
func (s *Span) Fail(errorType string) {
	if s != nil {
		s.span.SetStatus(codes.Error, errorType)
		s.span.SetAttributes(attribute.String(ErrorType, errorType))
	}
}

// End ends the span.
func (s *Span) End() {
	if s != nil {
		s.span.End()
	}
}

// EndWith ends the span. If err is not nil, the operation has failed.
func (s *Span) EndWith(err error) {
	if s == nil {
		return
	}
	switch {
	case err == nil:
	case errors.Is(err, context.DeadlineExceeded):
		s.Fail("timeout")
	case errors.Is(err, context.Canceled):
		s.Fail("cancelled")
	default:
		s.Fail("error")
	}
	s.span.End()
}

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
