package tracing

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/windrow-dev/windrow/queue"
)

// Context is the place of a request, a task or an attempt in a trace. The zero Context belongs
// to no trace.
type Context struct{ span trace.SpanContext }

// Of returns the place that ctx carries.
func Of(ctx context.Context) Context { return Context{trace.SpanContextFromContext(ctx)} }

// maxState is the limit of tracestate in bytes, which each task of a request stores. The standard
// asks for 512, and allows to drop a longer one.
const maxState = 512

// Parse reads the HTTP headers of the W3C Trace Context standard. It returns the zero Context if
// they are missing or not valid.
func Parse(traceparent, tracestate string) Context {
	if traceparent == "" {
		return Context{}
	}
	if len(tracestate) > maxState {
		tracestate = ""
	}
	return Of(propagation.TraceContext{}.Extract(context.Background(), &fields{traceparent, tracestate}))
}

// The names of the standard's headers.
const (
	parentHeader = "traceparent"
	stateHeader  = "tracestate"
)

// fields holds the values of both headers. It implements propagation.TextMapCarrier.
type fields struct{ parent, state string }

// Get implements propagation.TextMapCarrier.
func (f *fields) Get(name string) string {
	if name == parentHeader {
		return f.parent
	}
	return f.state
}

// Set implements propagation.TextMapCarrier.
func (f *fields) Set(name, value string) {
	if name == parentHeader {
		f.parent = value
	} else {
		f.state = value
	}
}

// Keys implements propagation.TextMapCarrier.
func (*fields) Keys() []string { return []string{parentHeader, stateHeader} }

// fields returns the headers that pass c on. The second one can be empty.
func (c Context) fields() (f fields) {
	propagation.TraceContext{}.Inject(trace.ContextWithSpanContext(context.Background(), c.span), &f)
	return f
}

// In returns a context that carries c, so that new tasks continue the trace. See also [Tracer.In].
func (c Context) In(ctx context.Context) context.Context {
	if c.IsZero() {
		return ctx
	}
	return trace.ContextWithRemoteSpanContext(ctx, c.span)
}

// IsZero reports whether c belongs to no trace.
func (c Context) IsZero() bool { return !c.span.IsValid() }

// Sampled reports whether the spans of the trace are recorded.
func (c Context) Sampled() bool { return c.span.IsSampled() }

// TraceID returns the id of the trace in hexadecimal digits, or "".
func (c Context) TraceID() string {
	if c.IsZero() {
		return ""
	}
	return c.span.TraceID().String()
}

// Each calls set for each HTTP header that passes c on.
func (c Context) Each(set func(name, value string)) {
	f := c.fields()
	for _, name := range f.Keys() {
		if value := f.Get(name); value != "" {
			set(name, value)
		}
	}
}

// Attempt returns the place of an attempt that belongs to c. It follows from the assignment, so
// that all nodes know it without asking each other.
func (c Context) Attempt(task queue.ID, assignment queue.Fence) Context {
	if c.IsZero() {
		return c
	}
	b := binary.BigEndian.AppendUint64(task[:], assignment.Index)
	return c.child(binary.BigEndian.AppendUint32(b, assignment.Ord))
}

// child returns the place of a span whose id is derived from name.
func (c Context) child(name []byte) Context {
	sum := sha256.Sum256(name)
	return Context{c.span.WithSpanID(trace.SpanID(sum[:8])).WithRemote(true)}
}

// FromHeaders returns the place that the headers of a task carry. They are a JSON object or nil.
func FromHeaders(headers []byte) Context {
	if !Mentioned(headers) {
		return Context{}
	}
	var found map[string]any // clients can set headers of any type
	if json.Unmarshal(headers, &found) != nil {
		return Context{}
	}
	parent, _ := found[parentHeader].(string)
	state, _ := found[stateHeader].(string)
	return Parse(parent, state)
}

// Mentioned reports whether some JSON can carry a place in a trace. It is quicker than
// FromHeaders.
func Mentioned(text []byte) bool { return bytes.Contains(text, []byte(parentHeader)) }

// Size returns the number of bytes that c adds to a task or run. Limits for the data of users leave
// them out: commands have room for them.
func (c Context) Size() int { return len(c.Headers()) }

// Headers returns the headers of a task that carry c, as a JSON object, or nil.
func (c Context) Headers() json.RawMessage { return c.AddTo(nil) }

// AddTo adds c to the headers of a task, a JSON object or nil. It replaces the place that they
// carry.
func (c Context) AddTo(headers []byte) json.RawMessage {
	if c.IsZero() {
		return headers
	}
	if f := c.fields(); len(headers) == 0 && f.state == "" { // most tasks have no other headers
		return json.RawMessage(`{"` + parentHeader + `":"` + f.parent + `"}`)
	}
	var all map[string]json.RawMessage
	if len(headers) > 0 && json.Unmarshal(headers, &all) != nil {
		return headers
	}
	if all == nil { // the headers are null
		all = map[string]json.RawMessage{}
	}
	delete(all, stateHeader)
	c.Each(func(name, value string) { all[name], _ = json.Marshal(value) }) // strings always encode
	out, err := json.Marshal(all)
	if err != nil {
		return headers
	}
	return out
}

// Continue adds c to the headers of a task, unless the client has put the task into another
// trace.
func (c Context) Continue(headers []byte) json.RawMessage {
	if own := FromHeaders(headers); !own.IsZero() && own.span.TraceID() != c.span.TraceID() {
		return headers
	}
	return c.AddTo(headers)
}
