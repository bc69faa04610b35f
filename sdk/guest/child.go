package guest

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Child is a run that [Task.Spawn] has requested.
type Child[Out any] struct {
	// ID is the id of the run, as [Context.WaitAny] and [Context.Revoke] expect it.
	ID string
}

// Spawn starts the task as a child, like [Context.Spawn].
func (t *Task[In, Out]) Spawn(ctx *Context, in In) (Child[Out], error) {
	input, err := encode(in)
	if err != nil {
		return Child[Out]{}, Fatal(Errorf(TypeInvalidCanvas, "the input of %s: %w", t.name, err))
	}
	id, err := ctx.Spawn(wire.Canvas{Call: &wire.Call{Task: t.fullName(), Input: input}})
	return Child[Out]{ID: id}, err
}

// Get waits for the child and returns its result, like [Get].
func (c Child[Out]) Get(ctx *Context, timeout ...time.Duration) (Out, error) {
	return Get[Out](ctx, c.ID, timeout...)
}

// CheckCall validates the arguments of a call of ".TASK" as a node does. It accepts calls of other modules. Package guesttest uses it.
func CheckCall(c *wire.Call) error {
	name, own := strings.CutPrefix(c.Task, ".")
	t := find(name)
	if !own || t == nil {
		return nil
	}
	envelope, err := encode(struct {
		Args   json.RawMessage `json:"args,omitempty"`
		Kwargs json.RawMessage `json:"kwargs,omitempty"`
		Input  json.RawMessage `json:"input,omitempty"`
	}{c.Args, c.Kwargs, c.Input})
	if err != nil {
		return err
	}
	call, err := readCall(envelope)
	if err != nil {
		return err
	}
	s, err := t.Params()
	if err != nil {
		return err
	}
	input, err := arguments(call, s)
	if err != nil {
		return err
	}
	if faults := s.CheckValue(input, true); len(faults) > 0 {
		return fmt.Errorf("task %s: %w", name, join(faults))
	}
	return nil
}
