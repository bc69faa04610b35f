package httpproxy

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
	"golang.org/x/oauth2/jwt"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

// tokens fetches and renews the OAuth 2 tokens of a connection. Unlike oauth2.ReuseTokenSource, it
// lets a request stop waiting, and can drop a token that was revoked.
type tokens struct {
	to      *connect.Target
	issuer  *http.Client
	fetch   func(context.Context) (*oauth2.Token, error)
	turn    chan struct{} // taken while a token is fetched
	current atomic.Pointer[accessToken]
}

// accessToken is a token with the filter that hides it.
type accessToken struct {
	*oauth2.Token
	fetched time.Time
	hidden  *redact.Redactor
}

// newTokens returns nil if the connection needs no tokens.
func newTokens(to *connect.Target, issuers Issuers) (*tokens, error) {
	address, err1 := to.Text("token_url")
	scopes, err2 := to.List("scopes")
	more, err3 := parameters(to, "token_params")
	t := &tokens{to: to, turn: make(chan struct{}, 1)}
	err := cmp.Or(err1, err2, err3)
	switch {
	case err != nil:
		return nil, err
	case to.Extra["keyfile_dict"] != nil:
		config, err := googleAccount(to, scopes)
		if err != nil {
			return nil, err
		}
		address, t.fetch = config.TokenURL, func(ctx context.Context) (*oauth2.Token, error) { return config.TokenSource(ctx).Token() }
	case address != "":
		t.fetch = (&clientcredentials.Config{ClientID: to.Login, ClientSecret: to.Password, TokenURL: address, Scopes: scopes, EndpointParams: more}).Token
	default:
		return nil, nil //nolint:nilnil // no tokens are not an error
	}
	t.issuer, err = issuers(issuerOf(to, address))
	return t, err
}

// issuerOf returns the TLS settings for the token service at an address. The connection's mode and authority
// are a statement about one host, so they must not let anybody pose as another.
func issuerOf(to *connect.Target, address string) *connect.Target {
	system, err1 := url.Parse(to.BaseURL)
	issuer, err2 := url.Parse(address)
	if err1 == nil && err2 == nil && strings.EqualFold(system.Hostname(), issuer.Hostname()) && to.Extra["token_ca"] == nil {
		return to
	}
	return &connect.Target{Extra: map[string]json.RawMessage{
		"ca": to.Extra["token_ca"], "client_cert": to.Extra["client_cert"], "client_key": to.Extra["client_key"],
	}}
}

// googleScope allows everything that the roles of a service account allow.
const googleScope = "https://www.googleapis.com/auth/cloud-platform"

// googleAccount reads the key file of a service account, which is an object or its text.
func googleAccount(to *connect.Target, scopes []string) (*jwt.Config, error) {
	raw := to.Extra["keyfile_dict"]
	if text, err := to.Text("keyfile_dict"); err == nil {
		raw = []byte(text)
	}
	var file struct {
		Type     string `json:"type"`
		Email    string `json:"client_email"`
		Key      string `json:"private_key"`
		KeyID    string `json:"private_key_id"`
		TokenURL string `json:"token_uri"`
	}
	if json.Unmarshal(raw, &file) != nil || file.Type != "service_account" || file.TokenURL == "" || len(file.Key) > connect.MaxPrivateKey {
		return nil, &connect.Error{Kind: connect.Denied, Message: "the extra setting keyfile_dict must contain the JSON key file of a service account"}
	}
	if len(scopes) == 0 {
		scopes = []string{googleScope}
	}
	subject, err := to.Text("subject")
	return &jwt.Config{Email: file.Email, PrivateKey: []byte(file.Key), PrivateKeyID: file.KeyID, TokenURL: file.TokenURL,
		Scopes: scopes, Subject: subject}, err
}

// get returns a token that has not expired.
func (t *tokens) get(ctx context.Context) (*accessToken, error) {
	if c := t.current.Load(); c != nil && c.Valid() {
		return c, nil
	}
	select {
	case t.turn <- struct{}{}:
		defer func() { <-t.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if c := t.current.Load(); c != nil && c.Valid() {
		return c, nil
	}
	fresh, err := t.fetch(context.WithValue(ctx, oauth2.HTTPClient, t.issuer))
	if err != nil {
		return nil, t.explain(err)
	}
	c := &accessToken{fresh, time.Now(), redactor(t.to, fresh.AccessToken)}
	t.current.Store(c)
	return c, nil
}

// trustedFor is the time in which a new token stays in use although the system refuses it. Another one
// would not help.
const trustedFor = time.Minute

// refused lets the next request fetch a new token.
func (t *tokens) refused() {
	if c := t.current.Load(); c != nil && time.Since(c.fetched) > trustedFor {
		t.current.CompareAndSwap(c, nil)
	}
}

// explain returns an error without the body of the response, which can repeat the request.
func (t *tokens) explain(err error) error {
	refused, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return err
	}
	var body struct {
		Code string `json:"error"`
	}
	_ = json.Unmarshal(refused.Body, &body) // the status is enough
	return failure(http.StatusBadGateway, "connection %s: the request for a token has failed with status %d %.50q: check the credentials and the scopes",
		t.to.Name, refused.Response.StatusCode, redactor(t.to).Bytes([]byte(body.Code)))
}
