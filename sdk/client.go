package windrow

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

// Client sends requests to one cluster. It is safe for concurrent use.
type Client struct {
	*connection
	namespace string
}

// connection is the state that the clients of several namespaces share.
type connection struct {
	config Config
	http   *http.Client
	// current is the index in config.Servers of the server in use.
	current atomic.Uint32
	// index is the highest log index seen in a response. Reads ask for a state
	// that is at least as new.
	index atomic.Uint64
	// sleep waits between rounds of attempts. Tests replace it.
	sleep func(context.Context, time.Duration) error
}

// New returns a client for the given configuration. It does not connect until
// the first request.
func New(config Config) (*Client, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	transport := config.Transport
	if transport == nil {
		transport = newTransport(&config)
	}
	c := &connection{config: config, http: &http.Client{Transport: transport}, sleep: sleep}
	return &Client{connection: c, namespace: config.Namespace}, nil
}

// newTransport keeps many idle connections for each server, because clients
// usually send many concurrent requests to a single one.
func newTransport(config *Config) *http.Transport {
	dialer := &net.Dialer{Timeout: 3 * time.Second, KeepAlive: 15 * time.Second}
	return &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           dialer.DialContext,
		TLSClientConfig:       config.TLS,
		TLSHandshakeTimeout:   5 * time.Second,
		MaxIdleConns:          512,
		MaxIdleConnsPerHost:   256,
		IdleConnTimeout:       60 * time.Second,
		ExpectContinueTimeout: time.Second,
		ForceAttemptHTTP2:     true,
	}
}

// WithNamespace returns a client for another namespace. It shares connections
// and the log index with c.
func (c *Client) WithNamespace(namespace string) *Client {
	return &Client{connection: c.connection, namespace: namespace}
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Index returns the highest log index that this client has seen. Pass it to the
// Seen method of a client in another process, to make that client read what
// this one wrote.
func (c *Client) Index() uint64 { return c.index.Load() }

// Servers returns the addresses of the configured servers.
func (c *Client) Servers() []string { return append([]string(nil), c.config.Servers...) }

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
