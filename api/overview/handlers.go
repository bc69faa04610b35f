// Package overview serves the endpoints that summarize what tasks do: statistics over time,
// and an overview of what needs attention.
package overview

import (
	"context"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// Backend has what the endpoints need of a node.
type Backend struct {
	TaskReader
	StateReader
	HealthReader
}

// HealthReader asks the nodes about themselves.
type HealthReader interface {
	// Health returns the problems of all servers and workers that answer quickly. The caller must not change the list.
	Health(ctx context.Context, status *wire.Cluster) []wire.Finding
}

// TaskReader reads tasks in summary.
type TaskReader interface {
	// History returns what tasks did. It may raise q.Step.
	History(ctx context.Context, q *history.Query) ([]history.Group, error)
	// Failures is that of runs.Backend.
	Failures(ctx context.Context, f queue.FailureFilter, take func(*queue.FailedTask) bool) (next queue.ID, err error)
	// Approvals returns the nodes that wait for an answer, the oldest first.
	Approvals(namespace string, limit int) ([]workflow.Approval, error)
	// NodeOf returns the node of a workflow run to which a task belongs, and false if there
	// is none.
	NodeOf(task queue.ID) (workflow.NodeName, bool, error)
}

// StateReader reads the state of queues, schedules, webhooks and the cluster.
type StateReader interface {
	endpoint.ScheduleReader
	// Waits returns what tasks wait for, the largest group first.
	Waits(namespace string) []queue.WaitView
	Queues(namespace string) []queue.QueueView
	Status(ctx context.Context) (wire.Cluster, error)
	Workers() []queue.WorkerView
	LostWorkers() []queue.WorkerView
	// Paused reports whether the cluster waits to be resumed after a restore.
	Paused() bool
	// LowDisk returns why the node refuses new work for lack of disk space, or nothing.
	LowDisk() string
	Schedules(namespace string) []workflow.ScheduleView
	Outboxes(namespace string) []command.Outbox
}

// Handlers serves the endpoints.
type Handlers struct{ backend Backend }

// New returns the handlers of a node.
func New(backend Backend) *Handlers { return &Handlers{backend} }
