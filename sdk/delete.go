package windrow

import (
	"context"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// DeleteTask deletes a finished task with its input, result and log.
func (c *Client) DeleteTask(ctx context.Context, id string) error {
	return c.remove(ctx, "/tasks/"+escape(id))
}

// DeleteTasks selects the finished tasks to delete.
type DeleteTasks = wire.DeleteTasks

// DeleteRuns selects the finished runs to delete.
type DeleteRuns = wire.DeleteRuns

// DeleteAllTasks deletes the finished tasks that match, and returns their
// number. With a limit it sends a single request, otherwise as many as needed.
func (c *Client) DeleteAllTasks(ctx context.Context, which DeleteTasks) (int, error) {
	return c.deleteAll(ctx, "/tasks/delete", which, which.Limit)
}

// DeleteRun deletes a finished run with its tasks.
func (c *Client) DeleteRun(ctx context.Context, id string) error {
	return c.remove(ctx, "/runs/"+escape(id))
}

// DeleteAllRuns deletes the finished runs that match, and returns their number.
// The limit works as in [Client.DeleteAllTasks].
func (c *Client) DeleteAllRuns(ctx context.Context, which DeleteRuns) (int, error) {
	return c.deleteAll(ctx, "/runs/delete", which, which.Limit)
}

func (c *Client) deleteAll(ctx context.Context, path string, which any, limit int) (int, error) {
	sum := 0
	for {
		part, err := exchange[wire.Deleted](ctx, c, http.MethodPost, path, which)
		if err != nil {
			return sum, err
		}
		sum += part.Deleted
		if !part.More || limit > 0 || part.Deleted == 0 {
			return sum, nil
		}
	}
}
