package egress

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"
)

// ProxyConfig names the proxies of a company, as HTTP_PROXY, HTTPS_PROXY and NO_PROXY do.
type ProxyConfig httpproxy.Config

// ProxyFromEnvironment reads these variables.
func ProxyFromEnvironment() ProxyConfig { return ProxyConfig(*httpproxy.FromEnvironment()) }

// Proxy chooses the proxy for a URL.
type Proxy struct {
	choose    func(*url.URL) (*url.URL, error)
	addresses []string // of all proxies
}

// NewProxy returns nil if the configuration names no proxy.
func NewProxy(c ProxyConfig) *Proxy {
	p := &Proxy{choose: (*httpproxy.Config)(&c).ProxyFunc()}
	withoutExceptions := (&httpproxy.Config{HTTPProxy: c.HTTPProxy, HTTPSProxy: c.HTTPSProxy}).ProxyFunc()
	for _, scheme := range []string{"http", "https"} {
		if proxy, _ := withoutExceptions(&url.URL{Scheme: scheme, Host: "any.invalid"}); proxy != nil { // only CGI programs get an error
			p.addresses = append(p.addresses, addressOf(proxy))
		}
	}
	if len(p.addresses) == 0 {
		return nil
	}
	return p
}

var defaultPorts = map[string]string{"http": "80", "https": "443", "socks5": "1080", "socks5h": "1080"}

func addressOf(u *url.URL) string {
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultPorts[u.Scheme]))
}

// listensOn reports whether an address is that of a proxy.
func (p *Proxy) listensOn(address string) bool {
	return p != nil && slices.ContainsFunc(p.addresses, func(own string) bool { return strings.EqualFold(own, address) })
}

// proxyForRequest returns the proxy to which a request goes with the name of its host, or nil. The
// guard cannot see what the proxy finds for that name, so only a trusted proxy receives one.
func (g *Guard) proxyForRequest(r *http.Request) (*url.URL, error) {
	if g.Proxy.listensOn(addressOf(r.URL)) {
		return nil, fmt.Errorf("%w: %s is the proxy", ErrRefused, r.URL.Host)
	}
	if g.Proxy == nil || !g.TrustProxy {
		return nil, nil //nolint:nilnil // as http.Transport expects it
	}
	proxy, err := g.Proxy.choose(r.URL)
	if proxy == nil || err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), lookUpWithin)
	defer cancel()
	if _, err := g.lookUp(ctx, addressOf(r.URL)); errors.Is(err, ErrRefused) {
		return nil, err
	}
	return proxy, nil
}

// lookUpWithin limits how long a request through a trusted proxy waits for DNS, which may never answer.
// That lookup only finds mistakes.
const lookUpWithin = 200 * time.Millisecond

// dialForRequest connects to what proxyForRequest has chosen. The proxy usually has a private address,
// and proxyForRequest refuses requests for it.
func (g *Guard) dialForRequest(ctx context.Context, network, address string) (net.Conn, error) {
	switch {
	case g.Proxy.listensOn(address):
		return g.dial(ctx, address, nil)
	case g.TrustProxy:
		return g.DialContext(ctx, network, address)
	}
	conn, err := g.Tunnel(ctx, network, address)
	if errors.Is(err, ErrProxy) {
		err = fmt.Errorf("%w. If it needs host names, start windrowd with --egress-trust-proxy", err)
	}
	return conn, err
}

// lookUp resolves an address, and checks all answers.
func (g *Guard) lookUp(ctx context.Context, address string) (list []netip.AddrPort, err error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("%w: the port %q", ErrRefused, text)
	}
	if _, err := netip.ParseAddr(host); err != nil && isNumeric(host) { // a proxy can read 0x7f.1 as 127.0.0.1
		return nil, fmt.Errorf("%w: %s is not a usual IP address", ErrRefused, host)
	}
	found, err := g.Resolver.LookupNetIP(ctx, "ip", host)
	for _, ip := range found {
		to := netip.AddrPortFrom(ip.Unmap(), uint16(port))
		if err := g.checkPort(to); err != nil {
			return nil, err
		}
		list = append(list, to)
	}
	return list, err
}

// isNumeric reports whether the last part of a host starts with a digit, which no top-level domain does.
func isNumeric(host string) bool {
	host = strings.TrimSuffix(host, ".")
	last := host[strings.LastIndexByte(host, '.')+1:]
	return last != "" && last[0] >= '0' && last[0] <= '9'
}

// Tunnel is like DialContext, but uses the proxy if there is one. It asks the proxy for the IP address
// that it has checked, so that no second DNS answer can lead elsewhere.
func (g *Guard) Tunnel(ctx context.Context, network, address string) (net.Conn, error) {
	if g.Proxy == nil {
		return g.DialContext(ctx, network, address)
	}
	target := &url.URL{Scheme: "https", Host: address}
	if target.Port() == defaultPorts["http"] {
		target.Scheme = "http"
	}
	proxy, err := g.Proxy.choose(target)
	switch {
	case err != nil:
		return nil, err
	case proxy == nil:
		return g.DialContext(ctx, network, address)
	case proxy.Scheme != "http" && proxy.Scheme != "https":
		return nil, fmt.Errorf("%w: it uses %s instead of HTTP", ErrProxy, proxy.Scheme)
	}
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	list, err := g.lookUp(ctx, address)
	if _, unresolved := errors.AsType[*net.DNSError](err); unresolved {
		return nil, fmt.Errorf("%w: the node finds no address for %s", ErrProxy, target.Hostname())
	}
	for _, to := range list {
		var conn net.Conn
		if conn, err = g.openTunnel(ctx, proxy, to); err == nil {
			return conn, nil
		}
	}
	return nil, err
}

// ErrProxy reports that the proxy has opened no tunnel.
var ErrProxy = errors.New("the proxy of the node does not connect")

func (g *Guard) openTunnel(ctx context.Context, proxy *url.URL, to netip.AddrPort) (net.Conn, error) {
	plain, err := g.dial(ctx, addressOf(proxy), nil)
	if err != nil {
		return nil, fmt.Errorf("%w: it is unreachable", ErrProxy) // the cause contains its private address
	}
	conn := plain
	if proxy.Scheme == "https" {
		conn = tls.Client(plain, g.TLS(proxy.Hostname()))
	}
	stop := context.AfterFunc(ctx, func() { _ = plain.Close() })
	if err = askProxy(conn, proxy.User, to); !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = plain.Close()
		return nil, err
	}
	return conn, nil
}

// askProxy sends CONNECT, and reads the response.
func askProxy(conn net.Conn, user *url.Userinfo, to netip.AddrPort) error {
	r := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: to.String()}, Host: to.String(), Header: http.Header{}}
	if user != nil {
		password, _ := user.Password()
		r.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := r.Write(conn); err != nil {
		return err
	}
	resp, err := http.ReadResponse(bufio.NewReader(io.LimitReader(byteReader{conn}, headerBytes)), r) //nolint:bodyclose // the body is the tunnel
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%w: status %d", ErrProxy, resp.StatusCode)
	}
	return err
}

// byteReader reads one byte at a time, so that a buffer takes nothing of what follows the response.
type byteReader struct{ io.Reader }

func (r byteReader) Read(p []byte) (int, error) { return r.Reader.Read(p[:min(len(p), 1)]) }
