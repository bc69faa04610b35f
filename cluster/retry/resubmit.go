package retry

import (
	"context"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
)

// Calls reads what stored tasks were called with.
type Calls interface {
	TaskState(namespace string, id queue.ID) (queue.View, bool, error)
	Task(namespace string, id queue.ID) (queue.Detail, bool, error)
	// Arguments returns the complete arguments that a run gave to its task.
	Arguments(ctx context.Context, id queue.ID) (queue.Payload, error)
}

// Resubmitter creates new tasks with the calls of failed tasks and dead letters.
type Resubmitter struct {
	calls     Calls
	submitter *submit.Submitter
}

// NewResubmitter creates a Resubmitter.
func NewResubmitter(calls Calls, submitter *submit.Submitter) *Resubmitter {
	return &Resubmitter{calls: calls, submitter: submitter}
}

// Resubmit creates a new task for each failed one, or none at all.
// If an earlier request had the same idempotency key, both results are those of that request.
func (r *Resubmitter) Resubmit(ctx context.Context, req Request, failed []queue.ID, o Options) (retried, created []queue.ID, err error) {
	batch, err := r.batch(ctx, req.Namespace, failed, o)
	if err != nil {
		return nil, nil, err
	}
	created = batch.IDs()
	result, index, err := req.ProposeAll(batch.Commands(req.Idempotency))
	if err != nil {
		return nil, nil, err
	}
	req.CatchUp(index)
	if result.Replayed {
		return r.originals(req.Namespace, result.IDs), result.IDs, nil
	}
	return failed, created, nil
}

func (r *Resubmitter) batch(ctx context.Context, namespace string, failed []queue.ID, o Options) (*submit.Batch, error) {
	batch := r.submitter.RetryBatch(ctx, namespace)
	for _, id := range failed {
		task, ok, err := r.calls.Task(namespace, id)
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, noTask(namespace, id)
		}
		if !task.Run.IsZero() { // the payload for display may be incomplete
			task.Payload, err = r.calls.Arguments(ctx, id)
			if err != nil {
				return nil, err
			}
		}
		own, err := o.forTask(&task.View)
		if err != nil {
			return nil, err
		}
		if err := batch.AddRetry(&task, own.Version, own.Resume); err != nil {
			return nil, err
		}
	}
	return batch, nil
}

// originals returns the task that each retry has replaced, or zero if the retry is no longer stored.
func (r *Resubmitter) originals(namespace string, retries []queue.ID) []queue.ID {
	ids := make([]queue.ID, len(retries))
	for i, id := range retries {
		if v, ok, err := r.calls.TaskState(namespace, id); err == nil && ok {
			ids[i] = v.RetryOf
		}
	}
	return ids
}
