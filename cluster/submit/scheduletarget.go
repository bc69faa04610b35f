package submit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/definition"
)

// templateOf checks what a schedule runs, and returns its run template.
func (s *Submitter) templateOf(ctx context.Context, in scope, d *wire.ScheduleDefinition) ([]byte, error) {
	if d.Workflow != "" {
		return s.workflowTemplate(ctx, in, d)
	}
	field, canvas := "canvas", d.Canvas
	if canvas == nil {
		field, canvas = "", &wire.Canvas{Call: d.Call}
	}
	if canvas.Call != nil && canvas.Call.IdempotencyKey != "" {
		return nil, inField(field, fieldError("idempotency_key", "not allowed in a schedule: each tick already starts exactly one run"))
	}
	return s.canvasTemplate(ctx, in, canvas, field)
}

// workflowTemplate checks the parameters immediately, because nobody can
// correct them at a tick.
func (s *Submitter) workflowTemplate(ctx context.Context, in scope, d *wire.ScheduleDefinition) ([]byte, error) {
	if w := in.upload.workflow(d.Workflow); w != nil {
		return tickRun(d.Workflow, w.Doc.Params, d.Params)
	}
	doc, err := s.FindWorkflow(in.namespace, d.Workflow, 0)
	if err != nil {
		if err := s.cluster.CatchUp(ctx); err != nil {
			return nil, err
		}
		if doc, err = s.FindWorkflow(in.namespace, d.Workflow, 0); err != nil {
			return nil, err
		}
	}
	own, err := ReadWorkflow(&doc)
	if err != nil {
		return nil, err
	}
	return tickRun(d.Workflow, own.Params, d.Params)
}

func (s *Submitter) canvasTemplate(ctx context.Context, in scope, canvas *wire.Canvas, field string) ([]byte, error) {
	r, err := s.canvas(ctx, in, canvas)
	if err != nil {
		return nil, inField(field, err)
	}
	at := cmp.Or(field, "task")
	for i := range r.calls.Specs {
		if err := s.checkTask(ctx, in, &r.calls.Specs[i], at); err != nil {
			return nil, err
		}
	}
	if !r.parts.small() {
		return nil, refusal.New(wire.CodeTooLarge, "the run is too large for a schedule: the limit is %d tasks and joins, with %d KiB in total. "+
			"Start more tasks from inside a task", command.MaxSubmit, command.MaxCommand>>10)
	}
	run, err := r.part(0)
	run.ID = queue.ID{}
	return codec.Encode(&run), err
}

// nextTickTemplate checks the task that computes the ticks of a schedule.
func (s *Submitter) nextTickTemplate(ctx context.Context, in scope, d *wire.ScheduleDefinition) ([]byte, error) {
	if err := checkWithoutClock(d, "next"); err != nil {
		return nil, err
	}
	next := *d.Next
	switch {
	case d.Assets != nil:
		return nil, fieldError("assets", "cannot be used together with next: create two schedules")
	case next.Args != nil || next.Kwargs != nil || next.Input != nil:
		return nil, wire.InField("next", fieldError("input", `set by the schedule: {"schedule", "last_tick", "now"}. Leave out args, kwargs and input`))
	case Linked(&next):
		return nil, wire.InField("next", fieldError("link", "link and link_error are not allowed for the task that computes the next tick"))
	case next.IdempotencyKey != "":
		return nil, wire.InField("next", fieldError("idempotency_key", "not allowed here"))
	case isTrue(next.IgnoreResult):
		return nil, wire.InField("next", fieldError("ignore_result", "not allowed here, because the result is the time of the next tick"))
	}
	next.Input = json.RawMessage(`{"schedule":"s","last_tick":null,"now":"2026-01-01T00:00:00Z"}`) // for the task's schema
	return s.canvasTemplate(ctx, in, &wire.Canvas{Call: &next}, "next")
}

// MaxAssets limits the assets that a schedule waits for.
const MaxAssets = 100

// addAssets adds the assets that a schedule waits for to its run template.
func addAssets(template []byte, d *wire.ScheduleDefinition) ([]byte, error) {
	if d.Assets == nil {
		return template, nil
	}
	text, err := json.Marshal(d.Assets)
	if err != nil {
		return nil, err
	}
	var rule workflow.AssetRule
	if err := json.Unmarshal(text, &rule); err != nil {
		return nil, err
	}
	names := rule.Names()
	if len(names) > MaxAssets {
		return nil, fieldError("assets", "more than 100 assets")
	}
	for _, name := range names {
		if err := definition.AssetName(name); err != nil {
			return nil, wire.InField("assets", err)
		}
	}
	run, err := codec.Decode[command.NewRun](template)
	if err != nil {
		return nil, err
	}
	run.Assets = names
	return codec.Encode(&run), nil
}

// checkParams checks the schema of a workflow's parameters, and that runs of its schedule
// have all of them.
func checkParams(d *wire.WorkflowDefinition) error {
	var err error
	if d.Schedule == nil {
		_, err = schema.Check(d.Params, nil)
	} else {
		_, err = tickRun("w", d.Params, d.Schedule.Params)
	}
	f, invalid := errors.AsType[*wire.FieldError](err)
	switch {
	case err == nil, errors.Is(err, schema.ErrLargeDefaults), errors.Is(err, schema.ErrDeepDefaults):
		return err
	case !invalid:
		return fieldError("params", err.Error())
	case d.Schedule == nil:
		return nil // a manual run can set what is missing
	}
	return fieldError("schedule."+f.Field, f.Reason+". Scheduled runs need a value: set a default, or set it in schedule.params")
}
