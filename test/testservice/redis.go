package testservice

import (
	"strconv"
	"testing"
)

// Redis starts a Redis server with two databases. Its user has all rights, and the default
// user has the same password.
func Redis(t testing.TB) *Server {
	t.Helper()
	program := find(t, "redis-server", "redis-server")
	s := newServer(t)
	s.Database = "0"
	s.args = []string{program, s.write("redis.conf", "bind "+s.Host+"\nport "+strconv.Itoa(s.Port)+"\ndir "+s.Dir+"\nsave \"\"\n"+
		"databases 2\nrequirepass "+s.Password+"\nuser "+s.Login+" on >"+s.Password+" ~* &* +@all\n")}
	s.ready = s.listens
	s.Start()
	return s
}
