// Package peertest creates certificates for tests of nodes that use TLS.
package peertest

import (
	"crypto/x509"
	"testing"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/test/testnode/certs"
)

// Authority issues certificates and stores them in a temporary folder of the
// test.
type Authority struct{ *certs.Authority }

// NewAuthority returns a new authority that only the test trusts.
func NewAuthority(t testing.TB) *Authority { return &Authority{certs.NewAuthority(t)} }

// Issue issues a certificate for a node at an IP address. URIs such as
// windrow://server become subject alternative names.
func (a *Authority) Issue(ip string, uris ...string) peer.Files {
	return a.IssueAs(ip, func(*x509.Certificate) {}, uris...)
}

// IssueAs works like Issue and lets the caller change the certificate first.
// Without uris, the certificate is a server's.
func (a *Authority) IssueAs(ip string, change func(*x509.Certificate), uris ...string) peer.Files {
	if len(uris) == 0 {
		uris = []string{"windrow://server"}
	}
	cert, key := a.Authority.IssueAs(ip, change, uris...)
	return peer.Files{Cert: cert, Key: key, CA: a.File}
}
