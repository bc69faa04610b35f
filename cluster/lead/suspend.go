package lead

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/calendar"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// suspend lets a node wait, and adds the runs that start for it. If one of them cannot exist, it
// returns the outcome of the node instead.
func (d *decider) suspend(ctx context.Context, v *queue.View, q *decide.Input, a *decide.Decision, c *command.Decide) (*queue.Outcome, error) {
	c.Suspend = &command.Suspend{
		Until:         a.Suspend.Until,
		OnTimeout:     a.Suspend.OnTimeout,
		Open:          a.Suspend.Open,
		Signal:        a.Suspend.Signal,
		Wait:          a.Suspend.Wait,
		DecisionState: a.Suspend.DecisionState,
		Subject:       a.Suspend.Subject,
	}
	var failed *queue.Error
	var err error
	switch {
	case a.MapRun != nil:
		failed, err = d.startMap(ctx, v, a.MapRun, c.Suspend)
	case a.WorkflowRuns != nil:
		failed, err = d.startWorkflows(v, q, a.WorkflowRuns, c.Suspend)
	}
	if failed != nil {
		return &queue.Outcome{Error: failed}, nil
	}
	return nil, err
}

// startMap adds the run of a map node. If it does not fit one command, its parts come before, as
// a stage.
func (d *decider) startMap(ctx context.Context, v *queue.View, s *decide.MapRun, h *command.Suspend) (*queue.Error, error) {
	labels, err := d.cfg.Payloads.Labels(v.ID)
	if err != nil {
		return nil, fmt.Errorf("read the labels of a node: %w", err)
	}
	ctx = d.cfg.Traces.Of(v).In(ctx)
	parts, fits, failed, err := d.cfg.Submitter.MapRun(ctx, v, labels, &submit.MapRun{ID: submit.NewRunID(), Call: s.Call, Items: s.Items,
		MaxParallel: s.MaxParallel, Countdown: time.Duration(s.Countdown), Versions: d.cfg.Machine.RunVersions(v.ID)})
	if err != nil || failed != nil {
		return failed, err
	}
	if fits {
		h.Runs = parts
		return nil, nil
	}
	need := command.Suspend{Tasks: uint32(len(s.Items))}
	for n := range parts {
		need.Bytes += uint64(parts[n].Part.MaxSize())
	}
	lacks := func() bool { return d.cfg.Machine.LacksQuota(v.ID, int64(need.Tasks), int64(need.Bytes)) }
	if lacks() {
		*h = need
		return nil, nil
	}
	h.Stage, h.Parts = submit.NewRunID(), uint32(len(parts))
	for n := range parts {
		results, err := d.cfg.Proposer.Propose(ctx, &command.Stage{Namespace: v.Spec.Namespace, Stage: h.Stage, Part: uint32(n), Runs: parts[n : n+1]})
		switch {
		case err != nil:
			return nil, fmt.Errorf("propose the items of the map: %w", err)
		case len(results) == 1 && results[0].Code == command.CodeStage:
			return nil, fmt.Errorf("propose the items of the map: %s", results[0].Detail)
		case len(results) == 1 && results[0].Code == command.CodeQuota && lacks():
			*h = need // other runs have used up the quota meanwhile
			return nil, nil
		case len(results) == 1 && results[0].Code != command.OK:
			return &queue.Error{Type: string(results[0].Code), Message: results[0].Detail}, nil
		}
	}
	return nil, nil
}

// startWorkflows adds runs of another workflow.
func (d *decider) startWorkflows(v *queue.View, q *decide.Input, s *decide.WorkflowRuns, h *command.Suspend) (*queue.Error, error) {
	size := 0
	meta := q.Run.Meta
	meta.Workflow = s.Workflow
	meta.Type = "child"
	meta.Parent = v.ID.String()
	meta.Schedule = ""
	d.ownInterval(v.Spec.Namespace, &meta)
	version := cmp.Or(s.Version, d.cfg.Machine.RunVersions(v.ID).Of(command.KindWorkflow, s.Workflow))
	all, failed, err := d.cfg.Submitter.ChildParams(v.Spec.Namespace, s.Workflow, version, s.Params)
	if err != nil || failed != nil {
		return failed, err
	}
	for _, params := range all {
		m := meta
		m.Params = params
		text, err := json.Marshal(&m)
		if err != nil {
			return nil, err
		}
		size += len(text) - len(m.Trace)
		if size > command.MaxCommand {
			return submit.TooManyParams(s.Workflow), nil
		}
		start := command.StartRun{Namespace: v.Spec.Namespace, Workflow: s.Workflow, Version: version, ID: submit.NewRunID(), Meta: text}
		if !m.LogicalDate.IsZero() {
			start.LogicalDate = m.LogicalDate.UnixNano()
		}
		if s.MaxParallel > 0 {
			start.Backfill, start.BackfillRuns = command.MapQueuePrefix+v.ID.String(), s.MaxParallel
		}
		h.Starts = append(h.Starts, start)
	}
	return nil, nil
}

// ownInterval sets the data interval of a child run by its own workflow's schedule if the one of
// its parent is empty. Otherwise the run would read nothing, and a backfill would skip its date.
func (d *decider) ownInterval(namespace string, m *decide.Meta) {
	if m.LogicalDate.IsZero() || m.DataIntervalStart.Before(m.DataIntervalEnd) {
		return
	}
	v, ok := d.cfg.Machine.Schedule(workflow.ScheduleName{Namespace: namespace, Name: m.Workflow})
	var own struct {
		Workflow string
		calendar.Rule
	}
	if !ok || json.Unmarshal(v.Body, &own) != nil || own.Workflow != m.Workflow {
		return
	}
	rule, _ := calendar.Parse(own.Rule) // the interval stays empty if assets or a task start the runs
	start, end := rule.Interval(m.LogicalDate)
	m.DataIntervalStart, m.DataIntervalEnd = start.UTC(), end.UTC()
}
