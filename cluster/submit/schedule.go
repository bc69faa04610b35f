package submit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

// Schedule is a checked definition of a schedule.
type Schedule struct {
	Name string
	Body []byte // the definition as JSON

	namespace   string
	startPaused bool // if the schedule is new
	overlap     command.Overlap
	template    []byte // of the run that each tick starts
	nextTick    []byte // template of the run that computes the next tick, if a task does
	// clock has the ticks. It is nil if a task computes them, or only assets start runs.
	clock *clock
	// lastTick is the last tick that Command was built for.
	lastTick int64
	// ifVersion is the version of the stored schedule whose owner was checked, 0 if any can be replaced.
	ifVersion uint32
}

// clock computes the ticks of a schedule.
type clock struct {
	calendar.Definition
	rule calendar.Schedule
}

var overlaps = map[string]command.Overlap{"": command.OverlapAllow, "allow": command.OverlapAllow, "skip": command.OverlapSkip,
	"buffer": command.OverlapBuffer, "cancel": command.OverlapCancel}

// Schedule checks the definition of a schedule, and that what it runs exists.
func (s *Submitter) Schedule(ctx context.Context, namespace, name string, d *wire.ScheduleDefinition) (*Schedule, error) {
	return s.schedule(ctx, scope{namespace: namespace}, name, d)
}

func (s *Submitter) schedule(ctx context.Context, in scope, name string, d *wire.ScheduleDefinition) (*Schedule, error) {
	return s.newSchedule(ctx, in, name, d, func() ([]byte, error) { return s.templateOf(ctx, in, d) })
}

// workflowSchedule checks the schedule in a workflow's definition. It returns nil if there is
// none.
func (s *Submitter) workflowSchedule(ctx context.Context, in scope, name string, d *wire.WorkflowDefinition) (*Schedule, error) {
	if d.Schedule == nil {
		return nil, nil
	}
	own := *d.Schedule
	own.Workflow = name
	p, err := s.newSchedule(ctx, in, name, &own, func() ([]byte, error) { return tickRun(name, d.Params, own.Params) })
	if err != nil {
		return nil, wire.InField("schedule", err)
	}
	p.ifVersion = s.newestVersion(command.KindSchedule, in.namespace, name)
	if v, ok := s.cluster.Schedule(workflow.ScheduleName{Namespace: in.namespace, Name: name}); ok && !BelongsToWorkflow(&v) {
		return nil, refusal.New(wire.CodeNameTaken, "schedule %q already exists and runs something else: delete it, or leave out schedule", name)
	}
	return p, nil
}

// newSchedule checks when a schedule is due. template returns the template of its runs.
func (s *Submitter) newSchedule(ctx context.Context, in scope, name string, d *wire.ScheduleDefinition, template func() ([]byte, error)) (*Schedule, error) {
	stored := *d
	stored.StartPaused = false // so that the stored definition does not contradict the state
	body, err := json.Marshal(&stored)
	if err != nil {
		return nil, err
	}
	p := &Schedule{Name: name, Body: body, namespace: in.namespace, overlap: overlaps[d.Overlap], startPaused: d.StartPaused}
	switch {
	case d.Next != nil:
		p.nextTick, err = s.nextTickTemplate(ctx, in, d)
	case d.Assets != nil && !hasClock(d):
		err = checkWithoutClock(d, "assets")
	default:
		p.clock, err = newClock(body)
	}
	if err != nil {
		return nil, err
	}
	p.template, err = template()
	if err != nil {
		return nil, err
	}
	p.template, err = addAssets(p.template, d)
	if err != nil {
		return nil, err
	}
	if len(p.template)+len(p.nextTick)+len(p.Body) > command.MaxCommand {
		return nil, refusal.New(wire.CodeTooLarge,
			"the schedule is too large: the limit is %d KiB. Pass large arguments as a reference, such as a URL", command.MaxCommand>>10/2)
	}
	return p, nil
}

