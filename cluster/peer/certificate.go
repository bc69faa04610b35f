package peer

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"
)

// checkFiles refuses certificates that other nodes would refuse, and returns an
// error that lists everything that is wrong. Without this check the node would
// start, and only the other nodes would log errors. The certificate is nil if it
// cannot be read.
func checkFiles(f Files, now time.Time) (*x509.Certificate, error) {
	cert, roots, err := readFiles(f)
	if err != nil {
		if strings.Contains(err.Error(), "does not match") {
			return nil, fmt.Errorf("--tls-key %s does not match --tls-cert %s: use the key of this certificate", f.Key, f.Cert)
		}
		return nil, err
	}
	own := cert.Leaf
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	switch {
	case now.After(own.NotAfter):
		fault("--tls-cert %s expired on %s: issue a new one", f.Cert, own.NotAfter.Format(time.DateTime))
	case now.Before(own.NotBefore):
		fault("--tls-cert %s is not valid before %s: check the date of this machine", f.Cert, own.NotBefore.Format(time.DateTime))
	}
	for _, usage := range []struct {
		need x509.ExtKeyUsage
		name string
	}{{x509.ExtKeyUsageServerAuth, "server"}, {x509.ExtKeyUsageClientAuth, "client"}} {
		if len(own.ExtKeyUsage) > 0 && !slices.Contains(own.ExtKeyUsage, usage.need) && !slices.Contains(own.ExtKeyUsage, x509.ExtKeyUsageAny) {
			fault("--tls-cert %s does not allow %s authentication: issue it with extendedKeyUsage=serverAuth,clientAuth", f.Cert, usage.name)
		}
	}
	valid := own.NotAfter // the dates were checked above
	if now.Before(valid) && now.After(own.NotBefore) {
		valid = now
	}
	_, err = own.Verify(verifyOptions(cert.Certificate[1:], roots, valid))
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		fault("--tls-cert %s is not signed by --tls-ca %s: use the authority that issued it, on all nodes", f.Cert, f.CA)
	} else if err != nil {
		fault("--tls-cert %s and --tls-ca %s: %w", f.Cert, f.CA, err)
	}
	return own, errors.Join(faults...)
}

// checkName refuses a certificate that does not contain the address to which
// other nodes connect.
func checkName(cert *x509.Certificate, file, addr string) error {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return fmt.Errorf("address %q: %w", addr, err)
	}
	if cert.VerifyHostname(host) == nil {
		return nil
	}
	kind := "DNS"
	if net.ParseIP(host) != nil {
		kind = "IP"
	}
	names := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	has := "has no subject alternative name"
	if len(names) > 0 {
		has = "is for " + strings.Join(names, ", ")
	}
	return fmt.Errorf(
		"--tls-cert %s %s, but other nodes connect to %s: issue it with subjectAltName=%s:%s, or change --advertise-raft", file, has, host, kind, host)
}

// ExpiresSoon is the remaining time from which a node warns about its
// certificate.
const ExpiresSoon = 30 * 24 * time.Hour

// CheckCertificate checks this node's certificate files as they are now. expires
// is zero without TLS, and if the certificate cannot be read.
func (n *Net) CheckCertificate() (expires time.Time, err error) {
	if !n.cfg.TLS.Given() {
		return time.Time{}, nil
	}
	cert, err := checkFiles(n.cfg.TLS, time.Now())
	if cert == nil {
		return time.Time{}, err
	}
	addr := cmp.Or(n.cfg.Advertise, n.cfg.Addr)
	wrongName := checkName(cert, n.cfg.TLS.Cert, addr)
	if wrongName != nil && n.cfg.Role == RoleWorker { // others connect to workers only for live logs
		n.log.Warn("servers cannot fetch live logs from this worker", "err", wrongName)
		wrongName = nil
	}
	return cert.NotAfter, errors.Join(err, wrongName)
}

// CertificateExpiry returns when other nodes will stop accepting this node's certificate, because it or its
// authority expires. It is zero without TLS.
func (n *Net) CertificateExpiry() (expires time.Time) {
	if n.creds == nil {
		return time.Time{}
	}
	cert, roots, _ := n.creds.load() // it fails only the first time
	// An authority that has expired forms a chain only at an earlier time.
	for _, at := range [...]time.Time{time.Now(), cert.Leaf.NotBefore} {
		chains, _ := cert.Leaf.Verify(verifyOptions(cert.Certificate[1:], roots, at))
		for _, chain := range chains {
			first := slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
			if first.NotAfter.After(expires) {
				expires = first.NotAfter
			}
		}
	}
	return cmp.Or(expires, cert.Leaf.NotAfter)
}

// verifyOptions returns the options that verify a certificate at some time. The intermediates are in DER.
func verifyOptions(intermediates [][]byte, roots *x509.CertPool, at time.Time) x509.VerifyOptions {
	between := x509.NewCertPool()
	for _, der := range intermediates {
		if c, err := x509.ParseCertificate(der); err == nil {
			between.AddCert(c)
		}
	}
	return x509.VerifyOptions{Roots: roots, Intermediates: between, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
}

// checkTLS checks this node's certificate files at start.
func (n *Net) checkTLS() error {
	expires, err := n.CheckCertificate()
	if err != nil {
		return fmt.Errorf("%w\n`windrow cluster tls init` creates certificates with everything that nodes need", err)
	}
	if time.Until(expires) < ExpiresSoon {
		n.log.Warn("this node's certificate expires soon", "file", n.cfg.TLS.Cert, "expires", expires.Format(time.DateTime),
			"fix", "renew it with windrow cluster tls init; no restart is necessary")
	}
	return nil
}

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
