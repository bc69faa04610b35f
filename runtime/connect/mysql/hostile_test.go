package mysql

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testservice"
)

// raw is a driver that sends what it likes.
type raw struct {
	net.Conn
	t      testing.TB
	status uint16 // after the login
}

// raw returns a stream after the login, with these capabilities.
func (a *attempt) raw(capabilities uint32) *raw {
	a.t.Helper()
	r := &raw{Conn: a.dial(), t: a.t}
	if _, _, err := readPacket(r); err != nil {
		a.t.Fatal(err)
	}
	login := append(loginStart(loginCapabilities|capabilities, 45), "anyone\x00\x00"...)
	if err := writePacket(r, 1, login...); err != nil {
		a.t.Fatal(err)
	}
	got := r.answer()
	if got[0] != answerOK {
		a.t.Fatalf("%q", got)
	}
	r.status = binary.LittleEndian.Uint16(got[3:])
	return r
}

// answer returns the next packet.
func (r *raw) answer() []byte {
	r.t.Helper()
	packet, _, err := readPacket(r)
	if err != nil {
		r.t.Fatal(err)
	}
	return packet
}

// send sends bytes without waiting for an answer.
func (r *raw) send(b []byte) {
	r.t.Helper()
	if _, err := r.Write(b); err != nil {
		r.t.Fatal(err)
	}
}

func command(code byte, text string) []byte {
	return appendPacket(nil, 0, append([]byte{code}, text...)...)
}

