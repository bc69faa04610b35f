package httpproxy

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
)

// earlyDialer lets a transport connect before it has a request, so that the guest's connect can fail
// if the system is down.
type earlyDialer struct {
	transport *http.Transport
	dial      func(ctx context.Context, network, address string) (net.Conn, error)
	open      atomic.Int64                // number of network connections
	spare     atomic.Pointer[countedConn] // the one that no request has used yet, or nil
}

// dialEarly returns the earlyDialer that a transport uses from now on.
func dialEarly(t *http.Transport) *earlyDialer {
	d := &earlyDialer{transport: t, dial: t.DialContext}
	t.DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
		if c := d.spare.Swap(nil); c != nil {
			if c.address == address && pool.Alive(c.Conn) {
				return c, nil
			}
			_ = c.Close()
		}
		c, err := d.connect(ctx, address)
		if err != nil {
			return nil, err
		}
		return c, nil
	}
	return d
}

func (d *earlyDialer) connect(ctx context.Context, address string) (*countedConn, error) {
	c, err := d.dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	d.open.Add(1)
	return &countedConn{Conn: c, address: address, closed: sync.OnceFunc(func() { d.open.Add(-1) })}, nil
}

// reach returns an error if the system at a URL is down. It connects unless a network connection is open.
// The caller must call release, which closes the new connection unless a request has used it.
func (d *earlyDialer) reach(ctx context.Context, to *url.URL) (release func(), err error) {
	release = func() {}
	if d.open.Load() > 0 {
		return release, nil
	}
	if d.transport.Proxy != nil {
		proxy, _ := d.transport.Proxy(&http.Request{URL: to}) // a request reports the error
		to = cmp.Or(proxy, to)
	}
	ctx, cancel := context.WithTimeout(ctx, connect.DownWithin)
	defer cancel()
	c, err := d.connect(ctx, net.JoinHostPort(to.Hostname(), cmp.Or(to.Port(), map[string]string{"http": "80", "https": "443"}[to.Scheme])))
	switch {
	case connect.IsDown(err):
		return nil, err
	case err != nil:
		return release, nil // a request waits longer, and reports it
	}
	if other := d.spare.Swap(c); other != nil {
		_ = other.Close()
	}
	return func() {
		if d.spare.CompareAndSwap(c, nil) {
			_ = c.Close()
		}
	}, nil
}

// countedConn is a network connection that an earlyDialer counts.
type countedConn struct {
	net.Conn
	address string
	closed  func()
}

// Close implements net.Conn.
func (c *countedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}
