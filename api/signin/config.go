// Package signin lets people sign in with OpenID Connect, in the browser and with the command
// line. A sign-in creates a token of the cluster that expires within hours. So every server
// accepts it, and it can be listed and revoked like other tokens.
package signin

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
)

// Config says where people sign in, and what they may do then.
type Config struct {
	Issuer       string // URL of the provider
	ClientID     string
	ClientSecret string // empty for a public client
	Scopes       []string
	// NameClaim and GroupsClaim are the claims with the name and the groups of a person.
	NameClaim   string
	GroupsClaim string
	Rules       []Rule
	Expires     time.Duration // of a sign-in
	// PublicURL is the URL of the web UI without a slash at the end. If it is empty, the
	// provider returns people to the address that they have used.
	PublicURL string
	// TLS reports whether this node serves HTTPS. A PublicURL matters more.
	TLS bool
}

// emailClaim is the claim with the e-mail address of a person. verifiedClaim tells whether the
// provider has verified it.
const (
	emailClaim    = "email"
	verifiedClaim = "email_verified"
)

// maxExpires limits the time of a sign-in, because the provider's groups are read only then.
const maxExpires = 30 * 24 * time.Hour

// Check returns everything that is wrong with the configuration.
func (c *Config) Check() error {
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	if !isWebURL(c.Issuer) {
		fault("--oidc-issuer %q: use the URL of the provider, such as https://login.example.com", c.Issuer)
	}
	if c.ClientID == "" {
		fault("--oidc-issuer needs --oidc-client-id: register Windrow at the provider to get one")
	}
	if len(c.Rules) == 0 {
		fault("--oidc-issuer needs --oidc-roles, such as sales-team=developer:sales: without them, nobody has a role")
	}
	if !slices.Contains(c.Scopes, oidc.ScopeOpenID) {
		fault("--oidc-scopes must contain %s", oidc.ScopeOpenID)
	}
	if c.PublicURL != "" && !isWebURL(c.PublicURL) {
		fault("--public-url %q: use the URL of the web UI, such as https://windrow.example.com", c.PublicURL)
	}
	if c.Expires < time.Minute || c.Expires > maxExpires {
		fault("--oidc-expires: must be from 1m to 30d")
	}
	return errors.Join(faults...)
}

func isWebURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil {
		return false
	}
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	hasExtras := u.RawQuery != "" || u.Fragment != "" || u.User != nil
	return isHTTP && u.Host != "" && !hasExtras
}

// secure reports whether browsers reach this node over TLS.
func (c *Config) secure() bool {
	if c.PublicURL != "" {
		return strings.HasPrefix(c.PublicURL, "https:")
	}
	return c.TLS
}

// cookie returns the full name of a cookie. With the prefix, browsers accept it only from this
// host, so that a page of a neighbouring domain cannot set it.
func (c *Config) cookie(name string) string {
	if c.secure() {
		return "__Host-" + name
	}
	return name
}

// SessionCookie returns the name of the cookie with the token of a person.
func (c *Config) SessionCookie() string { return c.cookie(sessionCookie) }

const sessionCookie = "windrow_session"
