package main

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestLogin_storesTheTokenForItsServer signs in with a code, and uses the token in the next command.
func TestLogin_storesTheTokenForItsServer(t *testing.T) {
	home := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("HOME", home)
	ann := wire.Token{ID: "0123456789abcdef", Name: "ann@example.com", Person: true, Role: "developer", Namespaces: []string{"sales"},
		MoreRoles: []wire.GivenRole{{Role: "viewer", Namespaces: []string{"*"}}}, ExpiresAt: wire.Time{Time: clitest.Noon.Add(time.Hour)}}
	replies := clitest.Canned{"GET /v1/signin/provider": wire.SignInOptions{Provider: "https://login.example.com"},
		"POST /v1/signin/device": wire.DeviceSignIn{URL: "https://login.example.com/device", UserCode: "WDJB-MJHT", DeviceCode: "x",
			Interval: wire.Duration(time.Millisecond)},
		"POST /v1/signin": wire.SignIn{Token: &ann}, "POST /v1/signout": nil,
		"GET /v1/whoami": wire.Identity{Name: ann.Name, Person: true, Roles: []wire.GivenRole{{Role: "viewer", Namespaces: []string{"*"}}}}}
	var mu sync.Mutex
	var sent string
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		sent = r.Header.Get("Authorization")
		mu.Unlock()
		replies.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	t.Setenv("WINDROW_SERVER", s.URL)
	o := invoke(t, "", "auth", "login", "--device").Want(t, cli.ExitOK)
	if !strings.Contains(o.Stdout, "signed in as ann@example.com with the role developer in sales; viewer") {
		t.Error(o.Stdout)
	}
	o.Says(t, "enter the code WDJB-MJHT", "https://login.example.com/device")
	file := filepath.Join(home, "windrow", "logins.json")
	info, err := os.Stat(file)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatal(info, err)
	}
	if o := invoke(t, "", "auth", "whoami").Want(t, cli.ExitOK); !strings.Contains(o.Stdout, "ann@example.com") || !strings.HasPrefix(sent, "Bearer wrt_") {
		t.Errorf("%s, sent %q", o.Stdout, sent)
	}
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("another server gets the token")
		}
		replies.ServeHTTP(w, r)
	}))
	t.Cleanup(other.Close)
	invoke(t, "", "auth", "whoami", "--server", other.URL).Want(t, cli.ExitOK)
	invoke(t, "", "auth", "logout").Want(t, cli.ExitOK)
	invoke(t, "", "auth", "whoami").Want(t, cli.ExitOK)
	if sent != "" {
		t.Errorf("after the logout, it still sends %q", sent)
	}
}

// browserOutput passes the address of the page, and the code to enter there, to a browser.
type browserOutput struct{ pages chan [2]string }

var pageInOutput = regexp.MustCompile(`(?s)(http://\S+/signin\?\S+).* enter the code ([0-9]{6}) `)

func (b *browserOutput) Write(text []byte) (int, error) {
	if m := pageInOutput.FindSubmatch(text); m != nil {
		b.pages <- [2]string{string(m[1]), string(m[2])}
	}
	return len(text), nil
}

// TestLogin_waitsForTheBrowser brings a code as a browser does.
func TestLogin_waitsForTheBrowser(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("PATH", "") // opens no real browser
	replies := clitest.Canned{"GET /v1/signin/provider": wire.SignInOptions{Provider: "https://login.example.com"},
		"POST /v1/signin": wire.SignIn{Token: &wire.Token{Name: "ann@example.com", Role: "viewer", Namespaces: []string{"*"}}}}
	sent := make(chan wire.SignInCode, 1)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var code wire.SignInCode
		if r.Method == http.MethodPost && json.NewDecoder(r.Body).Decode(&code) == nil {
			sent <- code
		}
		replies.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	t.Setenv("WINDROW_SERVER", s.URL)
	var out strings.Builder
	errs := &browserOutput{make(chan [2]string, 1)}
	a := cli.NewApp(strings.NewReader(""), &out, errs)
	ended := make(chan int, 1)
	go func() { ended <- execute(t.Context(), a, []string{"auth", "login"}) }()
	shown := <-errs.pages
	page, err := url.Parse(shown[0])
	if err != nil {
		t.Fatal(err)
	}
	back := "http://127.0.0.1:" + page.Query().Get("port") + "/?code=x&state="
	for state, status := range map[string]int{"wrong": 404} {
		resp, err := http.Get(back + state)
		if err != nil || resp.StatusCode != status {
			t.Fatal(resp, err)
		}
	}
	if resp, err := http.Get(back + page.Query().Get("state")); err != nil || resp.StatusCode != 200 {
		t.Fatal(resp, err)
	}
	if code := <-ended; code != cli.ExitOK || !strings.Contains(out.String(), "signed in as ann@example.com") {
		t.Error(code, out.String())
	}
	if code := <-sent; code.Code != "x" || code.UserCode != shown[1] || len(page.Query()) != 3 { // other users can see the address, but not the code
		t.Errorf("sent %+v, shown %q", code, shown)
	}
}

// TestLogins_areOptional runs commands without a configuration folder, and with a damaged file.
func TestLogins_areOptional(t *testing.T) {
	clitest.Canned{"GET /v1/whoami": wire.Identity{Roles: []wire.GivenRole{}}}.Serve(t)
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
		t.Setenv(name, "")
	}
	if o := invoke(t, "", "auth", "whoami").Want(t, cli.ExitOK); o.Stderr != "" {
		t.Errorf("without $HOME: %s", o.Stderr)
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("AppData", home)
	name, err := cli.LoginsFile()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte("{"), 0o600)); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "auth", "whoami").Want(t, cli.ExitOK).Says(t, "running without a login", "logins.json is damaged: delete it and run windrow auth login")
	if o := invoke(t, "", "auth", "login"); o.Code == cli.ExitOK || !strings.Contains(o.Stderr, "is damaged") {
		t.Errorf("a login that cannot be stored starts: %+v", o)
	}
}
