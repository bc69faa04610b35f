package connect

import (
	"context"
	"net"

	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// StartSpan starts the span of a login, or of the wait for a kept connection.
func StartSpan(ctx context.Context, to *Target) (context.Context, *tracing.Span) {
	ctx, span := tracing.Start(ctx, tracing.Client, "connect "+to.Type)
	if span != nil {
		span.Set(to.attrs()...)
	}
	return ctx, span
}

// attrs returns the attributes of a connection.
func (to *Target) attrs() []tracing.Attr {
	list := []tracing.Attr{tracing.String(tracing.Connection, to.Name)}
	if system := wire.ConnectionTypeOf(to.Type).DatabaseSystem; system != "" {
		list = append(list, tracing.String(tracing.DatabaseSystem, system))
	}
	if to.Host != "" {
		list = append(list, tracing.String(tracing.ServerAddress, to.Host))
	}
	return list
}

// tracedSession is a session of an attempt that belongs to a trace. The context of Serve does not
// carry the trace, because it outlives the attempt.
type tracedSession struct {
	Session
	trace func(context.Context) context.Context
}

// traced returns a session whose Serve belongs to the trace that ctx carries.
func traced(ctx context.Context, s Session) Session {
	if !tracing.Of(ctx).Sampled() {
		return s
	}
	return &tracedSession{s, func(serve context.Context) context.Context { return tracing.Copy(serve, ctx) }}
}

// Serve implements Session.
func (s *tracedSession) Serve(ctx context.Context, guest net.Conn) error {
	return s.Session.Serve(s.trace(ctx), guest)
}

func (s *tracedSession) unwrap() Session { return s.Session }
