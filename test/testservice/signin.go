package testservice

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
)

// The client that SignInProvider knows.
const (
	SignInClient = "windrow"
	SignInSecret = "a secret of the test"
)

const signInKey = "key"

// SignInProvider is an OpenID Connect provider in this process. It asks no questions: the person that a
// test has chosen is signed in at once.
type SignInProvider struct {
	URL string

	key  *rsa.PrivateKey
	keys *oidctest.Server

	mu      sync.Mutex
	person  map[string]any
	change  func(claims map[string]any)
	codes   map[string]signInCode
	entered bool // the code of the device
}

// signInCode is what the provider remembers about a code.
type signInCode struct{ redirect, nonce, challenge string }

// NewSignInProvider starts a provider, which the test stops.
func NewSignInProvider(t testing.TB) *SignInProvider {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	p := &SignInProvider{key: key, codes: map[string]signInCode{},
		keys: &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: signInKey, Algorithm: oidc.RS256}}}}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", p.discover)
	mux.Handle("GET /keys", p.keys)
	mux.HandleFunc("GET /auth", p.authorize)
	mux.HandleFunc("POST /token", p.token)
	mux.HandleFunc("POST /device", p.device)
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	p.URL = s.URL
	return p
}

// SignIn chooses the person who signs in next, by the claims. change may make the ID tokens wrong; it can be nil.
func (p *SignInProvider) SignIn(person map[string]any, change func(claims map[string]any)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.person, p.change = person, change
}

// EnterCode completes the sign-in on another device.
func (p *SignInProvider) EnterCode() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.entered = true
}

func (p *SignInProvider) discover(w http.ResponseWriter, _ *http.Request) {
	reply(w, 200, map[string]any{"issuer": p.URL, "authorization_endpoint": p.URL + "/auth", "token_endpoint": p.URL + "/token", "jwks_uri": p.URL + "/keys",
		"device_authorization_endpoint": p.URL + "/device", "id_token_signing_alg_values_supported": []string{oidc.RS256}})
}

// authorize sends the browser back with a code.
func (p *SignInProvider) authorize(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	if query.Get("client_id") != SignInClient || query.Get("response_type") != "code" || query.Get("code_challenge_method") != "S256" {
		http.Error(w, "wrong parameters", http.StatusBadRequest)
		return
	}
	code := rand.Text()
	p.mu.Lock()
	p.codes[code] = signInCode{query.Get("redirect_uri"), query.Get("nonce"), query.Get("code_challenge")}
	p.mu.Unlock()
	answer := url.Values{"code": {code}, "state": {query.Get("state")}}
	http.Redirect(w, r, query.Get("redirect_uri")+"?"+answer.Encode(), http.StatusFound) //nolint:gosec // only tests can reach it
}

// token exchanges a code, which works once.
func (p *SignInProvider) token(w http.ResponseWriter, r *http.Request) {
	id, secret, ok := r.BasicAuth()
	secret, _ = url.QueryUnescape(secret)
	if !ok || id != SignInClient || secret != SignInSecret {
		reply(w, 401, map[string]any{"error": "invalid_client"})
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	sum := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	code, known := p.codes[r.PostFormValue("code")]
	delete(p.codes, r.PostFormValue("code"))
	if r.PostFormValue("device_code") != "" {
		if !p.entered {
			reply(w, 400, map[string]any{"error": "authorization_pending"})
			return
		}
	} else if !known || code.redirect != r.PostFormValue("redirect_uri") || code.challenge != base64.RawURLEncoding.EncodeToString(sum[:]) {
		reply(w, 400, map[string]any{"error": "invalid_grant"})
		return
	}
	claims := map[string]any{"iss": p.URL, "aud": SignInClient, "sub": "person",
		"iat": time.Now().Unix(), "exp": time.Now().Add(time.Minute).Unix(), "nonce": code.nonce}
	maps.Copy(claims, p.person)
	if p.change != nil {
		p.change(claims)
	}
	text, err := json.Marshal(claims)
	if err != nil {
		panic(err)
	}
	reply(w, 200, map[string]any{"access_token": "access", "token_type": "Bearer", "id_token": oidctest.SignIDToken(p.key, signInKey, oidc.RS256, string(text))})
}

func (p *SignInProvider) device(w http.ResponseWriter, _ *http.Request) {
	reply(w, 200, map[string]any{"device_code": rand.Text(), "user_code": "WDJB-MJHT", "verification_uri": p.URL + "/enter", "expires_in": 60, "interval": 1})
}

func reply(w http.ResponseWriter, status int, body map[string]any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}
