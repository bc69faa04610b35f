package windrow

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// StepService inspects and repairs single steps of a workflow run, and answers approvals.
// The HTTP API and package wire call a step a node.
type StepService struct{ client *Client }

// Get returns a step of a workflow run, including its results from before
// it was cleared.
func (s *StepService) Get(ctx context.Context, run, step string) (*wire.RunNode, error) {
	return exchange[wire.RunNode](ctx, s.client, http.MethodGet, stepPath(run, step), nil)
}

func stepPath(run, step string) string { return "/runs/" + escape(run) + "/tasks/" + escape(step) }

// Clear clears a step of a run and everything downstream, so that they run
// again.
func (s *StepService) Clear(ctx context.Context, run, step string, which wire.Clear) (*wire.Cleared, error) {
	return exchange[wire.Cleared](ctx, s.client, http.MethodPost, stepPath(run, step)+"/clear", which)
}

// Mark overrides the state of a step with "success", "failure" or
// "skipped".
func (s *StepService) Mark(ctx context.Context, run, step, state string) (*wire.Cleared, error) {
	return exchange[wire.Cleared](ctx, s.client, http.MethodPost, stepPath(run, step)+"/mark", wire.Mark{State: state})
}

// Answer answers the approval that a step waits for, with any JSON value.
// If the approval has assignees, who must be one of them.
func (s *StepService) Answer(ctx context.Context, run, step, who string, answer any) (*wire.Started, error) {
	return ask[wire.Started](ctx, s.client, &request{method: http.MethodPost, path: stepPath(run, step) + "/answer", body: jsonBody(answer), user: who})
}

// Approve approves an approval. fields has the other fields of its form, and can be nil. who is described at [StepService.Answer].
func (s *StepService) Approve(ctx context.Context, run, step, who string, fields any) (*wire.Started, error) {
	return decideApproval(ctx, s.client, run, step, who, true, fields)
}

// Reject rejects an approval, like [StepService.Approve]. If its form has no field "approved", this skips the step.
func (s *StepService) Reject(ctx context.Context, run, step, who string, fields any) (*wire.Started, error) {
	return decideApproval(ctx, s.client, run, step, who, false, fields)
}

func decideApproval(ctx context.Context, c *Client, run, step, who string, approved bool, fields any) (*wire.Started, error) {
	q := url.Values{"approved": {strconv.FormatBool(approved)}}
	return ask[wire.Started](ctx, c, &request{method: http.MethodPost, path: stepPath(run, step) + "/answer", query: q, body: jsonBody(fields), user: who})
}
