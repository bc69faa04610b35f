package nodes

import (
	"errors"
	"net/http"
	"strconv"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// getCluster returns the members of the cluster and its leader.
func (h *Handlers) getCluster(req *endpoint.Request) error {
	st, err := h.backend.Status(req.Context)
	if err != nil {
		return err
	}
	if !req.SeesAll() {
		st.IsolatedEntries = nil // they can name anything
	}
	return req.Send(http.StatusOK, &st)
}

// diagnose examines the cluster. It also works without a leader.
func (h *Handlers) diagnose(req *endpoint.Request) error {
	queueName, err := req.QueueName()
	if err != nil {
		return err
	}
	d := h.backend.Diagnose(req.Context, queueName)
	return req.Send(http.StatusOK, &d)
}

// joinCluster adds a node to the cluster. Repeating a join has no effect.
func (h *Handlers) joinCluster(req *endpoint.Request) error {
	var ask wire.Join
	if err := req.Decode(&ask); err != nil {
		return err
	}
	for _, f := range [...]struct{ name, value string }{{"id", ask.ID}, {"raft_addr", ask.RaftAddr}} {
		if f.value == "" || len(f.value) > 255 {
			return endpoint.FieldError(f.name, "must have 1 to 255 bytes: nodes that are started with --join send their own id and addresses")
		}
	}
	switch ask.Role {
	case "", "all", "server", "worker":
	default:
		return endpoint.FieldError("role", "must be all, server or worker, not "+strconv.Quote(endpoint.Clip(ask.Role)))
	}
	if _, err := req.Done(); err != nil {
		return err
	}
	st, err := h.backend.Join(req.Context, ask)
	if err != nil {
		return err
	}
	req.SaveKey()
	return req.Send(http.StatusOK, &st)
}

// transferLead transfers the leadership to another node.
func (h *Handlers) transferLead(req *endpoint.Request) error {
	var ask wire.Transfer
	if err := req.Decode(&ask); err != nil {
		return err
	}
	replayed, err := req.Done()
	if err != nil {
		return err
	}
	if !replayed {
		if err := h.backend.Transfer(req.Context, ask.To); err != nil {
			return noNode(err, ask.To)
		}
		req.SaveKey()
	}
	return h.getCluster(req)
}

// removeNode removes a node from the cluster.
func (h *Handlers) removeNode(req *endpoint.Request) error {
	id := req.Param("id")
	if err := h.backend.Remove(req.Context, id); err != nil {
		return noNode(err, id)
	}
	return req.SendNothing()
}

func noNode(err error, id string) error {
	if errors.Is(err, endpoint.ErrNotFound) {
		return refusal.New(wire.CodeNotFound, "no node %q in the cluster: GET /v1/cluster lists all nodes", endpoint.Clip(id))
	}
	return err
}
