package testnode

import (
	"testing"

	"github.com/windrow-dev/windrow/test/testnode/certs"
)

// Authority is a certificate authority for the nodes of one test.
type Authority struct{ *certs.Authority }

// NewAuthority returns a new authority that only the test trusts.
func NewAuthority(t testing.TB) *Authority { return &Authority{certs.NewAuthority(t)} }

// Secure creates a certificate for a node with an IP address. It sets the
// node's flags, and makes its clients trust the authority. URIs such as
// windrow://server become names in the certificate; that one is the default.
func (a *Authority) Secure(n *Node, ip string, uris ...string) {
	if len(uris) == 0 {
		uris = []string{"windrow://server"}
	}
	cert, key := a.Issue(ip, uris...)
	n.Flags = append(n.Flags, "--tls-cert", cert, "--tls-key", key, "--tls-ca", a.File)
	n.Scheme, n.CAFile = "https", a.File
}
