package httpproxy

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/oauth2/jws" //nolint:staticcheck // the code under test signs with it

	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	"github.com/windrow-dev/windrow/runtime/connect"
)

func setExtra(to *connect.Target, settings map[string]any) {
	to.Extra = map[string]json.RawMessage{}
	for name, value := range settings {
		to.Extra[name], _ = json.Marshal(value)
	}
}

// oauthAPI issues tokens at /token, and accepts the newest one elsewhere. /echo returns it in an error.
type oauthAPI struct {
	issued   atomic.Int64
	lifetime atomic.Int64 // seconds
	accepts  func(*http.Request) bool
}

func (a *oauthAPI) serve(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	switch newest := fmt.Sprint("Bearer short-lived-", a.issued.Load()); {
	case r.URL.Path == "/token" && a.accepts(r):
		fmt.Fprintf(w, `{"access_token": "short-lived-%d", "token_type": "bearer", "expires_in": %d}`, a.issued.Add(1), a.lifetime.Load())
	case r.URL.Path == "/token":
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprintf(w, `{"error": "invalid_client", "error_description": %q}`, r.PostForm.Encode())
	case r.Header.Get("Authorization") != newest:
		w.WriteHeader(http.StatusUnauthorized)
	case r.URL.Path == "/echo":
		http.Error(w, newest, http.StatusBadRequest)
	}
}

func isApp(r *http.Request) bool {
	login, password, _ := r.BasicAuth()
	return r.FormValue("grant_type") == "client_credentials" && login == "app" && password == "s3cret-of-app"
}

func TestLogin_fetchesAndRenewsTokens(t *testing.T) {
	api := &oauthAPI{accepts: func(r *http.Request) bool {
		return isApp(r) && r.FormValue("scope") == "a b" && r.FormValue("audience") == "crm"
	}}
	s, to := system(t, "", api.serve)
	to.Token, to.Login, to.Password = "", "app", "s3cret-of-app"
	setExtra(to, map[string]any{"token_url": s.URL + "/token", "scopes": "a,b", "token_params": map[string]string{"audience": "crm"}})
	c := client(t, to)
	for i, x := range []struct{ lifetime, issued int64 }{{1, 1}, {3600, 2}, {3600, 2}} { // the library renews a token ten seconds early
		api.lifetime.Store(x.lifetime)
		if resp, _ := get(t, c, "http://crm/private"); resp.StatusCode != http.StatusOK || api.issued.Load() != x.issued {
			t.Errorf("request %d: %s with %d tokens", i, resp.Status, api.issued.Load())
		}
	}
	if _, body := get(t, c, "http://crm/echo"); !strings.Contains(body, "Bearer ***") {
		t.Errorf("the task receives %q", body)
	}
	wrong := *to
	wrong.Password = "wrong-s3cret"
	if resp, body := get(t, client(t, &wrong), "http://crm/private"); resp.StatusCode != http.StatusBadGateway || !strings.Contains(body, "invalid_client") ||
		strings.Contains(body, wrong.Password) {
		t.Errorf("with a wrong secret: %s %s", resp.Status, body)
	}
}

func TestLogin_dropsARevokedToken(t *testing.T) {
	api := &oauthAPI{accepts: isApp}
	s, to := system(t, "", api.serve)
	to.Token, to.Login, to.Password = "", "app", "s3cret-of-app"
	setExtra(to, map[string]any{"token_url": s.URL + "/token"})
	_, login, err := NewUpstreams(loopback(t), slog.New(slog.DiscardHandler), NewHTTPLogin).ForTest(to)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"short-lived-1", "short-lived-1", "short-lived-2"} {
		got, err := login.tokens.get(t.Context())
		if err != nil || got.AccessToken != want {
			t.Fatalf("after %d refusals: %+v, %v", i, got, err)
		}
		if i > 0 {
			got.fetched = got.fetched.Add(-2 * trustedFor)
		}
		login.Observe(&http.Response{StatusCode: http.StatusUnauthorized})
	}
}

