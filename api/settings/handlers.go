// Package settings serves the endpoints of variables, secrets and connections.
package settings

import (
	"context"
	"net/url"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Backend reads settings from the applied state of a node.
type Backend interface {
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// Reachable refuses a URL that certainly leads to an address that is not allowed.
	Reachable(u *url.URL) error
	// ReachableByTasks does the same for a connection, which other nodes may open under their own rules.
	ReachableByTasks(u *url.URL) error
	// TestConnection lets a worker of a queue, whose name can be empty, connect to the external system. It limits its own
	// time. The error reports that the test could not be started.
	TestConnection(ctx context.Context, namespace, name, queueName string) (wire.ConnectionTest, error)
	Sealer
}

// Sealer encrypts secrets, because every server stores the log.
type Sealer interface {
	// Seal encrypts a secret that belongs to the object with these names, and Unseal
	// decrypts it. Without a key they return a *refusal.Error.
	Seal(secret []byte, to ...string) (string, error)
	Unseal(sealed string, to ...string) ([]byte, error)
}

// Handlers serves the endpoints.
type Handlers struct{ backend Backend }

// New returns the handlers of a node.
func New(backend Backend) *Handlers { return &Handlers{backend} }

// mask stands for a secret in responses.
const mask = `"***"`
