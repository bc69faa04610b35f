package clustercmd

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/internal/secretfile"
)

// Files of the certificate authority.
const (
	caCertName = "ca.pem"
	caKeyName  = "ca.key"
)

// authorityYears is the time for which a new authority is valid.
const authorityYears = 10

// authority signs the certificates of nodes.
type authority struct {
	dir  string
	cert *x509.Certificate
	key  crypto.Signer
}

// openAuthority reads the authority in a folder, or creates one.
func openAuthority(dir string, from time.Time) (ca *authority, created bool, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, false, err
	}
	ca = &authority{dir: dir}
	block, err := readPEM(filepath.Join(dir, caCertName))
	if errors.Is(err, fs.ErrNotExist) {
		return ca, true, ca.create(from)
	}
	if err != nil {
		return nil, false, err
	}
	ca.cert, err = x509.ParseCertificate(block)
	if err != nil {
		return nil, false, fmt.Errorf("read %s: %w", caCertName, err)
	}
	if !ca.cert.IsCA {
		return nil, false, cli.Usagef("%s is not the certificate of an authority", caCertName)
	}
	ca.key, err = readKey(filepath.Join(dir, caKeyName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, cli.Usagef("%s is missing, which belongs to %s: copy it here. If it is lost, create a new authority in another folder",
			caKeyName, caCertName)
	}
	return ca, false, err
}

func (ca *authority) create(from time.Time) error {
	var err error
	ca.key, err = ensureKey(filepath.Join(ca.dir, caKeyName))
	if err != nil {
		return err
	}
	template := newCertificate("Windrow CA", from, from.AddDate(authorityYears, 0, 0))
	template.IsCA, template.BasicConstraintsValid, template.MaxPathLenZero = true, true, true
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	ca.cert = template
	return ca.sign(template, ca.key.Public(), filepath.Join(ca.dir, caCertName))
}

// issue creates the certificate of a node in the file path.pem. If the node already has a
// key in path.key, the new certificate is for that key. So a running node can replace the
// certificate.
func (ca *authority) issue(n certifiedNode, path string, from time.Time, valid time.Duration) error {
	key, err := ensureKey(path + ".key")
	if err != nil {
		return err
	}
	template := newCertificate(n.name, from, from.Add(valid))
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	template.URIs = []*url.URL{{Scheme: "windrow", Host: n.role}}
	if n.namespaces != "" {
		template.URIs[0].Path, template.URIs[0].RawQuery = "/"+n.name, "namespaces="+n.namespaces
	}
	for _, host := range append(n.hosts, "localhost", "127.0.0.1", "::1") { // for clients on the same machine
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return ca.sign(template, key.Public(), path+".pem")
}

func newCertificate(name string, from, until time.Time) *x509.Certificate {
	serial, _ := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)) // never fails
	return &x509.Certificate{SerialNumber: serial, Subject: pkix.Name{CommonName: name}, NotBefore: from, NotAfter: until}
}

// sign writes a signed certificate to a file.
func (ca *authority) sign(template *x509.Certificate, key crypto.PublicKey, path string) error {
	der, err := x509.CreateCertificate(rand.Reader, template, ca.cert, key, ca.key)
	if err != nil {
		return err
	}
	if template == ca.cert {
		ca.cert, err = x509.ParseCertificate(der)
		if err != nil {
			return err
		}
	}
	return writeCertificates(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// ensureKey reads a private key, or creates one.
func ensureKey(path string) (crypto.Signer, error) {
	key, err := readKey(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return key, err
	}
	created, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(created)
	if err != nil {
		return nil, err
	}
	return created, secretfile.Create(path, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})))
}

func readKey(path string) (crypto.Signer, error) {
	der, err := readPEM(path)
	if err != nil {
		return nil, err
	}
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil { // older versions of openssl write this format
		parsed, err = x509.ParseECPrivateKey(der)
	}
	if err != nil {
		return nil, fmt.Errorf("%s is not an unencrypted private key: %w", path, err)
	}
	key, ok := parsed.(crypto.Signer)
	if !ok {
		return nil, fmt.Errorf("%s has a key that cannot sign", path)
	}
	return key, nil
}

// readPEM returns the content of the first block in a file.
func readPEM(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s is not a PEM file", path)
	}
	return block.Bytes, nil
}
