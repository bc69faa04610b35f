package queues

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func poolOf(v *queue.PoolView) wire.Pool {
	return wire.Pool{Name: v.Name, Slots: v.Slots, Used: v.Used, Waiting: v.Waiting}
}

// listPools returns all pools of a namespace, by name.
func (h *Handlers) listPools(req *endpoint.Request) error {
	return endpoint.SendList(req, h.backend.Pools(req.Namespace), func(v *queue.PoolView) (string, wire.Pool) { return v.Name, poolOf(v) })
}

// getPool returns a pool with its usage.
func (h *Handlers) getPool(req *endpoint.Request) error {
	return h.sendPool(req, http.StatusOK, req.Namespace, req.Name, nil)
}

// sendPool returns a pool. If its settings were just changed, the answer
// contains the new ones.
func (h *Handlers) sendPool(req *endpoint.Request, status int, namespace, name string, set *command.PutDocument) error {
	v, ok := h.backend.Pool(namespace, name)
	if set != nil {
		v.Name, v.Slots = name, set.Attributes.PoolSlots
	} else if !ok {
		return refusal.New(wire.CodePoolNotFound, "no pool %q in namespace %q: create it with PUT /v1/pools/%s", name, namespace, name)
	}
	p := poolOf(&v)
	return req.Send(status, &p)
}

// putPool creates (201) or changes (200) a pool.
func (h *Handlers) putPool(req *endpoint.Request) error {
	var ask struct {
		Slots *uint32 `json:"slots"`
	}
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if ask.Slots == nil {
		return endpoint.FieldError("slots", `required: set how many tasks can run at the same time, such as {"slots": 4}`)
	}
	if _, err := h.backend.Sync(req.Context, 0, endpoint.Linearizable); err != nil {
		return err
	}
	status := http.StatusOK
	if _, ok := h.backend.Pool(req.Namespace, req.Name); !ok {
		status = http.StatusCreated
	}
	set, err := req.Change(command.KindPool, req.Name, func(d *command.PutDocument) { d.Attributes.PoolSlots = *ask.Slots })
	if err != nil {
		return err
	}
	return h.sendPool(req, status, req.Namespace, req.Name, set)
}

// deletePool deletes a pool that is not in use.
func (h *Handlers) deletePool(req *endpoint.Request) error {
	if _, _, err := req.Propose(&command.DeleteDocument{Kind: command.KindPool, Namespace: req.Namespace, Name: req.Name}); err != nil {
		return err
	}
	return req.SendNothing()
}
