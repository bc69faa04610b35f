package postgres

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/test/testservice"
)

// leftover is something that an attempt leaves on its connection.
type leftover struct {
	name string
	// before runs in the first attempt, by SQL.
	before string
	// raw is sent after that, and nobody reads the answer.
	raw []pgproto3.FrontendMessage
	cut int // bytes that are missing at the end of raw
	// look runs in the next attempt. It must return clean.
	look, clean string
	// closed is true if the connection cannot be kept.
	closed bool
}

const wait = "SELECT pg_sleep(0.2); "

var leftovers = []leftover{
	{name: "temporary table", before: "CREATE TEMP TABLE t AS SELECT 'secret'", look: "SELECT * FROM t", clean: "42P01"},
	{name: "session variable", before: "SET my.token = 'secret'", look: "SELECT current_setting('my.token', true)", clean: ""},
	{name: "setting", before: "SET statement_timeout = '1h'", look: "SHOW statement_timeout", clean: "0"},
	{name: "role", before: "SET ROLE reader", look: "SELECT current_user", clean: "windrow"},
	{name: "session authorization", before: "SET SESSION AUTHORIZATION reader", look: "SELECT session_user", clean: "windrow"},
	{name: "open transaction", before: "BEGIN; INSERT INTO log VALUES ('open')", look: "SELECT count(*) FROM log", clean: "0"},
	{name: "failed transaction", before: "BEGIN; INSERT INTO log VALUES ('failed'); SELECT 1/0", look: "SELECT count(*) FROM log", clean: "0"},
	{name: "prepared statement", before: "PREPARE p AS SELECT 'secret'", look: "EXECUTE p", clean: "26000"},
	{name: "cursor", before: "DECLARE c CURSOR WITH HOLD FOR SELECT 'secret'", look: "FETCH c", clean: "34000"},
	{name: "listen", before: "LISTEN news", look: "SELECT count(*) FROM pg_listening_channels()", clean: "0"},
	{name: "advisory lock", before: "SELECT pg_advisory_lock(7)", look: "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'", clean: "0"},
	{name: "sequence", before: "SELECT nextval('numbers')", look: "SELECT lastval()", clean: "55000"},
	{name: "message without its end", raw: []pgproto3.FrontendMessage{&pgproto3.Query{String: "INSERT INTO log VALUES ('cut')"}}, cut: 5, look: "SELECT count(*) FROM log", clean: "0", closed: true},
	{name: "header without its end", raw: []pgproto3.FrontendMessage{&pgproto3.Sync{}}, cut: 2, look: "SELECT 'fine'", clean: "fine", closed: true},
	{name: "unread result", raw: []pgproto3.FrontendMessage{&pgproto3.Query{String: wait + "SELECT 'secret'"}}, look: "SELECT 'fine'", clean: "fine", closed: true},
	{name: "query in a pipeline", raw: []pgproto3.FrontendMessage{&pgproto3.Query{String: wait}, &pgproto3.Query{String: "SELECT 'secret'"}}, look: "SELECT 'fine'", clean: "fine", closed: true},
	{name: "series without its end",
		raw:  []pgproto3.FrontendMessage{&pgproto3.Parse{Query: "INSERT INTO log VALUES ('series')"}, &pgproto3.Bind{}, &pgproto3.Execute{}},
		look: "SELECT count(*) FROM log", clean: "0", closed: true},
	{name: "copy", raw: []pgproto3.FrontendMessage{&pgproto3.Query{String: "COPY log FROM STDIN"}, &pgproto3.CopyData{Data: []byte("copied\n")}},
		look: "SELECT count(*) FROM log", clean: "0", closed: true},
	{name: "unknown message", raw: []pgproto3.FrontendMessage{unknown{}}, look: "SELECT 'fine'", clean: "fine", closed: true},
}

// unknown is a message that PostgreSQL does not know.
type unknown struct{ *pgproto3.Sync }

func (unknown) Encode(p []byte) ([]byte, error) { return append(p, 'y', 0, 0, 0, 4), nil }

// testLeftovers verifies that an attempt finds nothing of the one before, which had the
// same connection.
func testLeftovers(t *testing.T, server *testservice.Server) {
	g := newGateway(t, targetOf(t, server))
	admin := g.mustConnect("")
	text(admin, "CREATE TABLE log (line text); CREATE SEQUENCE numbers; CREATE ROLE reader")
	_ = admin.Close(context.Background())
	for _, l := range leftovers {
		for _, goodbye := range []bool{true, false} {
			first := g.mustConnect("")
			pid := text(first, "SELECT pg_backend_pid()")
			if l.before != "" {
				text(first, l.before)
			}
			leave(t, first, &l, goodbye)
			next := g.mustConnect("")
			if kept := text(next, "SELECT pg_backend_pid()") == pid; kept == l.closed {
				t.Errorf("%s, goodbye %v: connection kept: %v", l.name, goodbye, kept)
			}
			if got := text(next, l.look); got != l.clean {
				t.Errorf("%s, goodbye %v: found %q", l.name, goodbye, got)
			}
			_ = next.Close(context.Background())
		}
	}
}

// leave sends the last messages of an attempt, with or without a goodbye, and ends it.
func leave(t *testing.T, c *pgconn.PgConn, l *leftover, goodbye bool) {
	t.Helper()
	raw, err := c.Hijack()
	if err != nil {
		t.Fatal(err)
	}
	var out []byte
	for _, m := range l.raw {
		if out, err = m.Encode(out); err != nil {
			t.Fatal(err)
		}
	}
	out = out[:len(out)-l.cut]
	if goodbye && l.cut == 0 {
		out, _ = (&pgproto3.Terminate{}).Encode(out)
	}
	if _, err := raw.Conn.Write(out); err != nil {
		t.Fatal(err)
	}
	_ = raw.Conn.Close()
}
