package peer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Scope limits a worker to one name and some namespaces. It comes from a certificate with the name
// windrow://worker/NODE?namespaces=A,B. A nil Scope has no limits.
type Scope struct {
	Node       string
	Namespaces []string
	// From is the address from which the worker has connected. It is zero in a node's own scope.
	From netip.Addr
}

// parseScope returns the scope in the role of a worker, or nil. It refuses what it does not
// understand, because a misspelled limit would allow everything.
func parseScope(uri *url.URL) (*Scope, error) {
	node := strings.TrimPrefix(uri.Path, "/")
	if node == "" && uri.RawQuery == "" {
		return nil, nil //nolint:nilnil // it has no limits
	}
	query, err := url.ParseQuery(uri.RawQuery)
	s := &Scope{Node: node, Namespaces: strings.Split(query.Get("namespaces"), ",")}
	if err != nil || node == "" || len(query) != 1 || len(query["namespaces"]) != 1 || slices.Contains(s.Namespaces, "") {
		return nil, fmt.Errorf("the certificate has the invalid role %s: use windrow://worker/NODE?namespaces=A,B", uri)
	}
	return s, nil
}

// scopeOf returns the scope in a certificate that roleOf has accepted.
func scopeOf(cert *x509.Certificate) *Scope {
	for _, uri := range roleNames(cert) {
		if s, _ := parseScope(uri); s != nil && uri.Host == "worker" {
			return s
		}
	}
	return nil
}

// peerScope returns the scope of the node at the other end of a connection.
func peerScope(conn net.Conn) *Scope {
	secure, ok := conn.(*tls.Conn)
	if !ok {
		return nil
	}
	s := scopeOf(secure.ConnectionState().PeerCertificates[0])
	if from, err := netip.ParseAddrPort(conn.RemoteAddr().String()); s != nil && err == nil {
		s.From = from.Addr()
	}
	return s
}

// Scope returns the scope in this node's certificate.
func (n *Net) Scope() *Scope {
	if n.creds == nil {
		return nil
	}
	cert, _, _ := n.creds.load() // it fails only the first time
	return scopeOf(cert.Leaf)
}

// callerKey is the context key for the identity of the node whose call or stream a handler serves.
type callerKey struct{}

// ScopeFrom returns the scope of the node whose call or stream a handler serves.
func ScopeFrom(ctx context.Context) *Scope {
	who, _ := ctx.Value(callerKey{}).(identity)
	return who.scope
}

// CallerFrom returns the id of that node. Only a certificate with a scope proves it; other nodes state their own.
func CallerFrom(ctx context.Context) string {
	who, _ := ctx.Value(callerKey{}).(identity)
	if who.scope != nil {
		return who.scope.Node
	}
	return who.node
}

// Allows reports whether the worker can run the tasks of a namespace.
func (s *Scope) Allows(namespace string) bool {
	return s == nil || slices.Contains(s.Namespaces, namespace)
}

// Check refuses a worker with another name, or with other namespaces. An empty list means all.
func (s *Scope) Check(node string, namespaces []string) error {
	switch {
	case s == nil:
		return nil
	case node != s.Node:
		return fmt.Errorf("the certificate is for worker %q, not for %q: set --node-id %[1]s", s.Node, node)
	case len(namespaces) == 0 || slices.ContainsFunc(namespaces, func(n string) bool { return !s.Allows(n) }):
		return fmt.Errorf("the certificate allows only the namespaces %s: change --namespaces, or issue another one", strings.Join(s.Namespaces, ", "))
	}
	return nil
}
