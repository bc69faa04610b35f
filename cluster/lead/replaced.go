package lead

import (
	"context"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// replaced ends a task with the result of the run that replaces it. Apply cannot do
// this, because it does not see results.
func (d *decider) replaced(ctx context.Context, v *queue.View) (*command.Decide, error) {
	c := &command.Decide{ID: v.ID, Resumes: v.Resumes}
	runs, err := d.cfg.Runs.Awaits(v.ID)
	if err != nil {
		return nil, err
	}
	if len(runs) != 1 {
		return nil, fmt.Errorf("it is replaced by %d runs instead of one", len(runs))
	}
	run, ok, err := d.cfg.Runs.Run(v.Spec.Namespace, runs[0])
	switch {
	case err != nil:
		return nil, err
	case !ok:
		c.Outcome.Error = queue.NewError(queue.ErrDependency, "replacement_deleted", runs[0])
	case run.State == workflow.Success:
		return c, d.succeed(ctx, c, v, runs[0])
	case run.State == workflow.Cancelled:
		c.Outcome.Error = queue.NewError(queue.ErrDependency, "replacement_cancelled", runs[0])
	case run.State == workflow.Failed && run.Error == nil:
		c.Outcome.Error = queue.NewError(queue.ErrDependency, "replacement_failed_unexplained", runs[0])
	case run.State == workflow.Failed:
		c.Outcome.Error = queue.NewError(queue.ErrDependency, "replacement_failed", runs[0], run.Error)
		c.Outcome.Error.ExitCode, c.Outcome.Error.Trace = run.Error.ExitCode, run.Error.Trace
	default:
		return nil, fmt.Errorf("the task waits for run %s, which is %s", runs[0], run.State)
	}
	return c, nil
}

// succeed sets the run's result as that of the task.
func (d *decider) succeed(ctx context.Context, c *command.Decide, v *queue.View, run queue.ID) error {
	c.Outcome.OK = true
	if v.Spec.IgnoreResult {
		return nil
	}
	result, err := d.cfg.Runs.RunResult(v.Spec.Namespace, run)
	switch {
	case err != nil:
		return err
	case result.TooLarge:
		c.Outcome = queue.Outcome{Error: queue.NewError(queue.ErrOutputTooLarge, "replacement_too_large", run)}
	case result.Blob != "":
		if err := d.cfg.Values.Ensure(ctx, result.Blob); err != nil {
			return fmt.Errorf("store the result: %w", err)
		}
		c.Outcome.Blob, c.Blobs = result.Blob, []string{result.Blob}
	default:
		c.Outcome.Result = result.JSON
	}
	return nil
}
