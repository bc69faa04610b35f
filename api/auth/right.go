package auth

import (
	"fmt"
	"slices"
	"strings"
)

// Right is a set of things that a token allows. Each endpoint needs one of them.
type Right uint16

// The rights.
const (
	Read        Right = 1 << iota // everything but secrets
	Submit                        // start, answer, retry and cancel work
	Configure                     // workflows, schedules, variables, assets, routes and state keys
	Upload                        // modules, which contain code
	Operate                       // queues, pools and workers; delete finished work
	Connections                   // connections, secrets and webhooks
	Manage                        // tokens of a namespace; stop it
	Cluster                       // nodes, quotas and the administrator's token
	Metrics                       // metrics of the node
	Records                       // stacks and records of functions, with all that they have seen
)

// rightNames lists the names of the rights, in the order of their bits.
var rightNames = [...]string{"read", "submit", "configure", "upload", "operate", "connections", "manage", "cluster", "metrics", "records"}

// String returns the names of the rights.
func (r Right) String() string {
	var names []string
	for i, name := range rightNames {
		if r&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

// Names of roles.
const (
	Viewer         = "viewer"
	Submitter      = "submitter"
	Developer      = "developer"
	Operator       = "operator"
	NamespaceAdmin = "namespace_admin"
	ClusterAdmin   = "cluster_admin"
	MetricsReader  = "metrics"
)

// Role is a name for a set of rights.
type Role struct {
	Name   string
	Rights Right
	// WholeCluster means that the role cannot be limited to namespaces.
	WholeCluster bool
}

// Roles lists all roles.
var Roles = []Role{
	{Viewer, Read, false},
	{Submitter, Read | Submit, false},
	{Developer, Read | Submit | Configure | Upload, false},
	{Operator, Read | Submit | Configure | Operate, false},
	{NamespaceAdmin, Read | Submit | Configure | Upload | Operate | Connections | Manage | Records, false},
	{ClusterAdmin, Read | Submit | Configure | Upload | Operate | Connections | Manage | Cluster | Metrics | Records, true},
	{MetricsReader, Metrics, true},
}

// RoleOf returns the role with a name.
func RoleOf(name string) (Role, error) {
	i := slices.IndexFunc(Roles, func(r Role) bool { return r.Name == name })
	if i >= 0 {
		return Roles[i], nil
	}
	names := make([]string, len(Roles))
	for i := range Roles {
		names[i] = Roles[i].Name
	}
	return Role{}, fmt.Errorf("must be one of %s", strings.Join(names, ", "))
}

// ExtraRights are the rights that a token can have in addition to those of its role.
const ExtraRights = Upload | Connections | Records

// RightsOf returns the extra rights with the given names.
func RightsOf(names []string) (Right, error) {
	var all Right
	for _, name := range names {
		i := slices.Index(rightNames[:], name)
		if i < 0 || ExtraRights&(1<<i) == 0 {
			return 0, fmt.Errorf("can only contain %s; all other rights come with the role", ExtraRights)
		}
		all |= 1 << i
	}
	return all, nil
}
