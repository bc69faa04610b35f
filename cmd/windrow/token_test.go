package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestTokenRotate_keepsTheFileInStep(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("wrt_old\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	read := func() string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	clitest.Canned{"POST /v1/tokens/admin/rotate": &wire.Problem{Status: 401, Code: wire.CodeUnauthorized, Title: "x"}}.Serve(t)
	invoke(t, "", "auth", "token", "rotate", "--token-file", file).Want(t, cli.ExitRefused)
	if left, _ := filepath.Glob(file + "*"); read() != "wrt_old\n" || len(left) != 1 {
		t.Errorf("after a refusal: %q, files %v", read(), left)
	}
	clitest.Canned{"POST /v1/tokens/admin/rotate": nil}.Serve(t)
	invoke(t, "", "auth", "token", "rotate", "--token-file", file).Want(t, cli.ExitOK)
	if got := read(); len(got) != len("wrt_\n")+43 || got == "wrt_old\n" {
		t.Errorf("the file has %q", got)
	}
	if o := invoke(t, "", "auth", "token", "rotate").Want(t, cli.ExitOK); !strings.HasPrefix(o.Stdout, "wrt_") {
		t.Errorf("printed %q", o.Stdout)
	}
}

// TestTokenRotate_tellsTheTokenIfTheResponseIsLost verifies that the new token
// is not lost together with the response.
func TestTokenRotate_tellsTheTokenIfTheResponseIsLost(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer s.Close()
	t.Setenv("WINDROW_SERVER", s.URL)
	o := invoke(t, "", "auth", "token", "rotate", "--retry-for", "1ms").Want(t, cli.ExitUnreachable)
	o.Says(t, "it is wrt_")
	if strings.Contains(o.Stderr, "--idempotency-key") {
		t.Errorf("names a flag that the command has not:\n%s", o.Stderr)
	}
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("wrt_old\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "auth", "token", "rotate", "--retry-for", "1ms", "--token-file", file).Want(t, cli.ExitUnreachable).Says(t, "it is in "+file+".new")
	if _, err := os.Stat(file + ".new"); err != nil {
		t.Error(err)
	}
}

func TestToken_createsListsAndRevokes(t *testing.T) {
	ci := wire.Token{ID: "0123456789abcdef", Name: "ci", Role: "developer", Rights: []string{"connections"}, Namespaces: []string{"sales"},
		CreatedAt: clitest.Before(time.Hour)}
	clitest.Canned{"POST /v1/tokens": ci, "GET /v1/tokens": clitest.List(ci), "DELETE /v1/tokens/" + ci.ID: nil,
		"DELETE /v1/tokens/none": &wire.Problem{Status: 404, Code: wire.CodeNotFound, Title: "Not found"}}.Serve(t)
	if o := invoke(t, "", "auth", "token", "create", "ci", "--role", "developer", "--namespaces", "sales", "--expires", "90d").Want(t,
		cli.ExitOK); len(o.Stdout) != len("wrt_\n")+43 {
		t.Errorf("printed %q", o.Stdout)
	}
	invoke(t, "", "auth", "token", "create", "ci").Want(t, cli.ExitUsage)
	invoke(t, "", "auth", "token", "create", "ci", "--role", "viewer", "--expires", "soon").Want(t, cli.ExitUsage)
	if o := invoke(t, "", "auth", "token", "list").Want(t, cli.ExitOK); !strings.Contains(o.Stdout, "developer+connections") {
		t.Error(o.Stdout)
	}
	invoke(t, "", "auth", "token", "revoke", "ci").Want(t, cli.ExitOK)
	invoke(t, "", "auth", "token", "revoke", "none").Want(t, cli.ExitNotFound)
}
