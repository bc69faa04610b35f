// Package webhooks serves the endpoints of webhooks.
package webhooks

import (
	"github.com/windrow-dev/windrow/api/settings"
	"github.com/windrow-dev/windrow/cluster/command"
)

// Backend reads webhooks from the applied state of a node.
type Backend interface {
	// Outboxes lists the webhooks of a namespace by name.
	Outboxes(namespace string) []command.Outbox
	Outbox(namespace, name string) (command.Outbox, bool)
	// Deliveries returns the latest delivery attempts, newest first.
	Deliveries(namespace, name string) ([]command.DeliveryAttempt, error)
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	settings.Sealer
}

// Handlers serves the endpoints.
type Handlers struct {
	backend  Backend
	settings *settings.Handlers
}

// New returns the handlers of a node.
func New(backend Backend, s *settings.Handlers) *Handlers { return &Handlers{backend, s} }
