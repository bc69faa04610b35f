package runs

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// postCanvas submits a canvas, which becomes a run.
func (h *Handlers) postCanvas(req *endpoint.Request) error {
	body, err := req.Body(h.maxCanvas, endpoint.CallTypes...)
	if err != nil {
		return err
	}
	defer body.Free()
	if len(body.Bytes) == 0 {
		return refusal.New(wire.CodeInvalidJSON, `the body is empty: send a canvas such as {"chain": [{"task": "MODULE.TASK"}]}`)
	}
	if err := tasks.ReserveSignatures(&body); err != nil {
		return err
	}
	var canvas wire.Canvas
	if err := wire.DecodeNoCopy(body.Bytes, &canvas); err != nil {
		return err
	}
	field := ""
	if canvas.Call != nil {
		field = canvas.Call.IdempotencyKey
	}
	if err := req.Start(field, body.Bytes); err != nil {
		return err
	}
	run, err := h.submitter.Canvas(req.Context, req.Namespace, &canvas)
	if err != nil {
		return err
	}
	id, replayed, index, err := tasks.SubmitRun(req, run)
	if err != nil {
		return err
	}
	if req.Waits && req.CatchUp(index) {
		err := h.SendWaited(req, id)
		if err == nil || replayed {
			return err
		}
		h.log.Warn("failed to read a run that was just accepted", "run_id", id.String(), "err", err)
	}
	started := wire.Started{ID: id.String(), Kind: run.Kind(), State: workflow.Running.String()}
	if v, ok, err := h.backend.Run(req.Namespace, id); replayed && err == nil && ok {
		started = StartedOf(&v)
	}
	return req.Send(http.StatusAccepted, &started)
}
