package egress_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/egress/egresstest"
)

// companyProxy needs a login. It answers plain requests itself, and opens tunnels to IP addresses.
type companyProxy struct {
	*httptest.Server
	mu    sync.Mutex
	asked []string
}

func newCompanyProxy(t *testing.T, internet *egresstest.Internet) (*companyProxy, egress.Guard) {
	p := &companyProxy{}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		p.asked = append(p.asked, r.Method+" "+r.RequestURI)
		p.mu.Unlock()
		if r.Header.Get("Proxy-Authorization") != "Basic bWU6cHc=" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		if r.Method != http.MethodConnect {
			_, _ = io.WriteString(w, "from the proxy")
			return
		}
		system, err := internet.Connect(r.Context(), netip.MustParseAddrPort(r.RequestURI))
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		client, _, _ := http.NewResponseController(w).Hijack()
		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(system, client); _ = system.Close() }()
		_, _ = io.Copy(client, system)
		_ = client.Close()
	}))
	t.Cleanup(p.Close)
	url := strings.Replace(p.URL, "//", "//me:pw@", 1)
	return p, egress.Guard{Network: internet.Network(), Proxy: egress.NewProxy(egress.ProxyConfig{HTTPProxy: url, HTTPSProxy: url, NoProxy: "direct.example"})}
}

func (p *companyProxy) saw(t *testing.T, want ...string) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.asked, want) {
		t.Errorf("the proxy has received %q", p.asked)
	}
}

func get(c *http.Client, url string) (string, error) {
	defer c.CloseIdleConnections()
	resp, err := c.Get(url)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return string(body), err
}

var hello = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "hello") })

func TestClient_sendsNamesToATrustedProxy(t *testing.T) {
	internet := egresstest.New(t)
	internet.Serve("direct.example", hello)
	proxy, guard := newCompanyProxy(t, internet)
	guard.TrustProxy = true
	c := egress.Client(egress.Options{Guard: guard, Body: 100})
	for url, want := range map[string]string{"http://unknown.example/orders": "from the proxy", "https://direct.example": "hello"} {
		if got, err := get(c, url); err != nil || got != want {
			t.Errorf("%s: %q, %v", url, got, err)
		}
	}
	for _, url := range []string{"http://169.254.169.254", "http://[::ffff:10.0.0.1]", "http://0xa9.254.169.254", "http://2852039166", proxy.URL, "http://localhost:1"} {
		if _, err := get(c, url); !errors.Is(err, egress.ErrRefused) {
			t.Errorf("%s: %v", url, err)
		}
	}
	proxy.saw(t, "GET http://unknown.example/orders")
}

// TestClient_asksTheProxyForTheCheckedAddress verifies that a tenant's DNS server cannot lead the proxy to a
// private address: neither with a second answer, nor by failing. Trust does not count for the public internet.
func TestClient_asksTheProxyForTheCheckedAddress(t *testing.T) {
	for _, public := range []bool{false, true} {
		internet := egresstest.New(t)
		shop := internet.Serve("shop.example", hello)
		internet.Name("shop.example", shop, "10.0.0.1")
		internet.Name("down.example", "93.184.1.1")
		proxy, guard := newCompanyProxy(t, internet)
		guard.TrustProxy = public
		c := egress.Client(egress.Options{Guard: guard, Body: 100, Tunnel: public})
		if got, err := get(c, "https://shop.example"); err != nil || got != "hello" {
			t.Errorf("%q, %v", got, err)
		}
		for _, url := range []string{"https://shop.example", "http://169.254.169.254", "http://0xa9.254.169.254", proxy.URL} {
			if _, err := get(c, url); !errors.Is(err, egress.ErrRefused) {
				t.Errorf("%s: %v", url, err)
			}
		}
		for _, url := range []string{"https://unknown.example", "http://unknown.example", "http://down.example"} {
			if _, err := get(c, url); !errors.Is(err, egress.ErrProxy) || strings.Contains(err.Error(), "--egress-trust-proxy") == public {
				t.Errorf("%s: %v", url, err)
			}
		}
		guard.Resolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, os.ErrDeadlineExceeded }}
		if _, err := get(egress.Client(egress.Options{Guard: guard, Tunnel: public}), "http://slow.example"); !errors.Is(err, egress.ErrProxy) {
			t.Errorf("without an answer of DNS: %v", err)
		}
		proxy.saw(t, "CONNECT "+shop+":443", "CONNECT 93.184.1.1:80")
	}
}
