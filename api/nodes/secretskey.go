package nodes

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
)

func (h *Handlers) listSecretsKeys(req *endpoint.Request) error {
	keys, err := h.backend.SecretsKeys(req.Context)
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, &keys)
}

// rotateSecretsKey makes a new key encrypt secrets. The leader does the rest in the
// background.
func (h *Handlers) rotateSecretsKey(req *endpoint.Request) error {
	replayed, err := req.Done()
	if err != nil {
		return err
	}
	if !replayed {
		if err := h.backend.RotateSecretsKey(req.Context); err != nil {
			return err
		}
		req.SaveKey()
	}
	return h.listSecretsKeys(req)
}

func (h *Handlers) deleteSecretsKey(req *endpoint.Request) error {
	if err := h.backend.DeleteSecretsKey(req.Context, req.Param("id")); err != nil {
		return err
	}
	return req.SendNothing()
}
