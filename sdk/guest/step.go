package guest

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Step is a step of a workflow with a result of type T. Pass it to other steps
// as a value; they then run after it.
type Step[T any] struct {
	// is contains a *node. Every module links this type, because the methods of
	// Task use it. The interface keeps the code for definitions, 450 KB, out of
	// modules without a workflow. A String method would pull it in again.
	is any
}

// node is a step without its result type.
type node struct {
	as   wire.WorkflowNode
	flow *WorkflowBuilder
	used bool // the name has been used in a reference
}

func (s Step[T]) node() *node {
	return s.is.(*node) //nolint:forcetypeassert // step makes all of them
}

// Placed is anything that a step can run after: a [Step] or a [Group].
type Placed interface{ place() string }

// step adds a step to a workflow. set completes its definition.
func step[T any](w *WorkflowBuilder, name string, set func(*wire.WorkflowNode)) Step[T] {
	n := &node{flow: w}
	n.as.Name, n.as.Group = name, w.group
	w.steps = append(w.steps, n)
	set(&n.as)
	return Step[T]{n}
}

const maxStepName = 128

// checkNames verifies that all steps have different names.
func (w *WorkflowBuilder) checkNames() {
	seen := map[string]bool{}
	for _, n := range w.steps {
		name := n.as.Name
		switch {
		case !isName(name) || strings.Contains(name, ".") || len(name) > maxStepName:
			n.fault("its name must start with a letter or _, followed by A-Z, a-z, 0-9, _ and -")
		case seen[name]:
			n.fault("another step has the same name: rename one of them, such as price.Step(w, orders).Named(%q)", name+"-again")
		}
		seen[name] = true
	}
}

func (n *node) fault(format string, args ...any) { n.flow.fault(n.as.Name, format, args...) }

func (s Step[T]) fault(format string, args ...any) { s.node().fault(format, args...) }

func (s Step[T]) place() string {
	n := s.node()
	n.used = true
	return n.as.Name
}

// Ref returns the expression for the step's result, for use in other
// expressions.
func (s Step[T]) Ref() string { return "tasks" + dotted(s.place()) + ".result" }

func (s Step[T]) template() (json.RawMessage, error) { return encode("${" + s.Ref() + "}") }

func (Step[T]) like(T) {}

// Named replaces the default name of the step, which is the name of its task.
func (s Step[T]) Named(name string) Step[T] {
	if s.node().used {
		s.fault("another step already refers to this name: call Named where you create the step")
	}
	s.node().as.Name = name
	return s
}

// After makes the step run after other steps whose results it does not use.
func (s Step[T]) After(others ...Placed) Step[T] {
	for _, o := range others {
		s.node().as.After = append(s.node().as.After, o.place())
	}
	return s
}

// When runs the step only if an expression is true, such as "tasks.count.result
// > 0". Otherwise the step is skipped.
func (s Step[T]) When(expression string) Step[T] { s.node().as.When = expression; return s }

// Rule sets the trigger rule, which decides by the states of the upstream steps
// whether the step runs. By default, all of them must have succeeded.
func (s Step[T]) Rule(r Rule) Step[T] { s.node().as.TriggerRule = string(r); return s }

// Rule is a trigger rule, named as in Airflow.
type Rule string

// Trigger rules.
const (
	AllSuccess              Rule = "all_success"
	AllFailed               Rule = "all_failed"
	AllDone                 Rule = "all_done"
	AllDoneMinOneSuccess    Rule = "all_done_min_one_success"
	AllSkipped              Rule = "all_skipped"
	OneSuccess              Rule = "one_success"
	OneFailed               Rule = "one_failed"
	OneDone                 Rule = "one_done"
	NoneFailed              Rule = "none_failed"
	NoneFailedMinOneSuccess Rule = "none_failed_min_one_success"
	NoneSkipped             Rule = "none_skipped"
	Always                  Rule = "always"
)

