package python

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

//go:embed testdata/durable.py
var durableInPython string

func TestDurableFunctions_behaveLikeOrdinaryCode(t *testing.T) {
	checkout.NeedsMake(t)
	checkout.OnlyFull(t)
	t.Parallel()
	c := testnode.Start(t).Client()
	if _, err := source.Push(t, c, "durable", "durable.py", map[string]string{"durable.py": durableInPython}); err != nil {
		t.Fatal(err)
	}
	limit := windrow.After(3 * time.Second)
	for _, x := range []struct {
		call        wire.Call
		revokeAfter string // events
		end, events string
	}{
		{call: wire.Call{Task: "raises_after_delay"}, end: "failure ValueError", events: "shipped"},
		{call: wire.Call{Task: "thousands"}, end: "success [1999,179700]"},
		{call: wire.Call{Task: "missing_child"}, end: `success "module_not_found"`, events: "sibling"},
		{call: wire.Call{Task: "renews"}, end: "success null", events: "last"},
		{wire.Call{Task: "parent_of_two"}, "began, began", "revoked revoked", "began, began, child undone, child undone, parent undone"},
		{wire.Call{Task: "parent_of_blocked"}, "began", "revoked revoked", "began, undone, parent undone"},
		{wire.Call{Task: "parent_with_task_group"}, "began", "revoked revoked", "began, child undone"},
		{wire.Call{Task: "cleanup_fails"}, "began", "failure ConnectionError", "began"},
		{call: wire.Call{Task: "blocks", Timeout: limit}, end: "failure timeout", events: "began, undone"},
		{call: wire.Call{Task: "guarded", TotalTimeout: limit}, end: "failure timeout", events: "began, child undone"},
		{call: wire.Call{Task: "controls_child"}, end: `success [500,"cancelled"]`, events: "undone"},
		{call: wire.Call{Task: "leaves_signal"}, end: "success true item"},
		{call: wire.Call{Task: "starts_workflow"}, end: "success 7"},
		{call: wire.Call{Task: "gathers"}, end: "success [1,null,2]"},
		{call: wire.Call{Task: "blocks_other_coroutines"}, end: `success "invalid_wait"`},
	} {
		name := x.call.Task
		t.Run(name, func(t *testing.T) {
			x.call.ID, x.call.Task = name, "durable."+name
			x.call.Args = fmt.Appendf(nil, "[%q]", name)
			if _, err := c.Tasks.Submit(t.Context(), x.call); err != nil {
				t.Fatal(err)
			}
			if x.revokeAfter != "" {
				awaitEvents(t, c, name, x.revokeAfter)
				if _, err := c.Tasks.Revoke(t.Context(), name, false); err != nil {
					t.Fatal(err)
				}
			}
			awaitEnd(t, c, name, x.end)
			if x.events != "" {
				awaitEvents(t, c, name, x.events)
			}
		})
	}
	t.Run("repair", func(t *testing.T) { checkRepairNeedsConsent(t, c) })
	t.Run("fix", func(t *testing.T) { checkFixReachesWaitingWork(t, c) })
}

func checkFixReachesWaitingWork(t *testing.T, c *windrow.Client) {
	ctx := t.Context()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(c.Workflows.Pause(ctx, "queued"))
	runs := map[string]string{}
	for want, version := range map[string]int{"new": 0, "old": 1} {
		check(c.Tasks.Submit(ctx, wire.Call{ID: want, Task: "durable.outlives_push", Version: version}))
		run, err := c.Workflows.Start(ctx, "queued", wire.WorkflowStart{Version: version})
		check(run, err)
		runs[want] = run.ID
	}
	fixed := strings.NewReplacer(`"old"`, `"new"`, "old_name", "new_name", "-> str", "-> str | None", "removed", "added",
		"version(1)", "echo(version(2))").Replace(durableInPython)
	check(source.Push(t, c, "durable", "durable.py", map[string]string{"durable.py": fixed}))
	check(c.Workflows.Resume(ctx, "queued"))
	for want, id := range runs {
		check(c.Tasks.Signal(ctx, want, "go", nil))
		awaitEnd(t, c, want, fmt.Sprintf(`success "old %s old old old %[1]s"`, want))
		if run, err := c.Runs.Wait(ctx, id); err != nil || string(run.Result) != `"`+want+`"` {
			t.Errorf("the queued run: got %+v, %v; want %s", run, err, want)
		}
	}
}

// awaitEnd checks the state of a task, its result or error type, and its unread signals.
func awaitEnd(t *testing.T, c *windrow.Client, id, want string) {
	t.Helper()
	task, err := c.Tasks.Wait(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	value := string(task.Result)
	if task.Error != nil {
		value = task.Error.Type
	}
	if got := strings.Join(append([]string{task.State, value}, task.UnreadSignals...), " "); got != want {
		t.Fatalf("got %s, want %s: %+v", got, want, task.Error)
	}
}

func awaitEvents(t *testing.T, c *windrow.Client, name, want string) {
	t.Helper()
	testnode.Poll(t, want, func() error {
		asset, err := c.Assets.Get(t.Context(), name)
		if err != nil {
			return err
		}
		texts := make([]string, len(asset.Newest))
		for i, e := range asset.Newest {
			if err := json.Unmarshal(e.Extra, &texts[i]); err != nil {
				return err
			}
		}
		slices.Reverse(texts)
		if got := strings.Join(texts, ", "); got != want {
			return fmt.Errorf("got %s", got)
		}
		return nil
	})
}
