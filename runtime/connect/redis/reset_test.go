package redis

import (
	"bufio"
	"net"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testservice"
)

// raw is a driver that sends what it likes.
type raw struct {
	net.Conn
	in *bufio.Reader
	t  testing.TB
}

func (a *attempt) raw() *raw {
	c := a.dial()
	return &raw{c, bufio.NewReader(c), a.t}
}

func (r *raw) send(text string) {
	r.t.Helper()
	if _, err := r.Write([]byte(text)); err != nil {
		r.t.Fatal(err)
	}
}

// ask sends a command and returns the first line of its answer, and the text after it if
// there is one.
func (r *raw) ask(args ...string) string {
	r.t.Helper()
	r.send(string(appendCommand(nil, args...)))
	return r.answer()
}

func (r *raw) answer() string {
	r.t.Helper()
	line, err := r.in.ReadString('\n')
	if err != nil {
		r.t.Fatal(err)
	}
	if line[0] == '$' && line != "$-1\r\n" {
		line, err = r.in.ReadString('\n')
		if err != nil {
			r.t.Fatal(err)
		}
	}
	return strings.TrimSpace(line)
}

// leftovers has commands that change a session. The next task must not notice them.
var leftovers = []struct {
	name  string
	left  string
	until string // the last line that the task reads, or "" if it leaves without waiting
}{
	{"nothing", "PING\r\n", "+PONG"},
	{"name", "CLIENT SETNAME a\r\n", "+OK"},
	{"transaction", "MULTI\r\nSET key stolen\r\n", "+QUEUED"},
	{"watched key", "WATCH key\r\nSTRLEN key\r\n", ":5"},
	{"newer protocol", "HELLO 3\r\nECHO end\r\n", "end"},
	{"channel", "SUBSCRIBE news\r\n", ":1"},
	{"pattern", "PSUBSCRIBE *\r\n", ":1"},
	{"tracking", "HELLO 3\r\nCLIENT TRACKING ON\r\nGET key\r\n", "fresh"},
	{"no answers", "CLIENT REPLY OFF\r\nSET key fresh\r\n", ""},
	{"one answer less", "CLIENT REPLY SKIP\r\n", ""},
	{"blocked", "BLPOP list 0\r\n", ""},
	{"half a line", "SET key sto", ""},
	{"half a command", "*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$6\r\nsto", ""},
	{"half a command that has a rule", "*2\r\n$6\r\nSELECT\r\n", ""},
	{"unread answers", strings.Repeat("PING\r\n", 5000), ""},
	{"wrong command", "*2\r\n$3\r\nGET\r\n:5\r\n", ""},
}

func testLeftovers(t *testing.T, s *testservice.Server) {
	p := protocol(t)
	for _, test := range leftovers {
		first := begin(t, p, target(s))
		r := first.raw()
		id := r.ask("CLIENT", "ID")
		r.ask("SET", "key", "fresh")
		r.send(test.left)
		for test.until != "" && r.answer() != test.until {
		}
		_ = r.Close()
		first.wait()

		second := begin(t, p, target(s))
		r = second.raw()
		if got := r.ask("CLIENT", "ID"); got != id && test.until != "" {
			t.Errorf("%s: the connection was not kept", test.name)
		}
		for _, check := range []struct {
			args []string
			want string
		}{
			{[]string{"CLIENT", "GETNAME"}, "$-1"},
			{[]string{"GET", "key"}, "fresh"},
			{[]string{"ACL", "WHOAMI"}, s.Login},
			{[]string{"PUBLISH", "news", "x"}, ":0"},
			{[]string{"MULTI"}, "+OK"},
			{[]string{"SET", "key", "fresh"}, "+QUEUED"},
			{[]string{"EXEC"}, "*1"},
		} {
			if got := r.ask(check.args...); got != check.want {
				t.Errorf("%s: %v: got %q, want %q", test.name, check.args, got, check.want)
			}
		}
		r.answer() // of SET
		_ = r.Close()
		second.wait()
	}
}

// once sends commands in an attempt of their own, and returns the answer to the last one.
func once(t *testing.T, p *Protocol, to *connect.Target, commands ...string) (answer string) {
	t.Helper()
	a := begin(t, p, to)
	defer a.wait()
	r := a.raw()
	defer r.Close()
	for _, command := range commands {
		answer = r.ask(strings.Fields(command)...)
	}
	return answer
}

// administer runs a command directly on a server.
func administer(t *testing.T, s *testservice.Server, command string) {
	t.Helper()
	c, err := net.Dial("tcp", s.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	r := &raw{c, bufio.NewReader(c), t}
	if got := r.ask("AUTH", s.Password) + r.ask(strings.Fields(command)...); got != "+OK+OK" {
		t.Fatalf("%s: %s", command, got)
	}
}

// testUnlikeNew verifies that no session is kept that differs from a new one after its reset.
func testUnlikeNew(t *testing.T, s *testservice.Server) {
	p, to := protocol(t), target(s)
	if once(t, p, to, "CLIENT NO-EVICT ON", "CLIENT ID") == once(t, p, to, "CLIENT ID") {
		t.Error("a connection with NO-EVICT was kept")
	}
	administer(t, s, "REPLICAOF 127.0.0.1 1")
	first := once(t, p, to, "CLIENT ID")
	administer(t, s, "REPLICAOF NO ONE")
	if once(t, p, to, "CLIENT ID") == first {
		t.Error("a connection to a replica was kept")
	}
}

// testScripts verifies that the test of a connection warns of scripts, and that its advice works.
func testScripts(t *testing.T, s *testservice.Server) {
	p, to := protocol(t), target(s)
	to.Login = "few"
	warnings := func(rules string) []connect.Warning {
		administer(t, s, "ACL SETUSER few "+rules)
		status, err := p.Test(t.Context(), to)
		if err != nil {
			t.Fatal(err)
		}
		return status.Warnings
	}
	all := "on >" + s.Password + " ~* &* +@all"
	if got := warnings(all + " -@scripting"); len(got) > 0 {
		t.Errorf("without scripts: %+v", got)
	}
	if got := warnings(all + " -eval"); len(got) != 1 {
		t.Errorf("without EVAL: %+v", got)
	}
	got := warnings(all)
	if len(got) != 1 || !strings.Contains(got[0].Text, "MIGRATE, FLUSHALL, SWAPDB, MOVE, COPY, SELECT, SLOWLOG, CLUSTER") {
		t.Fatalf("with all rights: %+v", got)
	}
	advice, _, _ := strings.Cut(strings.TrimPrefix(got[0].Fix, "Run ACL SETUSER few "), ".")
	if got := warnings(advice); len(got) > 0 {
		t.Errorf("after %s: %+v", advice, got)
	}
	const script = "EVAL return(redis.call(unpack(ARGV))) 0 "
	for _, command := range []string{"MIGRATE 127.0.0.1 1 key 0 100", "FLUSHALL", "SLOWLOG GET", "SELECT 1"} {
		if got := once(t, p, to, script+command); !strings.HasPrefix(got, "-") {
			t.Errorf("%s in a script: %s", command, got)
		}
	}
	if got := once(t, p, to, script+"ECHO fine"); got != "fine" {
		t.Errorf("an ordinary script: %s", got)
	}
}
