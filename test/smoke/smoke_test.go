package smoke

import (
	"bytes"
	"encoding/json"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const python = `
from windrow import task, workflow

@task
def double(n: int) -> int:
    return 2 * n

@workflow
def quadruple(n: int):
    double(double(n))
`

const javascript = `
import { task } from "windrow";

task("square", (n) => n * n);
`

func TestCluster_finishesAcceptedWorkWithoutItsLeader(t *testing.T) {
	checkout.NeedsMake(t)
	c := testnode.NewCluster(t, 3, "--role", "server")
	c.AddWorker()
	client := c.Client()
	testnode.Push(t, client, guests.Echo)
	push(t, client, "py", "doubles.py", python)
	push(t, client, "js", "squares.js", javascript)
	if _, _, err := client.Modules.Push(t.Context(), "wit", bytes.NewReader(guests.Component("square"))); err != nil {
		t.Fatal(err)
	}

	// All work waits in the queue when the leader dies.
	if _, err := client.Queues.Pause(t.Context(), "default"); err != nil {
		t.Fatal(err)
	}
	calls := []wire.Call{
		{Task: "echo.main", Input: json.RawMessage(`36`)},
		{Task: "py.double", Args: json.RawMessage(`[18]`)},
		{Task: "wit.square", Args: json.RawMessage(`[6]`)},
		{Task: "js.square", Args: json.RawMessage(`[6]`)},
	}
	ids, err := client.Tasks.SubmitBatch(t.Context(), calls)
	if err != nil {
		t.Fatal(err)
	}
	started, err := client.Workflows.Start(t.Context(), "quadruple", wire.WorkflowStart{Params: json.RawMessage(`{"n": 9}`)})
	if err != nil {
		t.Fatal(err)
	}
	c.Leader().Kill()
	if _, err := c.Leader().Client().Queues.Resume(t.Context(), "default"); err != nil {
		t.Fatal(err)
	}

	for i, id := range ids {
		if task, err := client.Tasks.Wait(t.Context(), id); err != nil || string(task.Result) != "36" {
			t.Errorf("%s: %+v, %v", calls[i].Task, task, err)
		}
	}
	if run, err := client.Runs.Wait(t.Context(), started.ID); err != nil || string(run.Result) != "36" {
		t.Errorf("the workflow: %+v, %v", run, err)
	}
}

func push(t *testing.T, client *windrow.Client, module, file, code string) {
	t.Helper()
	if _, err := source.Push(t, client, module, file, map[string]string{file: code}); err != nil {
		t.Fatal(err)
	}
}
