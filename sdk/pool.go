package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// PoolService manages pools. A pool limits how many of the tasks that name it run concurrently.
type PoolService struct{ client *Client }

// List iterates over the pools.
func (s *PoolService) List(ctx context.Context) iter.Seq2[wire.Pool, error] {
	return list[wire.Pool](ctx, s.client, "/pools", nil)
}

// Get returns one pool.
func (s *PoolService) Get(ctx context.Context, name string) (*wire.Pool, error) {
	return exchange[wire.Pool](ctx, s.client, http.MethodGet, "/pools/"+escape(name), nil)
}

// Put creates a pool or changes the number of its slots.
func (s *PoolService) Put(ctx context.Context, name string, slots uint32) (*wire.Pool, error) {
	return exchange[wire.Pool](ctx, s.client, http.MethodPut, "/pools/"+escape(name), wire.PoolSettings{Slots: slots})
}

// Delete deletes a pool.
func (s *PoolService) Delete(ctx context.Context, name string) error {
	return s.client.remove(ctx, "/pools/"+escape(name))
}
