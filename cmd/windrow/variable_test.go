package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestSettings runs the commands with a server that stores the settings.
func TestSettings(t *testing.T) {
	_, namespace := use(t, &sandboxed)
	other := namespace + "-other"
	ok := func(stdin, want string, args ...string) {
		t.Helper()
		if o := invoke(t, stdin, args...); o.Code != cli.ExitOK || !strings.Contains(o.Stdout, want) {
			t.Errorf("%v: exit %d, %q, %q; want %q", args, o.Code, o.Stdout, o.Stderr, want)
		}
	}
	file := filepath.Join(t.TempDir(), "variables.json")
	if err := os.WriteFile(file, []byte(`{"a":"x","b":{"value":{"n":1},"description":"why"},"c":{"value":1,"other":2}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	ok("", "3 variables", "variable", "import", file)
	ok("", "{\"n\":1}\n", "variable", "show", "b")
	ok("", `{"value":1,"other":2}`, "variable", "show", "c")
	ok("", "", "variable", "set", "a", "0042", "--text")
	ok("two\nlines", "", "variable", "set", "d", "-")
	ok("", "two\nlines\n", "variable", "show", "d")
	ok("", "0042\n", "variable", "show", "a")
	ok("", "0 variables", "variable", "import", file, "--existing", "skip")
	ok(invoke(t, "", "variable", "list", "-o", "json").Stdout, "4 variables", "variable", "import", "-", "--namespace", other)
	ok("", `"description":"why"`, "variable", "show", "b", "-o", "json", "--namespace", other)
	if o := invoke(t, "", "variable", "import", file, "--existing", "fail"); o.Code != cli.ExitUsage {
		t.Errorf("%+v", o)
	}
	ok("", "", "variable", "delete", "a")
	if o := invoke(t, "", "variable", "show", "a"); o.Code != cli.ExitNotFound {
		t.Errorf("%+v", o)
	}
	ok("hunter2\n", "", "secret", "set", "github")
	ok("", "github", "secret", "list")
	ok("t0ken\n", "https://api.github.com", "connection", "set", "github", "https://api.github.com", "--token-file", "-", "--header", "X-A=b", "--extra",
		`{"a":1}`)
	ok("", `"token":"***"`, "connection", "show", "github", "-o", "json")
	ok("{}", "", "connection", "set", "github", "https://api.github.com", "--unset", "token,headers,extra.a", "--query", "project=k3y", "--google-key-file", "-")
	ok("", `"extra":{"keyfile_dict":"***","query":"***"}`, "connection", "show", "github", "-o", "json")
	ok("", "", "connection", "delete", "github")

	ok("postgresql://etl:p4ss@db.example.com/shop\n", "connection warehouse: db.example.com", "connection", "set", "warehouse", "-")
	ok("", "", "connection", "set", "closed", "postgresql://etl@localhost:4/shop")
	invoke(t, "", "connection", "test", "closed").Want(t, cli.ExitFailed).Says(t, "refused the connection") // a single node on loopback reaches its machine
	if o := invoke(t, "", "connection", "set", "cache", "redis://:p4ss@cache"); o.Code != cli.ExitOK || !strings.Contains(o.Stderr, "history") {
		t.Errorf("%+v", o)
	}
	if o := invoke(t, "", "connection", "set", "cache", "redis://cache", "--ask-password"); o.Code != cli.ExitUsage || !strings.Contains(o.Stderr, "--password-file") {
		t.Errorf("%+v", o)
	}
	ok("AIRFLOW_CONN_WAREHOUSE=mysql://db\n", "exists", "connection", "import", "-", "--existing", "skip")
	if o := invoke(t, `{"cloud":{"conn_type":"google_cloud_platform"},"shop":"mysql://db"}`, "connection", "import", "-"); o.Code != cli.ExitFailed ||
		!strings.Contains(o.Stdout, "tasks cannot use the type") ||
		!strings.Contains(o.Stderr, "1 of 2") {
		t.Errorf("%+v", o)
	}
	ok("", "mysql", "connection", "show", "shop")
}

func TestConnectionTest_showsTLSAndWarnings(t *testing.T) {
	warnings := []wire.Finding{{Severity: wire.SeverityWarning, Text: "The login is a superuser.", Fix: "Use another."}}
	clitest.Canned{"POST /v1/connections/warehouse/test": wire.ConnectionTest{OK: true, ServerVersion: "PostgreSQL 17", TLS: true, Warnings: warnings}}.Serve(t)
	o := invoke(t, "", "connection", "test", "warehouse").Want(t, cli.ExitOK)
	if !strings.Contains(o.Stdout, "with TLS") || !strings.HasSuffix(o.Stdout, "warning: The login is a superuser.\n  Use another.\n") {
		t.Errorf("printed %q", o.Stdout)
	}
}
