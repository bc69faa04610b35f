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

// Change lets fn change the attributes of a document, and saves it. It starts again if
// another request was faster. It returns the saved document, or nil if an earlier
// request with the same key has answered.
func (req *Request) Change(kind, name string, fn func(*command.PutDocument)) (*command.PutDocument, error) {
	for try := range ChangeTries {
		if err := req.Refresh(try); err != nil {
			return nil, err
		}
		put := &command.PutDocument{Kind: kind, Namespace: req.Namespace, Name: name, Body: []byte("{}"), IfVersion: command.NoVersion, Idem: req.Idempotency}
		if d, ok := req.service.Backend.Document(kind, req.Namespace, name, 0); ok {
			put.Attributes, put.Body, put.IfVersion = d.Attributes, d.Body, d.Version
		}
		fn(put)
		r, err := req.save(put)
		if err != nil {
			return nil, err
		}
		if r.Code == command.CodeConflict {
			continue
		}
		req.MarkReplayed(r.Replayed)
		if r.Replayed {
			return nil, nil
		}
		return put, nil
	}
	return nil, changed(kind)
}

// Replace saves a document with the body that build returns; old is nil if there is no
// such document yet. It starts again if another request was faster. It returns the
// status of the response.
func (req *Request) Replace(put *command.PutDocument, build func(old *command.Document) ([]byte, error)) (status int, err error) {
	for try := range ChangeTries {
		if err := req.Refresh(try); err != nil {
			return 0, err
		}
		var old *command.Document
		put.IfVersion = command.NoVersion
		if d, ok := req.service.Backend.Document(put.Kind, put.Namespace, put.Name, 0); ok {
			old, put.IfVersion = &d, d.Version
		}
		if err := req.CheckVersion(put.Name, put.IfVersion); err != nil {
			return 0, err
		}
		put.Body, err = build(old)
		if err != nil {
			return 0, err
		}
		r, err := req.save(put)
		if err != nil {
			return 0, err
		}
		if r.Code == command.CodeConflict {
			continue
		}
		if old == nil {
			return fiber.StatusCreated, nil
		}
		return fiber.StatusOK, nil
	}
	return 0, changed(put.Kind)
}

// save proposes a document. A conflict is no error.
func (req *Request) save(put *command.PutDocument) (command.Result, error) {
	r, index, err := req.service.Backend.Propose(req.Context, put)
	if err != nil || r.Code == command.CodeConflict {
		return r, err
	}
	if err := Refused(&r); err != nil {
		return r, err
	}
	req.SetIndex(index)
	req.CatchUp(index)
	return r, nil
}

func changed(kind string) error {
	return refusal.New(wire.CodeConflict, "this %s was changed by other requests at the same time: try again", kind)
}
