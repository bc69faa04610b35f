package e2e

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestRetry_inAChildRunRepeatsNoSuccessfulTask(t *testing.T) {
	t.Parallel()
	for name, node := range map[string]string{
		"workflow":         `{"workflow": {"name": "w0"}}`,
		"map of workflows": `{"map": {"over": [{}], "do": {"workflow": {"name": "w0"}}}}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startRepair(t, `{"tasks": {"first": {"task": "echo.main", "input": 7}, "mails": {"map": {"over": [0, 3], "do": {"task": "fail.main"}}, "after": ["first"]},
				"last": {"task": "echo.main", "input": 42, "after": ["mails"]}}}`, `{"tasks": {"load": `+node+`}}`)
			child := r.wait().Tasks["load"].Runs[0]
			_, one := r.c.Tasks.Retry(t.Context(), r.tasks("fail.main", "failure")[0].ID, wire.RetryOne{})
			_, all := r.c.Tasks.RetryMany(t.Context(), wire.RetryMany{Task: "fail.main"})
			_, dry := r.c.Tasks.RetryMany(t.Context(), wire.RetryMany{Task: "fail.main", DryRun: true})
			for _, err := range []error{one, all, dry} {
				if err == nil || !strings.Contains(err.Error(), "windrow run retry "+child+" mails") || !strings.Contains(err.Error(), "windrow run retry "+r.run+" load") {
					t.Fatalf("the retry: %v", err)
				}
			}
			if _, err := r.c.Steps.Clear(t.Context(), r.run, "load", wire.Clear{}); err == nil || !strings.Contains(err.Error(), "windrow run retry "+child) {
				t.Fatalf("the retry of the parent: %v", err)
			}

			r.ok(r.c.Steps.Mark(t.Context(), child, "mails", "success")) // after a clear, the item would fail again
			r.ok(r.c.Runs.Wait(t.Context(), child))
			r.ok(r.c.Steps.Clear(t.Context(), r.run, "load", wire.Clear{}))
			if v := r.wait(); v.State != "success" || !strings.Contains(string(v.Result), "42") {
				t.Errorf("the parent is %s with %s", v.State, v.Result)
			}
			if n := len(r.tasks("fail.main", "success")); n != 1 {
				t.Errorf("the successful item ran %d times", n)
			}
		})
	}
}
