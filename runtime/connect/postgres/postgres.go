// Package postgres connects tasks to PostgreSQL. The host logs in and keeps the
// connections. A driver in a task can send any user and password.
package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// Protocol implements connect.Protocol.
type Protocol struct {
	connect.Options
	conns *pool.Pool[*conn]

	mu    sync.Mutex
	users map[cancelKey]*user
}

// New returns a protocol without connections.
func New(o connect.Options) *Protocol {
	p := &Protocol{Options: o, users: map[cancelKey]*user{}}
	p.conns = pool.New(p.login)
	return p
}

// Open returns a session that connects when the driver has sent its first message. Errors
// reach the driver as errors of PostgreSQL.
func (p *Protocol) Open(_ context.Context, to *connect.Target) (connect.Session, error) {
	return &session{protocol: p, to: to}, nil
}

// Close closes all kept connections.
func (p *Protocol) Close() error { return p.conns.Close() }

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
		connect.RefuseIfDenied(guest, s.to.Name, err)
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

const cancelLimit = 5 * time.Second

// cancelKey is what a guest needs to cancel a query of its own. The process is that of the real
// server, because listeners compare it with the senders of notifications. The secret is not.
type cancelKey struct {
	namespace string
	process   uint32
	secret    [4]byte
}

// user is the attempt that uses a connection.
type user struct {
	mu   sync.Mutex
	conn *conn // nil after the attempt
}

// register returns a key with which the attempt can cancel its queries.
func (p *Protocol) register(to *connect.Target, c *conn) cancelKey {
	key := cancelKey{namespace: to.Namespace, process: c.server.PID()}
	_, _ = rand.Read(key.secret[:]) // never fails
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users[key] = &user{conn: c}
	return key
}

// unregister makes a key invalid. It waits for requests that use it, because they must not
// reach the next user of the connection.
func (p *Protocol) unregister(key cancelKey) {
	p.mu.Lock()
	u := p.users[key]
	delete(p.users, key)
	p.mu.Unlock()
	u.mu.Lock()
	defer u.mu.Unlock()
	u.conn = nil
}

// cancel carries out the request of a guest. Like PostgreSQL, it does not report whether
// there was anything to cancel.
func (p *Protocol) cancel(to *connect.Target, m *pgproto3.CancelRequest) {
	key := cancelKey{namespace: to.Namespace, process: m.ProcessID}
	if copy(key.secret[:], m.SecretKey) != len(m.SecretKey) {
		return
	}
	p.mu.Lock()
	u := p.users[key]
	p.mu.Unlock()
	if u == nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.conn != nil {
		u.conn.cancel()
	}
}

// cancel asks the server to cancel the running query.
func (c *conn) cancel() {
	ctx, stop := context.WithTimeout(context.Background(), cancelLimit)
	defer stop()
	_ = c.server.CancelRequest(ctx)
}
