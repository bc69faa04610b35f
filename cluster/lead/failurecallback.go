package lead

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
)

// addFailureCallback adds the run of the callback that the task's module declares for an attempt
// that was ended from outside. It does nothing if there is none, or if the callback cannot exist:
// the result of the attempt counts in any case.
func (t *term) addFailureCallback(ctx context.Context, r *command.TaskResult) error {
	e := r.Outcome.Error
	if r.Outcome.OK || e == nil || !e.IsFromOutside() || t.cfg.Submitter == nil {
		return nil
	}
	task, ok := t.cfg.Machine.Task(r.ID)
	if !ok || task.Fence != r.Fence {
		return nil // the state machine refuses the result
	}
	retries := !e.IsLoss() && task.Spec.Retry.Repeats(e, task.Retries, task.Durable) // only the last loss starts its callback
	name, err := t.cfg.Submitter.FailureCallback(&task.Spec, retries)
	if err != nil || name == "" {
		return err
	}
	input, err := t.cfg.Payloads.FailedAttempt(&task, e)
	if err != nil {
		t.log.Warn("cannot read the arguments of a failed attempt for its callback", "task_id", r.ID.String(), "callback", name, "error", err)
		return nil
	}
	call, err := json.Marshal(map[string]any{"task": name, "input": input})
	if err != nil {
		return fmt.Errorf("write the call of a callback: %w", err)
	}
	labels, err := t.cfg.Payloads.Labels(r.ID)
	if err != nil {
		return fmt.Errorf("read the labels of the failed task: %w", err)
	}
	run, refused, err := t.cfg.Submitter.Callback(ctx, &submit.Parent{Task: &task, Labels: labels}, call)
	if err != nil {
		return err
	}
	if refused != nil {
		t.log.Warn("cannot start the callback of a failed attempt", "task_id", r.ID.String(), "callback", name, "error", refused)
		return nil
	}
	r.Runs = append(r.Runs, run)
	return nil
}
