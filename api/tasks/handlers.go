// Package tasks serves the endpoints of tasks and dead letters.
package tasks

import (
	"context"
	"io"
	"log/slog"

	"github.com/windrow-dev/windrow/cluster/retry"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Backend reads tasks from the state that this node has applied. It is safe for
// concurrent use, and the caller may retain the results.
type Backend interface {
	// TaskState returns a task without its payload, result and attempts. For a
	// task that has not finished, it reads only memory.
	TaskState(namespace string, id queue.ID) (queue.View, bool, error)
	// Task returns a task with its payload, result and attempts.
	Task(namespace string, id queue.ID) (queue.Detail, bool, error)
	// Arguments returns the arguments that a run gave to its task. A large
	// payload is a blob that a majority of servers has. ErrBusy, ErrDiskFull
	// and errors of ctx are temporary. Any other error means that the arguments
	// are no longer stored.
	Arguments(ctx context.Context, id queue.ID) (queue.Payload, error)
	// KnownArguments returns the payload of a task as far as it is cheap to read. It is empty for an unknown task.
	KnownArguments(id queue.ID) queue.Payload
	// NodeOf is that of runs.Backend.
	NodeOf(task queue.ID) (workflow.NodeName, bool, error)
	// Tasks lists tasks, newest first, at most f.Limit.
	Tasks(ctx context.Context, f queue.Filter) (Page, error)
	// UpcomingTasks lists tasks of unfinished runs that do not exist yet. It
	// filters by queue, name and labels, and starts at the id next. At the end
	// it returns a zero id.
	UpcomingTasks(ctx context.Context, f queue.Filter, next queue.ID) (list []queue.Range, _ queue.ID, err error)
	// Dead lists dead letters, newest first, at most f.Limit.
	Dead(ctx context.Context, f queue.Filter) (Page, error)
	// WaitTask returns nil when the task has ended or does not exist in the
	// applied state. If ctx is done before, it returns its error.
	WaitTask(ctx context.Context, id queue.ID) error
	// Open returns a blob, from another node if this one lacks it, or
	// endpoint.ErrNotFound. The reader outlives ctx.
	Open(ctx context.Context, digest string) (io.ReadCloser, int64, error)
}

// Page is one page of a list.
type Page struct {
	Items []queue.View
	// Next is the value of queue.Filter.Before for the next page, or zero at
	// the end of the list. A page may be short or even empty although more
	// follow.
	Next queue.ID
}

// Handlers serves the endpoints.
type Handlers struct {
	// Resubmitter runs dead letters and failed tasks again.
	Resubmitter *retry.Resubmitter

	backend   Backend
	submitter *submit.Submitter
	log       *slog.Logger
	maxBatch  int64 // bytes of a batch
}

// New returns the handlers of a node. maxBatch is the limit of a batch, in bytes.
func New(backend Backend, submitter *submit.Submitter, log *slog.Logger, maxBatch int64) *Handlers {
	resubmitter := retry.NewResubmitter(storedCalls{backend, log}, submitter)
	return &Handlers{resubmitter, backend, submitter, log, maxBatch}
}
