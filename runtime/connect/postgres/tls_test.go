package postgres

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testservice"
)

func TestLogin_modesOfTLSAndSeveralDatabases(t *testing.T) {
	t.Parallel()
	s := testservice.Postgres(t)
	admin := newGateway(t, targetOf(t, s)).mustConnect("")
	defer func() { _ = admin.Close(t.Context()) }()
	certificate, key := egresstest.PEM(t, egresstest.Certificate(t, "certified"))
	rules := "hostnossl all plain 127.0.0.1/32 trust\nhost all either 127.0.0.1/32 trust\nhostssl all certified 127.0.0.1/32 cert\n" +
		"hostssl all windrow 127.0.0.1/32 scram-sha-256\n"
	for name, content := range map[string]string{"hba": rules, "clients": certificate} {
		if err := os.WriteFile(filepath.Join(s.Dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, sql := range []string{"CREATE USER plain; CREATE USER either; CREATE USER certified",
		"ALTER SYSTEM SET ssl_ca_file = '" + filepath.Join(s.Dir, "clients") + "'", "SELECT pg_reload_conf()"} {
		text(admin, sql)
	}
	// with returns the result of a query through a connection, or why the login has failed.
	with := func(to *connect.Target, options, sql string) string {
		c, err := newGateway(t, to).connect(options)
		if err != nil {
			return err.Error()
		}
		defer func() { _ = c.Close(t.Context()) }()
		return text(c, sql)
	}
	encrypted := func(login string, settings ...string) string {
		to := targetOf(t, s)
		to.Login, to.Extra = login, map[string]json.RawMessage{}
		for i := 0; i < len(settings); i += 2 {
			to.Extra[settings[i]], _ = json.Marshal(settings[i+1])
		}
		return with(to, "", "SELECT 'TLS ' || ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()")
	}
	testnode.Poll(t, "a login with a client certificate", func() error {
		if got := encrypted("certified", "tls", "require", "client_cert", certificate, "client_key", key); got != "TLS true" {
			return fmt.Errorf("got %s", got)
		}
		return nil
	})
	for _, x := range []struct{ login, mode, want string }{ // as with libpq
		{"windrow", "", "TLS true"}, {"windrow", "allow", "TLS true"}, {"windrow", "require", "TLS true"},
		{"windrow", "off", "no encryption"}, {"windrow", "verify", "cannot be verified"},
		{"either", "allow", "TLS false"}, {"either", "prefer", "TLS true"},
		{"plain", "prefer", "TLS false"}, {"plain", "require", "no pg_hba.conf entry"}, {"certified", "require", "client certificate"},
	} {
		if got := encrypted(x.login, "tls", x.mode); !strings.Contains(got, x.want) {
			t.Errorf("%+v: %s", x, got)
		}
	}

	both, other := targetOf(t, s), targetOf(t, s)
	other.Name, other.Schema, both.Others = "templates", "template1", []*connect.Target{other}
	for database, want := range map[string]string{"postgres": "postgres", "template1": "template1", "template0": "do not choose one of the connections"} {
		if got := with(both, "dbname="+database, "SELECT current_database()"); !strings.Contains(got, want) {
			t.Errorf("%s: %s", database, got)
		}
	}
}
