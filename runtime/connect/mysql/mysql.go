// Package mysql lets tasks use MySQL and MariaDB. The host logs in, so the driver in the
// task can use any password.
package mysql

import (
	"context"
	"errors"
	"log/slog"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
)

// Protocol connects tasks to MySQL and MariaDB.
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

// Test implements connect.Tester.
func (p *Protocol) Test(ctx context.Context, to *connect.Target) (connect.Status, error) {
	c, err := open(ctx, &p.guard, to)
	if err != nil {
		return connect.Status{}, err
	}
	defer func() { _ = c.Close() }()
	err = c.ready(ctx, options{charset: c.server.charset, database: to.Schema})
	if own, ok := errors.AsType[*serverError](err); ok {
		err = &connect.Error{Kind: connect.Refused, Message: own.hide(to).message}
	}
	if err != nil {
		return connect.Status{}, err
	}
	status := connect.Status{Version: c.server.name(), TLS: c.tls != nil}
	if to.HasOnlyPassword(c.RemoteAddr()) {
		status.Warnings = []connect.Warning{{
			Text: "A task can set a new password for the login with SET PASSWORD, and its author can then log in from elsewhere. " +
				"In MariaDB, SHOW GRANTS also shows the hash of the password.",
			Fix: "Require a client certificate for " + c.identity[2] + " (ALTER USER … REQUIRE X509), " +
				"or create the user only for the addresses of the workers. Use a long random password.",
		}}
	}
	return status, nil
}
