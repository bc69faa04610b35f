package connect

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/windrow-dev/windrow/internal/egress"
)

// TLSMode is the extra setting tls. The modes are those of PostgreSQL's sslmode.
type TLSMode string

// Modes of TLS.
const (
	TLSOff      TLSMode = "off"
	TLSAllow    TLSMode = "allow"     // only if the system insists
	TLSPrefer   TLSMode = "prefer"    // if the system offers it
	TLSRequire  TLSMode = "require"   // with any certificate
	TLSVerifyCA TLSMode = "verify-ca" // with a certificate of the connection's authority, for any name
	TLSVerify   TLSMode = "verify"    // with a certificate for the host
)

var tlsModes = []TLSMode{TLSOff, TLSAllow, TLSPrefer, TLSRequire, TLSVerifyCA, TLSVerify}

// IsOptional reports whether the system decides. A protocol that cannot ask it uses no TLS.
func (m TLSMode) IsOptional() bool { return m == TLSAllow || m == TLSPrefer }

// Verifies reports whether no other system can pose as that of the connection.
func (m TLSMode) Verifies() bool { return m == TLSVerify || m == TLSVerifyCA }

// TLSMode returns the mode for a system at an address. Without a setting, only public addresses need
// TLS: few systems in private networks have a certificate that can be verified. A nil address is public.
func (t *Target) TLSMode(addr net.Addr) (TLSMode, error) {
	text, err := t.Text("tls")
	switch mode := TLSMode(text); {
	case err != nil, slices.Contains(tlsModes, mode):
		return mode, err
	case mode != "":
		return "", &Error{Denied, fmt.Sprintf("the extra setting tls is %q, not one of %v", mode, tlsModes)}
	case addr == nil, t.Extra["ca"] != nil, t.Extra["client_cert"] != nil:
		return TLSVerify, nil
	}
	var public egress.Guard
	switch to, _ := netip.ParseAddrPort(addr.String()); { // an invalid address is not public
	case public.Check(to.Addr()) == nil:
		return TLSVerify, nil
	case to.Addr().IsLoopback(): // encryption protects nothing there
		return TLSAllow, nil
	}
	return TLSPrefer, nil
}

// TLS returns the settings for a protocol that starts with the handshake, or nil if the connection
// does not use TLS.
func (t *Target) TLS(addr net.Addr) (*tls.Config, error) {
	mode, err := t.TLSMode(addr)
	if err != nil || mode == TLSOff || mode.IsOptional() {
		return nil, err
	}
	return t.TLSConfig(mode)
}

// TLSConfig returns the settings of a handshake in a mode, with the connection's authority and client
// certificate.
func (t *Target) TLSConfig(mode TLSMode) (config *tls.Config, err error) {
	config = &tls.Config{ServerName: t.Host, MinVersion: tls.VersionTLS12}
	if config.RootCAs, err = t.roots(); err != nil {
		return nil, err
	}
	if config.Certificates, err = t.clientCertificate(); err != nil {
		return nil, err
	}
	switch roots := config.RootCAs; {
	case mode == TLSRequire, mode.IsOptional():
		config.InsecureSkipVerify = true
	case mode == TLSVerifyCA && roots != nil: // everybody can get a certificate of the system's authorities, so there the name counts
		config.InsecureSkipVerify = true
		config.VerifyConnection = func(s tls.ConnectionState) error { return verifyChain(s.PeerCertificates, roots) }
	}
	return config, nil
}

// verifyChain verifies a server's certificates without their names.
func verifyChain(chain []*x509.Certificate, roots *x509.CertPool) error {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range chain[1:] { // package tls refuses an empty chain
		options.Intermediates.AddCert(c)
	}
	if _, err := chain[0].Verify(options); err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	return nil
}

// roots returns the certificate authorities in the extra setting ca, or nil for those of
// the operating system.
func (t *Target) roots() (*x509.CertPool, error) {
	authority, err := t.Text("ca")
	if err != nil || authority == "" {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(authority)) {
		return nil, &Error{Denied, "the extra setting ca contains no certificate in PEM format"}
	}
	return roots, nil
}

// MaxPrivateKey limits a private key as PEM text, in bytes. It is enough for RSA with 8,192 bits. One signature
// with a longer key could take minutes.
const MaxPrivateKey = 8 << 10

func (t *Target) clientCertificate() ([]tls.Certificate, error) {
	certificate, err := t.Text("client_cert")
	if err != nil || certificate == "" {
		return nil, err
	}
	key, err := t.Text("client_key")
	if err != nil {
		return nil, err
	}
	if len(key) > MaxPrivateKey {
		return nil, &Error{Denied, "the extra setting client_key is too long: the limit is 8 KiB"}
	}
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	if err != nil {
		return nil, &Error{Denied, "the extra setting client_key is not the key of client_cert: use PEM text without a password"}
	}
	return []tls.Certificate{pair}, nil
}