func TestLogin_keepsATokenThatTheTaskHasFetched(t *testing.T) {
	_, to := system(t, "", (&oauthAPI{accepts: isApp}).serve)
	to.Token, to.Login, to.Password = "", "app", "s3cret-of-app"
	c := client(t, to)
	if _, body := get(t, c, "http://app:unknown@crm/token?grant_type=client_credentials"); !strings.Contains(body, "short-lived-1") {
		t.Fatalf("the token is %s", body)
	}
	r, _ := http.NewRequest(http.MethodGet, "http://crm/private", nil)
	r.Header.Set("Authorization", "Bearer short-lived-1")
	if resp, err := c.Do(r); err != nil || resp.StatusCode != http.StatusOK {
		t.Errorf("%+v, %v", resp, err)
	}
}

func TestLogin_usesAServiceAccountOfGoogle(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	api := &oauthAPI{accepts: func(r *http.Request) bool {
		claims, err := jws.Decode(r.FormValue("assertion"))
		return err == nil && jws.Verify(r.FormValue("assertion"), &key.PublicKey) == nil && claims.Iss == "etl@example.com" && claims.Scope == googleScope
	}}
	s, to := system(t, "", api.serve)
	file := map[string]string{"type": "service_account", "client_email": "etl@example.com", "token_uri": s.URL + "/token",
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))}
	text, _ := json.Marshal(file)
	for _, form := range []any{file, string(text)} {
		setExtra(to, map[string]any{"keyfile_dict": form})
		if resp, body := get(t, client(t, to), "http://crm/private"); resp.StatusCode != http.StatusOK {
			t.Errorf("%T: %s %s", form, resp.Status, body)
		}
	}
	file["token_uri"] = "http://169.254.169.254/token"
	setExtra(to, map[string]any{"keyfile_dict": file})
	if _, err := New(connect.Options{Guard: loopback(t)}).Test(t.Context(), to); err == nil || !strings.Contains(err.Error(), "not allowed") {
		t.Errorf("a private address in the key file gives %v", err)
	}
	file["private_key"] += strings.Repeat("\n", connect.MaxPrivateKey)
	setExtra(to, map[string]any{"keyfile_dict": file})
	if _, err := NewHTTPLogin(to, nil); err == nil {
		t.Error("a key of any size is accepted")
	}
}

func TestLogin_addsAKeyToTheQuery(t *testing.T) {
	_, to := system(t, "", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "b=%7e&a&app_id=s3cret%2Bkey" {
			http.Error(w, r.URL.RawQuery, http.StatusBadRequest)
		}
	})
	setExtra(to, map[string]any{"query": map[string]string{"app_id": "s3cret+key"}})
	to.Hide = []string{"s3cret+key"}
	c := client(t, to)
	if resp, body := get(t, c, "http://crm/latest?b=%7e&app%5Fid=windrow&a"); resp.StatusCode != http.StatusOK {
		t.Errorf("the system receives %s", body)
	}
	if _, body := get(t, c, "http://crm/latest"); !strings.HasPrefix(body, "app_id=***") {
		t.Errorf("the task receives %s", body)
	}
}

func TestProtocol_acceptsAnyCertificateOnlyOnRequest(t *testing.T) {
	s := egresstest.TLSServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "hi") }), nil)
	to := &connect.Target{Name: "appliance", BaseURL: s.URL}
	for mode, works := range map[string]bool{"": false, "off": false, "require": true} {
		setExtra(to, map[string]any{"tls": mode})
		if status, err := New(connect.Options{Guard: loopback(t)}).Test(t.Context(), to); (err == nil) != works || status.TLS != works {
			t.Errorf("%q: %+v, %v", mode, status, err)
		}
	}
}

