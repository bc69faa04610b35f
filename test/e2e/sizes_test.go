package e2e

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestSizes_serverSurvivesLargeRequests sends the largest requests that
// increase the size of records. The server must refuse what it cannot store,
// with a reason, and be able to restart.
func TestSizes_serverSurvivesLargeRequests(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	c := n.Client()
	text := `{"params": {"properties": {"t": {"type": "string"}}}, "tasks": {"wait": {"wait": {"for": "1h"}}, "s": {"signal": {"name": "s"}, "after": ["wait"]}, ` +
		`"ask": {"approve": {"subject": "` + strings.Repeat("${params.t}", 15) + `"}}}}`
	if _, err := c.Workflows.PutText(t.Context(), "large", []byte(text), false, false); err != nil {
		t.Fatal(err)
	}
	run, err := c.Workflows.Start(t.Context(), "large", wire.WorkflowStart{Params: json.RawMessage(`{"t": "` + strings.Repeat("x", 62_000) + `"}`)})
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the approval request to fail", func() error {
		node, err := c.Steps.Get(t.Context(), run.ID, "ask")
		if err == nil && (node.State != wire.StateFailure || node.Error == nil || !strings.Contains(node.Error.Message, "approve.subject")) {
			err = fmt.Errorf("%+v", node)
		}
		return err
	})
	kept := 0
	signal := `"` + strings.Repeat("x", 65_000) + `"`
	for i := range 20 {
		a := n.Do("POST", fmt.Sprintf("/v1/runs/%s/signals/s", run.ID), strings.NewReader(signal), "Content-Type: application/json")
		switch {
		case a.Status == 200:
			kept++
		case a.Status != 409 || !strings.Contains(a.Problem.Detail, "limit"):
			t.Fatalf("signal %d: %d %s", i, a.Status, a.Body)
		}
	}
	if kept != 8 {
		t.Errorf("%d signals were kept, want 8 of 64 kB", kept)
	}
	var routes []string
	labels := map[string]string{}
	for i := range 60 {
		labels[fmt.Sprintf("%0256d", i)] = strings.Repeat("x", 256)
	}
	raw, err := json.Marshal(labels)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 28 {
		routes = append(routes, fmt.Sprintf(`{"match": "m%d.*", "labels": %s}`, i, raw))
	}
	a := n.Do("PUT", "/v1/routes", strings.NewReader(`{"routes": [`+strings.Join(routes, ",")+`]}`), "Content-Type: application/json")
	if a.Status != 413 || a.Problem.Code != wire.CodeTooLarge {
		t.Errorf("routes: %d %s", a.Status, a.Body)
	}
	if !n.Running() {
		t.Fatalf("the server has ended:\n%s", n.Log())
	}
	n.Kill()
	n.Start()
	if r, err := c.Runs.Get(t.Context(), run.ID); err != nil || r.State != wire.RunRunning {
		t.Errorf("%+v, %v", r, err)
	}
}
