package signin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Limits of requests to the provider. Everybody can cause them.
const (
	providerTimeout = 10 * time.Second
	providerCalls   = 32
	logEvery        = 10 // seconds between errors in the log
)

// Provider is the OpenID Connect provider at which people sign in.
type Provider struct {
	cfg   Config
	log   *slog.Logger
	http  *http.Client
	calls chan struct{} // limits the concurrent requests
	found atomic.Pointer[oidc.Provider]
	// logged is the time of the last error in the log, in Unix seconds.
	logged atomic.Int64
}

// NewProvider returns the provider of a configuration that Check accepts. It sends no request.
func NewProvider(cfg Config, log *slog.Logger) *Provider {
	return &Provider{cfg: cfg, log: log, http: &http.Client{Timeout: providerTimeout}, calls: make(chan struct{}, providerCalls)}
}

// SessionCookie returns the name of the cookie with the token of a person, empty if nobody can
// sign in.
func (p *Provider) SessionCookie() string {
	if p == nil {
		return ""
	}
	return p.cfg.SessionCookie()
}

// Try reads the configuration of the provider, and logs what is wrong with it. A node calls it
// when it starts.
func (p *Provider) Try(ctx context.Context) {
	if _, err := p.discover(ctx); err != nil && ctx.Err() == nil {
		p.log.Warn("people cannot sign in until this is fixed; tokens work as usual", "issuer", p.cfg.Issuer, "err", err)
	}
}

// discover returns the provider with its addresses, which it publishes below the issuer's URL.
func (p *Provider) discover(ctx context.Context) (*oidc.Provider, error) {
	if known := p.found.Load(); known != nil {
		return known, nil
	}
	found, err := oidc.NewProvider(oidc.ClientContext(ctx, p.http), p.cfg.Issuer)
	if other, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok {
		return nil, fmt.Errorf("the provider calls itself %s: set --oidc-issuer to exactly this URL", other.Discovered)
	}
	if err != nil {
		return nil, fmt.Errorf("read the configuration of the provider: %w", err)
	}
	p.found.Store(found)
	return found, nil
}

// use calls f with the provider. It refuses the request if too many others use it.
func (p *Provider) use(ctx context.Context, f func(ctx context.Context, found *oidc.Provider) error) error {
	select {
	case p.calls <- struct{}{}:
		defer func() { <-p.calls }()
	default:
		return endpoint.ErrBusy
	}
	found, err := p.discover(ctx)
	if err != nil {
		return p.broken(err)
	}
	return f(oidc.ClientContext(ctx, p.http), found)
}

// broken logs why the provider cannot be used. People who are not signed in do not see the reason.
func (p *Provider) broken(err error) error {
	now := time.Now().Unix()
	if last := p.logged.Load(); now-last >= logEvery && p.logged.CompareAndSwap(last, now) {
		p.log.Error("the provider of the sign-in cannot be used; tokens work as usual", "issuer", p.cfg.Issuer, "err", err)
	}
	return refusal.New(wire.CodeProviderFailed,
		"the provider %s does not work at the moment: try again later, or use a token. The log of the node has the reason", p.cfg.Issuer)
}

// oauth returns the client of the provider.
func (p *Provider) oauth(found *oidc.Provider, redirect string) *oauth2.Config {
	to := found.Endpoint()
	to.AuthStyle = p.authStyle(found)
	return &oauth2.Config{ClientID: p.cfg.ClientID, ClientSecret: p.cfg.ClientSecret, Endpoint: to, Scopes: p.cfg.Scopes, RedirectURL: redirect}
}

// authStyle returns how the provider wants the client secret. The library would try both ways, and so
// use each code twice.
func (p *Provider) authStyle(found *oidc.Provider) oauth2.AuthStyle {
	var offers struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	err := found.Claims(&offers)
	if p.cfg.ClientSecret == "" || err == nil && len(offers.Methods) > 0 && !slices.Contains(offers.Methods, "client_secret_basic") {
		return oauth2.AuthStyleInParams
	}
	return oauth2.AuthStyleInHeader // the default of the standard
}

// authenticated returns the parameters that prove who the client is. The library adds them only to
// requests for tokens.
func (p *Provider) authenticated() []oauth2.AuthCodeOption {
	if p.cfg.ClientSecret == "" {
		return nil
	}
	return []oauth2.AuthCodeOption{oauth2.SetAuthURLParam("client_secret", p.cfg.ClientSecret)}
}

// exchange gets the ID token for a code, and returns the person that it names.
func (p *Provider) exchange(ctx context.Context, found *oidc.Provider, redirect, code, nonce string, options ...oauth2.AuthCodeOption) (*person, error) {
	token, err := p.oauth(found, redirect).Exchange(ctx, code, options...)
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refused.ErrorCode != "" {
		return nil, p.refused(refused)
	}
	if err != nil {
		return nil, p.broken(err)
	}
	text, _ := token.Extra("id_token").(string)
	if text == "" {
		return nil, p.broken(errors.New("the provider sent no ID token"))
	}
	id, err := found.Verifier(&oidc.Config{ClientID: p.cfg.ClientID}).Verify(ctx, text)
	if err == nil && id.Nonce != nonce {
		err = errors.New("the ID token belongs to another sign-in")
	}
	if err != nil {
		p.log.Warn("refused an ID token", "issuer", p.cfg.Issuer, "err", err)
		return nil, failed("the provider sent an ID token that is not valid here. The log of the node has the reason")
	}
	all := claims{}
	if err := id.Claims(&all); err != nil {
		return nil, p.broken(fmt.Errorf("read the ID token: %w", err))
	}
	if err := p.addUserInfo(ctx, found, token, id.Subject, all); err != nil {
		return nil, p.broken(err)
	}
	return p.cfg.personOf(all)
}

// refused explains an error that the provider returned instead of a token.
func (p *Provider) refused(e *oauth2.RetrieveError) error {
	switch e.ErrorCode {
	case "authorization_pending", "slow_down":
		return &waitingError{slowDown: e.ErrorCode == "slow_down"}
	case "invalid_grant", "expired_token", "access_denied": // an old link, a code that was used before, or a refusal
		return failed("this sign-in has expired, or was refused: sign in again")
	}
	return p.broken(e)
}

// addUserInfo adds claims that some providers do not put into the ID token. If the user info cannot be
// read, that matters only if the person lacks a name or a role without it.
func (p *Provider) addUserInfo(ctx context.Context, found *oidc.Provider, token *oauth2.Token, subject string, all claims) error {
	missing := func(name string) bool { return all.find(name) == nil }
	if found.UserInfoEndpoint() == "" || !slices.ContainsFunc([]string{p.cfg.NameClaim, p.cfg.GroupsClaim, verifiedClaim}, missing) {
		return nil
	}
	info, err := found.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		if known, wrong := p.cfg.personOf(all); wrong == nil && len(rolesOf(p.cfg.Rules, known)) > 0 {
			p.log.Warn("failed to read the user info, so only the ID token gives roles", "issuer", p.cfg.Issuer, "err", err)
			return nil
		}
		return fmt.Errorf("read the user info: %w", err)
	}
	if info.Subject != subject {
		return errors.New("the provider sent the user info of another person")
	}
	more := claims{}
	if err := info.Claims(&more); err != nil {
		return fmt.Errorf("read the user info: %w", err)
	}
	all.add(more)
	return nil
}

// failed refuses a sign-in for a reason that the person can read.
func failed(format string, args ...any) error {
	return refusal.New(wire.CodeSignInFailed, format, args...)
}
