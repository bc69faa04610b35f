package signin

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/submit"
)

// Rule gives a role to some people.
type Rule struct {
	// who is a group, group:GROUP, an e-mail address, *@DOMAIN, or * for everybody.
	who       string
	role      string
	namespace string
}

// ParseRule reads WHO=ROLE:NAMESPACE, or WHO=ROLE for roles that concern the whole cluster.
func ParseRule(text string) (Rule, error) {
	at := strings.LastIndexByte(text, '=') // names of groups can contain one
	if at < 1 {
		return Rule{}, errors.New("use GROUP=ROLE:NAMESPACE, such as sales-team=developer:sales")
	}
	role, namespace, _ := strings.Cut(strings.TrimSpace(text[at+1:]), ":")
	r := Rule{who: strings.TrimSpace(text[:at]), role: role, namespace: namespace}
	known, err := auth.RoleOf(role)
	switch {
	case err != nil:
		return Rule{}, fmt.Errorf("the role %q %w", role, err)
	case known.WholeCluster && (namespace == "" || namespace == auth.AllNamespaces):
		r.namespace = auth.AllNamespaces
	case known.WholeCluster:
		return Rule{}, fmt.Errorf("the role %s cannot be limited to a namespace: use %s=%s", role, r.who, role)
	case namespace == "":
		return Rule{}, fmt.Errorf("the namespace is missing: use %s=%s:NAMESPACE, or * for all namespaces", r.who, role)
	case namespace != auth.AllNamespaces && !submit.IsLowerName(namespace):
		return Rule{}, fmt.Errorf("%q is not a namespace: %s", namespace, submit.NameRules["namespace"])
	}
	return r, nil
}

// matches reports whether a rule concerns a person. People can often name their own groups, so a
// group never matches the rule for an address.
func (r *Rule) matches(p *person) bool {
	if group, ok := strings.CutPrefix(r.who, "group:"); ok {
		return slices.Contains(p.groups, group)
	}
	if domain, ok := strings.CutPrefix(r.who, "*@"); ok {
		_, own, _ := strings.Cut(p.email, "@")
		return own != "" && lowerASCII(own) == lowerASCII(domain)
	}
	if strings.Contains(r.who, "@") {
		return lowerASCII(p.email) == lowerASCII(r.who)
	}
	return r.who == "*" || slices.Contains(p.groups, r.who)
}

// lowerASCII changes only A to Z. Unicode would also turn the Kelvin sign into k.
func lowerASCII(s string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, s)
}

// rolesOf returns all roles of a person, each with its namespaces.
func rolesOf(rules []Rule, p *person) []auth.GivenRole {
	var roles []auth.GivenRole
	for i := range rules {
		r := &rules[i]
		if !r.matches(p) {
			continue
		}
		at := slices.IndexFunc(roles, func(g auth.GivenRole) bool { return g.Role == r.role })
		if at < 0 {
			at = len(roles)
			roles = append(roles, auth.GivenRole{Role: r.role})
		}
		g := &roles[at]
		switch {
		case r.namespace == auth.AllNamespaces:
			g.Namespaces = []string{auth.AllNamespaces}
		case !slices.Contains(g.Namespaces, auth.AllNamespaces) && !slices.Contains(g.Namespaces, r.namespace):
			g.Namespaces = append(g.Namespaces, r.namespace)
		}
	}
	return roles
}
