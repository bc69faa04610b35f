package workernode

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"net/url"
	"path"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Proxy forwards the HTTP requests of a worker node to a server. It keeps the headers
// Host and Origin, so that the server's checks still work.
type Proxy struct {
	Servers *Servers
	Log     *slog.Logger
	Scheme  string // of the servers: http or https
	// Local reports that only this machine can reach the proxy. Insecure allows others to reach
	// servers that require no token.
	Local, Insecure bool
	// WriteMetrics writes the metrics of this node.
	WriteMetrics func(io.Writer) error
	// WarmingUp reports whether this node is still preparing the modules in use.
	WarmingUp func() bool

	rest httputil.ReverseProxy
	warn sync.Once
	// scraper is the hash of the last Authorization header with which a server has allowed reading the metrics.
	scraper atomic.Pointer[[sha256.Size]byte]
}

// Forward makes the proxy ready to serve. It sends requests with the transport.
func (p *Proxy) Forward(transport http.RoundTripper) *Proxy {
	p.rest = httputil.ReverseProxy{Transport: transport, FlushInterval: -1, Rewrite: p.rewrite, ErrorHandler: p.failed,
		ErrorLog: slog.NewLogLogger(p.Log.Handler(), slog.LevelDebug)}
	return p
}

// ServeHTTP implements http.Handler. It answers requests about this node itself.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet && r.URL.Path == "/livez" {
		_, _ = io.WriteString(w, "ok\n")
		return
	}
	err := p.allowed(r.Context())
	if err == nil {
		err = p.direct(r)
	}
	if err != nil {
		refuse(w, err)
		return
	}
	if path.Clean(r.URL.Path) == "/readyz" && p.WarmingUp() {
		refuse(w, refusal.New(wire.CodeBusy, "the node is not ready: it is joining the cluster and preparing the modules in use"))
		return
	}
	if path.Clean(r.URL.Path) == metricsPath && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
		p.serveMetrics(w, r)
		return
	}
	p.rest.ServeHTTP(w, r)
}

// direct refuses requests through a proxy while no token is necessary. The servers
// cannot check this, because they do not see these headers.
func (p *Proxy) direct(r *http.Request) error {
	if p.Insecure || p.Servers.Guarded() {
		return nil
	}
	return api.Direct(r.ProtoAtLeast(1, 1), func(name string) bool { return r.Header.Get(name) != "" })
}

// allowed checks that only this machine can reach this node, or that the servers ask for
// a token.
func (p *Proxy) allowed(ctx context.Context) error {
	if p.Insecure || p.Local || p.Servers.Guarded() {
		return nil
	}
	if err := p.Servers.RefreshSoon(ctx); err != nil {
		return &refusal.Error{Code: wire.CodeNoLeader,
			Detail: "nothing was changed: this worker node does not know yet whether the cluster requires a token. Try again in a few seconds"}
	}
	if p.Servers.Guarded() {
		return nil
	}
	p.warn.Do(func() {
		p.Log.Error("the servers require no token, so this node forwards no requests: start the servers with --auth token, or this node with --insecure")
	})
	return &refusal.Error{Code: wire.CodeBusy,
		Detail: "nothing was changed: this worker node is reachable from other machines, but its servers require no token. " +
			"Start the servers with --auth token, or this node with --insecure to give everyone on the network full access"}
}

// sentKey is the context key for whether the request may have been sent.
type sentKey struct{}

func (p *Proxy) rewrite(r *httputil.ProxyRequest) {
	host := r.In.Host
	r.SetURL(&url.URL{Scheme: p.Scheme, Host: p.Servers.httpAddr()})
	r.Out.Host = host
	sent := new(atomic.Bool)
	ctx := context.WithValue(r.Out.Context(), sentKey{}, sent)
	// Once there is a connection, parts of the request may have been sent.
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent.Store(true) }})
	r.Out = r.Out.WithContext(ctx)
}

// failed responds if no server did. If the request may have been sent, it is unknown
// whether it had an effect.
func (p *Proxy) failed(w http.ResponseWriter, r *http.Request, err error) {
	p.Log.Info("no server responds", "path", r.URL.Path, "err", err)
	_ = p.Servers.Refresh(r.Context())
	sent, _ := r.Context().Value(sentKey{}).(*atomic.Bool)
	if sent != nil && sent.Load() && r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodOptions {
		refuse(w, command.ErrUnknownOutcome)
		return
	}
	refuse(w, &refusal.Error{Code: wire.CodeNoLeader,
		Detail: "nothing was changed: this worker node could not reach any server. Try again in a few seconds, or send the request to a server"})
}

// refuse responds with a problem, like a server.
func refuse(w http.ResponseWriter, err error) {
	p := api.Problem(err)
	body, err := json.Marshal(p)
	if err != nil {
		body = nil
	}
	w.Header().Set("Content-Type", wire.TypeProblem)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	if p.Status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	w.WriteHeader(p.Status)
	_, _ = w.Write(body)
}
