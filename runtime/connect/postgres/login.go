package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	loginLimit = 15 * time.Second
	// maxMessage limits the messages that the host reads itself. Those for guests pass
	// through.
	maxMessage = 1 << 20
	// maxLogin limits everything that a server sends during a login.
	maxLogin = 64 << 10
)

// login connects to a database with the credentials of a connection. Its errors contain no
// credentials.
func (p *Protocol) login(ctx context.Context, to *connect.Target) (*conn, error) {
	c, err := p.connect(ctx, to)
	if err == nil {
		return c, nil
	}
	err = loginError(to, err)
	p.Log.Warn("failed to log in to a database", "namespace", to.Namespace, "connection", to.Name, "err", err)
	return nil, err
}

func (p *Protocol) connect(ctx context.Context, to *connect.Target) (*conn, error) {
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	first, err := connect.Dial(ctx, &p.Guard, to, wire.DefaultPort(wire.ConnectionPostgres))
	if err != nil {
		return nil, err
	}
	mode, err := to.TLSMode(first.RemoteAddr())
	if err != nil {
		_ = first.Close()
		return nil, err
	}
	encrypt := mode != connect.TLSOff && mode != connect.TLSAllow
	c, err := p.connectOnce(ctx, to, first, mode, encrypt)
	if !mode.IsOptional() || !refusesTransport(err) {
		return c, err
	}
	// Like libpq, try the other way. The same address has the same default.
	second, failed := p.Guard.DialContext(ctx, "tcp", first.RemoteAddr().String())
	if failed == nil {
		c, failed = p.connectOnce(ctx, to, second, mode, !encrypt)
	}
	if lacksTLS(failed) {
		return nil, err
	}
	return c, failed
}

// codeNoRule is the error of a login that no line of pg_hba.conf accepts.
const codeNoRule = "28000"

// refusesTransport reports whether a login could work with TLS instead of without, or the other way round.
func refusesTransport(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == codeNoRule || lacksTLS(err)
}

func lacksTLS(err error) bool {
	return err != nil && strings.Contains(err.Error(), "server refused TLS connection") // pgconn has no error value for it
}

// connectOnce logs in over a network connection, which it closes after an error.
func (p *Protocol) connectOnce(ctx context.Context, to *connect.Target, first net.Conn, mode connect.TLSMode, encrypt bool) (*conn, error) {
	config, err := p.config(to, first, mode, encrypt)
	if err != nil {
		_ = first.Close()
		return nil, err
	}
	server, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		_ = first.Close()
		return nil, err
	}
	var c *conn
	table, err := marksTable(ctx, to, server)
	if err == nil {
		c, err = takeOver(ctx, server)
	}
	if err != nil {
		_ = first.Close()
	} else if table != "" {
		c.traffic.parameters[abi.ExactlyOnceParameter] = to.Name + " " + table
	}
	return c, err
}

func isExactlyOnce(to *connect.Target) bool { return string(to.Extra["exactly_once"]) == "true" }

// marksTable returns the table for the option exactly_once, and creates it if needed. Without the option, it returns "".
// The sandbox writes the marks; see runtime/durable/session.
func marksTable(ctx context.Context, to *connect.Target, server *pgconn.PgConn) (string, error) {
	if !isExactlyOnce(to) {
		return "", nil
	}
	const create = "CREATE TABLE windrow_marks (id bytea, number integer, data bytea NOT NULL, " +
		"created timestamptz NOT NULL DEFAULT clock_timestamp(), PRIMARY KEY (id, number)); CREATE INDEX ON windrow_marks (created)"
	results, err := server.Exec(ctx, `DO $$BEGIN IF to_regclass('windrow_marks') IS NULL THEN `+create+`; END IF;
		EXCEPTION WHEN duplicate_table OR duplicate_object OR unique_violation THEN NULL; END$$;
		SELECT relnamespace::regnamespace || '.windrow_marks' FROM pg_class WHERE oid = 'windrow_marks'::regclass`).ReadAll()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return "", &refusal{e.Code, redact(to, e.Message) + ": exactly_once needs a table in which it can select, insert, update and delete: " + create}
	}
	if err != nil || len(results) != 2 || len(results[1].Rows) != 1 || len(results[1].Rows[0]) != 1 {
		return "", errors.Join(err, errors.New("the table windrow_marks was not found"))
	}
	return string(results[1].Rows[0][0]), nil
}

// takeOver returns the connection of a client that has logged in.
func takeOver(ctx context.Context, server *pgconn.PgConn) (*conn, error) {
	// If the login was slow, the client still reads in the background. It would take the
	// first answer to the task.
	if err := server.SyncConn(ctx); err != nil {
		return nil, err
	}
	raw, err := server.Hijack()
	if err != nil {
		return nil, err
	}
	return &conn{
		Conn: raw.Conn, server: server, frontend: newFrontend(raw.Conn, raw.Conn),
		traffic: &traffic{status: idle, parameters: raw.ParameterStatuses},
	}, nil
}

// newFrontend returns a reader for the messages of a server that may be hostile.
func newFrontend(r io.Reader, w io.Writer) *pgproto3.Frontend {
	f := pgproto3.NewFrontend(r, w)
	f.SetMaxBodyLen(maxMessage)
	return f
}

