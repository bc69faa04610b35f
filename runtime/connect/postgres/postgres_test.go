package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/windrow-dev/windrow/test/testservice"
)

func TestSession(t *testing.T) {
	server := testservice.Postgres(t)
	for name, test := range map[string]func(*testing.T, *testservice.Server){
		"anyone logs in":                testLogin,
		"parameters of a driver":        testParameters,
		"nothing left for the next one": testLeftovers,
		"like a new one":                testLikeNew,
		"failover":                      testFailover,
		"warnings":                      testWarnings,
		"cancel":                        testCancel,
		"killed task":                   testKill,
		"lost server":                   testLostServer,
		"slow login":                    testSlowLogin,
		"refused":                       testRefusals,
	} {
		t.Run(name, func(t *testing.T) { test(t, server) })
	}
}

func codeOf(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

func testLogin(t *testing.T, server *testservice.Server) {
	g := newGateway(t, targetOf(t, server))
	for options, code := range map[string]string{
		"":                         "",
		"dbname=postgres":          "",
		"dbname=warehouse":         "",
		"dbname=anyone":            "",
		"dbname=other":             "3D000",
		"replication=database":     "0A000",
		"max_protocol_version=3.2": "",
		"application_name='a b' search_path=pg_catalog": "",
		"no_such_setting=1":                             "42704",
	} {
		c, err := g.connect(options)
		if got := codeOf(err); got != code || (err == nil) != (code == "") {
			t.Errorf("%s: %v", options, err)
		}
		if err != nil {
			continue
		}
		if user := text(c, "SELECT current_user"); user != server.Login || c.ParameterStatus("server_version") == "" {
			t.Errorf("%s: logged in as %s to %q", options, user, c.ParameterStatus("server_version"))
		}
		_ = c.Close(context.Background())
	}
	if _, err := g.connect("sslmode=require"); err == nil {
		t.Error("a guest that does TLS itself was offered TLS")
	}
}

func testParameters(t *testing.T, server *testservice.Server) {
	g := newGateway(t, targetOf(t, server))
	first := g.mustConnect(`application_name=etl search_path=sales options='-c statement_timeout=7s --work-mem=3MB -cgeqo=off'`)
	if first.ParameterStatus("application_name") != "etl" {
		t.Errorf("the driver was told of %q", first.ParameterStatus("application_name"))
	}
	asked := []string{"application_name", "search_path", "statement_timeout", "work_mem", "geqo"}
	for i, want := range []string{"etl", "sales", "7s", "3MB", "off"} {
		if got := text(first, "SHOW "+asked[i]); got != want {
			t.Errorf("%s is %q, not %q", asked[i], got, want)
		}
	}
	if got := text(first, "SET search_path = other; RESET ALL; SHOW search_path"); got != "sales" {
		t.Errorf("RESET returns to %q", got)
	}
	if pid := text(first, "SELECT pg_backend_pid()"); pid != fmt.Sprint(first.PID()) {
		t.Errorf("the driver was told of process %d, not %s", first.PID(), pid)
	}
	_ = first.Close(context.Background())
	next := g.mustConnect("")
	for i, want := range []string{"windrow", `"$user", public`, "0", "4MB", "on"} {
		if got := text(next, "SHOW "+asked[i]); got != want {
			t.Errorf("%s is %q in the next attempt, not %q", asked[i], got, want)
		}
	}
	if next.ParameterStatus("application_name") != "windrow" {
		t.Errorf("the next driver was told of %q", next.ParameterStatus("application_name"))
	}
	_ = next.Close(context.Background())
}

// once runs queries in an attempt of their own. It returns the driver, and the value of the last query.
func (g *gateway) once(options string, queries ...string) (c *pgconn.PgConn, value string) {
	g.t.Helper()
	c = g.mustConnect(options)
	defer func() { _ = c.Close(context.Background()) }()
	for _, query := range queries {
		value = text(c, query)
	}
	return c, value
}

func testLikeNew(t *testing.T, server *testservice.Server) {
	to := targetOf(t, server)
	to.Extra["options"] = json.RawMessage(`"-c statement_timeout=50s"`)
	g := newGateway(t, to)
	if _, got := g.once("", "CREATE ROLE clerk", "SHOW statement_timeout"); got != "50s" {
		t.Errorf("the options of the connection give %q", got)
	}
	for name, value := range map[string]string{"TimeZone": "Asia/Tokyo", "application_name": "first", "standard_conforming_strings": "off", "client_encoding": "LATIN1"} {
		_, usual := g.once("", "SHOW "+name)
		options := fmt.Sprintf("options='-c %s=%s'", name, value)
		first, _ := g.once(options, "RESET "+name, fmt.Sprintf("SET %s = '%s'", name, usual))
		if next, got := g.once(options, "SHOW "+name); got != value || next.ParameterStatus(name) != value || next.PID() != first.PID() {
			t.Errorf("%s: a driver with the same options is told %q, and has %q", name, next.ParameterStatus(name), got)
		}
		if next, got := g.once("", "SHOW "+name); got != usual || next.ParameterStatus(name) != usual {
			t.Errorf("%s: a driver without options is told %q, and has %q", name, next.ParameterStatus(name), got)
		}
	}
	for range 2 {
		if _, got := g.once("role=clerk", "SELECT current_user"); got != "clerk" {
			t.Errorf("the role of the login is %q", got)
		}
	}
	_, known := g.once("", "SELECT setseed(0.5)", "SELECT random()")
	g.once("", "SELECT setseed(0.5)")
	if _, got := g.once("", "SELECT random()"); got == known {
		t.Error("the seed of an attempt counts in the next one")
	}
}

// testFailover verifies that tasks can write again after a time in which logins were read-only.
func testFailover(t *testing.T, server *testservice.Server) {
	g := newGateway(t, targetOf(t, server))
	g.once("", "ALTER ROLE CURRENT_USER SET default_transaction_read_only = on", "SELECT pg_terminate_backend(pg_backend_pid())")
	if _, got := g.once("", "BEGIN READ WRITE; ALTER ROLE CURRENT_USER RESET ALL; COMMIT", "CREATE TEMP TABLE t ()"); got != "25006" {
		t.Errorf("during the failover: %q", got)
	}
	if _, got := g.once("", "CREATE TEMP TABLE t ()"); got != "" {
		t.Errorf("after the failover: %q", got)
	}
}

func testWarnings(t *testing.T, server *testservice.Server) {
	to := targetOf(t, server)
	g := newGateway(t, to)
	g.once("", "CREATE ROLE few LOGIN PASSWORD '"+to.Password+"'")
	for login, want := range map[string]int{to.Login: 2, "few": 1} {
		to.Login = login
		status, err := g.protocol.Test(t.Context(), to)
		if err != nil || len(status.Warnings) != want || !strings.Contains(status.Warnings[want-1].Fix, "pg_hba.conf") {
			t.Errorf("%s: %+v, %v", login, status, err)
		}
	}
}
