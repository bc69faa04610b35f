package testservice

import (
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
)

// Postgres starts a PostgreSQL server, which only accepts TLS and SCRAM. Its user is a
// superuser.
func Postgres(t testing.TB) *Server {
	t.Helper()
	initdb := find(t, "postgresql", "initdb", "/usr/lib/postgresql/*/bin")
	s := newServer(t)
	s.Database = "postgres"
	data := filepath.Join(s.Dir, "data")
	s.run(initdb, "--pgdata", data, "--username", s.Login, "--pwfile", s.write("password", s.Password),
		"--auth", "scram-sha-256", "--encoding", "UTF8", "--no-locale", "--no-sync")

	authority := testnode.NewAuthority(t)
	cert, key := authority.Issue(s.Host)
	s.own(cert, key)
	s.CAFile = authority.File
	settings := map[string]string{
		"listen_addresses": s.Host, "port": strconv.Itoa(s.Port), "unix_socket_directories": "",
		"ssl": "on", "ssl_cert_file": cert, "ssl_key_file": key,
		"hba_file": s.write("hba", "hostssl all all 127.0.0.1/32 scram-sha-256\n"),
		"fsync":    "off", "shared_buffers": "16MB", "max_connections": "50",
	}
	s.args = []string{filepath.Join(filepath.Dir(initdb), "postgres"), "-D", data}
	for name, value := range settings {
		s.args = append(s.args, "-c", name+"="+value)
	}
	s.stop = syscall.SIGQUIT // the others wait for clients
	ready := filepath.Join(filepath.Dir(initdb), "pg_isready")
	s.ready = func() error { return s.command(ready, "-q", "-h", s.Host, "-p", strconv.Itoa(s.Port)).Run() }
	s.Start()
	return s
}
