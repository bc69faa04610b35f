package tasks

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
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
	batch, err := h.Replays(req.Context, req.Namespace, old, 0)
	if err != nil {
		return err
	}
	var ids []queue.ID
	if len(old) > 0 || req.Idempotency != nil {
		var replayed bool
		if ids, _, replayed, err = h.SubmitBatch(req, batch); err != nil {
			return err
		}
		if replayed {
			old = h.ReplayedFrom(req.Namespace, ids)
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
			return nil, false, submit.Refuse(wire.CodeNotFound, "task %s is not a dead letter of queue %q: GET /v1/queues/%s/dead lists them", id, name, name)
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
			if page.Items[i].ReplayedAs.IsZero() {
				ids = append(ids, page.Items[i].ID)
			}
		}
		if page.Next.IsZero() {
			return ids, false, nil
		}
		f.Before = page.Next
	}
}

// Replays creates calls from stored dead letters and failed tasks. It drops their times,
// which are over. The calls run a version of their module, 0 being the newest.
func (h *Handlers) Replays(ctx context.Context, namespace string, old []queue.ID, version uint32) (*submit.Batch, error) {
	batch := h.submitter.Replays(ctx, namespace)
	for _, id := range old {
		d, ok, err := h.backend.Task(namespace, id)
		if err != nil {
			return nil, err
		}
		if !ok {
			return nil, submit.Refuse(wire.CodeNotFound, "no task %s in namespace %q", id, namespace)
		}
		if !d.Run.IsZero() { // the payload for display may be incomplete
			if d.Payload, err = h.arguments(ctx, id); err != nil {
				return nil, err
			}
		}
		call := command.Call{FairnessKey: d.FairnessKey, UniqueKey: d.UniqueKey, ConcurrencyKey: d.ConcurrencyKey,
			ConcurrencyLimit: d.ConcurrencyLimit, Shadow: d.Shadow, Replays: id}
		if d.Payload.Blob != "" {
			call.Blobs = []string{d.Payload.Blob}
		}
		spec, err := h.submitter.RetrySpec(&d.Spec, version)
		if err != nil {
			return nil, err
		}
		batch.Add(spec, call, &d.Payload)
	}
	return batch, nil
}

// arguments returns the arguments of a run's task, so that the task can run
// again. It returns an error if they are no longer stored.
func (h *Handlers) arguments(ctx context.Context, id queue.ID) (queue.Payload, error) {
	p, err := h.backend.Arguments(ctx, id)
	if err == nil || slices.ContainsFunc(passing, func(e error) bool { return errors.Is(err, e) }) {
		return p, err
	}
	h.log.Warn("failed to restore the arguments of a dead-lettered task", "task_id", id.String(), "err", err)
	e := submit.Refuse(wire.CodeConflict, "cannot replay task %s: its arguments are no longer stored. Submit the task or its run again", id)
	e.ID = id.String()
	return p, e
}

// passing lists the errors after which a retry can succeed.
var passing = []error{endpoint.ErrBusy, endpoint.ErrDiskFull, context.DeadlineExceeded, context.Canceled}

// ReplayedFrom returns the tasks that an earlier request replayed or retried.
func (h *Handlers) ReplayedFrom(namespace string, ids []queue.ID) []queue.ID {
	old := make([]queue.ID, len(ids))
	for i, id := range ids {
		if v, ok, err := h.backend.TaskState(namespace, id); err == nil && ok {
			old[i] = v.ReplayOf
		}
	}
	return old
}
