package hostcalls

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// maxAnswer is the size in bytes after which an answer about runs ends. The guest then asks for the rest.
const maxAnswer = 1 << 20

// workflowCalls implements capability.Workflows.
type workflowCalls struct{ cluster clusterCalls }

// accept decodes a request, and returns the namespace of the task if it has the capability.
func (w workflowCalls) accept(ctx context.Context, task queue.ID, fence queue.Fence, request []byte, to any) (string, error) {
	if err := json.Unmarshal(request, to); err != nil {
		return "", fmt.Errorf("the request is not valid: %w", err)
	}
	spec, err := w.cluster.declaring(ctx, task, fence, "workflows")
	if err != nil {
		return "", err
	}
	return spec.Namespace, nil
}

// runQuery is the argument of RUNS.
type runQuery struct {
	ID          queue.ID  `json:"id"`
	Task        queue.ID  `json:"task"`
	Workflow    string    `json:"workflow"`
	From        wire.Time `json:"from"`
	To          wire.Time `json:"to"`
	State       string    `json:"state"`
	OldestFirst bool      `json:"oldest_first"`
	Limit       int       `json:"limit"`
}

// Runs implements capability.Workflows.
func (w workflowCalls) Runs(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error) {
	var q runQuery
	namespace, err := w.accept(ctx, task, fence, request, &q)
	if err != nil {
		return nil, err
	}
	var found []workflow.View
	if q.Workflow != "" {
		found, err = w.byDate(ctx, namespace, &q)
	} else {
		found, err = w.around(namespace, cmp.Or(q.ID, q.Task, task))
	}
	if err != nil {
		return nil, err
	}
	type run struct {
		wire.Run
		submit.Requested
	}
	list := make([]run, len(found))
	for i := range found {
		var meta submit.WorkflowRunMeta
		_ = json.Unmarshal(found[i].Meta, &meta) // invalid metadata is not shown
		list[i] = run{runs.View(&found[i]), meta.Requested}
	}
	return json.Marshal(list)
}

// around returns the run of a workflow that has an id, or is the nearest one above a task. It returns none if that has expired.
func (w workflowCalls) around(namespace string, id queue.ID) ([]workflow.View, error) {
	for !id.IsZero() {
		v, ok, err := w.cluster.server.Run(namespace, id.Run())
		if err != nil || !ok {
			return nil, err
		}
		if v.Workflow != "" {
			return []workflow.View{v}, nil
		}
		id = v.Parent
	}
	return nil, nil
}

// byDate returns the newest run of a workflow for each logical date that a query selects.
func (w workflowCalls) byDate(ctx context.Context, namespace string, q *runQuery) (found []workflow.View, err error) {
	if _, err := w.cluster.submitter.FindWorkflow(namespace, q.Workflow, 0); err != nil {
		return nil, nil //nolint:nilerr // it has no runs
	}
	dates, err := w.cluster.server.RunDates(namespace, q.Workflow)
	if !q.OldestFirst {
		slices.Reverse(dates)
	}
	size := 0
	for _, date := range dates {
		if err = cmp.Or(err, ctx.Err()); err != nil || len(found) >= min(max(q.Limit, 1), 100) || size > maxAnswer {
			break
		}
		if !q.From.IsZero() && date < q.From.UnixNano() || !q.To.IsZero() && date > q.To.UnixNano() {
			continue
		}
		var v workflow.View
		var ok bool
		if v, ok, err = w.cluster.server.RunFor(namespace, q.Workflow, date); ok && (q.State == "" || q.State == v.State.String()) {
			found, size = append(found, v), size+len(v.Meta)
		}
	}
	return found, err
}

// step is a step of a run, or an item of a map, in the answer of STEPS.
type step struct {
	Step       string          `json:"step"`
	Index      *int            `json:"index,omitempty"`
	Task       queue.ID        `json:"task"`
	State      string          `json:"state"`
	Error      string          `json:"error,omitempty"` // its type
	Attempts   uint32          `json:"attempts,omitempty"`
	StartedAt  wire.Time       `json:"started_at,omitzero"`
	FinishedAt wire.Time       `json:"finished_at,omitzero"`
	Result     json.RawMessage `json:"result,omitempty"`
	Large      bool            `json:"large,omitempty"` // RESULT returns its result

	ordinal uint32 // of the task in its run
}

// Steps implements capability.Workflows.
func (w workflowCalls) Steps(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error) {
	var q struct {
		Run     queue.ID `json:"run"`
		Step    string   `json:"step"`
		Results bool     `json:"results"`
		After   uint32   `json:"after"`
	}
	namespace, err := w.accept(ctx, task, fence, request, &q)
	if err != nil {
		return nil, err
	}
	all, err := w.steps(namespace, q.Run, q.Step)
	if err != nil {
		return nil, err
	}
	page := struct {
		Steps []step `json:"steps"`
		More  bool   `json:"more"`
	}{Steps: []step{}}
	const fields = 400 // an upper bound for a step without its result, in bytes
	size := 0
	for _, s := range all[min(int(q.After), len(all)):] {
		page.More = size > maxAnswer
		if page.More {
			break
		}
		if err := w.describe(namespace, &s, q.Results); err != nil {
			return nil, err
		}
		page.Steps, size = append(page.Steps, s), size+fields+len(s.Result)
	}
	return json.Marshal(page)
}

