package tasks

import (
	"bytes"
	"context"
	"net/http"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// signalTask adds a signal to the inbox of a task.
func (h *Handlers) signalTask(req *endpoint.Request) error {
	name := req.Param("name")
	if err := abi.CheckSignal(name); err != nil {
		return refusal.New(wire.CodeBadRequest, "%v", err)
	}
	value, err := req.Value()
	if err != nil {
		return err
	}
	r, index, err := req.Propose(&command.SignalTask{Namespace: req.Namespace, ID: req.ID, Name: name, Value: value, Idem: req.Idempotency})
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
	case !ok && req.ID == req.ID.Run():
		return refusal.New(wire.CodeNotFound, "%s is the id of a run: use the id of one of its tasks", req.ID)
	case ok && v.State.Final():
		return refusal.New(wire.CodeAlreadyEnded, "task %s has already finished: %s", req.ID, v.State)
	}
	return err
}

// Records opens the records of functions.
type Records interface {
	// Stack returns the stack of a durable function, without secrets.
	Stack(ctx context.Context, t *queue.Detail) (*wire.Stack, error)
	// Failed returns the record of the last failed attempt.
	Failed(ctx context.Context, t *queue.Detail) (*wire.TaskRecord, error)
	// Code returns a decrypted piece of that record's code.
	Code(ctx context.Context, t *queue.Detail, digest string) ([]byte, error)
}

// RecordEndpoints returns the endpoints that show what a function has seen.
func (h *Handlers) RecordEndpoints(r Records) []endpoint.Endpoint {
	get := func(path, summary, about string, body *endpoint.Content, read func(*endpoint.Request, *queue.Detail) (any, error)) endpoint.Endpoint {
		return endpoint.Endpoint{Method: "GET", Path: "/v1/tasks/:id/" + path, Tag: "tasks", Needs: auth.Records, Summary: summary, About: about,
			Traits: endpoint.Reads | endpoint.Audited | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The audit log has this request.", body), Codes: []string{wire.CodeNotFound, wire.CodeConflict},
			Do: func(req *endpoint.Request) error {
				t, err := h.localTask(req.Namespace, req.ID)
				if err != nil {
					return err
				}
				v, err := read(req, &t)
				if err != nil {
					return err
				}
				req.HTTP.Set("Cache-Control", "no-store")
				if b, ok := v.([]byte); ok {
					return req.SendStream(http.StatusOK, wire.TypeBinary, bytes.NewReader(b), int64(len(b)), func() {})
				}
				return req.Send(http.StatusOK, v)
			}}
	}
	return []endpoint.Endpoint{
		get("stack", "Get a durable function's stack", "The task does not change. Secrets and redacted arguments are masked.", endpoint.Of[wire.Stack](),
			func(req *endpoint.Request, t *queue.Detail) (any, error) { return r.Stack(req.Context, t) }),
		get("record", "Get a failed attempt's record", "`windrow task replay` repeats the attempt from it. Nothing is masked.", endpoint.Of[wire.TaskRecord](),
			func(req *endpoint.Request, t *queue.Detail) (any, error) { return r.Failed(req.Context, t) }),
		get("record/:digest", "Download a record's code", "The piece is decrypted, so its content can have another digest.", endpoint.Raw(wire.TypeBinary),
			func(req *endpoint.Request, t *queue.Detail) (any, error) {
				return r.Code(req.Context, t, req.Param("digest"))
			}),
	}
}
