// Package redis lets tasks use Redis and Valkey. The host logs in, so the driver in the
// task can use any password.
package redis

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// Protocol connects tasks to Redis and Valkey.
type Protocol struct {
	guard egress.Guard
	log   *slog.Logger
	pool  *pool.Pool[*conn]
}

// New returns the protocol. The caller must close it.
func New(o connect.Options) *Protocol {
	p := &Protocol{guard: o.Guard, log: o.Log}
	p.pool = pool.New(func(ctx context.Context, to *connect.Target) (*conn, error) { return open(ctx, &p.guard, to) })
	return p
}

// Close implements connect.Protocol.
func (p *Protocol) Close() error { return p.pool.Close() }

// Open implements connect.Protocol.
func (p *Protocol) Open(_ context.Context, to *connect.Target) (connect.Session, error) {
	return &session{p, to}, nil
}

// databaseOf returns the number of a connection's database: its schema, its extra setting
// db, or 0.
func databaseOf(to *connect.Target) (string, error) {
	text := to.Schema
	if text == "" {
		text = strings.Trim(string(to.Extra["db"]), `"`)
	}
	if text == "" || text == "null" {
		return "0", nil
	}
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return "", &connect.Error{Kind: connect.Denied, Message: "the database must be a number: set the extra setting db"}
	}
	return strconv.FormatUint(n, 10), nil
}

// Test implements connect.Tester.
func (p *Protocol) Test(ctx context.Context, to *connect.Target) (connect.Status, error) {
	c, err := open(ctx, &p.guard, to)
	if err != nil {
		return connect.Status{}, err
	}
	defer func() { _ = c.Close() }()
	version, err := c.version(ctx)
	if err != nil {
		return connect.Status{}, err
	}
	warnings, err := c.scriptWarnings(ctx, to)
	_, secure := c.Conn.(*tls.Conn)
	return connect.Status{Version: version, TLS: secure, Warnings: warnings}, err
}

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
			databases = append(databases, database)
			if database == "0" {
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
	connect.RefuseIfDenied(guest, s.to.Name, why)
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
