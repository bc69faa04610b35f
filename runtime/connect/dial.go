package connect

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"strconv"

	"github.com/windrow-dev/windrow/internal/egress"
)

// Dial connects to the system of a connection, without TLS. The guard checks the address
// after the name was resolved.
func Dial(ctx context.Context, guard *egress.Guard, to *Target, defaultPort int) (net.Conn, error) {
	port := to.Port
	if port == 0 {
		port = defaultPort
	}
	return guard.DialContext(ctx, "tcp", net.JoinHostPort(to.Host, strconv.Itoa(port)))
}

// Text returns a text of the connection's extra settings, or "" if it is not set.
func (t *Target) Text(setting string) (string, error) {
	raw := t.Extra[setting]
	if raw == nil {
		return "", nil
	}
	var text *string
	if err := json.Unmarshal(raw, &text); err != nil {
		return "", &Error{Denied, "the extra setting " + setting + " must be a text"}
	}
	if text == nil {
		return "", nil
	}
	return *text, nil
}

// TLS returns the settings for TLS to a system at an address, or nil if the connection
// does not use TLS. Without the extra setting tls, connections use TLS only to public
// addresses: few systems in private networks have a certificate that can be verified.
func (t *Target) TLS(addr net.Addr) (*tls.Config, error) {
	mode, err := t.Text("tls")
	if err != nil {
		return nil, err
	}
	switch {
	case mode == "off", mode == "" && !isPublic(addr):
		return nil, nil //nolint:nilnil // no TLS is not an error
	case mode != "verify" && mode != "":
		return nil, &Error{Denied, fmt.Sprintf("the extra setting tls is %q, not verify or off", mode)}
	}
	roots, err := t.Roots()
	if err != nil {
		return nil, err
	}
	return &tls.Config{ServerName: t.Host, RootCAs: roots, MinVersion: tls.VersionTLS12}, nil
}

// Roots returns the certificate authorities in the extra setting ca, or nil for those of
// the operating system.
func (t *Target) Roots() (*x509.CertPool, error) {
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

// isPublic reports whether an address belongs to the public internet.
func isPublic(addr net.Addr) bool {
	to, err := netip.ParseAddrPort(addr.String())
	var public egress.Guard
	return err == nil && public.Check(to.Addr()) == nil
}
