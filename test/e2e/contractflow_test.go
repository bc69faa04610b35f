package e2e

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// flows contains the data for testing the operations of workflows. Runs of
// "held" wait for a person, so that they can be paused and cancelled.
type flows struct {
	run, answered string
	backfills     [2]string // the second one is cancelled
}

const heldWorkflow = `{"schedule":"@daily","tasks":{"ask":{"approve":{}},"load":{"task":"echo.main"},"wait":{"signal":{"name":"held"}}}}`

func (c *contract) startFlows(client *windrow.Client) {
	c.t.Helper()
	put := func(path, body string) {
		c.t.Helper()
		if a := c.node.Do("PUT", path, strings.NewReader(body), "Content-Type: application/json"); a.Status >= 300 {
			c.t.Fatalf("PUT %s: %d %s", path, a.Status, a.Body)
		}
	}
	put("/v1/workflows/held", strings.Replace(heldWorkflow, "load", "store", 1))
	put("/v1/workflows/held", heldWorkflow)
	put("/v1/assets/held", `{"description":"a"}`)
	put("/v1/variables/held", `{"value":1}`)
	put("/v1/secrets/held", `{"value":"s"}`)
	put("/v1/connections/held", `{"type":"http","base_url":"https://example.com"}`)
	for _, id := range []*string{&c.flows.run, &c.flows.answered} {
		run, err := client.Workflows.Start(context.Background(), "held", wire.WorkflowStart{})
		if err != nil {
			c.t.Fatal(err)
		}
		*id = run.ID
	}
	past := time.Now().AddDate(0, 0, -9).UTC()
	for i := range c.flows.backfills {
		body, err := json.Marshal(map[string]any{"start": past, "end": past.AddDate(0, 0, 3), "max_active_runs": 1, "reprocess": "completed"})
		if err != nil {
			c.t.Fatal(err)
		}
		a := c.node.Do("POST", "/v1/workflows/held/backfill", strings.NewReader(string(body)), "Content-Type: application/json")
		var b struct{ ID string }
		if err := json.Unmarshal(a.Body, &b); err != nil || b.ID == "" {
			c.t.Fatalf("start a backfill: %d %s", a.Status, a.Body)
		}
		c.flows.backfills[i] = b.ID
		past = past.AddDate(0, 0, 4)
	}
}

// idOf returns the id of a run or backfill for which an operation can succeed,
// or "".
func (f *flows) idOf(op operation) string {
	_, of, _ := strings.Cut(op.path, "/{id}")
	switch {
	case op.path == "/v1/backfills/{id}/cancel":
		return f.backfills[1]
	case strings.HasPrefix(op.path, "/v1/backfills/"):
		return f.backfills[0]
	case !strings.HasPrefix(op.path, "/v1/runs/"):
		return ""
	case strings.HasSuffix(of, "/answer"):
		return f.answered
	case of == "/states", of == "/workflow", of == "/clear", of == "/note", strings.HasPrefix(of, "/signals/"), strings.HasPrefix(of, "/tasks/"):
		return f.run
	}
	return ""
}

// nameOf returns the name of an object for which an operation can succeed, or
// "". Only objects that the test created are deleted.
func nameOf(op operation) string {
	if strings.HasPrefix(op.path, "/v1/namespaces/") { // everything else is in the default namespace
		return "other"
	}
	for _, kind := range []string{"workflows", "assets", "variables", "secrets", "connections", "runs"} {
		if strings.HasPrefix(op.path, "/v1/"+kind+"/") {
			if op.method == "PUT" || op.method == "DELETE" {
				return "other"
			}
			return "held"
		}
	}
	return ""
}
