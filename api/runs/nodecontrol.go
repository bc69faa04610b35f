package runs

import (
	"net/http"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

func (h *Handlers) localProgress(namespace string, id queue.ID) (workflow.RunProgress, error) {
	v, ok, err := h.backend.RunProgress(namespace, id)
	if err != nil || ok {
		return v, err
	}
	if _, err := h.Find(namespace, id); err != nil {
		return v, err
	}
	return v, refusal.New(wire.CodeConflict, "run %s is a canvas run: only the steps of workflow runs can be controlled", id)
}

// requestedNode returns the node in the path.
func requestedNode(req *endpoint.Request, v *workflow.RunProgress) (uint32, error) {
	name := req.Param("node")
	if n := slices.IndexFunc(v.Nodes, func(x workflow.NodeStatus) bool { return x.Name == name }); n >= 0 {
		return uint32(n), nil
	}
	names := make([]string, len(v.Nodes))
	for i := range v.Nodes {
		names[i] = v.Nodes[i].Name
	}
	e := refusal.New(wire.CodeNotFound, "run %s has no step %q", v.ID, endpoint.Clip(name))
	if near := wire.Nearest(name, names); near != "" {
		e.Detail += "; did you mean " + near + "?"
	}
	return 0, e
}

// clearNode runs a node again, and by default also all nodes downstream of it.
func (h *Handlers) clearNode(req *endpoint.Request) error {
	var options wire.Clear
	if err := req.Decode(&options); err != nil {
		return err
	}
	v, err := h.localProgress(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	n, err := requestedNode(req, &v)
	if err != nil {
		return err
	}
	out, err := h.retrier.ClearStep(req.Context, tasks.RetryRequest(req), &v, n, options)
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, out)
}

// clearRun runs all nodes of a run again, or its failed ones.
func (h *Handlers) clearRun(req *endpoint.Request) error {
	var options wire.Clear
	if err := req.Decode(&options); err != nil {
		return err
	}
	v, err := h.localProgress(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	out, err := h.retrier.ClearRun(req.Context, tasks.RetryRequest(req), &v, options)
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, out)
}

// markNode sets the final state of a node, whatever its present state is.
func (h *Handlers) markNode(req *endpoint.Request) error {
	var in wire.Mark
	if err := req.Decode(&in); err != nil {
		return err
	}
	state, ok := map[string]queue.State{wire.StateSuccess: queue.Success, wire.StateFailure: queue.Failure, wire.StateSkipped: queue.Skipped}[in.State]
	if !ok {
		return endpoint.FieldError("state", `must be "success", "failure" or "skipped", not "`+endpoint.Clip(in.State)+`"`)
	}
	v, err := h.localProgress(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	n, err := requestedNode(req, &v)
	if err != nil {
		return err
	}
	out, err := h.retrier.Mark(tasks.RetryRequest(req), &v, n, state, req.User())
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, out)
}
