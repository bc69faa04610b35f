package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"strings"

	"github.com/windrow-dev/windrow/api/signin"
)

// serverTLS returns the TLS configuration of the HTTP API, nil for none.
func (n *Node) serverTLS() (*tls.Config, error) {
	if n.cfg.TLSCert == "" {
		return nil, nil
	}
	pair, err := tls.LoadX509KeyPair(n.cfg.TLSCert, n.cfg.TLSKey)
	if err != nil {
		return nil, fmt.Errorf("load --tls-cert and --tls-key: %w", err)
	}
	if host, _, _ := net.SplitHostPort(n.cfg.httpAddr()); pair.Leaf.VerifyHostname(host) != nil {
		n.log.Warn("clients and workers refuse this node's HTTP address, because its certificate does not contain it", "host", host,
			"fix", "issue a certificate for this host with windrow cluster tls init, or change --advertise-http")
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		// This reads the file for each connection, so a renewed certificate needs no
		// restart.
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			cert, err := tls.LoadX509KeyPair(n.cfg.TLSCert, n.cfg.TLSKey)
			return &cert, err
		},
	}, nil
}

// signInProvider returns the provider at which people sign in, nil for none. If it does not
// respond, the node starts all the same, because programs use tokens.
func (n *Node) signInProvider(ctx context.Context) (*signin.Provider, error) {
	c := n.cfg.SignIn
	if c.Issuer == "" {
		return nil, nil
	}
	if name := n.cfg.OIDCSecretFile; name != "" {
		secret, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read --oidc-client-secret-file: %w", err)
		}
		if c.ClientSecret = strings.TrimSpace(string(secret)); c.ClientSecret == "" {
			return nil, fmt.Errorf("--oidc-client-secret-file %s is empty: write the client secret from the provider to it", name)
		}
	}
	p := signin.NewProvider(c, n.log)
	n.run(func() { p.Try(ctx) })
	return p, nil
}
