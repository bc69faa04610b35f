package submit

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

// WorkflowRunMeta is stored with a run of a workflow, for its readers and for the leader's
// decisions.
type WorkflowRunMeta struct {
	Workflow          string            `json:"workflow"`
	Type              string            `json:"type"`
	Params            json.RawMessage   `json:"params,omitempty"`
	Files             map[string]string `json:"files,omitempty"`
	Labels            map[string]string `json:"labels,omitempty"`
	LogicalDate       wire.Time         `json:"logical_date,omitzero"`
	DataIntervalStart wire.Time         `json:"data_interval_start,omitzero"`
	DataIntervalEnd   wire.Time         `json:"data_interval_end,omitzero"`
	Note              string            `json:"note,omitempty"`
	Parent            string            `json:"parent,omitempty"`
	Events            []wire.RunEvent   `json:"events,omitempty"` // of the assets that started it
	StartedBy         string            `json:"started_by,omitempty"`
	Trace             json.RawMessage   `json:"trace,omitempty"` // see RunMeta
	Requested
}

// Requested records what the request for a run has set. The rest of the run has defaults.
type Requested struct {
	Given        []string `json:"given,omitempty"` // names of parameters
	DataInterval bool     `json:"own_interval,omitempty"`
	RerunOf      string   `json:"rerun_of,omitempty"`
	Undated      bool     `json:"undated,omitempty"`
}

func (m *WorkflowRunMeta) encode() ([]byte, error) {
	b, err := json.Marshal(m)
	if err == nil && len(b) > queue.MaxRunMeta {
		err = refusal.New(wire.CodeTooLarge,
			"the parameters of the run are too large (limit %d KiB): pass a reference to large data, such as a URL", queue.MaxRunMeta>>10)
	}
	return b, err
}

// memberNames returns the sorted names in a JSON object.
func memberNames(object json.RawMessage) []string {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(object, &members) // the check of the parameters reports other values
	return slices.Sorted(maps.Keys(members))
}

// MaxNote limits the bytes of a run's note.
const MaxNote = 4 << 10

// StartRun checks the start of a workflow's run by a person or program. Without a logical date,
// the run gets the present time.
func (s *Submitter) StartRun(ctx context.Context, d *command.Document, in *wire.WorkflowStart, user string) (*command.StartRun, error) {
	doc, err := ReadWorkflow(d)
	if err != nil {
		return nil, err
	}
	m := WorkflowRunMeta{Workflow: d.Name, Type: "manual", StartedBy: user, Labels: in.Labels, Files: in.Files,
		Note: in.Note, LogicalDate: wire.Time{Time: time.Now().UTC()}, Trace: tracing.Of(ctx).Headers()}
	m.Params, err = schema.Check(doc.Params, in.Params)
	if err != nil {
		return nil, err
	}
	m.Requested = Requested{memberNames(in.Params), in.DataIntervalStart != nil || in.DataIntervalEnd != nil, cmp.Or(in.RerunOf, in.Again), in.LogicalDate == nil}
	m.setDates(s.ownRule(d.Namespace, d.Name), in)
	switch {
	case m.DataIntervalEnd.Before(m.DataIntervalStart.Time):
		return nil, fieldError("data_interval_end", "must not be before data_interval_start, "+m.DataIntervalStart.String())
	case len(in.Note) > MaxNote:
		return nil, fieldError("note", fmt.Sprintf("longer than %d KiB", MaxNote>>10))
	case len(in.Labels) > MaxLabels:
		return nil, fieldError("labels", "more than "+strconv.Itoa(MaxLabels))
	}
	claims := fileClaims{submitter: s, namespace: d.Namespace}
	if _, err := claims.claim(ctx, in.Files); err != nil {
		return nil, err
	}
	meta, err := m.encode()
	return &command.StartRun{Namespace: d.Namespace, Workflow: d.Name, Version: uint32(in.Version),
		ID: NewRunID(), LogicalDate: m.LogicalDate.UnixNano(), Meta: meta, Files: queue.SortedFiles(in.Files)}, err
}

// setDates sets the logical date, and the data interval that belongs to it by the schedule
// unless the request has its own.
func (m *WorkflowRunMeta) setDates(rule calendar.Schedule, in *wire.WorkflowStart) {
	if in.LogicalDate != nil {
		m.LogicalDate = wire.Time{Time: dateOf(rule, *in.LogicalDate)}
	}
	start, end := rule.Interval(m.LogicalDate.Time)
	m.DataIntervalStart, m.DataIntervalEnd = wire.Time{Time: start.UTC()}, wire.Time{Time: end.UTC()}
	if in.DataIntervalStart != nil {
		m.DataIntervalStart = wire.Time{Time: in.DataIntervalStart.InZone(rule.Zone()).UTC()}
	}
	if in.DataIntervalEnd != nil {
		m.DataIntervalEnd = wire.Time{Time: in.DataIntervalEnd.InZone(rule.Zone()).UTC()}
	}
}

// ownRule returns the rule of a workflow's own schedule. If it has none, or a task computes
// its ticks, the rule is the zero schedule, which is never due.
func (s *Submitter) ownRule(namespace, name string) (rule calendar.Schedule) {
	v, ok := s.cluster.Schedule(workflow.ScheduleName{Namespace: namespace, Name: name})
	if ok && BelongsToWorkflow(&v) && len(v.NextTickRun) == 0 {
		rule, _, _ = RuleOf(&v)
	}
	return rule
}

// dateOf returns the logical date of a run. A date without a time means the tick of that day
// in the schedule's time zone, or midnight if the day does not have exactly one tick.
func dateOf(rule calendar.Schedule, t wire.Time) time.Time {
	at := t.InZone(rule.Zone())
	if t.IsDate() {
		if ticks, more := rule.Missed(at.Add(-1), at.AddDate(0, 0, 1).Add(-1), 1); len(ticks) == 1 && !more {
			at = ticks[0]
		}
	}
	return at.UTC()
}

// BackfillMeta checks the parameters of a backfill and returns the WorkflowRunMeta of its runs.
// It lacks their dates.
func BackfillMeta(d *command.Document, in *wire.BackfillStart) (json.RawMessage, error) {
	doc, err := ReadWorkflow(d)
	if err != nil {
		return nil, err
	}
	params, err := schema.Check(doc.Params, in.Params)
	if err != nil {
		return nil, err
	}
	m := WorkflowRunMeta{Workflow: d.Name, Type: "backfill", Params: params, Labels: in.Labels, Requested: Requested{Given: memberNames(in.Params)}}
	return m.encode()
}

// tickRun returns the run template of a workflow's schedule. declared is the schema of its
// parameters.
func tickRun(name string, declared, params json.RawMessage) ([]byte, error) {
	all, err := schema.Check(declared, params)
	if err != nil {
		return nil, err
	}
	meta, err := (&WorkflowRunMeta{Workflow: name, Type: "scheduled", Params: all}).encode()
	run := command.NewRun{Kind: command.KindWorkflow, Meta: meta, Workflow: name}
	return codec.Encode(&run), err
}
