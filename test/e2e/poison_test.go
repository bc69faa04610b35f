package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestLeader_failsARunThatEndedItTwice starts a node with the file that two deaths during one
// decision leave behind.
func TestLeader_failsARunThatEndedItTwice(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--role", "server")
	c, ctx := n.Client(), t.Context()
	if _, err := c.Workflows.PutText(ctx, "w", []byte(`{"tasks":{"a":{"wait":{"for":0}}}}`), false, false); err != nil {
		t.Fatal(err)
	}
	post := func(path string) {
		if a := n.Do("POST", path, nil); a.Status != 200 {
			t.Fatalf("%s: %d %s", path, a.Status, a.Body)
		}
	}
	post("/v1/workflows/w/pause")
	var runs [2]string
	for i := range runs {
		started, err := c.Workflows.Start(ctx, "w", wire.WorkflowStart{})
		if err != nil {
			t.Fatal(err)
		}
		runs[i] = started.ID
	}
	n.Stop()
	id, err := queue.ParseID(runs[0])
	if err == nil {
		err = os.WriteFile(filepath.Join(n.DataDir(), "leader", "decision-"+id.Plus(1).String()+"-1"), []byte("2"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.Start()
	post("/v1/workflows/w/resume")
	if r, err := c.Runs.Wait(ctx, runs[0]); err != nil || r.Error == nil || !strings.Contains(r.Error.Message, "the leader crashed") {
		t.Errorf("the run with the file: %+v, %v", r, err)
	}
	if r, err := c.Runs.Wait(ctx, runs[1]); err != nil || r.State != "success" {
		t.Errorf("the other run: %+v, %v", r, err)
	}
}
