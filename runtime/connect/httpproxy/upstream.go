package httpproxy

import (
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

const (
	// keptFor is the time for which unused connections to a system are kept.
	keptFor = 90 * time.Second
	// idlePerHost is the number of unused connections that are kept for each host.
	idlePerHost = 10
	// continueWithin is how long the host waits for a system's permission to send a body
	// (Expect: 100-continue). Some systems do not know this header.
	continueWithin = time.Second
)

// Upstream is the system of one connection. Its network connections are shared by all
// tasks that use the connection, and by no others.
type Upstream struct {
	name      string
	version   uint64
	used      time.Time // protected by Upstreams.mu
	transport *http.Transport
	early     *earlyDialer
	hidden    *redact.Redactor
	log       *slog.Logger
}

// Upstreams keeps network connections to the systems of all connections.
type Upstreams struct {
	guard  egress.Guard
	log    *slog.Logger
	hidden func(*connect.Target) *redact.Redactor

	mu      sync.Mutex
	kept    map[[2]string]*Upstream // by namespace and name of the connection
	cleaned time.Time
}

// NewUpstreams returns an empty set. hidden returns the filter for the credentials that
// responses can contain.
func NewUpstreams(guard egress.Guard, log *slog.Logger, hidden func(*connect.Target) *redact.Redactor) *Upstreams {
	return &Upstreams{guard: guard, log: log, hidden: hidden, kept: map[[2]string]*Upstream{}}
}

// Get returns the system of a connection. After a change of the connection, it returns a
// new one, which does not use the old network connections.
func (u *Upstreams) Get(to *connect.Target) (*Upstream, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := time.Now()
	u.clean(now)
	key := [2]string{to.Namespace, to.Name}
	old := u.kept[key]
	if old != nil && old.version == to.Version {
		old.used = now
		return old, nil
	}
	transport, err := u.newTransport(to)
	if err != nil {
		return nil, err
	}
	if old != nil {
		old.transport.CloseIdleConnections()
	}
	up := &Upstream{name: to.Name, version: to.Version, used: now, transport: transport, early: dialEarly(transport), hidden: u.hidden(to), log: u.log}
	u.kept[key] = up
	return up, nil
}

// clean forgets the systems that were not used for some time. Their network connections
// are closed by then.
func (u *Upstreams) clean(now time.Time) {
	if now.Sub(u.cleaned) < keptFor {
		return
	}
	u.cleaned = now
	for key, up := range u.kept { // order: each entry is checked alone
		if now.Sub(up.used) > 2*keptFor {
			up.transport.CloseIdleConnections()
			delete(u.kept, key)
		}
	}
}

// Close closes unused network connections.
func (u *Upstreams) Close() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, up := range u.kept { // order: each is closed alone
		up.transport.CloseIdleConnections()
	}
	clear(u.kept)
}

func (u *Upstreams) newTransport(to *connect.Target) (*http.Transport, error) {
	t := u.guard.Transport()
	t.IdleConnTimeout, t.MaxIdleConnsPerHost, t.ExpectContinueTimeout = keptFor, idlePerHost, continueWithin
	roots, err := to.Roots()
	if err != nil {
		return nil, err
	}
	t.TLSClientConfig.RootCAs = roots
	if to.Extra["pool_size"] != nil {
		if t.MaxConnsPerHost, err = pool.Size(to); err != nil {
			return nil, &connect.Error{Kind: connect.Denied, Message: err.Error()}
		}
		t.DisableKeepAlives = t.MaxConnsPerHost == 0
	}
	return t, nil
}
