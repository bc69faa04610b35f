package flags

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/knadh/koanf/v2"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/api/signin"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// signInFlags adds the options for people who sign in with OpenID Connect.
func signInFlags(f *pflag.FlagSet) {
	f.String("public-url", "",
		"URL at which people open the web UI, such as https://windrow.example.com; needed behind a proxy (default: the address that they use)")
	f.String("oidc-issuer", "", "URL of the OpenID Connect provider at which people sign in; needs --auth token")
	f.String("oidc-client-id", "", "id of Windrow at the provider")
	f.String("oidc-client-secret-file", "", "file with the client secret from the provider; not needed for public clients")
	f.StringSlice("oidc-scopes", []string{"openid", "profile", "email"}, "scopes to ask the provider for; some need groups, too")
	f.String("oidc-name-claim", "email", "claim with the name of a person, such as preferred_username")
	f.String("oidc-groups-claim", "groups", "claim with the groups of a person; a dot separates nested names, such as realm_access.roles")
	f.StringSlice("oidc-roles", nil,
		"who gets which role: GROUP=ROLE:NAMESPACE, with an e-mail address, *@DOMAIN or * instead of the group; see docs/guides/security.md")
	f.String("oidc-expires", "12h", "time after which people must sign in again; new groups take effect then")
}

// readSignIn reads these options.
func readSignIn(k *koanf.Koanf) (signin.Config, error) {
	c := signin.Config{Issuer: k.String("oidc_issuer"), ClientID: k.String("oidc_client_id"), Scopes: k.Strings("oidc_scopes"),
		NameClaim: k.String("oidc_name_claim"), GroupsClaim: k.String("oidc_groups_claim"),
		PublicURL: strings.TrimRight(k.String("public_url"), "/"), TLS: k.String("tls_cert") != ""}
	if c.Issuer == "" {
		if c.ClientID != "" || len(k.Strings("oidc_roles")) > 0 {
			return c, errors.New("--oidc-issuer is missing: without it, nobody can sign in")
		}
		return c, nil
	}
	var faults []error
	for _, text := range k.Strings("oidc_roles") {
		r, err := signin.ParseRule(text)
		if err != nil {
			faults = append(faults, fmt.Errorf("--oidc-roles %q: %w", text, err))
		}
		c.Rules = append(c.Rules, r)
	}
	d, err := wire.ParseDuration(k.String("oidc_expires"))
	if err != nil {
		faults = append(faults, fmt.Errorf("--oidc-expires: %w", err))
	}
	c.Expires = time.Duration(d)
	if err == nil {
		faults = append(faults, c.Check())
	}
	if k.String("auth") != "token" {
		faults = append(faults, errors.New("--oidc-issuer needs --auth token"))
	}
	return c, errors.Join(faults...)
}
