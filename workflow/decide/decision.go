package decide

import (
	"encoding/json"
	"errors"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/expr"
)

// Decision is the decision about a node. Exactly one of Outcome, StartTask and
// Suspend is set.
type Decision struct {
	Outcome   *queue.Outcome
	StartTask *StartTask
	Suspend   *Suspension
	// MapRun and WorkflowRuns are runs to start together with Suspend.
	MapRun       *MapRun
	WorkflowRuns *WorkflowRuns
}

// Suspension parks a node's task, without using a worker slot, until the first of its events.
type Suspension struct {
	// Until ends the wait at this time, 0 for never. The task then ends with
	// OnTimeout, or if that is nil, the node is decided again.
	Until     int64
	OnTimeout *queue.Outcome
	// Open allows an answer to end the wait. With Signal, only a signal with that name does.
	Open   bool
	Signal string
	// Wait lists existing runs that must end.
	Wait []queue.ID
	// DecisionState is passed to the next decision, as JSON.
	DecisionState []byte
	// Subject is the question of an approval request, in at most workflow.MaxSubject bytes.
	Subject string
}

// StartTask starts the node's task with this payload. A nil payload selects
// that of the node's own call.
type StartTask struct{ Payload *queue.Payload }

// MapRun is a run of one task for each item.
type MapRun struct {
	Call json.RawMessage // in the format of POST /v1/tasks, without arguments
	// Items holds the arguments of each task: {"args": …, "kwargs": …, "input":
	// …}.
	Items       []json.RawMessage
	MaxParallel uint32
	Countdown   int64
}

// WorkflowRuns are runs of another workflow, one for each element of Params.
type WorkflowRuns struct {
	Workflow    string
	Version     uint32
	Params      []json.RawMessage
	MaxParallel uint32
}

func ended(result []byte) *Decision {
	return &Decision{Outcome: &queue.Outcome{OK: true, Result: result}}
}

// same ends a node with an existing result.
func same(r workflow.Result) *Decision {
	return &Decision{Outcome: &queue.Outcome{OK: true, Result: r.JSON, Blob: r.Blob}}
}

func failed(kind, message string) *Decision { return &Decision{Outcome: failure(kind, message)} }

func failure(kind, message string) *queue.Outcome {
	return &queue.Outcome{Error: &queue.Error{Type: kind, Message: message}}
}

// skipped ends a node as skipped.
func skipped(why string) *Decision { return failed(queue.ErrSkipped, why) }

// faulty returns a decision for errors of the definition or its values. It
// returns all other errors unchanged.
func faulty(err error) (*Decision, error) {
	if expr.IsFault(err) {
		return failed(queue.ErrExpression, err.Error()), nil
	}
	if l, ok := errors.AsType[*queue.PermanentError](err); ok {
		return &Decision{Outcome: &queue.Outcome{Error: l.Err}}, nil
	}
	return nil, err
}

func fault(field, reason string) error { return &expr.Fault{Field: field, Reason: reason} }
