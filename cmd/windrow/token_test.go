package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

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
	canned{"POST /v1/tokens/admin/rotate": &wire.Problem{Status: 401, Code: wire.CodeUnauthorized, Title: "x"}}.serve(t)
	invoke(t, "", "token", "rotate", "--token-file", file).want(t, exitRefused)
	if left, _ := filepath.Glob(file + "*"); read() != "wrt_old\n" || len(left) != 1 {
		t.Errorf("after a refusal: %q, files %v", read(), left)
	}
	canned{"POST /v1/tokens/admin/rotate": nil}.serve(t)
	invoke(t, "", "token", "rotate", "--token-file", file).want(t, exitOK)
	if got := read(); len(got) != len("wrt_\n")+43 || got == "wrt_old\n" {
		t.Errorf("the file has %q", got)
	}
	if o := invoke(t, "", "token", "rotate").want(t, exitOK); !strings.HasPrefix(o.stdout, "wrt_") {
		t.Errorf("printed %q", o.stdout)
	}
}

// TestTokenRotate_tellsTheTokenIfTheResponseIsLost verifies that the new token
// is not lost together with the response.
func TestTokenRotate_tellsTheTokenIfTheResponseIsLost(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer s.Close()
	t.Setenv("WINDROW_SERVER", s.URL)
	o := invoke(t, "", "token", "rotate", "--retry-for", "1ms").want(t, exitUnreachable)
	if o.says(t, "it is wrt_"); strings.Contains(o.stderr, "--idempotency-key") {
		t.Errorf("names a flag that the command has not:\n%s", o.stderr)
	}
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("wrt_old\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "token", "rotate", "--retry-for", "1ms", "--token-file", file).want(t, exitUnreachable).says(t, "it is in "+file+".new")
	if _, err := os.Stat(file + ".new"); err != nil {
		t.Error(err)
	}
}

func TestToken_createsListsAndRevokes(t *testing.T) {
	ci := wire.Token{ID: "0123456789abcdef", Name: "ci", Role: "developer", Rights: []string{"connections"}, Namespaces: []string{"sales"},
		CreatedAt: before(time.Hour)}
	canned{"POST /v1/tokens": ci, "GET /v1/tokens": list(ci), "DELETE /v1/tokens/" + ci.ID: nil,
		"DELETE /v1/tokens/none": &wire.Problem{Status: 404, Code: wire.CodeNotFound, Title: "Not found"}}.serve(t)
	if o := invoke(t, "", "token", "create", "ci", "--role", "developer", "--namespaces", "sales", "--expires", "90d").want(t,
		exitOK); len(o.stdout) != len("wrt_\n")+43 {
		t.Errorf("printed %q", o.stdout)
	}
	invoke(t, "", "token", "create", "ci").want(t, exitUsage)
	invoke(t, "", "token", "create", "ci", "--role", "viewer", "--expires", "soon").want(t, exitUsage)
	if o := invoke(t, "", "token", "list").want(t, exitOK); !strings.Contains(o.stdout, "developer+connections") {
		t.Error(o.stdout)
	}
	invoke(t, "", "token", "revoke", "ci").want(t, exitOK)
	invoke(t, "", "token", "revoke", "none").want(t, exitNotFound)
}
