package redis

import (
	"net"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testservice"
)

func testRefusals(t *testing.T, s *testservice.Server) {
	a := begin(t, protocol(t), target(s))
	r := a.raw()
	for _, test := range []struct{ command, want string }{
		{"AUTH anything", "+OK"},
		{"auth any one", "+OK"},
		{"HELLO 2 AUTH any one SETNAME me", "*14"},
		{"SELECT 0", "+OK"},
		{"SELECT 1", "this connection is for database 0"},
		{"CLIENT GETNAME", "me"},
		{"SET key 1", "+OK"},
		{"AUTH default anything", "the user of a connection cannot change"},
		{"HELLO 3 AUTH any one", "the user of a connection cannot change"},
		{"HELLO 2 AUTH any one AUTH default anything", "*14"},
		{"HELLO 2 auth\x00x any one SETNAME me", "*14"},
		{"HELLO 2 AUTH any", "*14"},
		{"SET key 1", "+OK"},
		{"RESET", "open a new connection"},
		{"MOVE key 1", "other databases"},
		{"COPY key new DB 1", "other databases"},
		{"COPY key new REPLACE", ":1"},
		{"COPY key new DB\x00x 1", "other databases"},
		{"SWAPDB 0 1", "other databases"},
		{"FLUSHALL", "Use FLUSHDB"},
		{"MIGRATE 10.0.0.1 6379 key 0 1000", "another server"},
		{"REPLICAOF 10.0.0.1 6379", "another server"},
		{"SlaveOf 10.0.0.1 6379", "another server"},
		{"FAILOVER", "another server"},
		{"PSYNC ? -1", "another server"},
		{"CLIENT KILL TYPE normal", "connections of others"},
		{"CLIENT PAUSE 100000", "connections of others"},
		{"CLIENT KILL", "connections of others"},
		{"CONFIG GET requirepass", "can show passwords"},
		{"CONFIG\x00x GET requirepass", "can show passwords"},
		{"CLIENT KILL\x00x TYPE normal", "connections of others"},
		{"SCRIPT DEBUG YES", "the debugger"},
		{"script debug\x00x sync", "the debugger"},
		{"SCRIPT DEBUG NO", "+OK"},
		{"SCRIPT LOAD return(1)", "930269f31393d0be681588b6ab08dccee7d6bb67"},
		{"MONITOR", "the commands of others"},
		{"COMMANDLOG GET 10 slow", "the commands of others"},
		{"SLOWLOG GET", "the commands of others"},
		{"CONFIG GET *", "can show passwords"},
		{"CONFIG GET maxmemory masterauth", "can show passwords"},
		{"CONFIG GET databases", "*2"},
		{"ACL LIST", "administers the server"},
		{"MODULE LOAD /tmp/x.so", "administers the server"},
		{"SHUTDOWN NOSAVE", "administers the server"},
		{"CLUSTER MEET 10.0.0.1 6379", "administers the server"},
	} {
		for _, text := range []string{test.command + "\r\n", string(appendCommand(nil, strings.Fields(test.command)...))} {
			if strings.HasPrefix(strings.ToUpper(test.command), "AUTH ANY") || strings.HasPrefix(test.command, "HELLO 2") {
				_ = r.Close()
				r = a.raw() // logins come first
			}
			r.send(text + "ECHO end\r\n")
			got := r.answer()
			if !strings.Contains(got, test.want) {
				t.Errorf("%s: got %q, want %q", test.command, got, test.want)
			}
			for r.answer() != "end" {
			}
		}
	}
}

// TestServe_wrongServers checks that servers with wrong answers cause a clear error.
func TestServe_wrongServers(t *testing.T) {
	for name, test := range map[string]struct{ answers, want string }{
		"another protocol":     {"HTTP/1.1 400 Bad Request\r\n", "does not speak the Redis protocol"},
		"endless line":         {strings.Repeat("x", 100_000), "does not speak the Redis protocol"},
		"nothing":              {"", "the system closed the connection"},
		"wrong password":       {"-WRONGPASS invalid username-password pair or user is disabled.\r\n", "the server refused the user or the password"},
		"no password":          {"-ERR AUTH <password> called without any password configured for the default user.\r\n", "the server has no password"},
		"password in an error": {"-ERR unknown command 'AUTH', with args beginning with: 'secret'\r\n", "refused the login"},
		"unknown database":     {"+OK\r\n-ERR DB index is out of range\r\n", "DB index is out of range"},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = c.Read(make([]byte, 1000))
			_, _ = c.Write([]byte(test.answers))
			_ = c.Close()
		}()
		addr := l.Addr().(*net.TCPAddr)
		a := begin(t, protocol(t), &connect.Target{Namespace: "default", Name: "cache", Host: addr.IP.String(), Port: addr.Port, Password: "secret"})
		c := a.client()
		if err := c.Get(a.ctx, "key").Err(); err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "secret") || !strings.HasPrefix(err.Error(), "LOADING ") {
			t.Errorf("%s: got %v", name, err)
		}
		_ = c.Close()
		a.wait()
		_ = l.Close()
	}
}
