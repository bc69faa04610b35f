package tasks

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/cluster/retry"
	"github.com/windrow-dev/windrow/internal/refusal"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// replayDead runs dead-lettered tasks of a queue again, with new ids. The
// request names the tasks; by default it replays the newest.
func (h *Handlers) replayDead(req *endpoint.Request) error {
	ask := wire.Replay{Limit: 1000}
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if ask.Limit < 1 || ask.Limit > wire.MaxBatch || len(ask.IDs) > wire.MaxBatch {
		return endpoint.FieldError("limit", "must be between 1 and 10000")
	}
	old, more, err := h.requestedDeadLetters(req, &ask)
	if err != nil {
		return err
	}
	var ids []queue.ID
	if len(old) > 0 || req.Idempotency != nil {
		old, ids, err = h.Resubmitter.Resubmit(req.Context, RetryRequest(req), old, retry.Options{})
		if err != nil {
			return err
		}
	}
	b := appendIDs([]byte(`{"ids":`), old)
	b = appendIDs(append(b, `,"replayed":`...), ids)
	b = strconv.AppendBool(append(b, `,"more":`...), more)
	return req.SendRaw(http.StatusOK, append(b, '}'))
}

// requestedDeadLetters finds the tasks to replay. A task that is no longer a
// dead letter may have been replayed by an earlier request with the same
// idempotency key. The state machine then returns that request's result.
func (h *Handlers) requestedDeadLetters(req *endpoint.Request, ask *wire.Replay) (ids []queue.ID, more bool, err error) {
	namespace, name := req.Namespace, req.Name
	for i, text := range ask.IDs {
		id, err := req.TaskID(text)
		if err != nil {
			return nil, false, wire.InField("ids["+strconv.Itoa(i)+"]", err)
		}
		v, ok, err := h.backend.TaskState(namespace, id)
		if err != nil {
			return nil, false, err
		}
		if _, repeated := req.Earlier(); !repeated && (!ok || !v.Dead || v.Spec.Queue != name) {
			return nil, false, refusal.New(wire.CodeNotFound, "task %s is not a dead letter of queue %q: GET /v1/queues/%s/dead lists them", id, name, name)
		}
		ids = append(ids, id)
	}
	if len(ask.IDs) > 0 {
		return ids, false, nil
	}
	f := queue.Filter{Namespace: namespace, Queue: name}
	for {
		f.Limit = min(ask.Limit-len(ids), 1000)
		if f.Limit == 0 {
			return ids, true, nil
		}
		page, err := h.backend.Dead(req.Context, f)
		if err != nil {
			return nil, false, err
		}
		for i := range page.Items {
			if page.Items[i].RetriedAs.IsZero() {
				ids = append(ids, page.Items[i].ID)
			}
		}
		if page.Next.IsZero() {
			return ids, false, nil
		}
		f.Before = page.Next
	}
}

// RetryRequest returns what package retry needs of a request.
func RetryRequest(req *endpoint.Request) retry.Request {
	return retry.Request{Proposer: req, Namespace: req.Namespace, Idempotency: req.Idempotency}
}

// storedCalls implements retry.Calls with errors that a client can act on.
type storedCalls struct {
	Backend
	log *slog.Logger
}

// Arguments returns the arguments of a run's task, so that the task can run
// again. It returns an error if they are no longer stored.
func (c storedCalls) Arguments(ctx context.Context, id queue.ID) (queue.Payload, error) {
	p, err := c.Backend.Arguments(ctx, id)
	if err == nil || slices.ContainsFunc(temporary, func(e error) bool { return errors.Is(err, e) }) {
		return p, err
	}
	c.log.Warn("failed to restore the arguments of a dead-lettered task", "task_id", id.String(), "err", err)
	e := refusal.New(wire.CodeConflict, "cannot replay task %s: its arguments are no longer stored. Submit the task or its run again", id)
	e.ID = id.String()
	return p, e
}

// temporary lists the errors after which a retry can succeed.
var temporary = []error{endpoint.ErrBusy, endpoint.ErrDiskFull, context.DeadlineExceeded, context.Canceled}
