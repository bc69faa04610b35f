package doctor

import (
	"context"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// CallHealth asks a node for the quick part of its examination.
const CallHealth = "node.health"

const (
	// healthWithin limits the wait for other nodes.
	healthWithin = time.Second
	// healthKeptFor is the time for which their answers are reused, because every open web UI asks for them.
	healthKeptFor = 2 * time.Second
	// expiryIsUrgent is the remaining time from which a certificate makes the cluster unhealthy.
	expiryIsUrgent = 24 * time.Hour
)

const renewCertificate = "Renew the certificate with windrow cluster tls init. The node uses the new file without a restart."

type healthCache struct {
	mu       sync.Mutex
	at       time.Time
	findings []wire.Finding
}

// Health implements overview.HealthReader.
func (d *Doctor) Health(ctx context.Context, status *wire.Cluster) []wire.Finding {
	cache := &d.health
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if time.Since(cache.at) < healthKeptFor {
		return cache.findings
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), healthWithin) // other requests share the result
	defer cancel()
	var findings []wire.Finding
	for _, e := range d.examineAll(ctx, status, CallHealth, d.checkHealth()) {
		findings = append(findings, e.Findings...)
	}
	cache.at, cache.findings = time.Now(), findings
	return findings
}

// checkHealth finds the problems of this node that need no measurement and no network.
func (d *Doctor) checkHealth() *Report {
	r := &Report{Node: d.ID, Version: d.Release}
	checkExpiry(r, d.Net.CertificateExpiry())
	if d.Server != nil {
		checkMemory(r, d.Server.Memory.Heap())
	}
	for _, check := range d.Checks {
		check(r)
	}
	return r
}

func checkExpiry(r *Report, expires time.Time) {
	switch left, date := time.Until(expires), expires.UTC().Format("2006-01-02 at 15:04 MST"); {
	case expires.IsZero():
	case left <= 0:
		r.Add(wire.SeverityError, "certificate", renewCertificate, "The node's certificate expired on %s.", date)
	case left < expiryIsUrgent:
		r.Add(wire.SeverityError, "certificate", renewCertificate, "The node's certificate expires on %s.", date)
	case left < peer.ExpiresSoon:
		r.Add(wire.SeverityWarning, "certificate", renewCertificate, "The node's certificate expires on %s.", date)
	}
}

func checkMemory(r *Report, heap resources.Heap) {
	const fix = "Let waiting tasks finish, purge some, or give the servers more memory."
	switch used, limit := resources.MiB(heap.Live), resources.MiB(heap.Limit); {
	case heap.Low():
		r.Add(wire.SeverityError, "memory", fix, "New work is refused, because the server holds %s in memory. Its limit is %s.", used, limit)
	case heap.Limit > 0 && heap.Live > heap.Limit/5*4:
		r.Add(wire.SeverityWarning, "memory", fix, "The server holds %s in memory. From %s, it refuses new work.", used, limit)
	}
}
