package e2e

import (
	"errors"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestDeadline_nodeSurvivesLateNodes runs a workflow with a node that misses
// its deadline. It then restarts the server, which applies the same log entries
// again.
func TestDeadline_nodeSurvivesLateNodes(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	c := n.Client()
	text := `{"tasks": {"w": {"wait": {"for": "1h"}, "deadline": "1s"}}}`
	if _, err := c.Workflows.PutText(t.Context(), "late", []byte(text), false, false); err != nil {
		t.Fatal(err)
	}
	run, err := c.Workflows.Start(t.Context(), "late", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the late node to be counted", func() error {
		if !n.Running() {
			t.Fatalf("the server has ended:\n%s", n.Log())
		}
		if a, err := n.Try("GET", "/metrics", nil); err != nil || !strings.Contains(string(a.Body), `windrow_task_transitions_total{state="late"} 1`) {
			return errors.New("no late node yet")
		}
		return nil
	})
	n.Kill()
	n.Start()
	if r, err := c.Runs.Get(t.Context(), run.ID); err != nil || r.State != wire.RunRunning {
		t.Errorf("%+v, %v", r, err)
	}
}
