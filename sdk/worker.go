package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// WorkerService inspects and controls workers. A worker is identified by the id of its node.
type WorkerService struct{ client *Client }

// List iterates over the workers with their current load.
func (s *WorkerService) List(ctx context.Context) iter.Seq2[wire.Worker, error] {
	return list[wire.Worker](ctx, s.client, "/workers", nil)
}

// Get returns the worker on the node with the given id.
func (s *WorkerService) Get(ctx context.Context, node string) (*wire.Worker, error) {
	return exchange[wire.Worker](ctx, s.client, http.MethodGet, "/workers/"+escape(node), nil)
}

// Drain assigns no new tasks to a worker until it is resumed. Running
// attempts continue.
func (s *WorkerService) Drain(ctx context.Context, node string) (*wire.Worker, error) {
	return exchange[wire.Worker](ctx, s.client, http.MethodPost, "/workers/"+escape(node)+"/drain", nil)
}

// Resume undoes [WorkerService.Drain].
func (s *WorkerService) Resume(ctx context.Context, node string) (*wire.Worker, error) {
	return exchange[wire.Worker](ctx, s.client, http.MethodPost, "/workers/"+escape(node)+"/resume", nil)
}

// SetConcurrency sets the number of attempts that a worker runs
// concurrently; 0 restores the value it was started with. The worker's own
// maximum still applies: see MaxConcurrency in the result.
func (s *WorkerService) SetConcurrency(ctx context.Context, node string, limit uint32) (*wire.Worker, error) {
	return exchange[wire.Worker](ctx, s.client, http.MethodPost, "/workers/"+escape(node)+"/concurrency", wire.WorkerLimit{Limit: &limit})
}
