package runs

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

func (h *Handlers) cancelRun(req *endpoint.Request) error {
	return h.controlRun(req, command.ActionCancel)
}
func (h *Handlers) pauseRun(req *endpoint.Request) error {
	return h.controlRun(req, command.ActionPause)
}
func (h *Handlers) resumeRun(req *endpoint.Request) error {
	return h.controlRun(req, command.ActionResume)
}

// controlRun pauses, resumes or cancels a run.
func (h *Handlers) controlRun(req *endpoint.Request, do command.RunAction) error {
	r, index, err := req.Propose(&command.ControlRun{Namespace: req.Namespace, ID: req.ID, Action: do, Idem: req.Idempotency})
	if r.Code == command.CodeIdempotency || r.Code == command.CodeIdempotencyFull {
		return err
	}
	if err != nil {
		return h.explainControlError(req, do, err)
	}
	req.CatchUp(index)
	v, ok, err := h.backend.Run(req.Namespace, req.ID)
	if err != nil || !ok {
		return req.Send(http.StatusOK, &wire.Started{ID: req.ID.String(), State: workflow.Running.String()})
	}
	started := StartedOf(&v)
	return req.Send(http.StatusOK, &started)
}

// explainControlError finds out whether a run has ended or never existed.
// Cancelling a cancelled run is not an error.
func (h *Handlers) explainControlError(req *endpoint.Request, do command.RunAction, err error) error {
	v, ok, readErr := h.backend.Run(req.Namespace, req.ID)
	switch {
	case readErr != nil || !ok || !v.State.Final():
		return err
	case v.State == workflow.Cancelled && do == command.ActionCancel:
		started := StartedOf(&v)
		return req.Send(http.StatusOK, &started)
	}
	return refusal.New(wire.CodeAlreadyEnded, "run %s has already finished: %s", req.ID, v.State)
}
