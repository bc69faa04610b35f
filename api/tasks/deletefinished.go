package tasks

import (
	"context"
	"net/http"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// finishedStates lists the states of tasks that can be deleted.
var finishedStates = []queue.State{queue.Success, queue.Failure, queue.Revoked, queue.Skipped, queue.UpstreamFailed}

// deleteTask deletes a finished task.
func (h *Handlers) deleteTask(req *endpoint.Request) error {
	readAfter := req.AppliedIndex()
	v, ok, err := h.backend.TaskState(req.Namespace, req.ID)
	switch {
	case err != nil:
		return err
	case !ok:
		return refusal.New(wire.CodeNotFound, "no task %s in namespace %q", req.ID, req.Namespace)
	case !v.Run.IsZero():
		return refusal.New(wire.CodeConflict, "task %s belongs to run %s: delete the run", req.ID, v.Run)
	}
	return DeleteOne(req, "task", req.ID, readAfter, &command.DeleteFinished{Namespace: req.Namespace, Tasks: []command.FinishedTask{finishedTask(&v)}})
}

func finishedTask(v *queue.View) command.FinishedTask {
	return command.FinishedTask{ID: v.ID, Attempts: v.Attempt + 1, Charge: v.Charge}
}

// DeleteOne proposes the commands that delete a finished task or run, and responds. See command.DeleteFinished for readAfter.
func DeleteOne(req *endpoint.Request, what string, id queue.ID, readAfter uint64, cmds ...*command.DeleteFinished) error {
	for _, cmd := range cmds {
		cmd.ReadAfter = readAfter
		r, index, err := req.Propose(cmd)
		if err != nil {
			return err
		}
		if len(r.Refused) > 0 {
			return refusal.New(wire.CodeRunning, "%s %s has not finished: revoke or cancel it first", what, id)
		}
		req.CatchUp(index)
	}
	return req.SendNothing()
}

// deleteTasks deletes the finished tasks that match a filter, up to a limit.
func (h *Handlers) deleteTasks(req *endpoint.Request) error {
	ask := wire.DeleteTasks{Limit: MaxRevoked}
	if err := req.Decode(&ask); err != nil {
		return err
	}
	f, err := deleteFilter(req.Namespace, &ask)
	if err != nil {
		return err
	}
	return DeleteFound(req, ask.Limit, func(ctx context.Context, remaining int, _ time.Time) (cmds []*command.DeleteFinished, more bool, err error) {
		f.Limit = min(remaining, command.MaxSubmit)
		page, err := h.backend.Tasks(ctx, f)
		if err != nil {
			return nil, false, err
		}
		cmd := &command.DeleteFinished{Namespace: req.Namespace}
		for i := range page.Items {
			if page.Items[i].Run.IsZero() {
				cmd.Tasks = append(cmd.Tasks, finishedTask(&page.Items[i]))
			}
		}
		f.Before = page.Next
		if len(cmd.Tasks) > 0 {
			cmds = append(cmds, cmd)
		}
		return cmds, !page.Next.IsZero(), nil
	})
}

func deleteFilter(namespace string, ask *wire.DeleteTasks) (queue.Filter, error) {
	f := queue.Filter{Namespace: namespace, Task: ask.Task, Queue: ask.Queue, Labels: ask.Labels, Until: TimeBound(ask.Until)}
	if len(ask.Labels) == 0 && ask.Queue == "" && ask.Task == "" && f.Until == 0 {
		return f, endpoint.FieldError("labels", "required, unless queue, task or until is given")
	}
	if err := CheckLimit(ask.Limit); err != nil {
		return f, err
	}
	if ask.Queue != "" && !submit.IsName(ask.Queue) {
		return f, endpoint.FieldError("queue", "not a valid queue name: "+submit.NameRules["queue"])
	}
	if f.Task != "" && !submit.IsTaskName(f.Task) {
		return f, endpoint.FieldError("task", "must be the name of a task, or of a module")
	}
	for _, name := range ask.States {
		states := StatesNamed(name)
		if len(states) == 0 || !states[0].Final() {
			return f, endpoint.FieldError("states", endpoint.Clip(name)+" is not the state of a finished task")
		}
		f.States = append(f.States, states...)
	}
	if len(f.States) == 0 {
		f.States = finishedStates
	}
	return f, nil
}

// TimeBound returns a time in Unix nanoseconds, or 0 if it is not given.
func TimeBound(t wire.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// CheckLimit checks how many objects a request deletes.
func CheckLimit(limit int) error {
	if limit < 1 || limit > MaxRevoked {
		return endpoint.FieldError("limit", "must be between 1 and 10000")
	}
	return nil
}

// DeleteWithin limits the time that one request spends on deletion. The rest
// remains for the next request.
const DeleteWithin = 5 * time.Second

// DeleteFound proposes the commands of each page until the limit is reached. It
// counts each task, and each run at its first step.
func DeleteFound(req *endpoint.Request, limit int,
	page func(ctx context.Context, remaining int, end time.Time) (cmds []*command.DeleteFinished, more bool, err error)) error {
	var out wire.Deleted
	var last uint64
	for end := time.Now().Add(DeleteWithin); ; {
		readAfter := req.AppliedIndex()
		cmds, more, err := page(req.Context, limit-out.Deleted, end)
		if err != nil {
			return err
		}
		for _, cmd := range cmds {
			cmd.ReadAfter = readAfter
			r, index, err := req.Propose(cmd)
			if err != nil {
				return err
			}
			last = index
			if len(cmd.Runs) == 0 || cmd.Runs[0].Step == 0 {
				out.Deleted += len(cmd.Tasks) + len(cmd.Runs) - len(r.Refused)
			}
		}
		out.More = more
		if !more || out.Deleted >= limit || time.Now().After(end) {
			break
		}
	}
	req.CatchUp(last)
	return req.Send(http.StatusOK, &out)
}
