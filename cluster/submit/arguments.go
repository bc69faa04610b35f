package submit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow/canvas"
)

// Arguments larger than largeCheck are checked one call at a time. The check takes about
// checkOverhead times their size in memory.
const (
	largeCheck    = 64 << 10
	checkOverhead = 16
)

// checkArguments checks a call's arguments against its task's schema.
func (s *Submitter) checkArguments(ctx context.Context, d *taskDefaults, c *wire.Call) error {
	if d.params == nil {
		return nil
	}
	n := int64(len(c.Input) + len(c.Args) + len(c.Kwargs))
	if n > largeCheck && n <= schema.MaxChecked {
		if !s.Memory.Take(n * checkOverhead) {
			return refusal.New(wire.CodeBusy, "the node has no memory left for large requests: try again in a few seconds")
		}
		defer s.Memory.Give(n * checkOverhead)
		select {
		case s.checking <- struct{}{}:
			defer func() { <-s.checking }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err := d.params.Check(c)
	var f *wire.FieldError
	if err != nil && !errors.As(err, &f) {
		return fmt.Errorf("check the arguments of %s: %w", c.Task, err)
	}
	return err
}

// maxItemsChecked limits the bytes of arguments that are checked of one map. The leader checks
// the rest when it assigns their tasks.
const maxItemsChecked = 64 << 20

// checkItems checks the arguments of a map's tasks against the schema of the last call's task.
// If the tasks do not receive the items, the call itself was checked.
func (b *submission) checkItems(ctx context.Context, t *canvas.Tree, task *wire.Call, items []json.RawMessage) error {
	if b.defaults == nil || b.defaults.params == nil || t.Kind == canvas.Map && t.ResultUse == canvas.TakesNone {
		return nil
	}
	left := maxItemsChecked
	for i, item := range items {
		left -= len(item) + len(task.Args) + len(task.Kwargs)
		if left < 0 {
			return nil
		}
		one := wire.Call{Task: task.Task, Args: task.Args, Kwargs: task.Kwargs}
		switch {
		case t.Kind != canvas.Map:
			one.Args = queue.JoinLists(item, task.Args)
		case t.ResultUse == canvas.TakesFirst:
			one.Args = queue.JoinLists(append(append([]byte{'['}, item...), ']'), task.Args)
		default:
			one.Input = item
		}
		err := b.submitter.checkArguments(ctx, b.defaults, &one)
		if f, ok := errors.AsType[*wire.FieldError](err); ok {
			err = fieldError("["+strconv.Itoa(i)+"]", "not valid as an argument of "+task.Task+": "+f.Error())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckArguments checks arguments that contain results of other tasks against the schema of
// their task. They could not be checked before. Unknown fields are allowed. Wrong arguments
// are a queue.PermanentError.
func (s *Submitter) CheckArguments(ctx context.Context, spec *queue.Spec, p *queue.Payload) error {
	if _, known := s.cluster.Document(command.KindModule, spec.Namespace, spec.Module, spec.Version); !known {
		return nil // a built-in task
	}
	d, err := s.findTaskDefaults(scope{namespace: spec.Namespace}, spec.Module, spec.Task, spec.Version)
	if err != nil || d == nil || d.params == nil {
		return err
	}
	err = d.params.Lenient().Check(&wire.Call{Args: p.Args, Kwargs: p.Kwargs, Input: p.Input})
	if f, ok := errors.AsType[*wire.FieldError](err); ok {
		message := f.Error()
		if slices.ContainsFunc([][]byte{p.Args, p.Kwargs, p.Input}, hasNull) {
			message += ". A skipped or failed step has the result null: let the parameter accept it, or change the trigger rule"
		}
		return &queue.PermanentError{Err: &queue.Error{Type: queue.ErrArguments, Message: message}}
	}
	return err
}

// hasNull reports whether a JSON value is null, or directly contains null.
func hasNull(text []byte) bool {
	var value any
	if json.Unmarshal(text, &value) != nil {
		return false
	}
	parts, _ := value.([]any)
	if object, ok := value.(map[string]any); ok {
		parts = slices.Collect(maps.Values(object))
	}
	return value == nil || slices.Contains(parts, nil)
}

// Parameters returns the schema of a task's arguments, or nil if it has none or cannot be read.
func (s *Submitter) Parameters(spec *queue.Spec) *schema.Schema {
	d, err := s.findTaskDefaults(scope{namespace: spec.Namespace}, spec.Module, spec.Task, spec.Version)
	if d == nil || err != nil {
		return nil
	}
	return d.params
}
