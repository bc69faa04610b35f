// Package retry runs work again because a person has asked for it. Automatic retries belong to the state machine.
//
// The result of a task never changes, so there are two ways to run one again. A task outside of any workflow is
// resubmitted: a new task gets the same call (resubmit.go). In a workflow run, the task's step is cleared together with
// the steps downstream of it (steps.go). The code in tasks.go chooses between the two.
//
// The package reads the state that this node has applied, and proposes commands. It knows nothing about HTTP.
package retry

import (
	"context"
	"iter"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// Request is the request of a client that a retry belongs to.
type Request struct {
	Proposer
	Namespace   string
	Idempotency *command.Idempotency // nil without a key
}

// Proposer writes the commands of one request to the log.
type Proposer interface {
	// Propose returns the result of a command and the index of its entry. A refusal is an error.
	Propose(cmd command.Command) (command.Result, uint64, error)
	// ProposeAll proposes the commands of a batch, and returns the last result.
	ProposeAll(commands iter.Seq2[command.Command, error]) (command.Result, uint64, error)
	// CatchUp waits until this node has applied an entry.
	CatchUp(index uint64) bool
	// Earlier reports whether an earlier request had the same idempotency key, and what it created.
	Earlier() (ids []queue.ID, ok bool)
}

// isRepeated reports whether an earlier request with the same idempotency key has already done the work.
func (req Request) isRepeated() bool {
	_, ok := req.Earlier()
	return ok
}

// State reads tasks and runs from the state that this node has applied.
type State interface {
	TaskState(namespace string, id queue.ID) (queue.View, bool, error)
	// Failures calls take for the failed tasks that match, newest first, until it returns false. next is f.Before for the
	// tasks that were not read, or zero at the end.
	Failures(ctx context.Context, f queue.FailureFilter, take func(*queue.FailedTask) bool) (next queue.ID, err error)
	Run(namespace string, id queue.ID) (workflow.View, bool, error)
	// Runs returns a page of runs. next is f.Before of the next page, or zero at the end.
	Runs(ctx context.Context, f workflow.Filter) (items []workflow.View, next queue.ID, err error)
	Graphs
}

// Graphs reads the nodes of workflow runs.
type Graphs interface {
	// RunProgress returns the state of every node. It returns false for a canvas run.
	RunProgress(namespace string, id queue.ID) (workflow.RunProgress, bool, error)
	// ItemTasks returns the task of each item of a map, by the task of its node. It returns nil for other
	// nodes, and if the items are workflow runs.
	ItemTasks(namespace string, node queue.ID) ([]queue.ID, error)
	// FinalStates returns the state of each task of a map's run, or 0 if it is unfinished.
	FinalStates(run queue.ID) ([]queue.State, error)
	// DecisionState returns what the leader has saved for a waiting node, and the runs
	// that the node has started.
	DecisionState(task queue.ID) (state []byte, runs []queue.ID, err error)
}

// Retrier retries failed tasks, and clears or marks the steps of workflow runs. It is safe for concurrent use.
type Retrier struct {
	state       State
	submitter   *submit.Submitter
	resubmitter *Resubmitter
}

// New creates a Retrier.
func New(state State, submitter *submit.Submitter, resubmitter *Resubmitter) *Retrier {
	return &Retrier{state: state, submitter: submitter, resubmitter: resubmitter}
}

// progress returns the nodes of a run that is known to belong to a workflow.
func (r *Retrier) progress(namespace string, run queue.ID) (*workflow.RunProgress, error) {
	v, ok, err := r.state.RunProgress(namespace, run)
	if err == nil && !ok {
		err = refusal.New(wire.CodeNotFound, "no run %s in namespace %q: it has expired or was deleted", run, namespace)
	}
	return &v, err
}

func noTask(namespace string, id queue.ID) error {
	return refusal.New(wire.CodeNotFound, "no task %s in namespace %q", id, namespace)
}

func fieldError(field, reason string) error { return &wire.FieldError{Field: field, Reason: reason} }
