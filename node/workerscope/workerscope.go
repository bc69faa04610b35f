// Package workerscope keeps a worker whose certificate names some namespaces out of all others. A
// tenant can control such a worker, so a server believes nothing that it says.
package workerscope

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cluster/blob/transfer"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/node/server"
)

// callKnows asks another server whether a worker knows the content of a blob.
const callKnows = "blob.knows"

// knowsRequest is the body of callKnows. The reply is a JSON boolean.
type knowsRequest struct {
	Scope  peer.Scope
	Digest string
}

// askWithin limits the time of callKnows.
const askWithin = 5 * time.Second

// Guard applies the limits of workers on a server. It implements transfer.Policy.
type Guard struct {
	server  *server.Server
	uploads *submit.UploadQuota
	others  func() []string
	started time.Time
}

// New returns a guard, and answers those of the other servers from then on. others returns their addresses.
func New(s *server.Server, uploads *submit.UploadQuota, others func() []string) *Guard {
	g := &Guard{server: s, uploads: uploads, others: others, started: time.Now()}
	s.Net.HandleCall(callKnows, func(_ context.Context, body []byte) ([]byte, error) {
		var q knowsRequest
		if err := json.Unmarshal(body, &q); err != nil {
			return nil, err
		}
		return json.Marshal(g.canRead(&q.Scope, q.Digest))
	})
	return g
}

// CanFetch implements transfer.Policy.
func (g *Guard) CanFetch(ctx context.Context, digest string) bool {
	scope := peer.ScopeFrom(ctx)
	return scope == nil || g.canRead(scope, digest)
}

// CanReference reports whether the worker that has made a call may add a blob to its namespaces.
func (g *Guard) CanReference(ctx context.Context, digest string) bool {
	scope := peer.ScopeFrom(ctx)
	return scope == nil || g.canReference(ctx, scope, digest)
}

// AdmitPush implements transfer.Policy.
func (g *Guard) AdmitPush(ctx context.Context) error {
	if scope := peer.ScopeFrom(ctx); scope != nil {
		return g.uploadsOf(scope).Admit()
	}
	return nil
}

// Pushed implements transfer.Policy.
func (g *Guard) Pushed(from transfer.Origin, stored blob.Info) {
	if from.Worker != nil {
		g.uploadsOf(from.Worker).Add(stored.Digest, stored.Size)
	} else if from.Namespace != "" {
		g.uploads.AddCopy(from.Namespace, stored.Digest, stored.Size)
	}
}

func (g *Guard) uploadsOf(scope *peer.Scope) submit.WorkerUploads {
	return g.uploads.OfWorker(scope.Node, scope.Namespaces)
}

// canRead reports whether a namespace of a worker references a blob, or whether the worker has
// stored it or was told to load it. A server forgets the last two when it restarts, so it allows
// the blobs from before that nothing references. They are deleted within an hour.
func (g *Guard) canRead(scope *peer.Scope, digest string) bool {
	if g.uploadsOf(scope).Has(digest) {
		return true
	}
	info, err := g.server.Blobs.Local.Stat(digest)
	forgotten := err == nil && info.Touched.Before(g.started)
	return slices.ContainsFunc(scope.Namespaces, func(namespace string) bool { return g.server.BlobReadable(namespace, digest, forgotten) })
}

// canReference is canRead on any server. A worker stores its blobs on a majority, which may not
// include the leader.
func (g *Guard) canReference(ctx context.Context, scope *peer.Scope, digest string) bool {
	if g.canRead(scope, digest) {
		return true
	}
	body, err := json.Marshal(&knowsRequest{*scope, digest})
	if err != nil {
		return false
	}
	return slices.ContainsFunc(g.others(), func(addr string) bool {
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		defer cancel()
		reply, err := g.server.Net.Call(ctx, addr, callKnows, body)
		return err == nil && string(reply) == "true"
	})
}