// newClock reads a definition as the leader does.
func newClock(body []byte) (*clock, error) {
	var c clock
	err := json.Unmarshal(body, &c.Definition)
	if err == nil {
		c.rule, err = calendar.Parse(c.Rule)
	}
	if err == nil {
		_, _, err = c.Policy()
	}
	if f, ok := errors.AsType[*calendar.Error](err); ok {
		err = fieldError(f.Field, f.Reason)
	}
	return &c, err
}

// hasClock reports whether a definition has ticks of a clock.
func hasClock(d *wire.ScheduleDefinition) bool {
	return d.Cron != "" || d.Every != nil || d.At != nil || d.Solar != nil
}

// checkWithoutClock refuses fields that have a meaning only for ticks of a clock.
func checkWithoutClock(d *wire.ScheduleDefinition, with string) error {
	for _, f := range []struct {
		name  string
		given bool
	}{{"cron", d.Cron != ""}, {"days", d.Days != ""}, {"every", d.Every != nil}, {"at", d.At != nil}, {"solar", d.Solar != nil}, {"timezone", d.Timezone != ""},
		{"start", d.Start != nil}, {"end", d.End != nil}, {"jitter", d.Jitter != nil},
		{"misfire", d.Misfire != ""}, {"misfire_grace", d.MisfireGrace != nil}, {"catchup", d.Catchup}} {
		if f.given {
			return fieldError(f.name, "cannot be used together with "+with)
		}
	}
	return nil
}

// inField is wire.InField, except that the field may be empty.
func inField(field string, err error) error {
	if field == "" {
		return err
	}
	return wire.InField(field, err)
}

// Next returns the first tick to wait for, after the last one of the schedule's earlier
// definition. It is 0 without a clock.
func (p *Schedule) Next(lastTick int64) int64 {
	if p.clock == nil {
		return 0
	}
	return p.clock.FirstOfNew(p.clock.rule, time.Now().UnixNano(), lastTick)
}

// Command returns the command that creates or changes the schedule. Build it again if it met a
// new tick, which is a conflict.
func (p *Schedule) Command(lastTick int64) *command.PutDocument {
	p.lastTick = lastTick
	sum := sha256.New()
	sum.Write(p.Body)
	sum.Write(p.template)
	sum.Write(p.nextTick)
	return &command.PutDocument{Kind: command.KindSchedule, Namespace: p.namespace,
		Name: p.Name, IfVersion: p.ifVersion, Body: p.Body, Digest: "sha256:" + hex.EncodeToString(sum.Sum(nil)),
		Attributes: command.Attributes{Paused: p.startPaused, Overlap: p.overlap, RunTemplate: p.template, NextTickRun: p.nextTick, Next: p.Next(lastTick)}}
}

// outdated reports whether the stored schedule has changed, or had a tick, since Command.
func (p *Schedule) outdated(s *Submitter) bool {
	v, _ := s.cluster.Schedule(workflow.ScheduleName{Namespace: p.namespace, Name: p.Name})
	return v.LastTick != p.lastTick || p.ifVersion != s.newestVersion(command.KindSchedule, p.namespace, p.Name)
}

// newestVersion returns the IfVersion of a command that depends on a check of a document. Call it
// before the check.
func (s *Submitter) newestVersion(kind, namespace, name string) uint32 {
	if d, ok := s.cluster.Document(kind, namespace, name, 0); ok {
		return d.Version
	}
	return command.NoVersion
}

// RuleOf reads the rule of a stored schedule. It returns false if the schedule has no clock.
func RuleOf(v *workflow.ScheduleView) (rule calendar.Schedule, d calendar.Definition, ok bool) {
	if json.Unmarshal(v.Body, &d) != nil {
		return rule, d, false
	}
	rule, err := calendar.Parse(d.Rule)
	return rule, d, err == nil
}

// BelongsToWorkflow reports whether a schedule is that of the workflow of the same name.
func BelongsToWorkflow(v *workflow.ScheduleView) bool {
	var d struct {
		Workflow string `json:"workflow"`
	}
	return json.Unmarshal(v.Body, &d) == nil && d.Workflow == v.Name
}