// With sets task options for the step, such as [Timeout], [Queue] or a
// [Policy]. They take precedence over the options of the task.
func (s Step[T]) With(options ...Option) Step[T] {
	if err := apply(&s.node().as.Call, options); err != nil {
		s.fault("%w", err)
	}
	return s
}

// AllowFailure declares that the workflow handles a failure of the step, so that
// it does not fail the run. Downstream steps still see the step as failed, and
// need a [Rule] such as [AllDone] or [OneFailed] to run.
func (s Step[T]) AllowFailure() Step[T] { s.node().as.AllowFailure = new(true); return s }

// Setup marks the step as a setup, as in Airflow: it prepares something that a
// teardown removes.
func (s Step[T]) Setup() Step[T] { s.node().as.Setup = true; return s }

// TeardownOf marks the step as the teardown of setups, as in Airflow. It runs
// in whatever state the steps between them have ended.
func (s Step[T]) TeardownOf(setups ...Placed) Step[T] {
	for _, o := range setups {
		s.node().as.TeardownOf = append(s.node().as.TeardownOf, o.place())
	}
	return s
}

// Outlets lists the assets that the step changes. Its success sends an event
// for each of them.
func (s Step[T]) Outlets(assets ...string) Step[T] {
	s.node().as.Outlets = append(s.node().as.Outlets, assets...)
	return s
}

// Edit changes any other field of the step's definition.
func (s Step[T]) Edit(edit func(*wire.WorkflowNode)) Step[T] { edit(&s.node().as); return s }

// Within limits how long an approval, a signal or a sensor waits. After that
// the step fails, unless OrElse or OrSkip is set.
func (s Step[T]) Within(d time.Duration) Step[T] {
	limit := new(wire.Duration(d))
	switch n := &s.node().as; {
	case n.Approve != nil:
		n.Approve.Timeout = limit
	case n.Signal != nil:
		n.Signal.Timeout = limit
	case n.Sensor != nil:
		n.Sensor.Timeout = limit
	default:
		s.fault("Within is only for approvals, signals and sensors: for a task use With(guest.Timeout(…))")
	}
	return s
}

// OrElse sets the result of an approval or a signal that does not arrive in
// time.
func (s Step[T]) OrElse(v T) Step[T] {
	text, err := encode(v)
	switch n := &s.node().as; {
	case err != nil:
		s.fault("OrElse: %w", err)
	case n.Approve != nil:
		n.Approve.Default = text
	case n.Signal != nil:
		n.Signal.Default = text
	default:
		s.fault("OrElse is only for approvals and signals")
	}
	return s
}

// OrSkip skips a step that has waited too long, instead of failing it.
func (s Step[T]) OrSkip() Step[T] {
	switch n := &s.node().as; {
	case n.Approve != nil:
		n.Approve.SoftFail = true
	case n.Signal != nil:
		n.Signal.SoftFail = true
	case n.Sensor != nil:
		n.Sensor.SoftFail = true
	default:
		s.fault("OrSkip is only for approvals, signals and sensors")
	}
	return s
}

// Every sets the polling interval of a sensor or the delay between the
// iterations of a loop.
func (s Step[T]) Every(d time.Duration) Step[T] {
	switch n := &s.node().as; {
	case n.Sensor != nil:
		n.Sensor.Every = new(wire.Duration(d))
	case n.Loop != nil:
		n.Loop.Every = new(wire.Duration(d))
	default:
		s.fault("Every is only for sensors and loops")
	}
	return s
}

// MaxParallel limits how many items of a map run concurrently.
func (s Step[T]) MaxParallel(n int) Step[T] {
	if s.node().as.Map == nil {
		s.fault("MaxParallel is only for maps")
		return s
	}
	s.node().as.Map.MaxParallel = n
	return s
}

// SkipIfEmpty skips a map if it has no items, as in Airflow. By default, its
// result is then an empty list.
func (s Step[T]) SkipIfEmpty() Step[T] {
	if s.node().as.Map == nil {
		s.fault("SkipIfEmpty is only for maps")
		return s
	}
	s.node().as.Map.SkipIfEmpty = true
	return s
}
