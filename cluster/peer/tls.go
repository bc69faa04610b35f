package peer

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"time"
)

// Files names the PEM files for mutual TLS. CA must have signed every node's
// certificate. The certificate must contain the host of the node's advertised
// Raft address as a subject alternative name, and allow both server and client
// authentication. Changed files are used for new connections.
type Files struct{ Cert, Key, CA string }

// Given reports whether TLS is configured.
func (f Files) Given() bool { return f != Files{} }

// credentials holds the loaded files.
type credentials struct {
	files Files

	mu      sync.Mutex
	changed [3]time.Time
	cert    tls.Certificate
	ca      *x509.CertPool
}

func openCredentials(f Files) (*credentials, error) {
	if f.Cert == "" || f.Key == "" || f.CA == "" {
		return nil, errors.New("TLS between nodes needs all three of --tls-cert, --tls-key and --tls-ca")
	}
	c := &credentials{files: f}
	_, _, err := c.load()
	return c, err
}

// load returns the newest certificate and authority. If a file cannot be read,
// it returns the last valid ones, so that an unfinished rotation does not
// disconnect a running cluster.
func (c *credentials) load() (tls.Certificate, *x509.CertPool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var now [3]time.Time
	for i, name := range []string{c.files.Cert, c.files.Key, c.files.CA} {
		if st, err := os.Stat(name); err == nil {
			now[i] = st.ModTime()
		}
	}
	if c.ca != nil && now == c.changed {
		return c.cert, c.ca, nil
	}
	cert, ca, err := readFiles(c.files)
	if err != nil && c.ca == nil {
		return cert, ca, err
	}
	if err == nil {
		c.cert, c.ca, c.changed = cert, ca, now
	}
	return c.cert, c.ca, nil
}

func readFiles(f Files) (tls.Certificate, *x509.CertPool, error) {
	cert, err := tls.LoadX509KeyPair(f.Cert, f.Key)
	if err != nil {
		return cert, nil, fmt.Errorf("load node certificate: %w", err)
	}
	pem, err := os.ReadFile(f.CA)
	if err != nil {
		return cert, nil, fmt.Errorf("load certificate authority: %w", err)
	}
	ca := x509.NewCertPool()
	if !ca.AppendCertsFromPEM(pem) {
		return cert, nil, fmt.Errorf("load certificate authority: %s contains no PEM certificate", f.CA)
	}
	return cert, ca, nil
}

// server performs the TLS handshake of an accepted connection and returns the
// caller's role.
func (c *credentials) server(conn net.Conn) (net.Conn, Role, error) {
	cert, ca, err := c.load()
	if err != nil {
		return nil, 0, err
	}
	return c.handshake(tls.Server(conn, &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{cert},
		ClientAuth:   tls.RequireAndVerifyClientCert,
		ClientCAs:    ca,
	}), handshakeTime)
}

// client performs the TLS handshake of a connection to host, which the peer's
// certificate must contain. It returns the peer's role.
func (c *credentials) client(conn net.Conn, host string, limit time.Duration) (net.Conn, Role, error) {
	cert, ca, err := c.load()
	if err != nil {
		return nil, 0, err
	}
	return c.handshake(tls.Client(conn, &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{cert},
		RootCAs:      ca,
		ServerName:   host,
	}), limit)
}

// handshake performs the TLS handshake and reads the peer's role.
func (c *credentials) handshake(conn *tls.Conn, limit time.Duration) (net.Conn, Role, error) {
	if err := conn.SetDeadline(time.Now().Add(limit)); err != nil {
		return nil, 0, err
	}
	if err := conn.Handshake(); err != nil {
		return nil, 0, err
	}
	role, err := roleOf(conn.ConnectionState().PeerCertificates[0])
	return conn, role, err
}
