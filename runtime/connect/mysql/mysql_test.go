package mysql

import (
	"context"
	"database/sql"
	"encoding/json"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"testing"

	driver "github.com/go-sql-driver/mysql"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testservice"
)

// start starts the server of the tests.
var start = testservice.MariaDB

// TestServer runs all tests that need a real server.
func TestServer(t *testing.T) {
	s := start(t)
	for name, test := range map[string]func(*testing.T, *testservice.Server){
		"driver":               testDriver,
		"TLS":                  testTLS,
		"reset leftovers":      testLeftovers,
		"reset unread answers": testRest,
		"reset switches":       testSwitches,
		"server settings":      testServerSettings,
		"warnings":             testWarnings,
		"refused commands":     testRefusals,
		"large data":           testLargeData,
		"commands in files":    testCommandsInFiles,
		"several databases":    testSeveralDatabases,
		"lost server":          testLostServer,
	} {
		t.Run(name, func(t *testing.T) { test(t, s) })
	}
}

func target(s *testservice.Server) *connect.Target {
	return &connect.Target{Namespace: "default", Name: "warehouse", Type: "mysql", Host: s.Host, Port: s.Port, Schema: s.Database, Login: s.Login, Password: s.Password}
}

// protocol returns the protocol, which may connect to loopback.
func protocol(t testing.TB) *Protocol {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.0/8"})
	if err != nil {
		t.Fatal(err)
	}
	p := New(connect.Options{Guard: egress.Guard{Allow: allow}, Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))})
	t.Cleanup(func() { _ = p.Close() })
	return p
}

// attempt is a task that uses a connection.
type attempt struct {
	t      testing.TB
	ctx    context.Context
	end    context.CancelFunc
	p      *Protocol
	to     *connect.Target
	served sync.WaitGroup
}

func begin(t testing.TB, p *Protocol, to *connect.Target) *attempt {
	a := &attempt{t: t, p: p, to: to}
	a.ctx, a.end = context.WithCancel(t.Context())
	t.Cleanup(a.wait)
	return a
}

// wait ends the attempt.
func (a *attempt) wait() {
	a.end()
	a.served.Wait()
}

// dial returns a stream of the task.
func (a *attempt) dial() net.Conn {
	a.t.Helper()
	s, err := a.p.Open(a.ctx, a.to)
	if err != nil {
		a.t.Fatal(err)
	}
	guest, host := net.Pipe()
	a.served.Go(func() { _ = s.Serve(a.ctx, host) })
	return guest
}

// db returns a database client with one connection.
func (a *attempt) db(change ...func(*driver.Config)) *sql.DB {
	a.t.Helper()
	c := driver.NewConfig()
	c.User, c.Passwd, c.Net, c.Addr, c.Logger = "anyone", "anything", "tcp", "warehouse:3306", &driver.NopLogger{}
	c.DialFunc = func(context.Context, string, string) (net.Conn, error) { return a.dial(), nil }
	for _, f := range change {
		f(c)
	}
	connector, err := driver.NewConnector(c)
	if err != nil {
		a.t.Fatal(err)
	}
	db := sql.OpenDB(connector)
	db.SetMaxOpenConns(1)
	return db
}

// value returns the answer to a query.
func value(t testing.TB, db *sql.DB, query string, args ...any) string {
	t.Helper()
	var v sql.NullString
	if err := db.QueryRowContext(t.Context(), query, args...).Scan(&v); err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	if !v.Valid {
		return "NULL"
	}
	return v.String
}

func testDriver(t *testing.T, s *testservice.Server) {
	p := protocol(t)
	a := begin(t, p, target(s))
	db := a.db()
	if got := value(t, db, "SELECT CONCAT(DATABASE(), ' ', SUBSTRING_INDEX(CURRENT_USER(), '@', 1))"); got != "shop windrow" {
		t.Errorf("got %s", got)
	}
	if got := value(t, db, "SELECT ? + 1", 41); got != "42" {
		t.Errorf("got %s", got)
	}
	id := value(t, db, "SELECT CONNECTION_ID()")
	_ = db.Close()
	a.wait()
	a = begin(t, p, target(s))
	if got := value(t, a.db(), "SELECT CONNECTION_ID()"); got != id {
		t.Errorf("the connection was not kept: %s, then %s", id, got)
	}
}

func testTLS(t *testing.T, s *testservice.Server) {
	authority, err := os.ReadFile(s.CAFile)
	if err != nil {
		t.Skipf("this system has a MariaDB without TLS: %v", err)
	}
	extra := func(settings map[string]string) *connect.Target {
		to := target(s)
		to.Extra = map[string]json.RawMessage{}
		for name, value := range settings {
			to.Extra[name], _ = json.Marshal(value)
		}
		return to
	}
	p := protocol(t)
	for name, test := range map[string]struct {
		to   *connect.Target
		want string
	}{
		"own authority":   {extra(map[string]string{"tls": "verify", "ca": string(authority)}), "TLS to shop"},
		"unknown":         {extra(map[string]string{"tls": "verify"}), "certificate"},
		"off":             {extra(map[string]string{"tls": "off"}), "plain to shop"},
		"wrong setting":   {extra(map[string]string{"tls": "maybe"}), "not one of"},
		"any certificate": {extra(map[string]string{"tls": "require"}), "TLS to shop"},
		"no setting":      {extra(nil), "TLS to shop"},
	} {
		a := begin(t, p, test.to)
		for range 2 { // the second connection was kept
			db := a.db()
			got := ask(t, db, "SELECT CONCAT(IF(variable_value = '', 'plain', 'TLS'), ' to ', DATABASE()) FROM information_schema.session_status WHERE variable_name = 'ssl_cipher'")
			if !strings.Contains(got, test.want) {
				t.Errorf("%s: got %s", name, got)
			}
			_ = db.Close()
		}
		a.wait()
		status, err := p.Test(t.Context(), test.to)
		if (err == nil) != strings.HasSuffix(test.want, "shop") || status.TLS != strings.HasPrefix(test.want, "TLS") {
			t.Errorf("%s: %+v, %v", name, status, err)
		}
	}
}

func testSeveralDatabases(t *testing.T, s *testservice.Server) {
	both, other := target(s), target(s)
	other.Name, other.Schema, both.Others = "system", "mysql", []*connect.Target{other}
	a := begin(t, protocol(t), both)
	for name, want := range map[string]string{"shop": "shop", "mysql": "mysql", "sys": "do not choose one of the connections"} {
		db := a.db(func(c *driver.Config) { c.DBName = name })
		if got := ask(t, db, "SELECT DATABASE()"); !strings.Contains(got, want) {
			t.Errorf("%s: %s", name, got)
		}
		_ = db.Close()
	}
}
