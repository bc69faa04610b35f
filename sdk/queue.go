package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// Queue is a queue with its settings and the number of tasks in it.
	Queue = wire.Queue
	// QueueSettings changes a queue. Nil fields leave a setting unchanged.
	QueueSettings = wire.QueueSettings
	// Replay selects dead letters to submit again.
	Replay = wire.Replay
	// Replayed reports the result of a replay.
	Replayed = wire.Replayed
	// Pool limits how many tasks that name it run concurrently.
	Pool = wire.Pool
)

// Queues lists the queues that contain tasks or have settings.
func (c *Client) Queues(ctx context.Context) iter.Seq2[Queue, error] {
	return list[Queue](ctx, c, "/queues", nil)
}

// Queue returns one queue.
func (c *Client) Queue(ctx context.Context, name string) (*Queue, error) {
	return exchange[Queue](ctx, c, http.MethodGet, "/queues/"+escape(name), nil)
}

// SetQueue changes the settings of a queue and creates it if needed.
func (c *Client) SetQueue(ctx context.Context, name string, settings QueueSettings) (*Queue, error) {
	return exchange[Queue](ctx, c, http.MethodPut, "/queues/"+escape(name), settings)
}

// PauseQueue starts no more tasks of a queue. Running ones continue.
func (c *Client) PauseQueue(ctx context.Context, name string) (*Queue, error) {
	return exchange[Queue](ctx, c, http.MethodPost, "/queues/"+escape(name)+"/pause", nil)
}

// ResumeQueue undoes PauseQueue.
func (c *Client) ResumeQueue(ctx context.Context, name string) (*Queue, error) {
	return exchange[Queue](ctx, c, http.MethodPost, "/queues/"+escape(name)+"/resume", nil)
}

// PurgeQueue revokes the tasks that wait in a queue. Running ones continue.
func (c *Client) PurgeQueue(ctx context.Context, name string) (*Queue, error) {
	return exchange[Queue](ctx, c, http.MethodPost, "/queues/"+escape(name)+"/purge", nil)
}

// DeadLetters lists the dead letters of a queue: tasks given up after too many
// lost workers.
func (c *Client) DeadLetters(ctx context.Context, queue string) iter.Seq2[Task, error] {
	return list[Task](ctx, c, "/queues/"+escape(queue)+"/dead", nil)
}

// ReplayDead submits dead letters of a queue again.
func (c *Client) ReplayDead(ctx context.Context, queue string, replay Replay) (*Replayed, error) {
	return exchange[Replayed](ctx, c, http.MethodPost, "/queues/"+escape(queue)+"/dead/replay", replay)
}

// Pools lists the pools.
func (c *Client) Pools(ctx context.Context) iter.Seq2[Pool, error] {
	return list[Pool](ctx, c, "/pools", nil)
}

// Pool returns one pool.
func (c *Client) Pool(ctx context.Context, name string) (*Pool, error) {
	return exchange[Pool](ctx, c, http.MethodGet, "/pools/"+escape(name), nil)
}

// SetPool creates a pool or changes the number of its slots.
func (c *Client) SetPool(ctx context.Context, name string, slots uint32) (*Pool, error) {
	return exchange[Pool](ctx, c, http.MethodPut, "/pools/"+escape(name), wire.PoolSettings{Slots: slots})
}

// RemovePool deletes a pool.
func (c *Client) RemovePool(ctx context.Context, name string) error {
	return c.remove(ctx, "/pools/"+escape(name))
}

// exchange sends in as JSON, unless it is nil, and decodes the response.
func exchange[T any](ctx context.Context, c *Client, method, path string, in any) (*T, error) {
	r := &request{method: method, path: path}
	if in != nil {
		r.body = jsonBody(in)
	}
	return ask[T](ctx, c, r)
}

// ask sends a request and decodes the response.
func ask[T any](ctx context.Context, c *Client, r *request) (*T, error) {
	out := new(T)
	if _, err := c.do(ctx, r, out); err != nil {
		return nil, err
	}
	return out, nil
}
