package tasks

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// MaxRevoked limits the tasks that one request revokes.
const MaxRevoked = 10_000

// Unfinished are the states of tasks that can be revoked.
var Unfinished = []queue.State{queue.Pending, queue.Received, queue.Started, queue.Retrying, queue.Deferred}

// revokeTasks revokes the tasks that match a filter, up to a limit.
func (h *Handlers) revokeTasks(req *endpoint.Request) error {
	ask := wire.RevokeMany{Limit: MaxRevoked}
	if err := req.Decode(&ask); err != nil {
		return err
	}
	f, err := revokeFilter(req.Namespace, &ask)
	if err != nil {
		return err
	}
	done, err := req.Done()
	if err != nil {
		return err
	}
	var out wire.RevokedMany
	if !done {
		if out, err = h.RevokeFound(req, f, &ask); err != nil {
			return err
		}
		if !out.More { // otherwise the client must repeat the request for the remaining tasks
			req.SaveKey()
		}
	}
	return req.Send(http.StatusOK, &out)
}

func revokeFilter(namespace string, ask *wire.RevokeMany) (queue.Filter, error) {
	f := queue.Filter{Namespace: namespace, Task: ask.Task, Queue: ask.Queue, Labels: ask.Labels, States: Unfinished}
	if len(ask.Labels) == 0 && ask.Queue == "" && ask.Task == "" {
		return f, endpoint.FieldError("labels", "required, unless queue or task is given")
	}
	if ask.Limit < 1 || ask.Limit > MaxRevoked {
		return f, endpoint.FieldError("limit", "must be between 1 and 10000")
	}
	if ask.Queue != "" && !submit.IsName(ask.Queue) {
		return f, endpoint.FieldError("queue", "not a valid queue name: "+submit.NameRules["queue"])
	}
	if f.Task != "" && !submit.IsTaskName(f.Task) {
		return f, endpoint.FieldError("task", "must be the name of a task, or of a module")
	}
	if len(ask.States) > 0 {
		f.States = nil
	}
	for _, name := range ask.States {
		states := StatesNamed(name)
		if len(states) == 0 || states[0].Final() {
			return f, endpoint.FieldError("states",
				endpoint.Clip(name)+" is not possible here: only tasks that are pending, received, started, retry or deferred can be revoked")
		}
		f.States = append(f.States, states...)
	}
	return f, nil
}

// revokeUpcoming revokes tasks of runs that do not exist yet.
func (h *Handlers) revokeUpcoming(req *endpoint.Request, f queue.Filter, ask *wire.RevokeMany) (out wire.RevokedMany, err error) {
	for next := (queue.ID{}); ; {
		list, rest, err := h.backend.UpcomingTasks(req.Context, f, next)
		if err != nil {
			return out, err
		}
		for _, x := range list {
			for from := uint32(0); from < x.N; {
				if out.Revoked >= ask.Limit {
					out.More = true
					return out, nil
				}
				cmd := &command.RevokeMany{Namespace: f.Namespace, Terminate: ask.Terminate}
				for ; from < x.N && len(cmd.IDs) < min(command.MaxSubmit, ask.Limit-out.Revoked); from++ {
					cmd.IDs = append(cmd.IDs, x.First.Plus(from))
				}
				r, _, err := req.Propose(cmd)
				if err != nil {
					return out, err
				}
				out.Revoked += len(cmd.IDs) - len(r.Refused)
			}
		}
		next = rest
		if next.IsZero() {
			return out, nil
		}
	}
}

// RevokeFound revokes the tasks page by page. If the time or the limit is
// exceeded, it sets out.More.
func (h *Handlers) RevokeFound(req *endpoint.Request, f queue.Filter, ask *wire.RevokeMany) (out wire.RevokedMany, err error) {
	// Upcoming tasks come first. One that starts meanwhile is then in the list
	// of existing tasks.
	if slices.Contains(f.States, queue.Pending) {
		if out, err = h.revokeUpcoming(req, f, ask); err != nil || out.More {
			return out, err
		}
	}
	for out.Revoked < ask.Limit {
		f.Limit = min(ask.Limit-out.Revoked, command.MaxSubmit)
		page, err := h.backend.Tasks(req.Context, f)
		if errors.Is(err, context.DeadlineExceeded) && out.Revoked > 0 {
			break
		}
		if err != nil {
			return out, err
		}
		if len(page.Items) > 0 {
			cmd := &command.RevokeMany{Namespace: f.Namespace, Terminate: ask.Terminate}
			for i := range page.Items {
				cmd.IDs = append(cmd.IDs, page.Items[i].ID)
			}
			r, _, err := req.Propose(cmd)
			if err != nil {
				return out, err
			}
			out.Revoked += len(cmd.IDs) - len(r.Refused)
		}
		if page.Next.IsZero() {
			return out, nil
		}
		f.Before = page.Next
	}
	out.More = true
	return out, nil
}
