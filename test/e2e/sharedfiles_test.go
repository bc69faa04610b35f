package e2e

import (
	"fmt"
	"io"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// The guest counts the files in /tmp, and leaves one.
const twoSteps = `
share_files: true
tasks:
  write: {task: files.main}
  pause: {signal: {name: go}, after: [write]}
  read: {task: files.main, after: [pause]}
`

// TestSharedFiles_surviveTheirWorker kills the worker that has written a file, and reads the file on another one.
// Files count towards the quota until their run expires.
func TestSharedFiles_surviveTheirWorker(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	cluster := testnode.Of(t, testnode.Start(t, "--role", "server"))
	c, ctx, writer := cluster.Client(), t.Context(), cluster.AddWorker()
	testnode.Push(t, c, guests.Files)
	if _, err := c.Workflows.PutText(ctx, "steps", []byte(twoSteps), true, false); err != nil {
		t.Fatal(err)
	}
	usedBytes := func() int64 {
		namespace, err := c.Namespaces.Get(ctx, "default")
		if err != nil {
			t.Fatal(err)
		}
		return *namespace.Quotas["bytes"].Used
	}
	before := usedBytes()
	started, err := c.Workflows.Start(ctx, "steps", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the file", func() error { return c.Runs.DownloadFile(ctx, started.ID, "/tmp/left", io.Discard) })
	writer.Kill()
	cluster.AddWorker()
	if _, err := c.Runs.Signal(ctx, started.ID, "go", nil); err != nil {
		t.Fatal(err)
	}
	run, err := c.Runs.Wait(ctx, started.ID)
	if err != nil || run.State != wire.RunSuccess || string(run.Tasks["write"].Result) != "0" || string(run.Tasks["read"].Result) != "1" {
		t.Fatalf("got %+v, %v", run, err)
	}
	if used := usedBytes(); used <= before {
		t.Errorf("the namespace uses %d bytes with the files, and %d without", used, before)
	}
	if _, err := c.Workflows.PutText(ctx, "steps", []byte("{share_files: true, run_ttl: 1s, tasks: {write: {task: files.main}}}"), true, false); err != nil {
		t.Fatal(err)
	}
	before = usedBytes()
	if _, err = c.Workflows.Start(ctx, "steps", wire.WorkflowStart{}); err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the expiry of the second run's files", func() error {
		if used := usedBytes(); used != before {
			return fmt.Errorf("%d bytes are used, want %d", used, before)
		}
		return nil
	})
}
