package python

import (
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// checkRepairNeedsConsent tries every way to repair a step in which a function has failed after a wait.
func checkRepairNeedsConsent(t *testing.T, c *windrow.Client) {
	const call = `{"task": "durable.fails", "input": {"waits": true}}`
	for _, x := range []struct {
		name, step string
		consent    wire.RetryOne
	}{
		{"single", call, wire.RetryOne{Resume: true}},
		{"child", `{"workflow": {"name": "single"}}`, wire.RetryOne{Resume: true}},
		{"items", `{"map": {"over": [{"waits": false}, {"waits": true}], "do": {"task": "durable.fails"}}}`, wire.RetryOne{FromStart: true}},
	} {
		ctx := t.Context()
		check := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatalf("%s: %v", x.name, err)
			}
		}
		check(c.Workflows.PutText(ctx, x.name, []byte(`{"tasks": {"pay": `+x.step+`}}`), false, false))
		run, err := c.Workflows.Start(ctx, x.name, wire.WorkflowStart{})
		check(run, err)
		check(c.Runs.Wait(ctx, run.ID))
		tasks, err := windrow.Collect(c.Tasks.List(ctx, windrow.TaskFilter{Task: "durable.fails"}), 0) // newest first
		check(tasks, err)
		durable, retried := tasks[0].ID, tasks[0].ID
		if x.name == "items" {
			retried = tasks[1].ID // which has not waited
			if _, err := c.Tasks.RetryMany(ctx, wire.RetryMany{IDs: []string{retried}}); !windrow.HasCode(err, wire.CodeChoiceRequired) {
				t.Fatalf("the retry of several items: %v", err)
			}
		}

		_, ofRun := c.Runs.Clear(ctx, run.ID, wire.Clear{FailedOnly: true})
		_, ofStep := c.Steps.Clear(ctx, run.ID, "pay", wire.Clear{})
		_, ofTask := c.Tasks.Retry(ctx, retried, wire.RetryOne{})
		for _, err := range []error{ofRun, ofStep, ofTask} {
			if err == nil || !strings.Contains(err.Error(), durable) || !strings.Contains(err.Error(), "waited or committed") {
				t.Fatalf("%s: got %v, want a refusal because of task %s", x.name, err, durable)
			}
		}
		check(c.Runs.Clear(ctx, run.ID, wire.Clear{DryRun: true}))
		retry, err := c.Tasks.Retry(ctx, retried, x.consent)
		check(retry, err)
		check(c.Runs.Wait(ctx, retry.RunID))
	}
}
