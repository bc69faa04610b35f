package keyvalue

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// put sets one key.
func (h *Handlers) put(req *endpoint.Request) error {
	var ask wire.StateSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	task, key, err := nameOf(req)
	if err != nil {
		return err
	}
	if len(ask.Value) == 0 {
		return endpoint.FieldError("value", `required: use any JSON value, such as {"value": 42}`)
	}
	change, err := changeOf(&wire.StateChange{Key: key, Value: ask.Value, TTL: ask.TTL, IfVersion: ask.IfVersion})
	if err != nil {
		return endpoint.FieldError("value", err.Error())
	}
	if err := propose(req, task, change); err != nil {
		return err
	}
	return h.send(req, task, key)
}

// remove deletes one key.
func (h *Handlers) remove(req *endpoint.Request) error {
	task, key, err := nameOf(req)
	if err != nil {
		return err
	}
	if err := propose(req, task, queue.StateChange{Key: key, Delete: true}); err != nil {
		return err
	}
	return req.SendNothing()
}

// ResultsScope takes the place of a task's name for the keys in which clients keep track of their calls, as Celery's result
// backend does. The right to submit tasks is enough to change them, so they are apart from all keys on which tasks rely.
const ResultsScope = queue.Builtin + ".results"

// change changes several keys, all or none.
func (h *Handlers) change(req *endpoint.Request) error {
	var ask wire.StateTransaction
	if err := req.Decode(&ask); err != nil {
		return err
	}
	task, err := taskOf(req)
	if err != nil {
		return err
	}
	if task != ResultsScope || slices.ContainsFunc(ask.Changes, func(c wire.StateChange) bool { return c.Shared }) {
		if err := req.Authorize(auth.Configure); err != nil {
			return err
		}
	}
	if n := len(ask.Changes); n == 0 || n > queue.MaxStateChanges {
		return endpoint.FieldError("changes", fmt.Sprintf("must have 1 to %d changes, not %d", queue.MaxStateChanges, n))
	}
	changes := make([]queue.StateChange, len(ask.Changes))
	for i := range ask.Changes {
		changes[i], err = changeOf(&ask.Changes[i])
		if err != nil {
			return endpoint.FieldError(fmt.Sprintf("changes[%d]", i), err.Error())
		}
	}
	if err := propose(req, task, changes...); err != nil {
		return err
	}
	return req.SendNothing()
}

func propose(req *endpoint.Request, task string, changes ...queue.StateChange) error {
	c := &command.ChangeState{Namespace: req.Namespace, Task: task, Changes: changes, Idem: req.Idempotency}
	if size := command.SizeOf(c); size > queue.CommandSize {
		return refusal.New(wire.CodeTooLarge, "the changes have %d KiB together; the limit is %d KiB: send them in several requests", size>>10,
			queue.CommandSize>>10)
	}
	_, index, err := req.Propose(c)
	if err != nil {
		return err
	}
	req.CatchUp(index)
	return nil
}

// changeOf checks and converts a change.
func changeOf(w *wire.StateChange) (queue.StateChange, error) {
	c := queue.StateChange{Key: w.Key, Shared: w.Shared, Add: w.Add, Delete: w.Delete, TTL: int64(w.TTL)}
	if w.IfVersion != nil {
		c.Checked, c.Version = true, *w.IfVersion
	}
	if len(w.Value) > 0 {
		var b bytes.Buffer
		if err := json.Compact(&b, w.Value); err != nil {
			return c, err
		}
		c.Value = b.Bytes()
	}
	return c, c.Check()
}
