package peer

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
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
	between := x509.NewCertPool()
	for _, der := range cert.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			between.AddCert(c)
		}
	}
	valid := own.NotAfter // the dates were checked above
	if now.Before(valid) && now.After(own.NotBefore) {
		valid = now
	}
	_, err = own.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, CurrentTime: valid, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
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
