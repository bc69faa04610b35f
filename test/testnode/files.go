package testnode

import (
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// CheckFiles checks the same contract for a task in any language. The task gets a number of waits, and appends "!" to the
// file data before each one. It runs alone, and as the item of a map in a run that shares files.
func CheckFiles(t testing.TB, c *windrow.Client, task string) {
	t.Helper()
	ctx := t.Context()
	content := strings.Repeat("\xff\x00\n", 400_000) // several pieces in both directions
	digest, err := c.Blobs.Put(ctx, strings.NewReader(content), int64(len(content)), nil)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"data": digest}
	wantOutput := func(id string, waits int) {
		t.Helper()
		var got strings.Builder
		if err := c.Tasks.DownloadFile(ctx, id, "data", &got); err != nil || got.String() != content+strings.Repeat("!", waits) {
			t.Errorf("after %d waits, the output has %d bytes and differs: %v", waits, got.Len(), err)
		}
	}
	for _, waits := range []int{0, 5} { // 5 lead to a snapshot
		done, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: task, Args: windrow.Args(waits), Files: files, Outputs: []string{"data"}})
		if err != nil || done.Error != nil {
			t.Fatalf("%s, %v", windrow.JSON(done), err)
		}
		wantOutput(done.ID, waits)
	}

	definition := strings.ReplaceAll(`
share_files: true
tasks:
  each: {map: {over: [2], do: {task: TASK, args: ["${item}"], files: {data: "${run.files.data}"}, outputs: [data]}}}
  last: {task: TASK, args: [1], files: {data: "${tasks.each.files['0/data']}"}, outputs: [data]}
`, "TASK", task)
	if _, err := c.Workflows.PutText(ctx, "check-files", []byte(definition), true, false); err != nil {
		t.Fatal(err)
	}
	started, err := c.Workflows.Start(ctx, "check-files", wire.WorkflowStart{Files: files})
	if err != nil {
		t.Fatal(err)
	}
	run, err := c.Runs.Wait(ctx, started.ID)
	if err != nil || run.Error != nil {
		t.Fatalf("%s, %v", windrow.JSON(run), err)
	}
	wantOutput(run.Tasks["last"].TaskID, 3)
}
