package signin

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
)

// person is somebody who has signed in at the provider.
type person struct {
	name   string
	email  string // empty unless the provider has verified it
	groups []string
}

// maxName limits the length of a person's name in bytes.
const maxName = 128

// claims are what the provider says about a person.
type claims map[string]any

// find returns a claim by its name. A dot separates the names of nested claims, such as
// realm_access.roles.
func (c claims) find(name string) any {
	if v, ok := c[name]; ok { // some names are URLs, which contain dots
		return v
	}
	first, rest, nested := strings.Cut(name, ".")
	inner, ok := c[first].(map[string]any)
	if !nested || !ok {
		return nil
	}
	return claims(inner).find(rest)
}

func (c claims) text(name string) string {
	s, _ := c.find(name).(string)
	return s
}

// list returns a claim that is a list of texts, or a single one.
func (c claims) list(name string) []string {
	var texts []string
	switch v := c.find(name).(type) {
	case string:
		texts = append(texts, v)
	case []any:
		for _, item := range v {
			if s, ok := item.(string); ok {
				texts = append(texts, s)
			}
		}
	}
	return texts
}

// add adds the claims that are missing. Whether an address is verified counts only together with it.
func (c claims) add(more claims) {
	if c[emailClaim] == nil {
		delete(c, verifiedClaim)
	} else if c.text(emailClaim) != more.text(emailClaim) {
		delete(more, verifiedClaim)
	}
	for name, value := range more { // order: each name is set once
		if _, known := c[name]; !known {
			c[name] = value
		}
	}
}

// verified reports whether the provider has verified the e-mail address. Some send a text.
func (c claims) verified() bool {
	v := c[verifiedClaim]
	return v == true || v == "true"
}

const googleIssuer = "https://accounts.google.com"

// isCurrent reports whether a verified address still belongs to the person. Google verifies addresses of
// other providers only once, when somebody creates a personal account with them, so a former employee keeps
// the address. It manages only its own domains, and those of organizations, which are in the claim hd.
func (c *Config) isCurrent(email string, all claims) bool {
	_, domain, _ := strings.Cut(lowerASCII(email), "@")
	isGmail := domain == "gmail.com" || domain == "googlemail.com"
	isHosted := domain != "" && domain == lowerASCII(all.text("hd"))
	return c.Issuer != googleIssuer || isGmail || isHosted
}

// checkEmail returns an error if the e-mail address does not prove who the person is.
func (c *Config) checkEmail(all claims) error {
	email := all.text(emailClaim)
	switch {
	case !all.verified():
		return failed("the provider has not verified the e-mail address %s, so anybody could claim it. "+
			"Ask an administrator to verify it there, or to set --oidc-name-claim to another claim, such as preferred_username", endpoint.Clip(email))
	case !c.isCurrent(email, all):
		return failed("%s is the address of a personal Google account: sign in with the Google account of your organization", endpoint.Clip(email))
	}
	return nil
}

// personOf reads the name, the e-mail address and the groups from the claims.
func (c *Config) personOf(all claims) (*person, error) {
	p := &person{name: all.text(c.NameClaim), groups: all.list(c.GroupsClaim)}
	wrong := c.checkEmail(all)
	if wrong == nil {
		p.email = all.text(emailClaim)
	}
	switch {
	case c.NameClaim == emailClaim && p.name != "" && wrong != nil:
		return nil, wrong
	case !validName(p.name):
		return nil, failed("the provider sent no usable name in the claim %q. "+
			"An administrator can choose another one with --oidc-name-claim, or add a scope with --oidc-scopes", c.NameClaim)
	case p.name == auth.AdminID:
		return nil, failed("the name %s is that of the administrator's token: an administrator can choose another claim with --oidc-name-claim", p.name)
	}
	return p, nil
}

// validName reports whether people can read a name, and cannot take it for that of a token.
func validName(name string) bool {
	return name != "" && len(name) <= maxName && !strings.HasPrefix(name, auth.TokenUser) && utf8.ValidString(name) && name == strings.TrimSpace(name) &&
		strings.IndexFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) < 0
}
