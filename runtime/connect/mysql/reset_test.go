package mysql

import (
	"database/sql"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testservice"
)

// leftovers has statements that change a session, with a query that shows it.
var leftovers = []struct {
	name  string
	leave []string
	query string // its answer is the same after a fresh login
}{
	{"temporary table", []string{"CREATE TEMPORARY TABLE goods (n INT)"}, "SELECT COUNT(*) FROM goods"},
	{"user variable", []string{"SET @a = 5"}, "SELECT @a"},
	{"system variables", []string{"SET time_zone = '+05:00', sql_mode = 'ANSI', sql_select_limit = 1, autocommit = 0"},
		"SELECT CONCAT(@@time_zone, @@sql_mode, @@sql_select_limit, @@autocommit)"},
	{"clock", []string{"SET timestamp = 1000"}, "SELECT NOW() > '2000-01-01'"},
	{"isolation", []string{"SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE"}, "SELECT @@tx_isolation"},
	{"transaction", []string{"START TRANSACTION", "INSERT INTO goods VALUES (7)"}, "SELECT COUNT(*) FROM goods"},
	{"distributed transaction", []string{"XA START 'a'", "INSERT INTO goods VALUES (7)"}, "SELECT COUNT(*) FROM goods"},
	{"named lock", []string{"SELECT GET_LOCK('a', 0)"}, "SELECT IS_FREE_LOCK('a')"},
	{"table lock", []string{"LOCK TABLES goods WRITE"}, "SELECT COUNT(*) FROM mysql.user WHERE user = 'windrow'"},
	{"global lock", []string{"FLUSH TABLES WITH READ LOCK"}, "SELECT GET_LOCK('b', 0)"},
	{"prepared statement", []string{"PREPARE a FROM 'SELECT 5'"}, "EXECUTE a"},
	{"database", []string{"USE mysql"}, "SELECT DATABASE()"},
	{"character set", []string{"SET NAMES latin1"}, "SELECT CONCAT(@@character_set_client, @@collation_connection, @@character_set_results)"},
	{"unreadable answers", []string{"SET character_set_results = utf16"}, "SELECT @@character_set_results"},
	{"inserted number", []string{"SELECT LAST_INSERT_ID(77)"}, "SELECT LAST_INSERT_ID()"},
	{"role", []string{"SET ROLE reader"}, "SELECT CURRENT_ROLE()"},
	{"profiler", []string{"SET profiling = 1"}, "SELECT @@profiling"},
	{"handler", []string{"HANDLER goods OPEN AS h"}, "HANDLER h READ FIRST"},
}

// ask returns the answer to a query, or the error.
func ask(t *testing.T, db *sql.DB, query string) string {
	t.Helper()
	var v sql.NullString
	if err := db.QueryRowContext(t.Context(), query).Scan(&v); err != nil {
		return err.Error()
	}
	return v.String
}

func testLeftovers(t *testing.T, s *testservice.Server) {
	p := protocol(t)
	a := begin(t, p, target(s))
	db := a.db()
	for _, statement := range []string{"CREATE TABLE goods (n INT)", "INSERT INTO goods VALUES (1), (2)", "CREATE ROLE reader", "GRANT reader TO CURRENT_USER()"} {
		if _, err := db.ExecContext(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	_ = db.Close()
	a.wait()
	for _, test := range leftovers {
		first := begin(t, p, target(s))
		db := first.db()
		want, id := ask(t, db, test.query), value(t, db, "SELECT CONNECTION_ID()")
		for _, statement := range test.leave {
			if _, err := db.ExecContext(t.Context(), statement); err != nil {
				t.Errorf("%s: %s: %v", test.name, statement, err)
			}
		}
		if got := ask(t, db, test.query); got == want && test.name != "table lock" && test.name != "global lock" {
			t.Errorf("%s: the query does not show it: %s", test.name, got)
		}
		_ = db.Close()
		first.wait()

		second := begin(t, p, target(s))
		db = second.db()
		if got := ask(t, db, test.query); got != want {
			t.Errorf("%s: got %s, want %s", test.name, got, want)
		}
		if got := value(t, db, "SELECT CONNECTION_ID()"); got != id && test.name != "role" && test.name != "profiler" {
			t.Errorf("%s: the connection was not kept", test.name)
		}
		if _, err := db.ExecContext(t.Context(), "DELETE FROM goods WHERE n = 9"); err != nil {
			t.Errorf("%s: the table is locked: %v", test.name, err)
		}
		_ = db.Close()
		second.wait()
	}
}

// once runs statements in an attempt of their own, and returns the answer to the last one.
func once(t *testing.T, p *Protocol, s *testservice.Server, statements ...string) (answer string) {
	t.Helper()
	a := begin(t, p, target(s))
	defer a.wait()
	db := a.db()
	defer func() { _ = db.Close() }()
	for _, statement := range statements {
		answer = ask(t, db, statement)
	}
	return answer
}

// testSwitches turns over each switch that a session has. The next task must not notice it.
func testSwitches(t *testing.T, s *testservice.Server) {
	p := protocol(t)
	const from = " FROM information_schema.system_variables WHERE variable_type = 'BOOLEAN' AND variable_scope LIKE 'SESSION%' AND read_only = 'NO'"
	const show = "SELECT GROUP_CONCAT(variable_name, '=', session_value ORDER BY variable_name)" + from
	fresh := once(t, p, s, show)
	if !strings.Contains(fresh, "FOREIGN_KEY_CHECKS=ON") {
		t.Fatal(fresh)
	}
	for setting := range strings.SplitSeq(fresh, ",") {
		name, _, _ := strings.Cut(setting, "=")
		once(t, p, s, "SET "+name+" = NOT @@"+name)
		if got := once(t, p, s, "SELECT CONCAT('"+name+"=', IF(@@"+name+", 'ON', 'OFF'))"); got != setting {
			t.Errorf("the next task has %s", got)
		}
	}
	const seed = "SET rand_seed1 = 1, rand_seed2 = 2"
	known := once(t, p, s, seed, "SELECT RAND()")
	once(t, p, s, seed)
	if once(t, p, s, "SELECT RAND()") == known {
		t.Error("the seed of a task counts in the next one")
	}
}

// testServerSettings verifies that no session is kept that differs from a new one because of the server.
func testServerSettings(t *testing.T, s *testservice.Server) {
	p := protocol(t)
	for name, value := range map[string]string{"read_only": "1", "init_connect": "'SET @a = 1'"} {
		first := once(t, p, s, "SET GLOBAL "+name+" = "+value, "SELECT CONNECTION_ID()")
		if once(t, p, s, "SET GLOBAL "+name+" = DEFAULT", "SELECT CONNECTION_ID()") == first {
			t.Errorf("%s: the connection was kept", name)
		}
	}
	// Drivers commit and quote as these flags say.
	once(t, p, s, "SET GLOBAL autocommit = 0, GLOBAL sql_mode = 'NO_BACKSLASH_ESCAPES'")
	defer once(t, p, s, "SET GLOBAL autocommit = 1, GLOBAL sql_mode = DEFAULT")
	for range 2 {
		a := begin(t, p, target(s))
		r := a.raw(0)
		if r.status != statusNoBackslashEscapes {
			t.Errorf("the driver is told the status %#x", r.status)
		}
		_ = r.Close()
		a.wait()
	}
}

func testWarnings(t *testing.T, s *testservice.Server) {
	status, err := protocol(t).Test(t.Context(), target(s))
	if err != nil || len(status.Warnings) != 1 || !strings.Contains(status.Warnings[0].Fix, "windrow@127.0.0.1") {
		t.Errorf("%+v, %v", status, err)
	}
}
