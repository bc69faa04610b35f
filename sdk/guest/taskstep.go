package guest

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/windrow-dev/windrow/sdk/guest/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// External returns a task of another module for use in a workflow. The name is
// "MODULE.TASK". The compiler cannot check In and Out against the other module.
func External[In, Out any](name string) *Task[In, Out] {
	return &Task[In, Out]{name: name, external: true,
		schema: func() (*schema.Schema, error) { return &schema.Schema{}, nil },
		fn: func(*Context, In) (out Out, err error) {
			return out, errors.New(name + " is a task of another module: use it as a step of a workflow, or run it with Spawn")
		}}
}

// Step adds the task as a step of a workflow, with an input. Nil passes no
// input.
func (t *Task[In, Out]) Step(w *WorkflowBuilder, in Of[In]) Step[Out] {
	return step[Out](w, t.stepName(), func(n *wire.WorkflowNode) { n.Call = *t.call(w, in) })
}

// Map runs the task for each item of a list. The result is the list of their
// results in the same order.
func (t *Task[In, Out]) Map(w *WorkflowBuilder, over Of[[]In]) Step[[]Out] {
	return t.Each(w, over, nil)
}

// Each runs the task for each item of a map. The input in can use [Item] and
// [Index].
//
//	price.Each(w, orders, guest.Fields[Price]{"order": guest.Item[Order](), "rate": rate})
func (t *Task[In, Out]) Each(w *WorkflowBuilder, over Over, in Of[In]) Step[[]Out] {
	return step[[]Out](w, t.stepName(), func(n *wire.WorkflowNode) {
		n.Map = overMap(w, n.Name, over)
		n.Map.Do.Call = t.call(w, in)
	})
}

// Branch runs the task and uses its result to choose which of the direct
// downstream steps run. The result is the name of a step, a list of names, or
// null. The other steps are skipped.
func (t *Task[In, Out]) Branch(w *WorkflowBuilder, in Of[In]) Step[Out] {
	return step[Out](w, t.stepName(), func(n *wire.WorkflowNode) { n.Branch = &wire.Branch{Call: t.call(w, in)} })
}

// ShortCircuit runs the task and skips all downstream steps if its result is
// null, false, 0, "" or empty.
func (t *Task[In, Out]) ShortCircuit(w *WorkflowBuilder, in Of[In]) Step[Out] {
	return step[Out](w, t.stepName(), func(n *wire.WorkflowNode) { n.ShortCircuit = &wire.ShortCircuit{Call: t.call(w, in)} })
}

// Poll repeats the task until its result is not null, false, 0, "" or empty.
// See [Step.Every] and [Step.Within].
func (t *Task[In, Out]) Poll(w *WorkflowBuilder, in Of[In]) Step[Out] {
	return step[Out](w, t.stepName(), func(n *wire.WorkflowNode) { n.Sensor = &wire.Sensor{Poll: t.call(w, in)} })
}

// Loop repeats the task until an expression over result and index is true, at
// most the given number of times. In the input, Expr("result") is the result of
// the previous iteration.
func (t *Task[In, Out]) Loop(w *WorkflowBuilder, in Of[In], until string, limit int) Step[Out] {
	return step[Out](w, t.stepName(), func(n *wire.WorkflowNode) { n.Loop = &wire.Loop{Do: *t.call(w, in), Until: until, Max: limit} })
}

// stepName returns the default name of a step: the task's name without its
// module.
func (t *Task[In, Out]) stepName() string {
	name := t.name
	if t.external {
		_, name, _ = strings.Cut(name, ".")
	}
	return strings.ReplaceAll(name, ".", "-")
}

// call returns a call of the task with an input.
func (t *Task[In, Out]) call(w *WorkflowBuilder, in Of[In]) *wire.Call {
	c := &wire.Call{Task: t.fullName()}
	if in == nil {
		return c
	}
	text, err := in.template()
	if v, ok := in.(Value[In]); ok && err == nil && v.code == "" && !strings.Contains(string(text), "${") {
		err = t.holds(text)
	}
	if err != nil {
		w.fault(t.stepName(), "its input: %w", err)
	}
	c.Input = text
	return c
}

// fullName returns the task's name in a manifest. A task of this module has a
// name without the module there.
func (t *Task[In, Out]) fullName() string {
	if t.external {
		return t.name
	}
	return "." + t.name
}

// holds validates a constant input.
func (t *Task[In, Out]) holds(text json.RawMessage) error {
	s, err := t.schema()
	if err != nil {
		return err
	}
	if faults := s.CheckValue(text, true); len(faults) > 0 {
		return join(faults)
	}
	return nil
}
