package workflows

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// startWorkflow starts a run of a workflow.
func (h *Handlers) startWorkflow(req *endpoint.Request) error {
	var in wire.WorkflowStart
	if err := h.readStart(req, &in); err != nil {
		return err
	}
	d, err := h.submitter.FindWorkflow(req.Namespace, req.Name, uint32(in.Version))
	if err != nil {
		return err
	}
	if err := h.runs.CopyFrom(req.Namespace, req.Name, &in); err != nil {
		return err
	}
	start, err := h.submitter.StartRun(req.Context, &d, &in, req.User())
	if err != nil {
		return err
	}
	start.Idem = req.Idempotency
	r, index, err := req.Propose(start)
	if err != nil {
		return err
	}
	id := start.ID
	if r.Replayed && len(r.IDs) > 0 {
		id = r.IDs[0]
	}
	seen := req.CatchUp(index)
	if req.Waits && seen {
		return h.runs.SendWaited(req, id)
	}
	started := wire.Started{ID: id.String(), Kind: command.KindWorkflow, State: workflow.Running.String()}
	if v, ok, err := h.backend.Run(req.Namespace, id); seen && err == nil && ok {
		started = runs.StartedOf(&v)
	}
	return req.Send(http.StatusAccepted, &started)
}

// readStart reads the request for a run, which is JSON, or a form with the run's files.
func (h *Handlers) readStart(req *endpoint.Request, in *wire.WorkflowStart) error {
	if !req.IsForm() {
		return req.Decode(in)
	}
	form, err := endpoint.ReadForm(req, h.submitter, endpoint.SmallLimit, "Send large data as a file")
	if err != nil {
		return err
	}
	if err := req.DecodeBody(form.JSON, in, form.Fingerprint()); err != nil {
		return err
	}
	return form.AddTo(&in.Files)
}
