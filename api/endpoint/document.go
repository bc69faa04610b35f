package endpoint

import (
	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// ChangeTries limits how often a change is tried again after a conflict.
const ChangeTries = 10

// Refresh makes sure that this node has the newest state before a try of a change. The
// first try, 0, can use the state that Start has waited for.
func (req *Request) Refresh(try int) error {
	if try == 0 && req.fresh {
		return nil
	}
	_, err := req.service.Backend.Sync(req.Context, 0, Linearizable)
	return err
}

// Update proposes the command that build derives from the newest state, and waits until this node has applied it.
// It starts again if the state has changed in between. kind names the object for the client.
func (req *Request) Update(kind string, build func() (command.Command, error)) (command.Result, error) {
	for try := range ChangeTries {
		if err := req.Refresh(try); err != nil {
			return command.Result{}, err
		}
		cmd, err := build()
		if err != nil {
			return command.Result{}, err
		}
		r, index, err := req.Propose(cmd)
		if r.Code == command.CodeConflict {
			continue
		}
		if err == nil {
			req.CatchUp(index)
		}
		return r, err
	}
	return command.Result{}, refusal.New(wire.CodeConflict, "this %s was changed by other requests at the same time: try again", kind)
}

// Change lets fn change the attributes of a document, and saves it. It starts again if
// another request was faster. It returns the saved document, or nil if an earlier
// request with the same key has answered.
func (req *Request) Change(kind, name string, fn func(*command.PutDocument)) (*command.PutDocument, error) {
	var put *command.PutDocument
	r, err := req.Update(kind, func() (command.Command, error) {
		put = &command.PutDocument{Kind: kind, Namespace: req.Namespace, Name: name, Body: []byte("{}"), IfVersion: command.NoVersion, Idem: req.Idempotency}
		if d, ok := req.service.Backend.Document(kind, req.Namespace, name, 0); ok {
			put.Attributes, put.Body, put.IfVersion = d.Attributes, d.Body, d.Version
		}
		fn(put)
		return put, nil
	})
	if err != nil || r.Replayed {
		return nil, err
	}
	return put, nil
}

// Replace saves a document with the body that build returns; old is nil if there is no
// such document yet. It starts again if another request was faster. It returns the
// status of the response.
func (req *Request) Replace(put *command.PutDocument, build func(old *command.Document) ([]byte, error)) (status int, err error) {
	_, err = req.Update(put.Kind, func() (_ command.Command, err error) {
		var old *command.Document
		put.IfVersion = command.NoVersion
		if d, ok := req.service.Backend.Document(put.Kind, put.Namespace, put.Name, 0); ok {
			old, put.IfVersion = &d, d.Version
		}
		if err := req.CheckVersion(put.Name, put.IfVersion); err != nil {
			return nil, err
		}
		put.Body, err = build(old)
		return put, err
	})
	if put.IfVersion == command.NoVersion {
		return fiber.StatusCreated, err
	}
	return fiber.StatusOK, err
}
