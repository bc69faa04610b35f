package hostcalls

import (
	"context"
	"fmt"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// StartRun implements capability.Cluster. The run is not a child of the task: it starts now,
// whatever becomes of the attempt.
func (c clusterCalls) StartRun(ctx context.Context, task queue.ID, fence queue.Fence, id queue.ID, canvas []byte) error {
	t, err := c.syncedAttempt(ctx, task, fence, endpoint.Stale)
	if err != nil {
		return err
	}
	labels, err := c.server.Labels(task)
	if err != nil {
		return fmt.Errorf("read the labels of the task: %w", err)
	}
	run, err := c.submitter.Detached(ctx, &t, labels, &queue.ChildRun{ID: id, Canvas: canvas})
	if err != nil || run == nil {
		return err
	}
	for cmd, err := range run.Commands(&command.Idempotency{Route: "start", Key: id.String(), Brief: true}) {
		if err != nil {
			return err
		}
		switch cmd := cmd.(type) {
		case *command.Submit:
			cmd.Holder = task
		case *command.SubmitStaged:
			cmd.Holder = task
		}
		if err := c.propose(ctx, task, "run", cmd); err != nil {
			return err
		}
	}
	return nil
}
