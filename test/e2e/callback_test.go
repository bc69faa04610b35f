package e2e

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestTaskCallsForEvents calls tasks for the retries and ends of other tasks.
// Each event leads to one call, and the events of these tasks to none.
func TestTaskCallsForEvents(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	c, ctx := n.Client(), t.Context()
	testnode.Push(t, c, guests.TempFail, guests.Echo)
	if _, err := c.Webhooks.Put(ctx, "told", wire.WebhookSettings{URL: "task:echo.main", Events: []string{"task.retry", "task.failure", "task.success"}}); err != nil {
		t.Fatal(err)
	}
	started, err := c.Tasks.Submit(ctx, wire.Call{Task: guests.TempFail + ".main", Retry: &wire.Retry{Max: 2, Backoff: windrow.After(10 * time.Millisecond)}})
	if err != nil {
		t.Fatal(err)
	}
	told := map[string]int{}
	testnode.Poll(t, "a call for each event", func() error {
		clear(told)
		for task, err := range c.Tasks.List(ctx, windrow.TaskFilter{Task: "echo.main"}) {
			if err != nil {
				return err
			}
			if task.State != "success" {
				return fmt.Errorf("task %s is %s", task.ID, task.State)
			}
			var event struct {
				Type string `json:"type"`
				Task string `json:"task_id"`
			}
			full, err := c.Tasks.Get(ctx, task.ID)
			if err == nil {
				err = json.Unmarshal(full.Result, &event)
			}
			if err != nil {
				return err
			}
			if event.Task != started.ID {
				t.Fatalf("a call for an event of task %s", event.Task)
			}
			told[event.Type]++
		}
		if told["task.retry"] != 2 || told["task.failure"] != 1 || len(told) != 2 {
			return fmt.Errorf("told %v", told)
		}
		return nil
	})
}
