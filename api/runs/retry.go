package runs

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/retry"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// retryTask runs a failed task again.
func (h *Handlers) retryTask(req *endpoint.Request) error {
	var ask wire.RetryOne
	if err := req.Decode(&ask); err != nil {
		return err
	}
	_, repeated := req.Earlier()
	out, err := h.retrier.Task(req.Context, tasks.RetryRequest(req), req.ID, retry.Options(ask))
	if err != nil {
		return err
	}
	if repeated {
		req.MarkReplayed(true)
	}
	return req.Send(http.StatusAccepted, out)
}

// retryTasks retries the failed tasks that match.
func (h *Handlers) retryTasks(req *endpoint.Request) error {
	ask := wire.RetryMany{Limit: 1000}
	if err := req.Decode(&ask); err != nil {
		return err
	}
	selection, err := h.selectionOf(req, &ask)
	if err != nil {
		return err
	}
	out, err := h.retrier.Tasks(req.Context, tasks.RetryRequest(req), selection)
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, out)
}

// selectionOf returns the tasks that a request selects. A repeated request selects none, so that it does not retry
// tasks that have failed since the first one.
func (h *Handlers) selectionOf(req *endpoint.Request, ask *wire.RetryMany) (*retry.Selection, error) {
	options := retry.Options{Version: ask.Version, Resume: ask.Resume, FromStart: ask.FromStart}
	s := &retry.Selection{Options: options, Limit: ask.Limit, DryRun: ask.DryRun}
	if _, repeated := req.Earlier(); repeated && !ask.DryRun {
		return s, nil
	}
	if len(ask.IDs) > 0 {
		ids, err := namedFailures(h.backend, req, ask.IDs)
		s.IDs = ids
		return s, err
	}
	filter, err := failureFilterOf(req.Namespace, ask, time.Now())
	s.Filter = &filter
	return s, err
}

// namedFailures returns the failed tasks among those that the request names. Tasks that were
// already retried are left out.
func namedFailures(reader TaskReader, req *endpoint.Request, names []string) (ids []queue.ID, err error) {
	if len(names) > wire.MaxBatch {
		return nil, endpoint.FieldError("ids", "must have at most 10000 entries")
	}
	for i, text := range names {
		id, err := req.TaskID(text)
		if err != nil {
			return nil, wire.InField("ids["+strconv.Itoa(i)+"]", err)
		}
		v, ok, err := reader.TaskState(req.Namespace, id)
		if err != nil {
			return nil, err
		}
		if !ok || v.State != queue.Failure {
			return nil, refusal.New(wire.CodeConflict, "task %s has not failed: leave it out", id)
		}
		if v.RetriedAs.IsZero() && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

func failureFilterOf(namespace string, ask *wire.RetryMany, now time.Time) (queue.FailureFilter, error) {
	f := queue.FailureFilter{Namespace: namespace, Task: ask.Task, Queue: ask.Queue, Labels: ask.Labels, Cause: ask.Cause, Type: ask.ErrorType, Text: ask.Error,
		Since: timeOf(ask.Since, now), Until: timeOf(ask.Until, now), Open: true}
	selectsAll := f.Task == "" && f.Queue == "" && len(f.Labels) == 0 && f.Cause == "" && f.Type == "" && f.Text == "" && f.Since == 0 && f.Until == 0
	if selectsAll {
		return f, endpoint.FieldError("ids", "required, unless cause, task, queue, labels, error_type, error, since or until is given")
	}
	if f.Cause != "" && !queue.IsCause(f.Cause) {
		return f, endpoint.FieldError("cause", "not a cause from GET /v1/overview")
	}
	if f.Queue != "" && !submit.IsName(f.Queue) {
		return f, endpoint.FieldError("queue", "not a valid queue name: "+submit.NameRules["queue"])
	}
	if f.Task != "" && !submit.IsTaskName(f.Task) {
		return f, endpoint.FieldError("task", "must be the name of a task, or of a module")
	}
	return f, nil
}

// timeOf returns a time, or the time that long ago, in Unix nanoseconds. It returns 0 if
// nothing is given.
func timeOf(e *wire.Expires, now time.Time) int64 {
	switch {
	case e == nil:
		return 0
	case !e.At.IsZero():
		return tasks.TimeBound(e.At)
	}
	return now.Add(-e.In.Std()).UnixNano()
}

// dismissFailures marks failures as needing no attention.
func (h *Handlers) dismissFailures(req *endpoint.Request) error {
	var ask wire.Dismiss
	if err := req.Decode(&ask); err != nil {
		return err
	}
	ids, more, err := failuresToDismiss(h.backend, req, &ask)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(ids, command.MaxSubmit) {
		_, index, err := req.Propose(&command.DismissFailures{Namespace: req.Namespace, IDs: some})
		if err != nil {
			return err
		}
		req.CatchUp(index)
	}
	return req.Send(http.StatusOK, &wire.Dismissed{Dismissed: len(ids), More: more})
}

func failuresToDismiss(b Backend, req *endpoint.Request, ask *wire.Dismiss) (ids []queue.ID, more bool, err error) {
	switch {
	case (len(ask.IDs) == 0) == (ask.Cause == ""):
		return nil, false, endpoint.FieldError("ids", "set either ids or cause")
	case len(ask.IDs) > 0:
		ids, err = namedFailures(b, req, ask.IDs)
		return ids, false, err
	case !queue.IsCause(ask.Cause):
		return nil, false, endpoint.FieldError("cause", "not a cause from GET /v1/overview")
	}
	f := queue.FailureFilter{Namespace: req.Namespace, Cause: ask.Cause, Open: true, Runs: true}
	if !ask.LastAt.IsZero() {
		f.Until = tasks.TimeBound(wire.Time{Time: ask.LastAt.Add(time.Millisecond)}) // clients can drop smaller units
	}
	for {
		f.Before, err = b.Failures(req.Context, f, func(x *queue.FailedTask) bool {
			ids = append(ids, x.ID)
			return len(ids) < wire.MaxBatch
		})
		if err != nil || f.Before.IsZero() || len(ids) >= wire.MaxBatch {
			return ids, !f.Before.IsZero(), err
		}
	}
}
