package testservice

import (
	"net"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
)

// MariaDB starts a MariaDB server, which also accepts TLS. Its user has all rights.
func MariaDB(t testing.TB) *Server {
	t.Helper()
	program := find(t, "mariadb-server-core", "mariadbd", "/usr/sbin")
	install := find(t, "mariadb-server-core", "mariadb-install-db")
	find(t, "mariadb-client-core", "my_print_defaults") // for mariadb-install-db
	s := newServer(t)
	s.Database = "shop"
	data := filepath.Join(s.Dir, "data")
	s.run(install, "--no-defaults", "--datadir="+data, "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve")

	authority := testnode.NewAuthority(t)
	cert, key := authority.Issue(s.Host)
	s.own(cert, key)
	s.CAFile = authority.File
	user := "'" + s.Login + "'@'127.0.0.1'"
	s.args = []string{
		program, "--no-defaults", "--datadir=" + data, "--bind-address=" + s.Host, "--port=" + strconv.Itoa(s.Port),
		"--socket=" + filepath.Join(s.Dir, "s"), "--ssl-cert=" + cert, "--ssl-key=" + key, "--skip-name-resolve", "--character-set-server=utf8mb4",
		"--innodb-flush-log-at-trx-commit=0", "--innodb-buffer-pool-size=16M", "--max-connections=50",
		"--init-file=" + s.write("init.sql", "CREATE DATABASE IF NOT EXISTS "+s.Database+";\n"+
			"CREATE USER IF NOT EXISTS "+user+" IDENTIFIED BY '"+s.Password+"';\n"+
			"GRANT ALL ON *.* TO "+user+" WITH GRANT OPTION;\n"),
	}
	s.ready = s.listens
	s.Start()
	return s
}

// listens returns an error until the server accepts connections.
func (s *Server) listens() error {
	c, err := net.Dial("tcp", s.Addr())
	if err == nil {
		_ = c.Close()
	}
	return err
}