func testRefusals(t *testing.T, s *testservice.Server) {
	a := begin(t, protocol(t), target(s))
	r := a.raw(0)
	for name, test := range map[string]struct {
		command []byte
		want    string // "" for success
	}{
		"another user":     {command(comChangeUser, "root\x00\x00\x00"), "cannot change the user of connection warehouse"},
		"another database": {command(comInitDB, "mysql"), "connection warehouse is for database shop"},
		"long name":        {command(comInitDB, strings.Repeat("x", 5000)), "is for database shop"},
		"replication":      {command(comBinlogDump, "\x04\x00\x00\x00\x00\x00\x01\x00\x00\x00"), "cannot use MySQL command 18"},
		"shutdown":         {command(comShutdown, ""), "cannot use MySQL command 8"},
		"same database":    {command(comInitDB, "shop"), ""},
		"connection name":  {command(comInitDB, "Warehouse"), ""},
		"ping":             {command(comPing, ""), ""},
	} {
		r.send(test.command)
		got := r.answer()
		if test.want == "" && got[0] != answerOK || test.want != "" && (got[0] != answerError || !strings.Contains(string(got), test.want)) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

// rest has bytes that a task leaves behind when it ends.
var rest = map[string]struct {
	capabilities uint32
	left         []byte
}{
	"half a header":            {0, []byte{1, 0}},
	"half a command":           {0, command(comQuery, "SET @a = 5; SELECT")[:12]},
	"a huge command":           {0, append([]byte{0xff, 0xff, 0xff, 0, comQuery}, make([]byte, 100_000)...)},
	"an empty command":         {0, []byte{0, 0, 0, 0}},
	"a part without a start":   {0, []byte{1, 0, 0, 7, comQuery}},
	"a slow query":             {0, command(comQuery, "SELECT SLEEP(1000)")},
	"commands after it":        {0, append(command(comQuery, "SELECT SLEEP(1000)"), command(comQuery, "SET @a = 5")...)},
	"unread answers":           {0, bytes.Repeat(command(comQuery, "SELECT REPEAT('x', 1000000)"), 20)},
	"several statements":       {0, append(command(comSetOption, "\x00\x00"), command(comQuery, "SELECT 1; SET @a = 5")...)},
	"a file that never comes":  {clientLocalFiles, command(comQuery, "LOAD DATA LOCAL INFILE 'x' INTO TABLE files")},
	"a file after the request": {clientLocalFiles, command(comQuery, "LOAD DATA LOCAL INFILE 'x' INTO TABLE files")},
	"a user without a login":   {clientLocalFiles, []byte{6, 0, 0, 1, comChangeUser, 'r', 'o', 'o', 't', 0}},
}

func testRest(t *testing.T, s *testservice.Server) {
	p := protocol(t)
	to := target(s)
	a := begin(t, p, to)
	if _, err := a.db().ExecContext(t.Context(), "CREATE TABLE IF NOT EXISTS files (line TEXT)"); err != nil {
		t.Fatal(err)
	}
	a.wait()
	for name, test := range rest {
		a := begin(t, p, to)
		r := a.raw(test.capabilities)
		r.send(test.left)
		if strings.HasSuffix(name, "after the request") {
			r.answer()
		}
		_ = r.Close()
		a.wait()

		b := begin(t, p, to)
		db := b.db()
		if got := ask(t, db, "SELECT IFNULL(@a, 'fresh')"); got != "fresh" {
			t.Errorf("%s: got %s", name, got)
		}
		if got := ask(t, db, "SELECT 1; SELECT 2"); !strings.Contains(got, "1064") {
			t.Errorf("%s: the next task can send several statements: %s", name, got)
		}
		if got := value(t, db, "SELECT COUNT(*) FROM files"); got != "0" {
			t.Errorf("%s: the file has %s lines", name, got)
		}
		running := "SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'SELECT SLEEP%'"
		testnode.Poll(t, "the end of the query", func() error {
			if got := value(t, db, running); got != "0" {
				return fmt.Errorf("%s: %s queries are running", name, got)
			}
			return nil
		})
		_ = db.Close()
		b.wait()
	}
}

// TestServe_wrongServers checks that servers with wrong answers cause a clear error.
func TestServe_wrongServers(t *testing.T) {
	usual := &greeting{version: "8.4.1", capabilities: 0xffffffff &^ clientSSL, method: methodNative, salt: make([]byte, 20)}
	hello := appendPacket(nil, 0, usual.payload(false)...)
	use := func(method string) []byte {
		return appendPacket(nil, 2, append([]byte{answerEOF}, method+"\x00aaaaaaaaaaaaaaaaaaaa\x00"...)...)
	}
	for name, test := range map[string]struct {
		greeting, answer []byte
		want             string
	}{
		"another protocol":     {[]byte("SSH-2.0-OpenSSH_9.2\r\n"), nil, "does not speak MySQL"},
		"half a greeting":      {hello[:20], nil, "the system closed the connection"},
		"short greeting":       {appendPacket(nil, 0, 10, '8', 0, 1), nil, "does not speak MySQL"},
		"too many connections": {appendPacket(nil, 0, (&serverError{1040, "08004", "Too many connections"}).payload(false)...), nil, "Too many connections"},
		"unknown login":        {hello, use("authentication_kerberos_client"), `the login method "authentication_kerberos_client"`},
		"old login":            {hello, appendPacket(nil, 2, answerEOF), `the login method "mysql_old_password"`},
		"clear text":           {hello, use(methodClear), "set the extra setting tls to verify"},
		"wrong key":            {hello, append(use(methodCachingSHA2), appendPacket(nil, 4, answerMoreAuth, 'k', 'e', 'y')...), "does not speak MySQL"},
		"endless login":        {hello, append(use(methodCachingSHA2), bytes.Repeat(appendPacket(nil, 4, answerMoreAuth, fastLogin), 50)...), "does not speak MySQL"},
		"huge answer":          {hello, []byte{0xff, 0xff, 0xff, 2}, "does not speak MySQL"},
		"password in an error": {hello, appendPacket(nil, 2, (&serverError{1045, "28000", "denied: secret"}).payload(true)...), "refused the login"},
	} {
		a := begin(t, protocol(t), fake(t, test.greeting, test.answer))
		got := ask(t, a.db(), "SELECT 1")
		if !strings.Contains(got, test.want) || strings.Contains(got, "secret") {
			t.Errorf("%s: got %s", name, got)
		}
		a.wait()
	}
}

// testLostServer checks that a server which is lost between two tasks only causes an error.
func testLostServer(t *testing.T, s *testservice.Server) {
	to := target(s)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	to.Port = l.Addr().(*net.TCPAddr).Port
	go func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		_ = l.Close() // the next connection is refused
		server, err := net.Dial("tcp", s.Addr())
		if err != nil {
			return
		}
		go func() { _, _ = io.Copy(server, c) }()
		_, _ = io.Copy(c, server)
	}()
	p := protocol(t)
	for _, want := range []string{"1", "Error 2003 (HY000): connection warehouse: the system refused the connection"} {
		a := begin(t, p, to)
		// Other options need another connection.
		db := a.db(func(c *driver.Config) { c.ClientFoundRows = want != "1" })
		if got := ask(t, db, "SELECT 1"); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
		_ = db.Close()
		a.wait()
	}
}

// fake starts a server that sends a greeting, and then an answer to the login.
func fake(t *testing.T, greeting, answer []byte) *connect.Target {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = c.Write(greeting)
			if answer != nil {
				_, _, _ = readPacket(c)
				_, _ = c.Write(answer)
				_, _, _ = readPacket(c)
			}
			_ = c.(*net.TCPConn).CloseWrite()
		}
	}()
	addr := l.Addr().(*net.TCPAddr)
	return &connect.Target{Namespace: "default", Name: "warehouse", Host: addr.IP.String(), Port: addr.Port, Login: "etl", Password: "secret"}
}
