// Package runs serves the endpoints of runs of canvases and workflows.
package runs

import (
	"context"
	"io"
	"log/slog"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/retry"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/turns"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Backend has what the endpoints need of a node.
type Backend struct {
	RunReader
	GraphReader
	TaskReader
}

// RunReader reads runs from the applied state of a node.
type RunReader interface {
	endpoint.ScheduleReader
	Run(namespace string, id queue.ID) (workflow.View, bool, error)
	// Runs lists the newest first, up to f.Limit. next is f.Before of the next page, or
	// zero at the end.
	Runs(ctx context.Context, f workflow.Filter) (items []workflow.View, next queue.ID, err error)
	// Failures calls take for the failed tasks that match, newest first, until it returns
	// false. next is f.Before for the tasks that were not read, or zero at the end.
	Failures(ctx context.Context, f queue.FailureFilter, take func(*queue.FailedTask) bool) (next queue.ID, err error)
	// NodeOf returns the node of a workflow run to which a task belongs, and false if there
	// is none.
	NodeOf(task queue.ID) (workflow.NodeName, bool, error)
	// SharedFiles returns the files with which a run was started, and the changes of its tasks.
	SharedFiles(run queue.ID) *queue.SharedFiles
	// WaitRun returns nil when the run has ended or does not exist, or ctx's error.
	WaitRun(ctx context.Context, id queue.ID) error
}

// TaskReader reads the tasks of runs.
type TaskReader interface {
	// TaskState, Task and Open are those of tasks.Backend.
	TaskState(namespace string, id queue.ID) (queue.View, bool, error)
	Task(namespace string, id queue.ID) (queue.Detail, bool, error)
	Open(ctx context.Context, digest string) (io.ReadCloser, int64, error)
	// RunTasks lists the nodes of a run that have tasks, in the order of the graph. It
	// starts after an ordinal, and returns up to limit. more reports that others follow.
	RunTasks(namespace string, id queue.ID, after uint32, limit int) (nodes []workflow.NodeView, more bool, err error)
	// RunDetail returns a run with its result, and its tasks if there are at most maxTasks.
	RunDetail(namespace string, id queue.ID, maxTasks int) (workflow.RunDetail, bool, error)
}

// GraphReader reads the nodes of workflow runs.
type GraphReader interface {
	retry.Graphs
	// Upstream returns the names of the nodes that each node of a graph waits for. A graph
	// is that of a run, or of a workflow version by its plan. The map is nil if the graph
	// is unknown or too large.
	Upstream(graph queue.ID) (map[string][]string, error)
}

// Handlers serves the endpoints.
type Handlers struct {
	backend   Backend
	submitter *submit.Submitter
	tasks     *tasks.Handlers
	retrier   *retry.Retrier
	log       *slog.Logger
	maxCanvas int64        // in bytes
	fileReads *turns.Table // a list of a run's files reads all their layers, so each namespace makes one at a time
}

// New returns the handlers of a node. maxCanvas is the limit of a canvas, in bytes.
func New(backend Backend, submitter *submit.Submitter, t *tasks.Handlers, log *slog.Logger, maxCanvas int64) *Handlers {
	return &Handlers{backend, submitter, t, retry.New(backend, submitter, t.Resubmitter), log, maxCanvas, turns.New(1)}
}
