package auth

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// AllNamespaces stands for all namespaces in the list of a token.
const AllNamespaces = "*"

// Access is what the sender of a request may do. It never changes.
type Access struct {
	ID     string // of the token
	Name   string // of the token or the person, which people see
	Person bool   // the provider of the sign-in has confirmed the name
	// Grants has one item for a token. A person can have several roles.
	Grants    []Grant
	ExpiresAt time.Time
}

// Grant is a role in some namespaces.
type Grant struct {
	Role       string
	Rights     Right
	Namespaces []string // AllNamespaces alone, or the names of some
}

// TokenUser begins the names under which tokens answer and start something, such as token:ci. Without it, a
// token with the name of a person could answer for that person.
const TokenUser = "token:"

// User returns the name under which the cluster records what the sender has done.
func (a *Access) User() string {
	if a.Person || a.ID == AdminID { // no person can be called admin
		return a.Name
	}
	return TokenUser + a.Name
}

func (g *Grant) sees(namespace string) bool {
	return slices.Contains(g.Namespaces, AllNamespaces) || slices.Contains(g.Namespaces, namespace)
}

// Sees reports whether the token gives access to a namespace.
func (a *Access) Sees(namespace string) bool {
	return slices.ContainsFunc(a.Grants, func(g Grant) bool { return g.sees(namespace) })
}

// SeesAll reports whether the token gives access to all namespaces.
func (a *Access) SeesAll() bool { return a.Sees(AllNamespaces) }

// Can reports whether the token has a right in at least one namespace. An endpoint that
// needs none by mistake is for administrators of the cluster only.
func (a *Access) Can(needs Right) bool { return len(a.grantsWith(needs)) > 0 }

func (a *Access) grantsWith(needs Right) []Grant {
	needs = cmp.Or(needs, Cluster)
	if len(a.Grants) == 1 && a.Grants[0].Rights&needs == needs {
		return a.Grants // most tokens have only one
	}
	var list []Grant
	for _, g := range a.Grants {
		if g.Rights&needs == needs {
			list = append(list, g)
		}
	}
	return list
}

// With returns the access without the namespaces in which the right is missing. A request
// that needs the right sees only the others.
func (a *Access) With(needs Right) *Access {
	grants := a.grantsWith(needs)
	if len(grants) == len(a.Grants) {
		return a
	}
	narrowed := *a
	narrowed.Grants = grants
	return &narrowed
}

// rightsIn returns all rights in a namespace.
func (a *Access) rightsIn(namespace string) Right {
	var all Right
	for i := range a.Grants {
		if a.Grants[i].sees(namespace) {
			all |= a.Grants[i].Rights
		}
	}
	return all
}

// Covers reports whether the token allows everything that another one allows. Only then
// can its owner see, create and revoke the other one.
func (a *Access) Covers(other *Access) bool {
	for i := range other.Grants {
		g := &other.Grants[i]
		if slices.ContainsFunc(g.Namespaces, func(n string) bool { return !a.Sees(n) || g.Rights&^a.rightsIn(n) != 0 }) {
			return false
		}
	}
	return true
}

// Namespaces returns the names of all namespaces that the token gives access to, or
// AllNamespaces alone.
func (a *Access) Namespaces() []string {
	if a.SeesAll() {
		return []string{AllNamespaces}
	}
	var all []string
	for i := range a.Grants {
		all = append(all, a.Grants[i].Namespaces...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Roles returns the names of the roles, separated by commas.
func (a *Access) Roles() string {
	var names []string
	for i := range a.Grants {
		if !slices.Contains(names, a.Grants[i].Role) {
			names = append(names, a.Grants[i].Role)
		}
	}
	return strings.Join(names, ", ")
}

// AdminID is the id and name of the administrator's token.
const AdminID = "admin"

// Admin returns what the administrator's token allows.
func Admin() *Access { return everywhere(AdminID, ClusterAdmin) }

// MetricsOnly returns what the token in a node's configuration for Prometheus allows.
func MetricsOnly() *Access { return everywhere(MetricsReader, MetricsReader) }

// everywhere returns the access of a token that has a role in all namespaces.
func everywhere(id, role string) *Access {
	r, _ := RoleOf(role)
	return &Access{ID: id, Name: id, Grants: []Grant{{Role: r.Name, Rights: r.Rights, Namespaces: []string{AllNamespaces}}}}
}