// steps returns the names and tasks of all steps of a run, or of one step. The items of that one replace it once they exist.
func (w workflowCalls) steps(namespace string, run queue.ID, name string) (all []step, err error) {
	progress, _, err := w.cluster.server.RunProgress(namespace, run)
	for n, node := range progress.Nodes {
		if name == "" || node.Name == name {
			ordinal, _ := progress.Graph.Ordinals(uint32(n))
			all = append(all, step{Step: node.Name, Task: progress.Task(uint32(n)), ordinal: ordinal})
		}
	}
	if err != nil || name == "" || len(all) == 0 {
		return all, err
	}
	v, _, err := w.cluster.server.TaskState(namespace, all[0].Task)
	if err != nil || !v.Spec.IsNode() || v.Spec.Task != "map" {
		return all, err
	}
	state, children, err := w.cluster.server.DecisionState(v.ID)
	if err != nil || len(children) == 0 {
		return all, err
	}
	all = nil
	for i, task := range decide.ItemTasks(state, children) {
		all = append(all, step{Step: name, Index: &i, Task: task, ordinal: task.Ordinal() - 1})
	}
	return all, nil
}

// describe adds the state of a step's task.
func (w workflowCalls) describe(namespace string, s *step, withResult bool) error {
	nodes, _, err := w.cluster.server.RunTasks(namespace, s.Task.Run(), s.ordinal, 1)
	if err != nil || len(nodes) == 0 {
		return cmp.Or(err, fmt.Errorf("the results of step %s are no longer stored: clear it", s.Step))
	}
	t := &nodes[0].Task
	s.State, s.Attempts = t.State.String(), t.Attempt-min(t.Resumes, t.Attempt)
	s.StartedAt, s.FinishedAt = endpoint.TimeAt(t.StartedAt), endpoint.TimeAt(t.FinishedAt)
	if t.Error != nil {
		s.Error = t.Error.Type
	}
	if withResult && t.State == queue.Success {
		s.Result, s.Large = nodes[0].Result, t.ResultBlob != ""
	}
	return nil
}

// Result implements capability.Workflows. It returns nothing at the end of the result.
func (w workflowCalls) Result(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) (part []byte, err error) {
	var q struct {
		Task   queue.ID `json:"task"`
		Offset uint32   `json:"offset"`
	}
	namespace, err := w.accept(ctx, task, fence, request, &q)
	if err != nil {
		return nil, err
	}
	v, _, err := w.cluster.server.TaskState(namespace, q.Task)
	if err != nil || v.ResultBlob == "" {
		return nil, cmp.Or(err, fmt.Errorf("task %s has no result above 64 KiB", q.Task))
	}
	f, _, err := w.cluster.server.Blobs.OpenValue(ctx, v.ResultBlob)
	if err != nil {
		return nil, fmt.Errorf("the result of task %s cannot be read: %w", q.Task, markOutage(err))
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if _, err := io.CopyN(io.Discard, f, int64(q.Offset)); err != nil {
		return nil, fmt.Errorf("the result of task %s has no offset %d", q.Task, q.Offset)
	}
	return io.ReadAll(io.LimitReader(f, maxAnswer))
}

// Trigger implements capability.Workflows.
func (w workflowCalls) Trigger(ctx context.Context, task queue.ID, fence queue.Fence, id string, request []byte) ([]byte, error) {
	var q struct {
		Workflow    string            `json:"workflow"`
		Params      json.RawMessage   `json:"params"`
		LogicalDate *wire.Time        `json:"logical_date"`
		Labels      map[string]string `json:"labels"`
		Note        string            `json:"note"`
	}
	namespace, err := w.accept(ctx, task, fence, request, &q)
	if err != nil {
		return nil, err
	}
	d, err := w.cluster.submitter.FindWorkflow(namespace, q.Workflow, 0)
	if err != nil {
		return nil, err
	}
	in := &wire.WorkflowStart{Params: q.Params, LogicalDate: q.LogicalDate, Labels: q.Labels, Note: q.Note}
	start, err := w.cluster.submitter.StartRun(ctx, &d, in, "task:"+task.String())
	if err != nil {
		return nil, markOutage(err)
	}
	start.Idem = &command.Idempotency{Route: "trigger", Key: id, Brief: true}
	r, _, err := w.cluster.server.Propose(ctx, start)
	if r.Replayed && len(r.IDs) > 0 {
		return []byte(r.IDs[0].String()), nil
	}
	return []byte(start.ID.String()), w.cluster.refusal(task, "run", start, &r, err)
}
