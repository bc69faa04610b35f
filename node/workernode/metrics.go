package workernode

import (
	"bytes"
	"context"
	"crypto/sha256"
	"net/http"
	"net/url"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	metricsPath = "/metrics"
	// authorizeWithin is well below the 10 s for which Prometheus waits.
	authorizeWithin = 3 * time.Second
)

// serveMetrics responds with the metrics of this node.
func (p *Proxy) serveMetrics(w http.ResponseWriter, r *http.Request) {
	var text bytes.Buffer
	err := p.authorizeMetrics(r)
	if err == nil {
		err = p.WriteMetrics(&text)
	}
	if err != nil {
		refuse(w, err)
		return
	}
	w.Header().Set("Content-Type", endpoint.TypeMetrics)
	_, _ = text.WriteTo(w)
}

// authorizeMetrics lets a server decide whether a client may read metrics, because a worker cannot check tokens.
// The metrics matter most when no server answers, so the last accepted token remains valid then.
func (p *Proxy) authorizeMetrics(r *http.Request) error {
	token := sha256.Sum256([]byte(r.Header.Get("Authorization")))
	last := p.scraper.Load()
	known := last != nil && *last == token
	switch status := p.probeMetrics(r); {
	case status == http.StatusOK:
		p.scraper.Store(&token)
		return nil
	case status >= http.StatusInternalServerError:
		if known || !p.Servers.Guarded() {
			return nil
		}
		return refusal.New(wire.CodeNoLeader, "this worker node cannot reach a server to check the token: try again in a few seconds")
	default:
		if known {
			p.scraper.CompareAndSwap(last, nil)
		}
		if status == http.StatusUnauthorized {
			return endpoint.Unauthorized()
		}
		return refusal.New(wire.CodeForbidden, "the servers reject this request for metrics with status %d: send it to one of them to see why", status)
	}
}

// probeMetrics returns the status with which a server answers the client's request, or 502 if it does not.
func (p *Proxy) probeMetrics(r *http.Request) int {
	ctx, cancel := context.WithTimeout(r.Context(), authorizeWithin)
	defer cancel()
	target := &url.URL{Scheme: p.Scheme, Host: p.Servers.httpAddr(), Path: metricsPath}
	probe := &http.Request{Method: http.MethodHead, URL: target, Host: r.Host, Header: r.Header.Clone()}
	response, err := p.rest.Transport.RoundTrip(probe.WithContext(ctx))
	if err != nil {
		return http.StatusBadGateway
	}
	defer response.Body.Close()
	return response.StatusCode
}
