package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// NamespaceService manages the settings and quotas of namespaces. To work inside another namespace, use [Client.WithNamespace].
type NamespaceService struct{ client *Client }

// List iterates over the namespaces that have modules, queues or settings.
func (s *NamespaceService) List(ctx context.Context) iter.Seq2[wire.Namespace, error] {
	return list[wire.Namespace](ctx, s.client, "/namespaces", nil)
}

// Get returns one namespace.
func (s *NamespaceService) Get(ctx context.Context, name string) (*wire.Namespace, error) {
	return exchange[wire.Namespace](ctx, s.client, http.MethodGet, "/namespaces/"+escape(name), nil)
}

// Update changes the description and quotas of a namespace.
func (s *NamespaceService) Update(ctx context.Context, name string, settings wire.NamespaceSettings) (*wire.Namespace, error) {
	return exchange[wire.Namespace](ctx, s.client, http.MethodPut, "/namespaces/"+escape(name), settings)
}

// Delete deletes the settings of a namespace. The defaults apply
// again, and a stopped namespace continues.
func (s *NamespaceService) Delete(ctx context.Context, name string) error {
	return s.client.remove(ctx, "/namespaces/"+escape(name))
}

// Stop stops all running work in a namespace and starts no more.
// Waiting work is kept, or revoked if revoke is set.
func (s *NamespaceService) Stop(ctx context.Context, name string, revoke bool) (*wire.Namespace, error) {
	for {
		n, err := exchange[wire.Namespace](ctx, s.client, http.MethodPost, "/namespaces/"+escape(name)+"/stop", wire.NamespaceStop{Revoke: revoke})
		if err != nil || !n.More {
			return n, err
		}
	}
}

// Resume undoes [NamespaceService.Stop].
func (s *NamespaceService) Resume(ctx context.Context, name string) (*wire.Namespace, error) {
	return exchange[wire.Namespace](ctx, s.client, http.MethodPost, "/namespaces/"+escape(name)+"/resume", nil)
}
