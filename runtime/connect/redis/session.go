package redis

import (
	"context"
	"errors"
	"net"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// session serves one stream of a task.
type session struct {
	*Protocol
	to *connect.Target
}

// Serve implements connect.Session.
func (s *session) Serve(ctx context.Context, guest net.Conn) error {
	defer func() { _ = guest.Close() }()
	ignore := context.AfterFunc(ctx, func() { _ = guest.Close() })
	defer ignore()
	r := relay.New(guest)
	if more, err := r.Next(); !more {
		return err
	}
	others := s.chooseFirst()
	lease, err := s.pool.Get(ctx, s.to)
	if err != nil {
		return s.fail(r, guest, err)
	}
	f := &filter{Relay: r, state: state{database: lease.Conn.database, others: others, undecided: others != nil && lease.Conn.database != "0"}}
	if err := r.Run(ctx, lease.Conn, f.run); err != nil || f.changed {
		lease.Drop()
		return relay.Fault(err)
	}
	if err := lease.Keep(); err != nil {
		s.log.Debug("closed a connection that cannot be reset", "connection", s.to.Name, "err", err)
	}
	return nil
}

// chooseFirst returns the databases of all connections if the task has several for the server. They have the
// same login. A driver starts in database 0, so the session uses that connection if it exists.
func (s *session) chooseFirst() (databases []string) {
	if len(s.to.Others) == 0 {
		return nil
	}
	for _, to := range append([]*connect.Target{s.to}, s.to.Others...) {
		if database, err := databaseOf(to); err == nil {
			if databases = append(databases, database); database == "0" {
				s.to = to
			}
		}
	}
	return databases
}

// fail answers every command with the reason why there is no connection, because drivers
// ignore the errors of some commands. LOADING says that a server is not ready. For this code, unlike
// for ERR, drivers report a connection error, and try again if they do so for a server that is down.
func (s *session) fail(r *relay.Relay, guest net.Conn, why error) error {
	if _, busy := errors.AsType[*pool.BusyError](why); !busy {
		s.log.Warn("failed to connect to Redis for a task", "namespace", s.to.Namespace, "connection", s.to.Name, "err", why)
		why = connect.Explain(why)
	}
	text := strings.NewReplacer("\r", " ", "\n", " ").Replace(why.Error())
	answer := []byte("-LOADING connection " + s.to.Name + ": " + text + "\r\n")
	f := &filter{Relay: r} // which sends the commands nowhere
	for {
		if more, err := f.Next(); !more {
			return err
		}
		if err := f.command(); err != nil {
			return err
		}
		if _, err := guest.Write(answer); err != nil {
			return err
		}
	}
}
