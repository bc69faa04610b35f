package connect

import (
	"context"
	"fmt"
	"net"
)

// Limit limits the open sessions of a node, because each one needs open files and memory.
type Limit struct{ open *Budget }

// NewLimit returns a limit for a number of sessions, which namespaces share.
func NewLimit(limit int) *Limit { return &Limit{NewBudget(int64(limit))} }

// Open opens a session for a namespace with a function, unless there are too many. The
// session counts until its Serve has returned.
func (l *Limit) Open(namespace string, open func() (Session, error)) (Session, error) {
	if !l.open.Take(namespace, 1) {
		return nil, &Error{Unreachable,
			fmt.Sprintf("namespace %s has too many open connections on this node: try again later, or run fewer of its tasks concurrently", namespace)}
	}
	s, err := open()
	if err != nil {
		l.open.Give(namespace, 1)
		return nil, err
	}
	return &limited{s, l, namespace}, nil
}

// limited is a session that counts for a limit.
type limited struct {
	Session
	limit     *Limit
	namespace string
}

func (s *limited) Secure() bool { return IsSecure(s.Session) }
func (s *limited) Pool() Pool   { return PoolOf(s.Session) }

func (s *limited) Serve(ctx context.Context, guest net.Conn) error {
	defer s.limit.open.Give(s.namespace, 1)
	return s.Session.Serve(ctx, guest)
}
