package postgres

import (
	"context"
	"errors"
	"io"
	"net"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// session is one stream of a guest.
type session struct {
	protocol *Protocol
	to       *connect.Target
}

// Serve implements connect.Session.
func (s *session) Serve(ctx context.Context, guest net.Conn) error {
	defer func() { _ = guest.Close() }()
	defer context.AfterFunc(ctx, func() { _ = guest.Close() })()
	r := relay.New(guest)
	first, err := greet(r.In, guest, s.to.HostTLS)
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		return err
	case first.cancel != nil:
		s.protocol.cancel(s.to, first.cancel)
		return nil
	}
	lease, err := s.connect(ctx, first.start)
	if err != nil {
		return send(guest, errorFor(s.to, err))
	}
	key := s.protocol.register(s.to, lease.Conn)
	if send(guest, welcome(first.start, lease.Conn.traffic.parameters, key)...) == nil { // otherwise, the guest has left
		err = r.Run(ctx, lease.Conn, func() error { return lease.Conn.traffic.forward(r) })
	}
	s.protocol.unregister(key)
	release(lease, err)
	return nil
}

// connect returns a connection to the database with the parameters that a driver wants.
func (s *session) connect(ctx context.Context, m *pgproto3.StartupMessage) (*pool.Lease[*conn], error) {
	chosen, err := s.to.Choose(m.Parameters["database"], m.Parameters["user"])
	if err != nil {
		return nil, err
	}
	s.to = chosen
	parameters, err := forwardedParameters(s.to, m.Parameters)
	if err != nil {
		return nil, err
	}
	to := *s.to
	to.Parameters = parameters
	return s.protocol.conns.Get(ctx, &to)
}

// release keeps a connection whose server has answered everything, and closes others.
func release(lease *pool.Lease[*conn], err error) {
	t := lease.Conn.traffic
	if err == nil && t.finished() {
		_ = lease.Keep()
		return
	}
	if !t.terminated && t.unanswered.Load() > 0 {
		lease.Conn.cancel() // otherwise, the query of a killed task would run to its end
	}
	lease.Drop()
}
