package lead

import (
	"context"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// isolatedError is the outcome of a task whose result or decision makes the state
// machine panic. Trying again would cause the same panic.
func isolatedError(detail string) queue.Outcome {
	return queue.Outcome{Error: &queue.Error{Type: queue.ErrFatal, Message: "internal error: " + detail}}
}

// isolateResult handles a list of results that makes the state machine panic. It reports
// the halves separately until it finds the result at fault, which becomes a failure.
func (c *conn) isolateResult(ctx context.Context, list []command.TaskResult, detail string) (workerproto.ReportReply, error) {
	if len(list) == 1 {
		failed := command.TaskResult{ID: list[0].ID, Fence: list[0].Fence, Outcome: isolatedError(detail)}
		failed.Outcome.Started, failed.Outcome.Finished = list[0].Outcome.Started, list[0].Outcome.Finished
		results, err := c.t.cfg.Proposer.Propose(ctx, &command.Complete{Session: c.session.id, Results: []command.TaskResult{failed}})
		if err == nil && len(results) == 1 && results[0].Code == command.CodeIsolated {
			c.t.cfg.Logger.Error("failed to end a task whose result cannot be applied", "task_id", list[0].ID.String(), "detail", results[0].Detail)
		}
		return workerproto.ReportReply{}, err
	}
	var all workerproto.ReportReply
	for _, half := range [][]command.TaskResult{list[:len(list)/2], list[len(list)/2:]} {
		a, err := c.report(ctx, &reportPart{results: half})
		if err != nil {
			return workerproto.ReportReply{}, err
		}
		all.Refused = append(all.Refused, a.Refused...)
	}
	return all, nil
}

// failedDecision replaces a decision that makes the state machine panic by a failure of
// the task.
func failedDecision(c *command.Decide, r *command.Result) (preparedDecision, bool) {
	if r.Code != command.CodeIsolated || c.Outcome.Error != nil {
		return preparedDecision{}, false
	}
	d := &command.Decide{ID: c.ID, Resumes: c.Resumes, Outcome: isolatedError(r.Detail)}
	return limitSize(d), true
}

// poisonError is the error of a task on which the leader cannot work without dying.
func poisonError() *queue.Error { return queue.NewError(queue.ErrFatal, "ends_the_leader") }