// config returns the settings of a login. It uses a connection that exists already,
// because the address decides whether TLS is needed.
func (p *Protocol) config(to *connect.Target, first net.Conn, mode connect.TLSMode, encrypt bool) (*pgconn.Config, error) {
	// Everything is set, so that the environment of the node has no effect.
	config, err := pgconn.ParseConfig("host=localhost user=none dbname=none sslmode=disable sslnegotiation=postgres " +
		"target_session_attrs=any min_protocol_version=3.0 max_protocol_version=3.0 channel_binding=prefer require_auth=!password")
	if err != nil {
		return nil, err
	}
	address, ok := first.RemoteAddr().(*net.TCPAddr)
	if !ok {
		return nil, fmt.Errorf("connected to %s, not TCP", first.RemoteAddr().Network())
	}
	config.Host, config.Port = address.IP.String(), uint16(address.Port)
	config.User, config.Password, config.Database = to.Login, to.Password, to.Schema
	config.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend { return newFrontend(io.LimitReader(r, maxLogin), w) }
	config.Fallbacks = nil
	if config.RuntimeParams, err = loginParameters(to); err != nil {
		return nil, err
	}
	if encrypt {
		if config.TLSConfig, err = to.TLSConfig(mode); err != nil {
			return nil, err
		}
	}
	// A server that asks for the password itself could show it to tasks that control the
	// server.
	if string(to.Extra["cleartext_password"]) == "true" && mode.Verifies() {
		config.RequireAuth = ""
	}
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if c := first; c != nil {
			first = nil
			return c, nil
		}
		return p.Guard.DialContext(ctx, network, address) // to cancel a query
	}
	return config, nil
}

// Test implements connect.Tester.
func (p *Protocol) Test(ctx context.Context, to *connect.Target) (connect.Status, error) {
	c, err := p.login(ctx, to)
	if err != nil {
		return connect.Status{}, err
	}
	defer func() { _ = c.Close() }()
	_, encrypted := c.Conn.(*tls.Conn)
	return connect.Status{Version: "PostgreSQL " + c.traffic.parameters["server_version"], TLS: encrypted, Warnings: c.warnings(to)}, nil
}

// warnings returns what tasks can do with a login, although the host hides its password.
func (c *conn) warnings(to *connect.Target) (list []connect.Warning) {
	role := `"` + strings.ReplaceAll(to.Login, `"`, `""`) + `"`
	if c.traffic.parameters["is_superuser"] == "on" {
		list = append(list, connect.Warning{
			Text: "The login is a superuser, so tasks can read all databases and run programs on the database server.",
			Fix:  "Use a login with few rights, or run ALTER ROLE " + role + " NOSUPERUSER.",
		})
	}
	if to.HasOnlyPassword(c.RemoteAddr()) {
		list = append(list, connect.Warning{
			Text: "A task can set a new password for the login with ALTER ROLE, and its author can then log in from elsewhere.",
			Fix: "In pg_hba.conf, require a client certificate for " + role + " (clientcert=verify-full), " +
				"or accept it only from the addresses of the workers.",
		})
	}
	return list
}

// forwardedParameters returns the parameters of a driver's login that the server receives. The error is for
// the driver.
func forwardedParameters(to *connect.Target, asked map[string]string) (map[string]string, error) {
	if err := checkDatabase(to, asked["database"], asked["user"]); err != nil {
		return nil, err
	}
	all := map[string]string{}
	for name, value := range asked {
		switch {
		case name == "user", name == "database", strings.HasPrefix(name, extensionPrefix):
		case name == "replication":
			if !slices.Contains([]string{"false", "off", "no", "0"}, value) {
				return nil, denial("0A000", "tasks cannot use the replication protocol")
			}
		default:
			all[name] = value
		}
	}
	return all, nil
}

// loginParameters returns the parameters of the connection and of the driver, which take precedence. They
// are part of the login, so that RESET and DISCARD ALL return to them.
func loginParameters(to *connect.Target) (map[string]string, error) {
	all := map[string]string{}
	for _, name := range []string{"application_name", "client_encoding", "options"} { // those that libpq sends
		value, err := to.Text(name)
		if err != nil {
			return nil, err
		}
		if value != "" {
			all[name] = value
		}
	}
	for name, value := range to.Parameters {
		if name == "options" && all[name] != "" {
			value = all[name] + " " + value
		}
		all[name] = value
	}
	if _, ok := all["application_name"]; !ok && !strings.Contains(all["options"], "application_name") {
		all["application_name"] = "windrow"
	}
	return all, nil
}

// checkDatabase accepts the database of the connection. Drivers that are given none send
// the user's name, and some require one, so the connection's name is fine too.
func checkDatabase(to *connect.Target, database, user string) error {
	own := cmp.Or(to.Schema, to.Login) // like PostgreSQL
	if slices.Contains([]string{"", own, user, to.Name}, database) {
		return nil
	}
	return denial("3D000", fmt.Sprintf("database %q does not exist in this connection: use %q, or create another connection", database, own))
}
