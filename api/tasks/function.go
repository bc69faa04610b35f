package tasks

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// signalTask adds a signal to the inbox of a task.
func (h *Handlers) signalTask(req *endpoint.Request) error {
	name := req.Param("name")
	if err := abi.CheckSignal(name); err != nil {
		return submit.Refuse(wire.CodeBadRequest, "%v", err)
	}
	value, err := req.Value()
	if err != nil {
		return err
	}
	return h.changeUnfinished(req, &command.SignalTask{Namespace: req.Namespace, ID: req.ID, Name: name, Value: value, Idem: req.Idempotency})
}

// restartTask lets a waiting task start at its first line.
func (h *Handlers) restartTask(req *endpoint.Request) error {
	return h.changeUnfinished(req, &command.RestartTask{Namespace: req.Namespace, ID: req.ID, Idem: req.Idempotency})
}

// changeUnfinished proposes a command for an unfinished task, and responds with the task's state.
func (h *Handlers) changeUnfinished(req *endpoint.Request, c command.Command) error {
	r, index, err := req.Propose(c)
	if err != nil && r.Code != command.CodeNotFound {
		return err
	}
	req.CatchUp(index)
	v, ok, _ := h.backend.TaskState(req.Namespace, req.ID) // only for the details
	switch {
	case err == nil && ok:
		return req.SendRaw(http.StatusOK, appendSubmitted(req.ID, clientIDOf(&v), v.State, &v.Spec))
	case err == nil:
		return req.Send(http.StatusOK, &wire.Submitted{ID: req.ID.String(), State: queue.Pending.String()})
	case !ok:
		return err
	case v.State.Final():
		return submit.Refuse(wire.CodeAlreadyEnded, "task %s has already finished: %s", req.ID, v.State)
	}
	return submit.Refuse(wire.CodeConflict, "the run has not reached task %s yet, so it cannot be restarted", req.ID)
}
