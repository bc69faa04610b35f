package guest

import (
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Item returns the current item of a map.
func Item[T any]() Value[T] { return Expr[T]("item") }

// Index returns the index of a map's item, or the iteration of a loop, from 0.
func Index() Value[int] { return Expr[int]("index") }

// Over is the input of a map: an [Of] of a list, or several lists combined by
// [Product], [Zip] or [Concat].
type Over interface {
	template() (json.RawMessage, error)
}

// Lists combines several lists as the input of a map.
type Lists struct {
	mode  string
	lists Fields[map[string]any]
}

func (l Lists) template() (json.RawMessage, error) { return l.lists.template() }

// Product returns all combinations of the items of lists. Each combination is
// an object with one item of each list, under the list's name in the argument.
func Product(lists map[string]any) Lists { return Lists{"product", lists} }

// Zip combines the first items of all lists, then the second items, and so on.
func Zip(lists map[string]any) Lists { return Lists{"zip", lists} }

// Concat returns the items of one list after another.
func Concat(lists map[string]any) Lists { return Lists{"concat", lists} }

func overMap(w *WorkflowBuilder, name string, over Over) *wire.DynamicMap {
	m := &wire.DynamicMap{}
	if l, ok := over.(Lists); ok {
		m.Mode = l.mode
	}
	var err error
	if m.Over, err = over.template(); err != nil {
		w.fault(name, "the items of the map: %w", err)
	}
	return m
}

// Branch evaluates an expression that chooses which of the direct downstream
// steps run. It returns the name of a step, a list of names, or null. The other
// steps are skipped.
func (w *WorkflowBuilder) Branch(name, choose string) Step[any] {
	return step[any](w, name, func(n *wire.WorkflowNode) { n.Branch = &wire.Branch{Choose: choose} })
}

// ShortCircuit skips all downstream steps if an expression returns null, false,
// 0, "", or an empty list or object.
func (w *WorkflowBuilder) ShortCircuit(name, condition string) Step[any] {
	return step[any](w, name, func(n *wire.WorkflowNode) { n.ShortCircuit = &wire.ShortCircuit{If: condition} })
}

// LatestOnly skips all downstream steps, except in the latest run of the
// schedule.
func (w *WorkflowBuilder) LatestOnly(name string) Step[any] {
	return step[any](w, name, func(n *wire.WorkflowNode) { n.ShortCircuit = &wire.ShortCircuit{Latest: true} })
}

// Wait waits for a duration without using a worker slot.
func (w *WorkflowBuilder) Wait(name string, d time.Duration) Step[any] {
	return step[any](w, name, func(n *wire.WorkflowNode) { n.Wait = &wire.Wait{For: new(wire.Duration(d))} })
}

// WaitUntil waits until a time, such as "2026-12-24T18:00:00Z" or
// "${params.from}".
func (w *WorkflowBuilder) WaitUntil(name, when string) Step[any] {
	return step[any](w, name, func(n *wire.WorkflowNode) { n.Wait = &wire.Wait{Until: when} })
}

// Sensor waits for a run of another workflow or an asset event,
// without using a worker slot. Use [Task.Poll] for conditions that only a task
// can check.
func (w *WorkflowBuilder) Sensor(name string, s wire.Sensor) Step[any] {
	return step[any](w, name, func(n *wire.WorkflowNode) { n.Sensor = &s })
}

// Approve waits for a person's answer. The subject is the question, which can
// contain expressions. The fields of T define the form. The answer is the
// step's result.
func Approve[T any](w *WorkflowBuilder, name, subject string) Step[T] {
	return step[T](w, name, func(n *wire.WorkflowNode) {
		n.Approve = &wire.Approval{Subject: subject}
		s, err := schema.Of(reflect.TypeFor[T](), schema.Options{})
		if err == nil {
			n.Approve.Form, err = encode(s)
		}
		if err != nil {
			w.fault(name, "the form: %w", err)
		}
	})
}

// Signal waits for POST /v1/runs/{id}/signals/{signal}. The body of the request
// is the step's result.
func Signal[T any](w *WorkflowBuilder, name, signal string) Step[T] {
	return step[T](w, name, func(n *wire.WorkflowNode) { n.Signal = &wire.Signal{Name: signal} })
}

// ChildWorkflow is the name of a workflow that others can run as a step. It can
// belong to another module.
type ChildWorkflow string

// Step runs the workflow with the given parameters and waits for it. Nil passes
// no parameters.
func (f ChildWorkflow) Step(w *WorkflowBuilder, params Over) Step[any] {
	return step[any](w, string(f), func(n *wire.WorkflowNode) { n.Workflow = f.child(w, params) })
}

// Each runs the workflow for each item of a map. params can use [Item] and
// [Index]. If params is nil, the item itself is the parameters.
func (f ChildWorkflow) Each(w *WorkflowBuilder, over, params Over) Step[[]any] {
	return step[[]any](w, string(f), func(n *wire.WorkflowNode) {
		n.Map = overMap(w, n.Name, over)
		n.Map.Do.Workflow = f.child(w, params)
	})
}

func (f ChildWorkflow) child(w *WorkflowBuilder, params Over) *wire.ChildWorkflow {
	c := &wire.ChildWorkflow{Name: string(f)}
	if params != nil {
		var err error
		if c.Params, err = params.template(); err != nil {
			w.fault(string(f), "its parameters: %w", err)
		}
	}
	return c
}

// Schedule adds a schedule to the module, which runs a task, a canvas or a
// workflow. In its call, ".TASK" is a task of the module. Use [Task.Schedule]
// for a single task.
func Schedule(name string, d *wire.ScheduleDefinition) *wire.ScheduleDefinition {
	carried = append(carried, func(m *manifest) error {
		text, err := encode(struct {
			Name string `json:"name"`
			*wire.ScheduleDefinition
		}{name, d})
		if err != nil {
			return fmt.Errorf("schedule %q: %w", name, err)
		}
		m.Schedules = append(m.Schedules, text)
		return nil
	})
	return d
}

// Schedule runs the task at the ticks of a schedule, with a constant input.
//
//	var _ = report.Schedule("nightly", guest.Cron("0 3 * * *", "Europe/Berlin"), Report{Days: 1})
func (t *Task[In, Out]) Schedule(name string, d *wire.ScheduleDefinition, in In) *wire.ScheduleDefinition {
	text, err := encode(in)
	d.Call = &wire.Call{Task: t.fullName(), Input: text}
	carried = append(carried, func(*manifest) error {
		if err == nil {
			err = t.holds(text)
		}
		if err != nil {
			return fmt.Errorf("schedule %q: its input: %w", name, err)
		}
		return nil
	})
	return Schedule(name, d)
}
