package lead

import (
	"context"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead/poison"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// taskResults converts a worker's results for a command. Each child run that an attempt
// requests becomes a run. later lists the results whose runs cannot be created at the moment;
// the worker reports them again.
func (t *term) taskResults(ctx context.Context, results []workerproto.Result) (out []command.TaskResult, later []queue.Fence, err error) {
	out = make([]command.TaskResult, 0, len(results))
	for i := range results {
		r := command.TaskResult{ID: results[i].ID, Fence: results[i].Fence, Outcome: results[i].Outcome, Blobs: results[i].Blobs}
		if len(r.Outcome.Children) > 0 {
			err := t.cfg.Poison.Run("children-"+r.ID.String(), false, func() error { return t.addChildren(ctx, &r) })
			if errors.Is(err, poison.ErrPoison) {
				r.Outcome.Children, err = nil, nil
				fail(&r, poisonError())
			}
			if ctx.Err() != nil {
				return nil, nil, ctx.Err()
			}
			if err != nil {
				t.log.Warn("failed to create the child runs of a task, retrying", "task_id", r.ID.String(), "error", err)
				later = append(later, r.Fence)
				continue
			}
		}
		if err := t.addFailureCallback(ctx, &r); err != nil {
			if ctx.Err() != nil {
				return nil, nil, ctx.Err()
			}
			t.log.Warn("failed to start the callback of a failed attempt, retrying", "task_id", r.ID.String(), "error", err)
			later = append(later, r.Fence)
			continue
		}
		if len(r.Outcome.State) > 0 && checkVersion(t.cfg.Machine, &command.Complete{Results: []command.TaskResult{r}}) != nil {
			later = append(later, r.Fence)
			continue
		}
		out = append(out, r)
	}
	return out, later, nil
}

// addChildren adds the runs that an attempt requests. If one of them cannot exist, the attempt
// fails.
func (t *term) addChildren(ctx context.Context, r *command.TaskResult) error {
	children := r.Outcome.Children
	r.Outcome.Children = nil
	parent, ok := t.cfg.Machine.Task(r.ID)
	if !ok || parent.Fence != r.Fence {
		return nil // the state machine refuses the result
	}
	labels, err := t.cfg.Payloads.Labels(r.ID)
	if err != nil {
		return fmt.Errorf("read the labels of the parent task: %w", err)
	}
	ctx = t.cfg.Traces.Of(&parent).Attempt(r.ID, r.Fence).In(ctx)
	versions := t.cfg.Machine.RunVersions(r.ID)
	size, count, traced := 0, 0, tracing.Of(ctx).Size()
	for i := range children {
		run, failed, err := t.cfg.Submitter.Child(ctx, &parent, versions, labels, &children[i])
		if err != nil {
			return err
		}
		if failed == nil {
			size += run.Size() - traced
			count += runLength(&run)
			if count > command.MaxSubmit || size > command.MaxCommand {
				failed = submit.TooLarge()
			}
		}
		if failed != nil {
			fail(r, failed)
			return nil
		}
		r.Runs = append(r.Runs, run)
	}
	return checkVersion(t.cfg.Machine, &command.Complete{Results: []command.TaskResult{*r}})
}

// checkVersion returns an error for a command that some servers do not support yet. The caller
// tries it again, until they are upgraded. Otherwise, the command would hold up those that are
// proposed together with it.
func checkVersion(m Machine, c command.Command) error {
	if need := command.Since(c); need > m.Version() {
		return fmt.Errorf("some servers do not support this yet: upgrade them (required: state machine version %d)", need)
	}
	return nil
}

// runLength returns the number of nodes and items of a run. A command has a limit for them.
func runLength(r *command.NewRun) int {
	n := len(r.Part.Nodes)
	for i := range r.Part.Items {
		n += len(r.Part.Items[i].Values)
	}
	return n
}

// fail turns a successful attempt into a failed one.
func fail(r *command.TaskResult, e *queue.Error) {
	r.Outcome.Fail(e)
	r.Runs = nil
}
