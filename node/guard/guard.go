// Package guard checks the tokens of requests, and creates the administrator's token.
package guard

import (
	"context"
	"encoding/hex"
	"fmt"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
)

// Guard implements auth.Guard. Tokens are documents of the cluster, which every
// node reads again for each request. So a revoked token stops working as soon as the node
// has applied the revocation.
type Guard struct {
	server  *server.Server
	dataDir string
	// adminHash is the SHA-256 of the administrator's token for a new cluster, if people chose one.
	adminHash string
	// metrics is the token in --metrics-token-file, nil for none.
	metrics *auth.Token

	mu    sync.Mutex
	known map[string]knownToken // by id; only tokens that were used
}

// knownToken is a token whose document was read.
type knownToken struct {
	version uint32 // of the document
	access  *auth.Access
	usedAt  time.Time
}

// New returns the guard of a server. metricsFile is a file with a token for metrics, or empty.
func New(s *server.Server, dataDir, adminHash, metricsFile string) (g *Guard, err error) {
	g = &Guard{server: s, dataDir: dataDir, adminHash: adminHash, known: map[string]knownToken{}}
	if metricsFile != "" {
		if g.metrics, err = auth.ReadFile(metricsFile); err != nil {
			return nil, fmt.Errorf("--metrics-token-file: %w", err)
		}
	}
	return g, nil
}

// Identify implements auth.Guard. It allows nobody until the cluster has a token.
func (g *Guard) Identify(authorization []byte) *auth.Access {
	sent, ok := auth.Sent(authorization)
	if !ok {
		return nil
	}
	if admin, ok := g.clusterToken(); ok && admin.Equal(sent) {
		return adminAccess
	}
	if g.metrics != nil && g.metrics.Equal(sent) {
		return metricsAccess
	}
	d, ok := g.server.Document(command.KindToken, queue.DefaultNamespace, sent.ID(), 0)
	if !ok {
		g.forget(sent.ID())
		return nil
	}
	if stored, ok := tokenOf(&d); !ok || !stored.Equal(sent) {
		return nil
	}
	a := g.access(&d, time.Now())
	if a == nil || !a.ExpiresAt.IsZero() && time.Now().After(a.ExpiresAt) {
		return nil
	}
	return a
}

// Empty implements auth.Guard.
func (g *Guard) Empty() bool {
	_, ok := g.clusterToken()
	return !ok
}

var (
	adminAccess   = auth.Admin()
	metricsAccess = auth.MetricsOnly()
)

// access returns what a token allows, and notes that it was used.
func (g *Guard) access(d *command.Document, now time.Time) *auth.Access {
	g.mu.Lock()
	defer g.mu.Unlock()
	k := g.known[d.Name]
	if k.access == nil || k.version != d.Version {
		a, record, err := nodes.ReadToken(d)
		if err != nil {
			g.server.Log.Error("failed to read a token, so it does not work", "id", d.Name, "err", err)
			return nil
		}
		if record.Code != "" { // the person is still signing in
			return nil
		}
		k.version, k.access = d.Version, a
	}
	k.usedAt = now
	g.known[d.Name] = k
	return k.access
}

func (g *Guard) forget(id string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.known, id)
}

// tokenOf returns the token whose SHA-256 a document has.
func tokenOf(d *command.Document) (*auth.Token, bool) {
	var sum [32]byte
	if k, err := hex.Decode(sum[:], []byte(d.Digest)); err != nil || k != len(sum) {
		return nil, false
	}
	return auth.Sum(sum), true
}

// The last use of a token is stored at most this often, because each time needs a log entry.
const (
	storeUseEvery = 10 * time.Minute
	findUseEvery  = time.Minute
)

// StoreUse stores when tokens were last used, until ctx is done.
func (g *Guard) StoreUse(ctx context.Context) {
	tick := time.NewTicker(findUseEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			g.storeUsed(ctx, storeUseEvery)
		case <-ctx.Done():
			return
		}
	}
}

// storeUsed stores the last use of tokens whose stored one is older than the given age.
func (g *Guard) storeUsed(ctx context.Context, age time.Duration) {
	for id, at := range g.used() {
		d, ok := g.server.Document(command.KindToken, queue.DefaultNamespace, id, 0)
		if !ok {
			g.forget(id)
			continue
		}
		_, record, err := nodes.ReadToken(&d)
		token, valid := tokenOf(&d)
		if err != nil || !valid || at.Sub(record.LastUsedAt) < age {
			continue
		}
		record.LastUsedAt = at.UTC().Truncate(time.Second)
		put, err := nodes.TokenDocument(id, token.Sum(), record)
		if err == nil {
			put.IfVersion = d.Version // the token may be revoked meanwhile
			_, _, err = g.server.Cluster().Propose(ctx, command.Encode(put))
		}
		if err != nil {
			g.server.Log.Debug("failed to store the last use of a token, retrying", "id", id, "err", err)
		}
	}
}

func (g *Guard) used() map[string]time.Time {
	g.mu.Lock()
	defer g.mu.Unlock()
	out := make(map[string]time.Time, len(g.known))
	for id, k := range g.known {
		out[id] = k.usedAt
	}
	return out
}
