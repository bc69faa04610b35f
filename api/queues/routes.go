package queues

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// getRoutes returns the routes of a namespace.
func (h *Handlers) getRoutes(req *endpoint.Request) error {
	shown := wire.Routes{Routes: []wire.Route{}}
	if d, ok := h.backend.Document(command.KindRoutes, req.Namespace, command.KindRoutes, 0); ok {
		if err := json.Unmarshal(d.Body, &shown); err != nil {
			return fmt.Errorf("read the routes of namespace %q: %w", req.Namespace, err)
		}
		shown.Version = d.Version
	}
	return req.Send(http.StatusOK, &shown)
}

// putRoutes replaces the routes of a namespace.
func (h *Handlers) putRoutes(req *endpoint.Request) error {
	var ask wire.Routes
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if ask.Routes == nil {
		return endpoint.FieldError("routes", `required: use a list such as [{"match": "etl.*", "queue": "heavy"}]`)
	}
	if err := h.submitter.CheckRoutes(ask.Routes); err != nil {
		return err
	}
	if ask.Version != 0 {
		if err := req.CheckVersion(command.KindRoutes, ask.Version); err != nil {
			return err
		}
	}
	body, err := json.Marshal(&wire.Routes{Routes: ask.Routes})
	if err != nil {
		return fmt.Errorf("write routes: %w", err)
	}
	r, index, err := req.Propose(&command.PutDocument{
		Kind: command.KindRoutes, Namespace: req.Namespace, Name: command.KindRoutes, Body: body,
		IfVersion: cmp.Or(req.IfVersion, ask.Version),
	})
	if err != nil {
		return err
	}
	req.CatchUp(index)
	return req.Send(http.StatusOK, &wire.Routes{Routes: ask.Routes, Version: r.Version})
}

// deleteRoutes deletes the routes of a namespace. It succeeds if there are
// none.
func (h *Handlers) deleteRoutes(req *endpoint.Request) error {
	r, err := req.Delete(command.KindRoutes, command.KindRoutes)
	if err != nil && r.Code != command.CodeNotFound {
		return err
	}
	return req.SendNothing()
}
