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

	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestLogin_storesTheTokenForItsServer signs in with a code, and uses the token in the next command.
func TestLogin_storesTheTokenForItsServer(t *testing.T) {
	home := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("HOME", home)
	ann := wire.Token{ID: "0123456789abcdef", Name: "ann@example.com", Person: true, Role: "developer", Namespaces: []string{"sales"},
		MoreRoles: []wire.GivenRole{{Role: "viewer", Namespaces: []string{"*"}}}, ExpiresAt: wire.Time{Time: noon.Add(time.Hour)}}
	replies := canned{"GET /v1/signin/provider": wire.SignInOptions{Provider: "https://login.example.com"},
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
	o := invoke(t, "", "login", "--device").want(t, exitOK)
	if !strings.Contains(o.stdout, "signed in as ann@example.com with the role developer in sales; viewer") {
		t.Error(o.stdout)
	}
	o.says(t, "enter the code WDJB-MJHT", "https://login.example.com/device")
	file := filepath.Join(home, "windrow", "logins.json")
	info, err := os.Stat(file)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Fatal(info, err)
	}
	if o := invoke(t, "", "whoami").want(t, exitOK); !strings.Contains(o.stdout, "ann@example.com") || !strings.HasPrefix(sent, "Bearer wrt_") {
		t.Errorf("%s, sent %q", o.stdout, sent)
	}
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("another server gets the token")
		}
		replies.ServeHTTP(w, r)
	}))
	t.Cleanup(other.Close)
	invoke(t, "", "whoami", "--server", other.URL).want(t, exitOK)
	invoke(t, "", "logout").want(t, exitOK)
	if invoke(t, "", "whoami").want(t, exitOK); sent != "" {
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
	replies := canned{"GET /v1/signin/provider": wire.SignInOptions{Provider: "https://login.example.com"},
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
	a := newApp(strings.NewReader(""), &out, errs)
	ended := make(chan int, 1)
	go func() { ended <- execute(t.Context(), a, []string{"login"}) }()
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
	if code := <-ended; code != exitOK || !strings.Contains(out.String(), "signed in as ann@example.com") {
		t.Error(code, out.String())
	}
	if code := <-sent; code.Code != "x" || code.UserCode != shown[1] || len(page.Query()) != 3 { // other users can see the address, but not the code
		t.Errorf("sent %+v, shown %q", code, shown)
	}
}

// TestLogins_areOptional runs commands without a configuration folder, and with a damaged file.
func TestLogins_areOptional(t *testing.T) {
	canned{"GET /v1/whoami": wire.Identity{Roles: []wire.GivenRole{}}}.serve(t)
	for _, name := range []string{"HOME", "XDG_CONFIG_HOME", "AppData"} {
		t.Setenv(name, "")
	}
	if o := invoke(t, "", "whoami").want(t, exitOK); o.stderr != "" {
		t.Errorf("without $HOME: %s", o.stderr)
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("AppData", home)
	name, err := loginsFile()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte("{"), 0o600)); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "whoami").want(t, exitOK).says(t, "running without a login", "logins.json is damaged: delete it and run windrow auth login")
	if o := invoke(t, "", "login"); o.code == exitOK || !strings.Contains(o.stderr, "is damaged") {
		t.Errorf("a login that cannot be stored starts: %+v", o)
	}
}
