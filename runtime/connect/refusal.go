package connect

import (
	"context"
	"net"
)

// Refuse reports that Windrow, rather than the external system, rejects something that the guest has asked for on a stream,
// such as another database or a URL outside of the connection. A driver cannot tell that from the system's own errors, which
// real code often ignores. So the attempt fails with the message, whatever the guest does.
//
// Call it before you send the protocol's own error. A task that can do without the host receives only that error.
func Refuse(guest net.Conn, message string) {
	if r, ok := guest.(interface{ Refuse(message string) }); ok {
		r.Refuse(message)
	}
}

// RefuseIfDenied calls Refuse if a login has failed because of the settings of the connection or the node.
func RefuseIfDenied(guest net.Conn, connection string, err error) {
	if e := Explain(err); e.IsDenial() {
		Refuse(guest, "connection "+connection+": "+e.Message)
	}
}

// IsDenial reports whether the error follows from settings, so that another attempt would meet it again.
func (e *Error) IsDenial() bool { return e.Kind == Denied || e.Kind == Missing }

// Deny returns the error for a request that the connection does not allow.
func (t *Target) Deny(message string) *Error {
	if t.Optional {
		return &Error{Denied, message}
	}
	return &Error{Missing, message}
}

// optionalSession is a session with a host that the task can do without. Refuse has no effect in it.
type optionalSession struct{ Session }

// Serve implements Session.
func (s optionalSession) Serve(ctx context.Context, guest net.Conn) error {
	return s.Session.Serve(ctx, optionalGuest{guest})
}

func (s optionalSession) unwrap() Session { return s.Session }

// optionalGuest hides the method Refuse of a guest's stream.
type optionalGuest struct{ net.Conn }

// Reset resets the stream itself.
func (g optionalGuest) Reset() { Reset(g.Conn) }
