package mysql

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// acceptLimit is the longest time that a driver can take to log in.
const acceptLimit = 10 * time.Second

// session serves one stream of a task.
type session struct {
	*Protocol
	to *connect.Target
}

// Serve implements connect.Session.
func (s *session) Serve(ctx context.Context, guest net.Conn) error {
	defer func() { _ = guest.Close() }()
	lease, err := s.pool.Get(ctx, s.to)
	if err != nil {
		return writePacket(guest, 0, s.explain(guest, err).payload(false)...)
	}
	r := relay.New(guest)
	if lease, err = s.accept(ctx, lease, guest, r.In); err != nil {
		_ = guest.Close()
		if lease != nil {
			_ = lease.Keep() // closes it if it is not logged in
		}
		if errors.Is(err, errReported) {
			return nil
		}
		return err
	}
	if err := carry(ctx, r, s.to, lease.Conn, lease.Conn.login.capabilities&clientLocalFiles != 0); err != nil {
		if errors.Is(err, relay.ErrUnanswered) {
			lease.Conn.kill()
		}
		lease.Drop()
		return relay.Fault(err)
	}
	if err := lease.Keep(); err != nil {
		s.log.Debug("closed a connection that cannot be reset", "connection", s.to.Name, "err", err)
	}
	return nil
}

// accept lets the driver log in with any password, and logs in to the server with the same
// options. The driver gets the server's error as if it had logged in itself.
// If the driver means another connection of the task, it returns a lease of that one, or nil.
func (s *session) accept(ctx context.Context, lease *pool.Lease[*conn], guest net.Conn, in io.Reader) (*pool.Lease[*conn], error) {
	limited, cancel := context.WithTimeout(ctx, acceptLimit)
	defer cancel()
	release := relay.Limit(limited, guest)
	defer release()
	w, sequence, err := accept(guest, in, lease.Conn.server, s.to.HostTLS)
	if err != nil {
		return lease, err
	}
	chosen, err := s.to.Choose(w.database, w.user)
	if err == nil && chosen != s.to {
		_ = lease.Keep()
		s.to = chosen
		lease, err = s.pool.Get(ctx, chosen)
	}
	if err != nil {
		return lease, report(guest, sequence, s.explain(guest, err))
	}
	return lease, s.welcome(ctx, lease.Conn, guest, w, sequence)
}

// welcome logs in to the server, and answers the driver's login.
func (s *session) welcome(ctx context.Context, c *conn, guest net.Conn, w *wish, sequence byte) error {
	if s.to.Schema != "" && !isDatabaseOf(s.to, w.database) && w.database != w.user {
		connect.Refuse(guest, otherDatabase(s.to))
		return report(guest, sequence, &serverError{1044, "42000", otherDatabase(s.to)})
	}
	w.database = cmp.Or(s.to.Schema, w.database)
	if err := c.ready(ctx, w.options); err != nil {
		return report(guest, sequence, s.explain(guest, err))
	}
	return writePacket(guest, sequence, answerOK, 0, 0, byte(c.status), byte(c.status>>8), 0, 0)
}

// errReported says that the driver has received the error.
var errReported = errors.New("the login was refused")

func report(guest io.Writer, sequence byte, e *serverError) error {
	if err := writePacket(guest, sequence, e.payload(true)...); err != nil {
		return err
	}
	return errReported
}

// isDatabaseOf reports whether a driver means the database of the connection. Some drivers
// need a name, so the name of the connection is one too.
func isDatabaseOf(to *connect.Target, name string) bool {
	return name == "" || name == to.Schema || strings.EqualFold(name, to.Name)
}

func otherDatabase(to *connect.Target) string {
	return "connection " + to.Name + " is for database " + to.Schema + ": create another connection"
}

// cannotConnect is the code that drivers themselves use for a server that is down.
const cannotConnect = 2003

// explain returns an error for a driver, and reports it as a refusal if it is one. It never contains the password.
func (s *session) explain(guest net.Conn, err error) *serverError {
	connect.RefuseIfDenied(guest, s.to.Name, err)
	if busy, ok := errors.AsType[*pool.BusyError](err); ok {
		return &serverError{1040, "08004", busy.Error()}
	}
	own, ok := errors.AsType[*serverError](err)
	if ok {
		own = own.hide(s.to)
		err = own
	} else {
		own = &serverError{cannotConnect, "HY000", connect.Explain(err).Message}
	}
	s.log.Warn("failed to log in to a database for a task", "namespace", s.to.Namespace, "connection", s.to.Name, "err", err)
	return &serverError{own.code, own.state, "connection " + s.to.Name + ": " + own.message}
}
