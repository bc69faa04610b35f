package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testservice"
)

// TestDrivers runs tasks with the usual Go drivers on a worker, against real databases.
// Building them takes minutes, so only "make drivers" runs it.
func TestDrivers(t *testing.T) {
	if os.Getenv("WINDROW_TEST_DRIVERS") == "" {
		t.Skip("run make drivers")
	}
	module := filepath.Join(t.TempDir(), "drivers.wasm")
	goIn(t, "testdata/drivers", []string{"GOOS=wasip1", "GOARCH=wasm"}, "build", "-ldflags=-s -w", "-buildmode=c-shared", "-o", module, ".")
	cluster := testnode.NewCluster(t, 1, "--role", "server", "--secrets-key-file", hookKey(t), "--module-limits", "10")
	cluster.AddWorker("--egress-allow", "127.0.0.1", "--module-limits", "10")
	c, ctx := cluster.Client(), t.Context()
	for name, s := range map[string]*testservice.Server{
		"redis": testservice.Redis(t), "mysql": testservice.MariaDB(t), "postgres": testservice.Postgres(t),
	} {
		settings := wire.ConnectionSettings{Type: name, Host: s.Host, Port: uint32(s.Port), Login: s.Login, Password: &s.Password, Schema: s.Database}
		if name == "postgres" {
			authority, err := os.ReadFile(s.CAFile)
			if err != nil {
				t.Fatal(err)
			}
			settings.Extra = map[string]json.RawMessage{"tls": json.RawMessage(`"verify"`), "ca": fmt.Appendf(nil, "%q", authority)}
		}
		if _, err := c.Connections.Put(ctx, name, settings); err != nil {
			t.Fatal(err)
		}
	}
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.Header.Get("Authorization")[:6]+strings.Repeat(r.URL.Path, 100_000))
	}))
	defer site.Close()
	token := "t0ken"
	if _, err := c.Connections.Put(ctx, "site", wire.ConnectionSettings{BaseURL: site.URL, Token: &token}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Modules.PushFile(ctx, "db", module); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct{ task, input, want string }{
		{"redis", `"calls"`, "1"}, {"redis", `"calls"`, "2"},
		{"mysql", `[20, 22]`, "42"}, {"mysql", `[1, 2]`, "3"},
		{"postgres", `[1, -5, 2, 3]`, "[6,6]"}, {"postgres", `[7]`, "[7,7]"},
		{"web", `"a"`, `"Bearer` + strings.Repeat("/a", 100_000) + `"`},
	} {
		got, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "db." + x.task, Input: json.RawMessage(x.input)})
		if err != nil {
			t.Fatal(err)
		}
		if string(got.Result) != x.want {
			t.Errorf("%s: %s %.200s %+v, want %.200s", x.task, got.State, got.Result, got.Error, x.want)
		}
	}
}
