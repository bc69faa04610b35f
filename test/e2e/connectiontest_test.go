package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testservice"
)

// TestConnectionTests verifies that the test of a connection says what to change.
func TestConnectionTests(t *testing.T) {
	t.Parallel()
	cluster := inprocess.NewCluster(t, 1, "--role", "server", "--secrets-key-file", hookKey(t))
	cluster.AddWorker("--egress-allow", "127.0.0.1")
	c, ctx := cluster.Client(), t.Context()
	test := func(t *testing.T, set wire.ConnectionSettings) *wire.ConnectionTest {
		t.Helper()
		name := strings.ReplaceAll(strings.ToLower(t.Name()), "/", "-")
		if _, err := c.Connections.Put(ctx, name, set); err != nil {
			t.Fatal(err)
		}
		result, err := c.Connections.Test(ctx, name, "")
		if err != nil {
			t.Fatal(err)
		}
		return result
	}
	addr, _ := pongServer(t)
	for _, x := range []struct {
		name string
		set  wire.ConnectionSettings
		want string
	}{
		{"open", wire.ConnectionSettings{Type: "tcp", Host: "127.0.0.1", Port: uint32(addr.Port)}, ""},
		{"closed", wire.ConnectionSettings{Type: "mysql", Host: "127.0.0.1", Port: 1}, "refused the connection"},
		{"unknown", wire.ConnectionSettings{Type: "oracle", Host: "127.0.0.1"}, "type oracle cannot be tested"},
	} {
		t.Run(x.name, func(t *testing.T) {
			if r := test(t, x.set); r.OK != (x.want == "") || !strings.Contains(r.Error, x.want) {
				t.Errorf("%+v", r)
			}
		})
	}
	t.Run("postgres", func(t *testing.T) {
		s := testservice.Postgres(t)
		authority, err := os.ReadFile(s.CAFile)
		if err != nil {
			t.Fatal(err)
		}
		right, wrong := s.Password, "wr0ng-passw0rd"
		set := wire.ConnectionSettings{Type: "postgresql", Host: s.Host, Port: uint32(s.Port), Schema: s.Database, Login: s.Login, Password: &right,
			Extra: map[string]json.RawMessage{"tls": json.RawMessage(`"verify"`), "ca": jsonString(t, authority)}}
		if r := test(t, set); !r.OK || !r.TLS || !strings.HasPrefix(r.ServerVersion, "PostgreSQL ") || len(r.Warnings) != 2 {
			t.Errorf("%+v", r)
		}
		d, err := c.Cluster.Diagnose(ctx, "")
		for _, want := range []string{"postgres in namespace default: A task can set a new password", "closed in namespace default: Its test has failed"} {
			if err != nil || !strings.Contains(fmt.Sprint(d.Findings), want) {
				t.Errorf("the doctor finds %+v, %v, not %q", d, err, want)
			}
		}
		set.Password = &wrong
		if r := test(t, set); r.OK || !strings.Contains(r.Error, "password") || strings.Contains(r.Error, wrong) {
			t.Errorf("%+v", r)
		}
	})
}

// jsonString returns a text as JSON.
func jsonString(t *testing.T, text []byte) json.RawMessage {
	t.Helper()
	raw, err := json.Marshal(string(text))
	if err != nil {
		t.Fatal(err)
	}
	return raw
}
