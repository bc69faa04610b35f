// Package queues serves the endpoints of queues, pools and task routes.
package queues

import (
	"context"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
)

// Backend reads queues and pools from the applied state of a node.
type Backend interface {
	// Queues and Pools return lists that are sorted by name.
	Queues(namespace string) []queue.QueueView
	Queue(namespace, name string) (queue.QueueView, bool)
	Pools(namespace string) []queue.PoolView
	Pool(namespace, name string) (queue.PoolView, bool)
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	Sync(ctx context.Context, minIndex uint64, level endpoint.Consistency) (uint64, error)
}

// Handlers serves the endpoints.
type Handlers struct {
	backend   Backend
	submitter *submit.Submitter
}

// New returns the handlers of a node.
func New(backend Backend, submitter *submit.Submitter) *Handlers {
	return &Handlers{backend, submitter}
}
