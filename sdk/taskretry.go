package windrow

import (
	"context"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// TaskRetry is the new task that retries a failed one.
	TaskRetry = wire.TaskRetry
	// RetryMany selects failed tasks to retry.
	RetryMany = wire.RetryMany
	// RetriedMany lists the retried tasks.
	RetriedMany = wire.RetriedMany
)

// RetryTask runs a failed task or a dead letter again, as a new task. The node of a
// workflow run is cleared instead. It runs a version of the task's module; 0 means the current one.
func (c *Client) RetryTask(ctx context.Context, id string, version uint32) (*TaskRetry, error) {
	return exchange[TaskRetry](ctx, c, http.MethodPost, "/tasks/"+escape(id)+"/retry", wire.RetryOne{Version: version})
}

// RetryTasks retries the failed tasks that match, up to a limit. If More is set in the
// response, repeat the request.
func (c *Client) RetryTasks(ctx context.Context, which RetryMany) (*RetriedMany, error) {
	return exchange[RetriedMany](ctx, c, http.MethodPost, "/tasks/retry", which)
}
