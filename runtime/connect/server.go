package connect

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"
)

// Server opens sessions with the protocol of each connection.
type Server struct {
	Protocols map[string]Protocol // by Target.Type
	Log       *slog.Logger
}

// Open logs in to the system of a connection. An error has the type *Error.
func (s *Server) Open(ctx context.Context, to *Target) (Session, error) {
	p := s.Protocols[to.Type]
	if p == nil {
		return nil, to.Deny(fmt.Sprintf("connection %s: tasks cannot use connections of type %q", to.Name, to.Type))
	}
	session, err := p.Open(ctx, to)
	if err == nil {
		if to.Optional {
			session = optionalSession{session}
		}
		return traced(ctx, session), nil
	}
	e := Explain(err)
	message := fmt.Sprintf("connection %s: %s", to.Name, e.Message)
	if e.IsDenial() {
		return nil, to.Deny(message)
	}
	s.Log.Warn("failed to open a connection for a task", "namespace", to.Namespace, "connection", to.Name, "type", to.Type, "err", err)
	return nil, &Error{e.Kind, message}
}

// Close closes all kept connections.
func (s *Server) Close() error {
	var all error
	for _, p := range s.Protocols {
		all = errors.Join(all, p.Close())
	}
	return all
}

// as returns the first session with the methods of T, among s and those that it wraps.
func as[T any](s Session) (T, bool) {
	found, ok := s.(T)
	if wrapper, wraps := s.(interface{ unwrap() Session }); wraps && !ok {
		return as[T](wrapper.unwrap())
	}
	return found, ok
}

// LingerOf returns the time in which a session can still send its guest's last bytes after the guest has left. A session
// that needs more than a few seconds has the method Linger.
func LingerOf(s Session) time.Duration {
	if s, ok := as[interface{ Linger() time.Duration }](s); ok {
		return s.Linger()
	}
	return 5 * time.Second
}

// IsSecure reports whether the guest needs no TLS of its own: the link to the system is
// encrypted, or the host speaks the protocol with the guest itself. A session for which
// this is not so has the method Secure.
func IsSecure(s Session) bool {
	plain, ok := as[interface{ Secure() bool }](s)
	return !ok || plain.Secure()
}

// Reset closes a guest's stream because of an error. The guest sees that the stream is
// lost. After Close, it would see a normal end, as if it had received everything.
func Reset(guest net.Conn) {
	if r, ok := guest.(interface{ Reset() }); ok {
		r.Reset()
	}
	_ = guest.Close()
}

// Pool describes the pool from which a session takes its connection. It is zero if sessions never wait for each other.
type Pool struct {
	Name string // of the connection
	Size int
}

// WithPool returns a session for which PoolOf returns p.
func WithPool(s Session, p Pool) Session { return pooled{s, p} }

type pooled struct {
	Session
	pool Pool
}

func (s pooled) unwrap() Session { return s.Session }
func (s pooled) Pool() Pool      { return s.pool }

// PoolOf returns the pool of a session.
func PoolOf(s Session) Pool {
	if s, ok := as[interface{ Pool() Pool }](s); ok {
		return s.Pool()
	}
	return Pool{}
}
