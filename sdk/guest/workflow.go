package guest

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// WorkflowBuilder builds a workflow. Set the options of its definition as
// fields: w.Description, w.Tags, w.Schedule, w.MaxActiveRuns and so on.
type WorkflowBuilder struct {
	wire.WorkflowDefinition

	steps  []*node
	group  string // path of the group to which new steps belong
	faults []error
}

// Workflow adds a workflow to the module. Call it in a package variable or an
// init function, like [Handle]. build runs once when the module is uploaded,
// and never in a task. If it makes a mistake, the upload is refused with the
// name of the step.
//
//	var _ = guest.Workflow("shop", func(w *guest.WorkflowBuilder) {
//		w.Schedule = guest.Cron("0 3 * * *", "Europe/Berlin")
//		orders := read.Step(w, guest.Params[Settings](w))
//		prices := price.Map(w, orders)
//		report.Step(w, prices)
//	})
func Workflow(name string, build func(w *WorkflowBuilder)) ChildWorkflow {
	carried = append(carried, func(m *manifest) error {
		text, err := define(name, build)
		if err != nil {
			return fmt.Errorf("workflow %q: %w", name, err)
		}
		m.Workflows = append(m.Workflows, text)
		return nil
	})
	return ChildWorkflow(name)
}

// carried contains functions that add workflows and schedules to the manifest.
// Only modules that call Workflow or Schedule link the code for them.
var carried []func(*manifest) error

// define runs build and encodes the definition of the workflow.
func define(name string, build func(w *WorkflowBuilder)) (text json.RawMessage, err error) {
	w := &WorkflowBuilder{}
	w.Name = name
	build(w)
	w.checkNames()
	for _, n := range w.steps {
		w.Tasks = append(w.Tasks, n.as)
	}
	if len(w.Tasks) == 0 {
		w.fault("", "has no steps: create one from a task, such as report.Step(w, nil)")
	}
	if err := errors.Join(w.faults...); err != nil {
		return nil, err
	}
	if text, err = encode(&w.WorkflowDefinition); err != nil {
		return nil, err
	}
	// Decode the definition to find mistakes that the types cannot prevent,
	// such as an unknown trigger rule.
	return text, wire.DecodeNoCopy(text, &wire.WorkflowDefinition{})
}

// fault records an error together with the name of the step.
func (w *WorkflowBuilder) fault(step, format string, args ...any) {
	err := fmt.Errorf(format, args...)
	if step != "" {
		err = fmt.Errorf("step %q: %w", step, err)
	}
	w.faults = append(w.faults, err)
}

// Group puts the steps that build creates into a group. Other steps can run
// after the whole group with After. The path of a nested group contains those
// of the groups around it. The options apply to all steps of the group that do
// not set them.
func (w *WorkflowBuilder) Group(name string, build func(), options ...Option) Group {
	above := w.group
	path := strings.TrimPrefix(above+"."+name, ".")
	w.group = path
	build()
	w.group = above
	if len(options) > 0 {
		w.EditGroup(Group(path), func(g *wire.WorkflowGroup) {
			if err := apply(&g.Call, options); err != nil {
				w.faults = append(w.faults, fmt.Errorf("group %q: %w", path, err))
			}
		})
	}
	return Group(path)
}

// EditGroup changes any field of a group's definition.
func (w *WorkflowBuilder) EditGroup(g Group, edit func(*wire.WorkflowGroup)) {
	if w.Groups == nil {
		w.Groups = map[string]wire.WorkflowGroup{}
	}
	of := w.Groups[string(g)]
	edit(&of)
	w.Groups[string(g)] = of
}

// Group is the path of a group, such as "load.eu".
type Group string

func (g Group) place() string { return string(g) }

// Defaults sets options for all steps that do not set them.
func (w *WorkflowBuilder) Defaults(options ...Option) {
	d := &wire.WorkflowGroup{}
	if err := apply(&d.Call, options); err != nil {
		w.faults = append(w.faults, fmt.Errorf("defaults: %w", err))
	}
	w.WorkflowDefinition.Defaults = d
}

// apply sets task options in a call.
func apply(to *wire.Call, options []Option) error {
	var s settings
	for _, o := range options {
		o.apply(&s)
	}
	if s.description != "" || s.capabilities != nil || s.open || s.level != 0 {
		s.faults = append(s.faults, errors.New("Description, Capabilities, AllowUnknown and LogLevel are options of a task: use them in guest.Handle"))
	}
	if err := errors.Join(s.faults...); err != nil {
		return err
	}
	text, err := encode(s.defaults)
	if err != nil {
		return err
	}
	type fields wire.Call // the new type has no UnmarshalJSON method, which would reset the call
	return json.Unmarshal(text, (*fields)(to))
}

// Params defines the parameters of the workflow's runs by a struct, like the
// input of a task. It returns them as a value; use [Field] to get a part.
func Params[P any](w *WorkflowBuilder) Value[P] {
	s, err := schema.Of(reflect.TypeFor[P](), schema.Options{})
	if err == nil {
		w.Params, err = encode(s)
	}
	if err != nil {
		w.fault("", "params: %w", err)
	}
	return Expr[P]("params")
}

// Cron returns a schedule with a cron expression in a time zone such as
// "Europe/Berlin". The default time zone is UTC.
func Cron(expression, timezone string) *wire.ScheduleDefinition {
	return &wire.ScheduleDefinition{Cron: expression, Timezone: timezone}
}

// Every returns a schedule with a fixed interval.
func Every(d time.Duration) *wire.ScheduleDefinition {
	return &wire.ScheduleDefinition{Every: new(wire.Duration(d))}
}

// Changed returns a schedule that starts a run after each of the assets has
// changed.
func Changed(assets ...string) *wire.ScheduleDefinition {
	rule := &wire.AssetRule{}
	for _, a := range assets {
		rule.All = append(rule.All, wire.AssetRule{Asset: a})
	}
	return &wire.ScheduleDefinition{Assets: rule}
}
