package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
)

// certificate reads the certificate of a node, and checks that its key belongs to it.
func certificate(t *testing.T, dir, name string) *x509.Certificate {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, name+".pem"), filepath.Join(dir, name+".key"))
	if err != nil {
		t.Fatal(err)
	}
	return pair.Leaf
}

func TestTLSInit_createsCertificatesThatNodesAccept(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "certs")
	invoke(t, "", "cluster", "tls", "init", "--dir", dir, "n1=10.0.0.1,n1.example", "n2.example", "--worker", "w1=fd00::1",
		"--worker", "w2=10.0.0.2", "--worker-namespaces", "w2=sales,hr").Want(t, cli.ExitOK)
	ca := certificate(t, dir, "ca")
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	for name, c := range map[string]struct {
		role  string
		hosts []string
	}{
		"n1":         {"windrow://server", []string{"10.0.0.1", "n1.example", "localhost", "127.0.0.1"}},
		"n2.example": {"windrow://server", []string{"n2.example"}},
		"w1":         {"windrow://worker", []string{"fd00::1"}},
		"w2":         {"windrow://worker/w2?namespaces=sales,hr", []string{"10.0.0.2"}},
	} {
		cert := certificate(t, dir, name)
		if len(cert.URIs) != 1 || cert.URIs[0].String() != c.role {
			t.Errorf("%s has the roles %v", name, cert.URIs)
		}
		for _, host := range c.hosts {
			for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
				if _, err := cert.Verify(x509.VerifyOptions{DNSName: host, Roots: roots, CurrentTime: clitest.Noon, KeyUsages: []x509.ExtKeyUsage{usage}}); err != nil {
					t.Errorf("%s at %s: %v", name, host, err)
				}
			}
		}
		if info, err := os.Stat(filepath.Join(dir, name+".key")); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("the key of %s: %v, %v", name, info.Mode(), err)
		}
	}
}

func TestTLSInit_keepsTheAuthorityAndTheKeys(t *testing.T) {
	dir := t.TempDir()
	invoke(t, "", "cluster", "tls", "init", "--dir", dir, "n1=10.0.0.1").Want(t, cli.ExitOK)
	ca, n1 := certificate(t, dir, "ca"), certificate(t, dir, "n1")
	invoke(t, "", "cluster", "tls", "init", "--dir", dir, "n1=10.0.0.7", "n2=10.0.0.2").Want(t, cli.ExitOK)
	renewed := certificate(t, dir, "n1")
	if !certificate(t, dir, "ca").Equal(ca) || renewed.CheckSignatureFrom(ca) != nil || certificate(t, dir, "n2").CheckSignatureFrom(ca) != nil {
		t.Error("the authority has changed")
	}
	if renewed.Equal(n1) || renewed.VerifyHostname("10.0.0.7") != nil || string(renewed.RawSubjectPublicKeyInfo) != string(n1.RawSubjectPublicKeyInfo) {
		t.Error("the certificate was not renewed for the same key")
	}
	if err := os.Remove(filepath.Join(dir, "ca.key")); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "cluster", "tls", "init", "--dir", dir, "n3=10.0.0.3").Want(t, cli.ExitUsage).Says(t, "ca.key is missing")
}

