// Package keyvalue serves the endpoints of the key-value state.
package keyvalue

import "github.com/windrow-dev/windrow/cluster/command"

// Backend reads the key-value state of a node.
type Backend interface {
	// StateEntry returns a key with its value. task is empty for shared keys.
	StateEntry(namespace, task, key string) (command.StateEntry, bool, error)
	// StateEntries lists keys by task and key, without large values.
	StateEntries(q *command.StateQuery) (list []command.StateEntry, more bool, err error)
}

// Handlers serves the endpoints.
type Handlers struct{ backend Backend }

// New returns the handlers of a node.
func New(backend Backend) *Handlers { return &Handlers{backend} }
