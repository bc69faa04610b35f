package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// QueueService configures and controls queues. You do not need to create a queue before you submit tasks to it.
type QueueService struct{ client *Client }

// List iterates over the queues that contain tasks or have settings.
func (s *QueueService) List(ctx context.Context) iter.Seq2[wire.Queue, error] {
	return list[wire.Queue](ctx, s.client, "/queues", nil)
}

// Get returns one queue.
func (s *QueueService) Get(ctx context.Context, name string) (*wire.Queue, error) {
	return exchange[wire.Queue](ctx, s.client, http.MethodGet, "/queues/"+escape(name), nil)
}

// Update changes the settings of a queue and creates it if needed.
func (s *QueueService) Update(ctx context.Context, name string, settings wire.QueueSettings) (*wire.Queue, error) {
	return exchange[wire.Queue](ctx, s.client, http.MethodPut, "/queues/"+escape(name), settings)
}

// Pause keeps a queue from starting new tasks. Those that are already running continue.
func (s *QueueService) Pause(ctx context.Context, name string) (*wire.Queue, error) {
	return exchange[wire.Queue](ctx, s.client, http.MethodPost, "/queues/"+escape(name)+"/pause", nil)
}

// Resume undoes [QueueService.Pause].
func (s *QueueService) Resume(ctx context.Context, name string) (*wire.Queue, error) {
	return exchange[wire.Queue](ctx, s.client, http.MethodPost, "/queues/"+escape(name)+"/resume", nil)
}

// Purge revokes the tasks that wait in a queue. Running ones continue.
func (s *QueueService) Purge(ctx context.Context, name string) (*wire.Queue, error) {
	return exchange[wire.Queue](ctx, s.client, http.MethodPost, "/queues/"+escape(name)+"/purge", nil)
}

// DeadLetters lists the dead letters of a queue: tasks given up after too many
// lost workers.
func (s *QueueService) DeadLetters(ctx context.Context, queue string) iter.Seq2[wire.Task, error] {
	return list[wire.Task](ctx, s.client, "/queues/"+escape(queue)+"/dead", nil)
}

// ReplayDead submits dead letters of a queue again.
func (s *QueueService) ReplayDead(ctx context.Context, queue string, replay wire.Replay) (*wire.Replayed, error) {
	return exchange[wire.Replayed](ctx, s.client, http.MethodPost, "/queues/"+escape(queue)+"/dead/replay", replay)
}
