package namespaces

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

func namespaceShown(v *command.NamespaceView) wire.Namespace {
	n := wire.Namespace{Name: v.Name, Description: v.Description, Stopped: v.Stopped, Network: v.Network, NodeIdentity: v.NodeIdentity,
		Quotas: map[string]wire.Quota{}}
	for q := range command.Quotas {
		shown := wire.Quota{Set: v.Limits[q] != 0}
		if limit := v.Limits.Of(q); limit > 0 {
			shown.Limit = &limit
		}
		if q != command.QuotaDescendants {
			shown.Used = &v.Used[q]
		}
		n.Quotas[q.String()] = shown
	}
	return n
}

// listNamespaces returns the namespaces that the token gives access to, by name.
func (h *Handlers) listNamespaces(req *endpoint.Request) error {
	list := slices.DeleteFunc(h.backend.Namespaces(), func(v command.NamespaceView) bool { return !req.Sees(v.Name) })
	return endpoint.SendList(req, list, func(v *command.NamespaceView) (string, wire.Namespace) { return v.Name, namespaceShown(v) })
}

// getNamespace returns a namespace with its settings and its usage.
func (h *Handlers) getNamespace(req *endpoint.Request) error {
	return h.sendNamespace(req, req.Name, false)
}

func (h *Handlers) sendNamespace(req *endpoint.Request, name string, more bool) error {
	v := h.backend.Namespace(name)
	n := namespaceShown(&v)
	n.More = more
	return req.Send(http.StatusOK, &n)
}

// putNamespace sets the description, the quotas and the access of a namespace.
func (h *Handlers) putNamespace(req *endpoint.Request) error {
	var ask wire.NamespaceSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	set, err := requestedQuotas(ask.Quotas)
	if err != nil {
		return err
	}
	if ask.Description != nil {
		if err := endpoint.CheckDescription(*ask.Description); err != nil {
			return err
		}
	}
	if err := wire.CheckNetwork(ask.Network); err != nil {
		return endpoint.FieldError("network", err.Error())
	}
	err = h.changeNamespace(req, req.Name, func(_ *command.Attributes, n *command.Namespace) {
		if ask.Description != nil {
			n.Description = *ask.Description
		}
		if ask.Network != nil {
			n.Network = ask.Network
		}
		if ask.NodeIdentity != nil {
			n.NodeIdentity = *ask.NodeIdentity
		}
		for q, limit := range set {
			n.Limits[q] = limit
		}
	})
	if err != nil {
		return err
	}
	return h.sendNamespace(req, req.Name, false)
}

// requestedQuotas converts a map of quotas by name.
func requestedQuotas(quotas map[string]*int64) (map[command.Quota]int64, error) {
	names := make([]string, command.Quotas)
	for q := range command.Quotas {
		names[q] = q.String()
	}
	set := map[command.Quota]int64{}
	for name, limit := range quotas {
		q := slices.Index(names, name)
		switch {
		case q < 0:
			return nil, endpoint.FieldError("quotas", fmt.Sprintf("has no quota %s: use one of %q", endpoint.Clip(name), names))
		case limit == nil:
			set[command.Quota(q)] = 0
		case *limit == 0 || *limit < -1:
			return nil, endpoint.FieldError("quotas."+name, "must be at least 1, -1 for no limit, or null for the default; to let nothing run, stop the namespace")
		default:
			set[command.Quota(q)] = *limit
		}
	}
	return set, nil
}

// changeNamespace changes the document of a namespace. If another request
// changed it meanwhile, changeNamespace tries again.
func (h *Handlers) changeNamespace(req *endpoint.Request, name string, fn func(*command.Attributes, *command.Namespace)) error {
	put := &command.PutDocument{Kind: command.KindNamespace, Name: name}
	_, err := req.Replace(put, func(old *command.Document) ([]byte, error) {
		var n command.Namespace
		put.Attributes = command.Attributes{}
		if old != nil {
			n, put.Attributes = command.NamespaceOf(old.Body), old.Attributes
		}
		fn(&put.Attributes, &n)
		return n.Body(), nil
	})
	return err
}

// deleteNamespace resets the settings of a namespace to the defaults.
func (h *Handlers) deleteNamespace(req *endpoint.Request) error {
	if _, _, err := req.Propose(&command.DeleteDocument{Kind: command.KindNamespace, Name: req.Name}); err != nil {
		return err
	}
	return req.SendNothing()
}

// stopNamespace stops all work in a namespace. No new work starts until the
// namespace is resumed.
func (h *Handlers) stopNamespace(req *endpoint.Request) error {
	var ask wire.NamespaceStop
	if err := req.Decode(&ask); err != nil {
		return err
	}
	return h.controlNamespace(req, true, ask.Revoke)
}

// resumeNamespace allows work in a stopped namespace again.
func (h *Handlers) resumeNamespace(req *endpoint.Request) error {
	return h.controlNamespace(req, false, false)
}

func (h *Handlers) controlNamespace(req *endpoint.Request, stop, revoke bool) error {
	if h.backend.Namespace(req.Name).Stopped != stop || !revoke {
		if err := h.changeNamespace(req, req.Name, func(a *command.Attributes, _ *command.Namespace) { a.Paused = stop }); err != nil {
			return err
		}
	}
	more := false
	if revoke {
		var err error
		if more, err = h.revokeNamespace(req, req.Name); err != nil {
			return err
		}
	}
	return h.sendNamespace(req, req.Name, more)
}

// maxCancelledRuns limits the runs that one request cancels.
const maxCancelledRuns = 1000

// revokeNamespace cancels runs and revokes tasks of a stopped namespace, up to
// a limit. more reports whether some may remain.
func (h *Handlers) revokeNamespace(req *endpoint.Request, name string) (more bool, err error) {
	runs, _, err := h.backend.Runs(req.Context,
		workflow.Filter{Namespace: name, States: []workflow.RunState{workflow.Queued, workflow.Running}, Limit: maxCancelledRuns})
	if err != nil {
		return false, err
	}
	for i := range runs {
		r, _, err := h.backend.Propose(req.Context, &command.ControlRun{Namespace: name, ID: runs[i].ID, Action: command.ActionCancel})
		if err != nil {
			return false, err
		}
		if err := endpoint.Refused(&r); err != nil && r.Code != command.CodeNotFound { // it may have ended
			return false, err
		}
	}
	out, err := h.tasks.RevokeFound(req, queue.Filter{Namespace: name, States: tasks.Unfinished}, &wire.RevokeMany{Limit: tasks.MaxRevoked, Terminate: true})
	return out.More || len(runs) == maxCancelledRuns, err
}
