// Package namespaces serves the endpoints of namespaces.
package namespaces

import (
	"context"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Backend reads namespaces and their runs from the applied state of a node.
type Backend interface {
	endpoint.Proposer
	// Namespaces lists the namespaces that have modules, queues or settings, by name.
	Namespaces() []command.NamespaceView
	// Namespace returns any namespace. One that nobody has used has the defaults.
	Namespace(name string) command.NamespaceView
	Runs(ctx context.Context, f workflow.Filter) (items []workflow.View, next queue.ID, err error)
}

// Handlers serves the endpoints.
type Handlers struct {
	backend Backend
	tasks   *tasks.Handlers
}

// New returns the handlers of a node.
func New(backend Backend, t *tasks.Handlers) *Handlers { return &Handlers{backend, t} }