func TestLogin_trustsAnotherIssuerOnlyWithItsOwnAuthority(t *testing.T) {
	internet, api := egresstest.New(t), &oauthAPI{accepts: isApp}
	internet.Serve("login.example", http.HandlerFunc(api.serve))
	internet.Name("appliance.example", "127.0.0.1")
	internet.Name("private.example", "127.0.0.1")
	certificate := egresstest.Certificate(t, "private.example")
	authority, _ := egresstest.PEM(t, certificate)
	s := egresstest.TLSServer(t, http.HandlerFunc(api.serve), &tls.Config{Certificates: []tls.Certificate{certificate}})
	at := func(host string) string { return strings.Replace(s.URL, "127.0.0.1", host, 1) + "/token" }
	guard := loopback(t)
	guard.Network = internet.Network()
	for i, x := range []struct {
		extra map[string]any
		works bool
	}{
		{map[string]any{"token_url": at("appliance.example"), "tls": "require"}, true},
		{map[string]any{"token_url": at("private.example"), "tls": "require"}, false},
		{map[string]any{"token_url": at("private.example"), "ca": authority}, false},
		{map[string]any{"token_url": at("private.example"), "token_ca": authority}, true},
		{map[string]any{"token_url": "https://login.example/token", "ca": authority}, true},
	} {
		to := &connect.Target{BaseURL: at("appliance.example"), Login: "app", Password: "s3cret-of-app"}
		setExtra(to, x.extra)
		_, login, err := NewUpstreams(guard, slog.New(slog.DiscardHandler), NewHTTPLogin).ForTest(to)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := login.tokens.get(t.Context()); (err == nil) != x.works || err != nil && !strings.Contains(err.Error(), "certificate") {
			t.Errorf("case %d: %v", i, err)
		}
	}
}

// TestUpstreams_slowLoginDelaysNoOther would hang if one connection's login held the lock of all.
func TestUpstreams_slowLoginDelaysNoOther(t *testing.T) {
	var u *Upstreams[bool]
	u = NewUpstreams(loopback(t), slog.New(slog.DiscardHandler), func(to *connect.Target, _ Issuers) (_ bool, err error) {
		if to.Namespace == "slow" {
			_, _, err = u.Get(&connect.Target{Namespace: "other"})
		}
		return true, err
	})
	if _, _, err := u.Get(&connect.Target{Namespace: "slow"}); err != nil {
		t.Error(err)
	}
}

func TestUpstreams_limitsEachNamespace(t *testing.T) {
	u := NewUpstreams(loopback(t), slog.New(slog.DiscardHandler), NewHTTPLogin)
	first, _, _ := u.Get(&connect.Target{Namespace: "other"})
	for i := range 2 * maxCached {
		if _, _, err := u.Get(&connect.Target{Namespace: "many", Name: fmt.Sprint(i)}); err != nil {
			t.Fatal(err)
		}
	}
	if again, _, _ := u.Get(&connect.Target{Namespace: "other"}); again != first || len(u.cache) != maxCached+1 {
		t.Errorf("%d are kept", len(u.cache))
	}
}

func TestAuthorize_taskOverridesOnlyDefaultHeaders(t *testing.T) {
	for areDefaults, want := range map[bool]string{true: "second eu text/csv", false: "first eu text/csv"} {
		to := &connect.Target{Headers: map[string]string{"x-tenant": "first", "X-Region": "eu", "Accept": "text/csv"}}
		setExtra(to, map[string]any{"default_headers": areDefaults})
		r := &http.Request{URL: &url.URL{}, Header: http.Header{"X-Tenant": {"second"}, "Accept": {"*/*"}}}
		if _, err := (&Login{to: to}).Authorize(r); err != nil {
			t.Fatal(err)
		}
		if got := r.Header.Get("X-Tenant") + " " + r.Header.Get("X-Region") + " " + r.Header.Get("Accept"); got != want {
			t.Errorf("default_headers %v: got %q, want %q", areDefaults, got, want)
		}
	}
}
