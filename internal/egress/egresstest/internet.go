// Package egresstest imitates the internet on loopback. Dialers, their checks and DNS queries are
// real; only the last step leads a public address to a server of the test.
package egresstest

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/windrow-dev/windrow/internal/egress"
)

// Internet has a DNS server, public addresses, and an authority that its users trust.
type Internet struct {
	t     testing.TB
	dns   net.PacketConn
	roots *x509.CertPool

	mu        sync.Mutex
	names     map[string][]netip.Addr   // the next answers; the last one stays
	routes    map[netip.AddrPort]string // to loopback
	last      netip.Addr                // that Serve has used
	connected []netip.AddrPort
}

// New returns an internet without hosts. It ends with the test.
func New(t testing.TB) *Internet {
	t.Helper()
	dns, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &Internet{t: t, dns: dns, roots: x509.NewCertPool(), names: map[string][]netip.Addr{}, routes: map[netip.AddrPort]string{},
		last: netip.MustParseAddr("93.184.216.0")}
	var work sync.WaitGroup
	work.Go(n.serveDNS)
	t.Cleanup(func() {
		_ = dns.Close()
		work.Wait()
	})
	return n
}

// Network returns what a guard needs to use this internet.
func (n *Internet) Network() egress.Network {
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", n.dns.LocalAddr().String())
	}}
	return egress.Network{Resolver: resolver, Dial: n.dial, Roots: n.roots}
}

// Name lets DNS return these addresses for a name, one for each query. The last one stays.
func (n *Internet) Name(name string, answers ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names[name] = nil
	for _, a := range answers {
		n.names[name] = append(n.names[name], netip.MustParseAddr(a))
	}
}

// Serve serves HTTP on port 80 of a new public host, and HTTPS on ports 443 and 8443. It returns the
// host's address. Create all hosts before the first connection.
func (n *Internet) Serve(name string, h http.Handler) string {
	certificate := Certificate(n.t, name)
	n.roots.AddCert(certificate.Leaf)
	plain, secure := httptest.NewServer(h), TLSServer(n.t, h, &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12})
	n.t.Cleanup(plain.Close)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.last = n.last.Next()
	n.names[name] = []netip.Addr{n.last}
	for port, s := range map[uint16]*httptest.Server{80: plain, 443: secure, 8443: secure} { // order: each is set alone
		n.routes[netip.AddrPortFrom(n.last, port)] = s.Listener.Addr().String()
	}
	return n.last.String()
}

// Connected lists the addresses that have passed the checks of dialers.
func (n *Internet) Connected() []netip.AddrPort {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.connected)
}

// diverted ends a real dial before it sends anything.
type diverted struct{ to netip.AddrPort }

func (diverted) Error() string { return "diverted to loopback" }

func (n *Internet) dial(ctx context.Context, d *net.Dialer, address string) (net.Conn, error) {
	diverting := *d
	diverting.Control = func(network, address string, raw syscall.RawConn) error {
		if d.Control != nil {
			if err := d.Control(network, address, raw); err != nil {
				return err
			}
		}
		return diverted{netip.MustParseAddrPort(address)}
	}
	_, err := diverting.DialContext(ctx, "tcp", address)
	passed, ok := errors.AsType[diverted](err)
	if !ok {
		return nil, err
	}
	n.mu.Lock()
	n.connected = append(n.connected, passed.to)
	n.mu.Unlock()
	return n.Connect(ctx, passed.to)
}

// Connect connects to an address without any check, as a proxy does.
func (n *Internet) Connect(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	n.mu.Lock()
	route := n.routes[to]
	n.mu.Unlock()
	if to.Addr().IsLoopback() {
		route = to.String()
	}
	if route == "" {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	return new(net.Dialer).DialContext(ctx, "tcp", route)
}

func (n *Internet) serveDNS() {
	for buf := make([]byte, 1500); ; {
		size, from, err := n.dns.ReadFrom(buf)
		if err != nil {
			return
		}
		var m dnsmessage.Message
		if m.Unpack(buf[:size]) != nil || len(m.Questions) != 1 {
			continue
		}
		n.answer(&m)
		if reply, err := m.Pack(); err == nil {
			_, _ = n.dns.WriteTo(reply, from) // the resolver asks again
		}
	}
}

// answer turns a query into its response.
func (n *Internet) answer(m *dnsmessage.Message) {
	n.mu.Lock()
	defer n.mu.Unlock()
	q := m.Questions[0]
	m.Response, m.Authoritative, m.Additionals = true, true, nil
	name := strings.TrimSuffix(q.Name.String(), ".")
	next := n.names[name]
	var body dnsmessage.ResourceBody
	switch owner := n.ownerOf(name); {
	case q.Type == dnsmessage.TypePTR && owner != "":
		body = &dnsmessage.PTRResource{PTR: dnsmessage.MustNewName(owner + ".")}
	case len(next) == 0:
		m.RCode = dnsmessage.RCodeNameError
		return
	case q.Type == dnsmessage.TypeA && next[0].Is4():
		body = &dnsmessage.AResource{A: next[0].As4()}
	case q.Type == dnsmessage.TypeAAAA && next[0].Is6():
		body = &dnsmessage.AAAAResource{AAAA: next[0].As16()}
	default:
		return
	}
	m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: body}}
	if len(next) > 1 {
		n.names[name] = next[1:]
	}
}

// ownerOf answers a reverse query such as 4.3.2.1.in-addr.arpa with the alphabetically first name of the address, or "".
func (n *Internet) ownerOf(query string) string {
	parts := strings.Split(strings.TrimSuffix(query, ".in-addr.arpa"), ".")
	slices.Reverse(parts)
	address, _ := netip.ParseAddr(strings.Join(parts, ".")) // no name has the zero address
	for _, name := range slices.Sorted(maps.Keys(n.names)) {
		if slices.Contains(n.names[name], address) {
			return name
		}
	}
	return ""
}

// Certificate returns a certificate for a name, which is its own authority. Servers and clients can use it.
func Certificate(t testing.TB, name string) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{DNSNames: []string{name}, NotAfter: time.Now().Add(24 * time.Hour), IsCA: true, BasicConstraintsValid: true}
	template.Subject.CommonName = name
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

// PEM returns a certificate and its key as texts.
func PEM(t testing.TB, c tls.Certificate) (certificate, key string) {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Leaf.Raw})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// TLSServer serves HTTPS on loopback until the test ends. It does not log failed handshakes.
func TLSServer(t testing.TB, h http.Handler, config *tls.Config) *httptest.Server {
	s := httptest.NewUnstartedServer(h)
	s.TLS, s.Config.ErrorLog = config, slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
	s.StartTLS()
	t.Cleanup(s.Close)
	return s
}
