package e2e

import (
	"encoding/json"
	"testing"

	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const contextInJavaScript = `
import { context, Retry, task } from "windrow";

const describe = () => ({
  id: context.taskId, queue: context.queue, priority: context.priority, headers: context.headers, labels: context.labels,
  root: context.rootId, parent: context.parentId, retries: context.retries, delivery: context.delivery, redelivered: context.redelivered,
});
const who = task("who", describe);
task("again", () => {
  if (context.attempt === 1) throw new Retry("once more", { after: 0 });
  return describe();
});
task("starts", async () => [describe(), await who.delay().get()]);
`

// callContext is what the tasks of contextInJavaScript return.
type callContext struct {
	ID, Queue, Root, Parent     string
	Priority, Retries, Delivery int
	Headers, Labels             map[string]any
	Redelivered                 bool
}

// TestTask_knowsItsCall runs tasks that return their context.
func TestTask_knowsItsCall(t *testing.T) {
	t.Parallel()
	c := inprocess.Start(t).Client()
	if _, err := source.Push(t, c, "ctx", "ctx.js", map[string]string{"ctx.js": contextInJavaScript}); err != nil {
		t.Fatal(err)
	}
	read := func(result json.RawMessage, to any) {
		t.Helper()
		if err := json.Unmarshal(result, to); err != nil {
			t.Fatalf("%v: %s", err, result)
		}
	}

	priority := 9
	task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "ctx.again", Queue: "mail", Priority: &priority, Retry: &wire.Retry{Max: 1},
		Headers: json.RawMessage(`{"sentry-trace":"1-2"}`), Labels: map[string]string{"customer": "7"}})
	if err != nil {
		t.Fatal(err)
	}
	var got callContext
	read(task.Result, &got)
	if got.ID != task.ID || got.Root != task.ID || got.Parent != "" || got.Queue != "mail" || got.Priority != 9 || got.Retries != 1 || got.Delivery != 2 ||
		got.Redelivered || got.Headers["sentry-trace"] != "1-2" || got.Labels["customer"] != "7" {
		t.Errorf("after a retry: %+v, %s %+v", got, task.State, task.Error)
	}

	ended, err := c.Runs.SubmitWait(t.Context(), canvas.Chain(canvas.Sig(wire.Call{Task: "ctx.who"}), canvas.Sig(wire.Call{Task: "ctx.starts", Immutable: true})))
	if err != nil {
		t.Fatal(err)
	}
	var pair [2]callContext
	read(ended.Result, &pair)
	first, second := ended.Tasks["chain-0"].TaskID, ended.Tasks["chain-1"].TaskID
	if own := pair[0]; own.ID != second || own.Root != first || own.Parent != first {
		t.Errorf("the second task of a chain: %+v, want the parent %s", own, first)
	}
	if child := pair[1]; child.Root != first || child.Parent != second {
		t.Errorf("a child task: %+v, want the root %s and the parent %s", child, first, second)
	}
}
