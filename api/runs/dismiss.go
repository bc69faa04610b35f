package runs

import (
	"net/http"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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
