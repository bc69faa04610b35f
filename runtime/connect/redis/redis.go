// Package redis lets tasks use Redis and Valkey. The host logs in, so the driver in the
// task can use any password.
package redis

import (
	"context"
	"crypto/tls"
	"log/slog"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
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
