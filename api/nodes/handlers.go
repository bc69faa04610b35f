// Package nodes serves the endpoints of the cluster: its nodes, workers and tokens.
package nodes

import (
	"context"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Backend reads and changes the cluster. The changes work on any node.
type Backend interface {
	// Workers lists the connected workers by name.
	Workers() []queue.WorkerView
	// LostWorkers lists the workers that were lost during the last day and have not returned.
	LostWorkers() []queue.WorkerView
	Status(ctx context.Context) (wire.Cluster, error)
	// Diagnose examines all nodes that answer, and tests databases from a worker of a queue, whose name can be empty.
	Diagnose(ctx context.Context, queueName string) wire.Diagnosis
	Join(ctx context.Context, j wire.Join) (wire.Cluster, error)
	// Transfer makes another node the leader, any if to is empty.
	Transfer(ctx context.Context, to string) error
	Remove(ctx context.Context, node string) error
	SecretsKeys
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// Audit calls take for the entries of the audit log before the given number, newest first,
	// until take returns false. The slices are valid only during the call.
	Audit(before uint64, take func(number uint64, hash, text []byte) bool) error
	// Documents lists documents by name, starting after the given name.
	Documents(kind, namespace, after string, limit int) []command.Document
}

// SecretsKeys changes the keys that encrypt secrets.
type SecretsKeys interface {
	// SecretsKeys lists the keys.
	SecretsKeys(ctx context.Context) (wire.SecretsKeys, error)
	// RotateSecretsKey gives all servers a new key, which encrypts from then on.
	RotateSecretsKey(ctx context.Context) error
	// DeleteSecretsKey deletes an unused key from all servers.
	DeleteSecretsKey(ctx context.Context, id string) error
}

// Handlers serves the endpoints.
type Handlers struct {
	backend      Backend
	tokenRotated func(token string)
	peopleSignIn bool
}

// New returns the handlers of a node. tokenRotated receives the administrator's new token;
// it can be nil. If people sign in, no other token can have an e-mail address as its name.
func New(backend Backend, tokenRotated func(token string), peopleSignIn bool) *Handlers {
	return &Handlers{backend, tokenRotated, peopleSignIn}
}
