package egress

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"syscall"
	"time"
)

// Options contains the limits of a client.
type Options struct {
	Guard Guard
	// Timeout limits one request including its response. The request's context
	// can end it earlier.
	Timeout time.Duration
	// Redirects is the maximum number of redirects to follow. Each new
	// connection is checked. If it is 0, the client returns the redirect
	// response.
	Redirects int
	// Body is the maximum number of bytes of a response body that can be read.
	Body int64
	// Tunnel connects with Guard.Tunnel, for URLs that strangers choose.
	Tunnel bool
}

const (
	connectWithin = 10 * time.Second
	headerBytes   = 64 << 10
	idleFor       = 30 * time.Second
	// unreadBytes is the part of a response over HTTP/2 that the node holds if nobody reads
	// it. Go's default is 4 MiB.
	unreadBytes = 512 << 10
)

// DialContext connects to an allowed address over TCP, without a proxy.
func (g *Guard) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	return g.dial(ctx, address, g.Control)
}

func (g *Guard) dial(ctx context.Context, address string, control func(string, string, syscall.RawConn) error) (net.Conn, error) {
	d := &net.Dialer{Timeout: connectWithin, Resolver: g.Resolver, Control: control}
	if g.Dial != nil {
		return g.Dial(ctx, d, address)
	}
	return d.DialContext(ctx, "tcp", address)
}

// TLS returns the settings with which a server's certificate is verified.
func (g *Guard) TLS(serverName string) *tls.Config {
	return &tls.Config{ServerName: serverName, RootCAs: g.Roots, MinVersion: tls.VersionTLS12}
}

// Transport returns an HTTP transport that only connects to allowed addresses, and to the proxy.
func (g *Guard) Transport() *http.Transport {
	return &http.Transport{
		Proxy:                  g.proxyForRequest,
		DialContext:            g.dialForRequest,
		TLSClientConfig:        g.TLS(""),
		TLSHandshakeTimeout:    connectWithin,
		MaxResponseHeaderBytes: headerBytes,
		IdleConnTimeout:        idleFor,
		MaxIdleConns:           100,
		MaxIdleConnsPerHost:    4,
		ForceAttemptHTTP2:      true,
		HTTP2:                  &http.HTTP2Config{MaxReceiveBufferPerStream: unreadBytes},
	}
}

// Client returns an HTTP client with limits.
func Client(o Options) *http.Client {
	transport := o.Guard.Transport()
	transport.ResponseHeaderTimeout = o.Timeout
	if o.Tunnel {
		transport.Proxy, transport.DialContext = nil, o.Guard.Tunnel
	}
	return &http.Client{
		Transport: bounded{transport, o.Body},
		Timeout:   o.Timeout,
		CheckRedirect: func(r *http.Request, via []*http.Request) error {
			switch {
			case o.Redirects == 0:
				return http.ErrUseLastResponse
			case len(via) > o.Redirects:
				return fmt.Errorf("more than %d redirects", o.Redirects)
			case via[len(via)-1].URL.Scheme == "https" && r.URL.Scheme != "https":
				return fmt.Errorf("%w: a redirect from https to %s", ErrRefused, r.URL.Scheme)
			}
			return CheckURL(r.URL)
		},
	}
}

// CheckURL returns an error for a URL that no client of this package supports.
func CheckURL(u *url.URL) error {
	switch {
	case u.Scheme != "http" && u.Scheme != "https":
		return fmt.Errorf("%w: the scheme is %q, not https or http", ErrRefused, u.Scheme)
	case u.Hostname() == "":
		return fmt.Errorf("%w: the URL has no host", ErrRefused)
	case u.User != nil:
		return fmt.Errorf("%w: the URL contains a user or a password", ErrRefused)
	}
	return nil
}

// CheckTarget returns an error for a URL that the client of this guard would refuse. It
// does not look up names: their addresses count when a request is sent.
func (g *Guard) CheckTarget(u *url.URL) error {
	if err := CheckURL(u); err != nil {
		return err
	}
	a, err := netip.ParseAddr(strings.Trim(u.Hostname(), "[]"))
	if err != nil {
		return nil //nolint:nilerr // it is a name
	}
	return g.Check(a)
}

// Bounded returns a transport whose response bodies fail with ErrTooLarge after a number of bytes.
func Bounded(t *http.Transport, body int64) http.RoundTripper { return bounded{t, body} }

// bounded limits the size of response bodies.
type bounded struct {
	*http.Transport
	body int64
}

// RoundTrip implements http.RoundTripper.
func (b bounded) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := CheckURL(r.URL); err != nil {
		return nil, err
	}
	resp, err := b.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	resp.Body = &limited{ReadCloser: resp.Body, left: b.body}
	return resp, nil
}

// ErrTooLarge reports that a response body exceeds its limit.
var ErrTooLarge = errors.New("the response is too large")

type limited struct {
	io.ReadCloser
	left int64
}

func (l *limited) Read(p []byte) (int, error) {
	if l.left <= 0 {
		if n, err := l.ReadCloser.Read(make([]byte, 1)); n == 0 {
			return 0, err
		}
		return 0, ErrTooLarge
	}
	if int64(len(p)) > l.left {
		p = p[:l.left]
	}
	n, err := l.ReadCloser.Read(p)
	l.left -= int64(n)
	return n, err
}
