package httpproxy

import (
	"cmp"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
)

const (
	// keptFor is the time for which unused connections to a system are kept.
	keptFor = 90 * time.Second
	// loginKeptFor is the same for tokens, because some services limit how many they issue.
	loginKeptFor = time.Hour
	// maxCached limits the connections of a namespace whose logins are kept. Each one can hold long secrets.
	maxCached = 256
	// idlePerHost is the number of unused connections that are kept for each host. Waiting attempts end in waves.
	idlePerHost = 100
	// continueWithin is how long the host waits for a system's permission to send a body
	// (Expect: 100-continue). Some systems do not know this header.
	continueWithin = time.Second
)

// Upstream is the system of one connection. Its network connections are shared by all
// tasks that use the connection, and by no others.
type Upstream struct {
	name      string
	transport *http.Transport
	early     *earlyDialer
	log       *slog.Logger
}

// NewLogin returns what a protocol keeps of a connection's credentials, such as a token.
type NewLogin[L any] func(to *connect.Target, issuers Issuers) (L, error)

// Issuers returns a client for a service that issues temporary credentials, with the TLS settings of a target.
type Issuers func(*connect.Target) (*http.Client, error)

// Upstreams keeps network connections to the systems of all connections, each with its login.
type Upstreams[L any] struct {
	guard    egress.Guard
	log      *slog.Logger
	newLogin NewLogin[L]

	mu      sync.Mutex
	cache   map[[2]string]*cachedUpstream[L] // by namespace and name of the connection
	cleaner *time.Timer                      // calls clean; nil while the cache is empty
}

type cachedUpstream[L any] struct {
	up      *Upstream
	login   L
	version uint64
	used    time.Time
}

// NewUpstreams returns an empty set.
func NewUpstreams[L any](guard egress.Guard, log *slog.Logger, newLogin NewLogin[L]) *Upstreams[L] {
	return &Upstreams[L]{guard: guard, log: log, newLogin: newLogin, cache: map[[2]string]*cachedUpstream[L]{}}
}

// Get returns the system of a connection. After a change of the connection, it returns a
// new one, which uses neither the old network connections nor the old login.
func (u *Upstreams[L]) Get(to *connect.Target) (*Upstream, L, error) {
	if k := u.loadOrStore(to, nil); k != nil {
		return k.up, k.login, nil
	}
	up, login, err := u.create(to) // without the lock, because a tenant's keys and credentials decide how long it takes
	if err != nil {
		return nil, login, err
	}
	k := u.loadOrStore(to, &cachedUpstream[L]{up: up, login: login, version: to.Version})
	return k.up, k.login, nil
}

// loadOrStore returns what is kept for this version of a connection. Otherwise, it keeps and returns fresh, which can be nil.
func (u *Upstreams[L]) loadOrStore(to *connect.Target, fresh *cachedUpstream[L]) *cachedUpstream[L] {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := time.Now()
	key := [2]string{to.Namespace, to.Name}
	switch old := u.cache[key]; {
	case old != nil && old.version == to.Version:
		old.used = now
		return old
	case fresh == nil:
		return nil
	case old != nil:
		old.up.transport.CloseIdleConnections()
	}
	fresh.used, u.cache[key] = now, fresh
	u.limit(to.Namespace)
	if u.cleaner == nil {
		u.cleaner = time.AfterFunc(keptFor, u.clean)
	}
	return fresh
}

// limit forgets the system that a namespace has not used for the longest time, if it has too many.
func (u *Upstreams[L]) limit(namespace string) {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(u.cache)), func(key [2]string) bool { return key[0] != namespace })
	if len(keys) > maxCached {
		oldest := slices.MinFunc(keys, func(a, b [2]string) int { return u.cache[a].used.Compare(u.cache[b].used) })
		u.cache[oldest].up.transport.CloseIdleConnections()
		delete(u.cache, oldest)
	}
}

// ForTest is like Get, but uses and keeps no network connection and no login.
func (u *Upstreams[L]) ForTest(to *connect.Target) (*Upstream, L, error) {
	up, login, err := u.create(to)
	if err == nil {
		up.transport.DisableKeepAlives = true
	}
	return up, login, err
}

// Send sends a request as it is. It does not follow redirects.
func (u *Upstream) Send(r *http.Request) (*http.Response, error) { return u.transport.RoundTrip(r) }

// clean forgets the systems that were not used for some time, so that an idle node holds no credentials.
func (u *Upstreams[L]) clean() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for key, k := range u.cache { // order: each entry is checked alone
		if time.Since(k.used) > loginKeptFor {
			k.up.transport.CloseIdleConnections()
			delete(u.cache, key)
		}
	}
	if len(u.cache) == 0 {
		u.cleaner = nil
	} else {
		u.cleaner.Reset(keptFor)
	}
}

// Close closes unused network connections.
func (u *Upstreams[L]) Close() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, k := range u.cache { // order: each is closed alone
		k.up.transport.CloseIdleConnections()
	}
	clear(u.cache)
	if u.cleaner != nil {
		u.cleaner.Stop()
		u.cleaner = nil
	}
}

func (u *Upstreams[L]) create(to *connect.Target) (up *Upstream, login L, err error) {
	t, err := u.newTransport(to)
	if err != nil {
		return nil, login, err
	}
	login, err = u.newLogin(to, u.newIssuerClient)
	return &Upstream{name: to.Name, transport: t, early: dialEarly(t), log: u.log}, login, err
}

func (u *Upstreams[L]) newTransport(to *connect.Target) (*http.Transport, error) {
	t := u.guard.Transport()
	t.IdleConnTimeout, t.MaxIdleConnsPerHost, t.ExpectContinueTimeout = keptFor, idlePerHost, continueWithin
	mode, err := to.TLSMode(nil)
	if err != nil {
		return nil, err
	}
	if t.TLSClientConfig, err = to.TLSConfig(mode); err != nil { // the URL decides whether TLS is used
		return nil, err
	}
	t.TLSClientConfig.ServerName, t.TLSClientConfig.RootCAs = "", cmp.Or(t.TLSClientConfig.RootCAs, u.guard.Roots)
	if to.Extra["pool_size"] != nil {
		if t.MaxConnsPerHost, err = pool.Size(to); err != nil {
			return nil, &connect.Error{Kind: connect.Denied, Message: err.Error()}
		}
		t.DisableKeepAlives = t.MaxConnsPerHost == 0
	}
	return t, nil
}

// Limits of a request for temporary credentials.
const (
	issueWithin = 30 * time.Second
	maxIssued   = 256 << 10 // bytes of the response
)

// newIssuerClient returns the client for the service that issues temporary credentials. It follows no
// redirects, so that secrets reach only that service. Its requests are rare, so it keeps no connection.
func (u *Upstreams[L]) newIssuerClient(to *connect.Target) (*http.Client, error) {
	t, err := u.newTransport(to)
	if err != nil {
		return nil, err
	}
	t.DisableKeepAlives = true
	return &http.Client{Transport: egress.Bounded(t, maxIssued), Timeout: issueWithin,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}, nil
}
