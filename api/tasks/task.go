package tasks

import (
	"context"
	"errors"
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// postTask submits one call.
func (h *Handlers) postTask(req *endpoint.Request) error {
	var call wire.Call
	body, said, err := h.readCall(req, &call)
	if err != nil {
		return err
	}
	defer body.Free()
	if err := req.Start(call.IdempotencyKey, said, body.Bytes); err != nil {
		return err
	}
	create := h.submitCall
	if submit.Linked(&call) {
		create = h.submitLinked
	}
	a, err := create(req, &call, &body)
	if err != nil {
		return err
	}
	req.MarkReplayed(a.replayed)
	if req.Waits && req.CatchUp(a.index) {
		err := h.sendWaited(req, a.id)
		if err == nil || a.replayed {
			return err
		}
		h.log.Warn("failed to read a task that was just accepted", "task_id", a.id.String(), "err", err)
	}
	state := queue.Pending
	if a.replayed {
		if v, ok, err := h.backend.TaskState(req.Namespace, a.id); err == nil && ok {
			state = v.State
		}
	}
	return req.SendRaw(http.StatusAccepted, appendSubmitted(a.id, call.ID, state, a.spec))
}

// accepted describes a submitted task.
type accepted struct {
	id       queue.ID
	spec     *queue.Spec
	replayed bool
	index    uint64
}

// submitCall creates one task. It frees the call's body as soon as possible.
func (h *Handlers) submitCall(req *endpoint.Request, call *wire.Call, body *endpoint.Body) (a accepted, err error) {
	cmd, err := h.submitter.Call(req.Context, req.Namespace, call)
	if err != nil {
		return a, err
	}
	if reuse, err := req.Flag("reuse_ids"); err != nil {
		return a, err
	} else if client := cmd.Calls.List[0].Client; reuse && client != nil {
		client.Reuse = true
	}
	cmd.Idem = req.Idempotency
	body.Free()
	a = accepted{id: cmd.Calls.List[0].ID, spec: &cmd.Calls.Specs[0]}
	earlier, err := Once(func() ([]queue.ID, error) { return h.submitter.EarlierCall(cmd) }, func() error {
		r, index, err := req.Propose(cmd)
		a.replayed, a.index = r.Replayed, index
		if r.Replayed && len(r.IDs) > 0 {
			a.id = r.IDs[0]
		}
		return err
	})
	if earlier != nil {
		a.id, a.replayed = earlier[0], true
	}
	return a, err
}

// Once calls create, unless an earlier request has created tasks with the ids that the client
// chose. It then returns these tasks, which earlier finds.
func Once(earlier func() ([]queue.ID, error), create func() error) (ids []queue.ID, err error) {
	if ids, err = earlier(); ids != nil || err != nil {
		return ids, err
	}
	err = create()
	if refused, ok := errors.AsType[*refusal.Error](err); ok && refused.Code == string(command.CodeExists) { // created in the meantime
		if ids, failed := earlier(); ids != nil || failed != nil {
			return ids, failed
		}
	}
	return nil, err
}

func appendSubmitted(id queue.ID, clientID string, state queue.State, spec *queue.Spec) []byte {
	b := make([]byte, 0, 160)
	b = append(b, `{"id":"`...)
	b = append(b, id.String()...)
	b = endpoint.AppendOptional(append(b, '"'), `,"client_id":`, clientID)
	b = append(b, `,"state":"`...)
	b = append(b, state.String()...)
	b = append(b, `","task":"`...)
	b = append(b, spec.Name()...)
	b = append(b, `","queue":"`...)
	b = append(b, spec.Queue...)
	return append(b, `"}`...)
}

// getTask returns a task. With ?wait= it answers when the task has ended or the
// time is over.
func (h *Handlers) getTask(req *endpoint.Request) error {
	d, err := h.Current(req)
	if err != nil {
		return err
	}
	if req.Waits && !d.State.Final() {
		if err := req.AwaitEnd(func(ctx context.Context) error { return h.backend.WaitTask(ctx, req.ID) }); err != nil {
			return err
		}
		if d, err = h.localTask(req.Namespace, req.ID); err != nil {
			return err
		}
	}
	return h.sendTask(req, http.StatusOK, &d)
}

// Current returns a task. A finished task never changes, so any node can answer
// immediately. Otherwise the state must be at least as new as the request.
func (h *Handlers) Current(req *endpoint.Request) (queue.Detail, error) {
	v, ok, err := h.backend.TaskState(req.Namespace, req.ID)
	if err != nil {
		return queue.Detail{}, err
	}
	usual := endpoint.Linearizable
	if ok && v.State.Final() && req.Query("consistency") == "" {
		usual = endpoint.Stale
	}
	if err := req.Sync(usual); err != nil {
		return queue.Detail{}, err
	}
	return h.localTask(req.Namespace, req.ID)
}

// localTask returns a task from the state that this node has applied.
func (h *Handlers) localTask(namespace string, id queue.ID) (queue.Detail, error) {
	d, ok, err := h.backend.Task(namespace, id)
	if err == nil && !ok {
		err = refusal.New(wire.CodeNotFound, "no task %s in namespace %q: it never existed, or was deleted after its result_ttl", id, namespace)
	}
	return d, err
}

// sendWaited answers a submission with ?wait=. The status is 200 if the task
// has finished, and otherwise 202.
func (h *Handlers) sendWaited(req *endpoint.Request, id queue.ID) error {
	if err := req.AwaitEnd(func(ctx context.Context) error { return h.backend.WaitTask(ctx, id) }); err != nil {
		return err
	}
	d, err := h.localTask(req.Namespace, id)
	if err != nil {
		return err
	}
	status := http.StatusAccepted
	if d.State.Final() {
		status = http.StatusOK
	}
	return h.sendTask(req, status, &d)
}

// revokeTask revokes a task that waits. With terminate it also stops a running
// one.
func (h *Handlers) revokeTask(req *endpoint.Request) error {
	var ask wire.Revoke
	if err := req.Decode(&ask); err != nil {
		return err
	}
	r, index, err := req.Propose(&command.Revoke{Namespace: req.Namespace, ID: req.ID, Terminate: ask.Terminate, Idem: req.Idempotency})
	if r.Code == command.CodeIdempotency || r.Code == command.CodeIdempotencyFull {
		return err
	}
	if err != nil {
		return h.explainRevoke(req, err)
	}
	req.CatchUp(index)
	v, ok, err := h.backend.TaskState(req.Namespace, req.ID)
	if err != nil || !ok {
		return req.Send(http.StatusOK, &wire.Submitted{ID: req.ID.String(), State: queue.Revoked.String()})
	}
	return req.SendRaw(http.StatusOK, appendSubmitted(req.ID, clientIDOf(&v), v.State, &v.Spec))
}

// explainRevoke finds out whether a task has finished or never existed.
// Revoking a revoked task is not an error.
func (h *Handlers) explainRevoke(req *endpoint.Request, err error) error {
	id := req.ID
	v, ok, readErr := h.backend.TaskState(req.Namespace, id)
	switch {
	case readErr != nil || !ok || !v.State.Final():
		return err
	case v.State == queue.Revoked:
		return req.SendRaw(http.StatusOK, appendSubmitted(id, clientIDOf(&v), v.State, &v.Spec))
	}
	return refusal.New(wire.CodeAlreadyEnded, "task %s has already finished: %s", id, v.State)
}
