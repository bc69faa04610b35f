package peer

import (
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
)

// roleScheme is the scheme of the URI in a certificate that names the node's
// role: windrow://server or windrow://worker.
const roleScheme = "windrow"

var errNoRole = errors.New("the certificate has no role: issue one with the URI name windrow://server or windrow://worker")

// roleNames returns the names with a role in a certificate. Helm cannot put URIs into certificates,
// so one without URIs can have the role as its common name.
func roleNames(cert *x509.Certificate) []*url.URL {
	uris := slices.Clone(cert.URIs)
	if name, err := url.Parse(cert.Subject.CommonName); err == nil && len(uris) == 0 {
		uris = []*url.URL{name}
	}
	return slices.DeleteFunc(uris, func(uri *url.URL) bool { return uri.Scheme != roleScheme })
}

// roleOf returns the role in a certificate. One with both roles is a server's.
func roleOf(cert *x509.Certificate) (Role, error) {
	err := errNoRole
	for _, uri := range roleNames(cert) {
		switch uri.Host {
		case "server":
			return RoleServer, nil
		case "worker":
			if _, err = parseScope(uri); err != nil {
				return RoleWorker, err
			}
		default:
			return RoleWorker, fmt.Errorf("the certificate has the unknown role %s: use windrow://server or windrow://worker", uri)
		}
	}
	return RoleWorker, err
}

// checkRole refuses a certificate without a role, and a server with a worker's certificate.
// It warns about certificates that allow more than the node needs.
func (c *credentials) checkRole(role Role, log *slog.Logger) error {
	cert, _, err := c.load()
	if err != nil {
		return err
	}
	own, err := roleOf(cert.Leaf)
	switch {
	case err != nil:
		return err
	case role == RoleServer && own == RoleWorker:
		return errors.New("--tls-cert is the certificate of a worker: start this node with --role worker, or issue a certificate with the name windrow://server")
	case role == RoleWorker && own == RoleServer:
		log.Warn("this worker has a server certificate", "fix", "issue one with the URI name windrow://worker")
	}
	return nil
}
