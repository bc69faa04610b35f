package peer

import "fmt"

// Role is a node's role, which decides what it may do. It comes from the node's
// certificate. Without TLS, every node that proves the peer secret is a server.
type Role byte

// Roles of nodes.
const (
	RoleServer Role = iota // takes part in Raft and may use everything
	RoleWorker             // runs attempts and may use only what it needs for that
)

func (r Role) String() string {
	if r == RoleWorker {
		return "worker"
	}
	return "server"
}

// Access selects the nodes that may use a call or a kind of stream.
type Access byte

// Access levels, from the fewest nodes to the most.
const (
	ToMembers Access = iota // servers of the same cluster; the default
	ToServers               // also servers without a cluster
	ToWorkers               // all nodes
)

// CodeForbidden is returned to a node that may not use a call.
const CodeForbidden = "forbidden"

// Serve sets the access level of calls and kinds of streams. The default is
// ToMembers.
func (n *Net) Serve(to Access, names ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range names {
		n.access[name] = to
	}
}

// ServedByWorkers allows this node to open these kinds of streams to workers.
// It uses all other streams and calls only with servers.
func (n *Net) ServedByWorkers(kinds ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, kind := range kinds {
		n.byWorkers[kind] = true
	}
}

// identity describes the node at the other end of a connection.
type identity struct {
	node    string
	cluster ClusterID // at the time when the node connected
	role    Role
	scope   *Scope
}

// permit refuses a caller that may not use a call or a kind of stream. It also
// checks the cluster, because a server of another cluster may have connected
// before this node joined one.
func (n *Net) permit(name string, who identity) error {
	n.mu.Lock()
	to := n.access[name]
	n.mu.Unlock()
	own := n.cfg.Cluster()
	member := own == ClusterID{} || own == who.cluster
	switch {
	case to == ToWorkers, who.role == RoleServer && (member || to == ToServers && who.cluster == ClusterID{}):
		return nil
	case who.role == RoleWorker:
		return &Error{Code: CodeForbidden,
			Message: fmt.Sprintf("%s is not allowed for workers: node %q needs a certificate with the name windrow://server", name, who.node)}
	}
	return &Error{Code: CodeForbidden, Message: fmt.Sprintf("%s is only for members of the cluster, and node %q has not joined it", name, who.node)}
}

// ask refuses to use a call or a kind of stream with a worker if only servers
// may serve it.
func (n *Net) ask(name string, of Role) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if of == RoleServer || n.byWorkers[name] {
		return nil
	}
	return fmt.Errorf("the node at this address has a worker certificate, but %s needs a server certificate", name)
}
