package endpoint

import (
	"context"
	"errors"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// Errors of a node, possibly wrapped. The client receives an *Error unchanged.
// Any other error is an internal error, whose text is only logged.
var (
	// ErrDiskFull means that nothing was done, because the disk is full.
	ErrDiskFull = errors.New("disk full")
	// ErrBusy means that nothing was done, because the node has too much to do.
	ErrBusy = errors.New("busy")
	// ErrNotFound means that the named object does not exist.
	ErrNotFound = errors.New("not found")
	// ErrDigest means that bytes have another digest than the expected one.
	ErrDigest = errors.New("digest mismatch")
)

// Proposer proposes commands. It is safe for concurrent use and finds the
// leader itself.
type Proposer interface {
	// Propose returns when a majority has the command on disk and this node has
	// applied it. It returns the result and the log index of the command. After
	// any error except command.ErrUnknownOutcome, the command will never take
	// effect. Propose neither changes nor retains the command.
	Propose(ctx context.Context, c command.Command) (command.Result, uint64, error)
}

// Consistency defines how new the state behind a response must be.
type Consistency uint8

const (
	// Stale is any state that this node has applied.
	Stale Consistency = iota
	// Linearizable is a state at least as new as the request.
	Linearizable
)

// Backend is the part of a node that all endpoints need.
type Backend interface {
	Proposer
	// Index returns the applied log index.
	Index() uint64
	// Sync waits until this node has applied minIndex and the level holds. It
	// returns the last applied index.
	Sync(ctx context.Context, minIndex uint64, level Consistency) (uint64, error)
	// Answered returns the result of an earlier request with the idempotency key.
	Answered(namespace string, i *command.Idempotency) (command.Result, bool)
	// ClientTask finds a task by the id that a client chose.
	ClientTask(namespace, id string) (queue.View, bool, error)
	// FindShort returns the tasks or runs that have a short id: see wire.ShortID.
	FindShort(ctx context.Context, namespace, text string, runs bool) ([]queue.ID, error)
	// Document returns one version; 0 means the newest.
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// Documents lists the newest versions by name, starting after the given name.
	Documents(kind, namespace, after string, limit int) []command.Document
}
