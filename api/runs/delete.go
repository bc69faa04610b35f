package runs

import (
	"context"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// finishedRuns lists the states of runs that can be deleted.
var finishedRuns = []workflow.RunState{workflow.Success, workflow.Failed, workflow.Cancelled}

// deleteRun deletes a finished run with its tasks.
func (h *Handlers) deleteRun(req *endpoint.Request) error {
	readAfter := req.AppliedIndex()
	v, ok, err := h.backend.Run(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	if !ok {
		return refusal.New(wire.CodeNotFound, "no run %s in namespace %q", req.ID, req.Namespace)
	}
	needed, err := h.needed(req.Namespace, v.Parent)
	if err != nil {
		return err
	}
	if needed {
		return refusal.New(wire.CodeRunning, "task %s has started run %s and needs its results: wait until it has finished", v.Parent, req.ID)
	}
	if !v.State.Final() {
		return refusal.New(wire.CodeRunning, "run %s has not finished: cancel it first", req.ID)
	}
	started, err := h.startedBy(req.Context, &v, time.Now().Add(tasks.DeleteWithin))
	if err != nil {
		return err
	}
	return tasks.DeleteOne(req, "run", req.ID, readAfter, append(started, deleteRuns(req.Namespace, &v)...)...)
}

// needed reports whether a task, its run, or one of the tasks and runs that
// started them has not finished. Unfinished tasks may still read the results of
// the runs that they started.
func (h *Handlers) needed(namespace string, task queue.ID) (bool, error) {
	for !task.IsZero() {
		t, ok, err := h.backend.TaskState(namespace, task)
		if err != nil || !ok {
			return false, err
		}
		if !t.State.Final() {
			return true, nil
		}
		if t.Run.IsZero() {
			return false, nil
		}
		r, ok, err := h.backend.Run(namespace, t.Run)
		if err != nil || !ok {
			return false, err
		}
		if !r.State.Final() {
			return true, nil
		}
		task = r.Parent
	}
	return false, nil
}

// deleteRuns returns the commands that delete a run. A large run needs several.
func deleteRuns(namespace string, v *workflow.View) []*command.DeleteFinished {
	r := command.FinishedRun{ID: v.ID, Tasks: v.Tasks, Workflow: v.Workflow != "" || v.Kind == command.KindItems, Charge: v.Charge}
	var cmds []*command.DeleteFinished
	for ; r.Step < r.Steps(); r.Step++ {
		cmds = append(cmds, &command.DeleteFinished{Namespace: namespace, Runs: []command.FinishedRun{r}})
	}
	return cmds
}

// deleteRunsFound deletes the finished runs that match a filter, up to a limit.
func (h *Handlers) deleteRunsFound(req *endpoint.Request) error {
	ask := wire.DeleteRuns{Limit: tasks.MaxRevoked}
	if err := req.Decode(&ask); err != nil {
		return err
	}
	f := workflow.Filter{Namespace: req.Namespace, Workflow: ask.Workflow, Until: tasks.TimeBound(ask.Until), States: finishedRuns}
	if ask.Workflow == "" && f.Until == 0 {
		return endpoint.FieldError("workflow", "required, unless until is given")
	}
	if ask.Workflow != "" && !submit.IsName(ask.Workflow) {
		return endpoint.FieldError("workflow", "not a valid workflow name: "+submit.NameRules["workflow"])
	}
	if err := tasks.CheckLimit(ask.Limit); err != nil {
		return err
	}
	if len(ask.States) > 0 {
		f.States = nil
	}
	for _, name := range ask.States {
		state, ok := workflow.ParseRunState(name)
		if !ok || !state.Final() {
			return endpoint.FieldError("states", endpoint.Clip(name)+" is not the state of a finished run")
		}
		f.States = append(f.States, state)
	}
	return tasks.DeleteFound(req, ask.Limit, func(ctx context.Context, remaining int, end time.Time) (cmds []*command.DeleteFinished, more bool, err error) {
		f.Limit = min(remaining, runsAtOnce)
		items, next, err := h.backend.Runs(ctx, f)
		if err != nil {
			return nil, false, err
		}
		cmds, all, err := h.deletePage(ctx, items, ask.Workflow != "", f.Before.IsZero(), end)
		f.Before = next
		return cmds, !all || !next.IsZero(), err
	})
}

// deletePage returns the commands that delete the runs of a page. When the time
// is over, it leaves out the remaining runs, and all is false. The first page
// of a request always contains at least one run.
func (h *Handlers) deletePage(ctx context.Context, items []workflow.View, started, first bool,
	end time.Time) (cmds []*command.DeleteFinished, all bool, err error) {
	for i := range items {
		some, err := h.deleteWhole(ctx, &items[i], started, end)
		if err != nil {
			return nil, false, err
		}
		if time.Now().After(end) && (i > 0 || !first) {
			return cmds, false, nil
		}
		cmds = append(cmds, some...)
	}
	return cmds, true, nil
}

// runsAtOnce limits the runs that are read at a time.
const runsAtOnce = 100

// deleteWhole returns the commands that delete a run. It returns none if
// something still needs the run. started adds the commands for the runs that
// the tasks of this run have started.
func (h *Handlers) deleteWhole(ctx context.Context, v *workflow.View, started bool, end time.Time) (cmds []*command.DeleteFinished, err error) {
	if needed, err := h.needed(v.Namespace, v.Parent); err != nil || needed {
		return nil, err
	}
	if started {
		if cmds, err = h.startedBy(ctx, v, end); err != nil {
			return nil, err
		}
	}
	return append(cmds, deleteRuns(v.Namespace, v)...), nil
}

// startedBy returns the commands that delete the runs which the tasks of a run
// have started, at any depth. If the time is over before all are found, the
// others remain until they expire.
func (h *Handlers) startedBy(ctx context.Context, v *workflow.View, end time.Time) (cmds []*command.DeleteFinished, err error) {
	f := workflow.Filter{Namespace: v.Namespace, Since: v.CreatedAt, Until: v.FinishedAt + 1, States: finishedRuns, Limit: runsAtOnce}
	for time.Now().Before(end) {
		items, next, err := h.backend.Runs(ctx, f)
		if err != nil {
			return nil, err
		}
		for i := range items {
			first, err := h.firstRun(items[i])
			if err != nil {
				return nil, err
			}
			if first.ID == v.ID && items[i].ID != v.ID {
				cmds = append(cmds, deleteRuns(v.Namespace, &items[i])...)
			}
		}
		f.Before = next
		if next.IsZero() {
			break
		}
	}
	return cmds, nil
}

// firstRun returns the run that directly or indirectly started this one.
func (h *Handlers) firstRun(v workflow.View) (workflow.View, error) {
	for !v.Parent.IsZero() {
		by, ok, err := h.backend.Run(v.Namespace, v.Parent.Run())
		if err != nil || !ok { // the task has no run, or was deleted
			return v, err
		}
		v = by
	}
	return v, nil
}