// TestTLSRotate_neverSeparatesNodes replaces the authority of two nodes one after the other. At each
// step, they must accept each other's certificates.
func TestTLSRotate_neverSeparatesNodes(t *testing.T) {
	dir := t.TempDir()
	run := func(args ...string) {
		invoke(t, "", append([]string{"cluster", "tls"}, append(args, "--dir", dir)...)...).Want(t, cli.ExitOK)
	}
	type node struct {
		ca   *x509.CertPool
		cert *x509.Certificate
	}
	var nodes [2]node
	check := func(step string) {
		t.Helper()
		for i := range nodes {
			if _, err := nodes[i].cert.Verify(x509.VerifyOptions{DNSName: "10.0.0.1", Roots: nodes[1-i].ca, CurrentTime: clitest.Noon}); err != nil {
				t.Errorf("%s: %v", step, err)
			}
		}
	}
	copyTo := func(step string, change func(n *node)) {
		for i := range nodes {
			change(&nodes[i])
			check(step)
		}
	}
	authorities := func(n *node) {
		text, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
		n.ca = x509.NewCertPool()
		if err != nil || !n.ca.AppendCertsFromPEM(text) {
			t.Fatalf("%s: %v", text, err)
		}
	}
	run("init", "n1=10.0.0.1")
	old := certificate(t, dir, "n1")
	for i := range nodes {
		authorities(&nodes[i])
		nodes[i].cert = old
	}
	check("before")
	run("rotate")
	copyTo("both authorities", authorities)
	invoke(t, "", "cluster", "tls", "rotate", "--dir", dir).Want(t, cli.ExitUsage).Says(t, "--finish")
	invoke(t, "", "cluster", "tls", "rotate", "--finish", "--dir", dir).Want(t, cli.ExitUsage).Says(t, "n1.pem", "windrow cluster tls init --dir "+dir)
	run("init", "n1=10.0.0.1")
	renewed := certificate(t, dir, "n1")
	copyTo("new certificates", func(n *node) { n.cert = renewed })
	run("rotate", "--finish")
	copyTo("only the new authority", authorities)
	if _, err := old.Verify(x509.VerifyOptions{Roots: nodes[0].ca, CurrentTime: clitest.Noon}); err == nil {
		t.Error("the old certificate is still valid")
	}
	invoke(t, "", "cluster", "tls", "rotate", "--finish", "--dir", dir).Want(t, cli.ExitUsage).Says(t, "only one authority")
}

// TestTLSRotate_ofAClusterFolder replaces the authority that windrow cluster init has created.
func TestTLSRotate_ofAClusterFolder(t *testing.T) {
	dir := t.TempDir()
	initialize := []string{"cluster", "init", "--dir", dir, "n1=10.0.0.1"}
	invoke(t, "", initialize...).Want(t, cli.ExitOK)
	old := certificate(t, dir, "n1/node")
	if out := invoke(t, "", "cluster", "tls", "rotate", "--dir", dir).Want(t, cli.ExitOK); !strings.Contains(out.Stdout, "windrow cluster init --dir "+dir) {
		t.Errorf("it prints %s", out.Stdout)
	}
	invoke(t, "", "cluster", "tls", "rotate", "--dir", dir, "--finish").Want(t, cli.ExitUsage).Says(t, "n1/node.pem", "windrow cluster init")
	invoke(t, "", initialize...).Want(t, cli.ExitOK)
	invoke(t, "", "cluster", "tls", "rotate", "--dir", dir, "--finish").Want(t, cli.ExitOK)
	text, err := os.ReadFile(filepath.Join(dir, "n1", "ca.pem"))
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(text) {
		t.Fatalf("%s, %v", text, err)
	}
	if _, err := certificate(t, dir, "n1/node").Verify(x509.VerifyOptions{Roots: roots, CurrentTime: clitest.Noon}); err != nil {
		t.Error(err)
	}
	if _, err := old.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: clitest.Noon}); err == nil {
		t.Error("the old certificate is still valid")
	}
}

func TestTLSInit_refusesWrongNodes(t *testing.T) {
	dir := t.TempDir()
	for _, args := range [][]string{{"n1=10.0.0.1:8090"}, {"n1="}, {"../n1=10.0.0.1"}, {"ca=10.0.0.1"}, {"n1=a", "n1=b"}, {"n1=a", "--worker", "n1=b"},
		{"n1=a", "--days", "0"}, {"n1=a", "--worker-namespaces", "n1=sales"}, {"--worker", "w1=a", "--worker-namespaces", "w1="}} {
		invoke(t, "", append([]string{"cluster", "tls", "init", "--dir", dir}, args...)...).Want(t, cli.ExitUsage)
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		t.Errorf("%v, %v", files, err)
	}
}

func TestClusterInit_rejectsOneAddressForTwoNodes(t *testing.T) {
	t.Parallel()
	for _, nodes := range []string{"a=10.0.0.1 b=10.0.0.1", "a=db.example --worker b=DB.example.", "a=127.0.0.2 b=localhost", "a=fd00::1 b=fd00:0::1"} {
		args := append([]string{"cluster", "init", "--dir", t.TempDir()}, strings.Fields(nodes)...)
		invoke(t, "", args...).Want(t, cli.ExitUsage).Says(t, "a and b have the same address")
	}
	invoke(t, "", "cluster", "init", "--dir", t.TempDir(), "a=10.0.0.1,all.example", "b=10.0.0.2,all.example").Want(t, 0)
}
