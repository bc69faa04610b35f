package wasm_test

import (
	"encoding/json"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// TestWorkflows runs the workflows of the examples on a node. Their results
// must match the same files as those of the individual tasks.
func TestWorkflows(t *testing.T) {
	checkout.OnlyFull(t)
	c := testnode.Start(t).Client()
	for _, name := range []string{"course-structure", "sales-etl", "dropout-risk", "social-feed"} {
		if _, _, err := c.Modules.PushFile(t.Context(), name, buildReactor(t, name)); err != nil {
			t.Fatal(err)
		}
	}
	t.Run("sales", func(t *testing.T) { sales(t, c) })
	t.Run("course", func(t *testing.T) {
		var params map[string]json.RawMessage
		if err := json.Unmarshal(read(t, "course-structure/data/plan.json"), &params); err != nil {
			t.Fatal(err)
		}
		params["syllabus"] = read(t, "course-structure/data/syllabus.json")
		r := ended(t, c, begin(t, c, "course", params))
		same(t, r.Tasks["schedule"].Result, read(t, "course-structure/expected.json"))
		same(t, r.Result, windrow.JSON(text(t, "course-structure/expected.md")))
	})
	t.Run("dropout-risk", func(t *testing.T) {
		r := ended(t, c, begin(t, c, "dropout-risk", map[string]any{"students": text(t, "dropout-risk/data/students.csv"), "model": json.RawMessage(read(t, "dropout-risk/data/model.json"))}))
		same(t, r.Result, read(t, "dropout-risk/expected.json"))
	})
	t.Run("post", func(t *testing.T) { post(t, c) })
}

// sales answers whether orders may be lost.
func sales(t *testing.T, c *windrow.Client) {
	run := begin(t, c, "sales", map[string]any{"orders": text(t, "sales-etl/data/orders.csv"), "customers": text(t, "sales-etl/data/customers.csv")})
	waiting(t, c, run, "release", "answer")
	if _, err := c.Steps.Answer(t.Context(), run, "release", "", map[string]string{"yes": "perhaps"}); err == nil {
		t.Error("an answer was taken that does not fit the form")
	}
	if _, err := c.Steps.Answer(t.Context(), run, "release", "", map[string]bool{"yes": true}); err != nil {
		t.Fatal(err)
	}
	same(t, ended(t, c, run).Result, windrow.JSON(text(t, "sales-etl/expected.md")))
}

// post delivers a post and deletes it.
func post(t *testing.T, c *windrow.Client) {
	var want struct{ Receipt, Outcome json.RawMessage }
	if err := json.Unmarshal(read(t, "social-feed/expected.json"), &want); err != nil {
		t.Fatal(err)
	}
	params := map[string]json.RawMessage{}
	for _, name := range []string{"post", "people", "networks"} {
		params[name] = read(t, "social-feed/data/"+name+".json")
	}
	run := begin(t, c, "post", params)
	// A signal that arrives before its node starts is stored.
	if _, err := c.Runs.Signal(t.Context(), run, "delete", map[string]string{"reason": "the numbers were wrong"}); err != nil {
		t.Fatal(err)
	}
	r := ended(t, c, run)
	same(t, r.Tasks["receipt"].Result, want.Receipt)
	same(t, r.Result, want.Outcome)

	// The month is over, and nobody has deleted the post.
	run = begin(t, c, "post", params)
	waiting(t, c, run, "deleted", "signal delete")
	if _, err := c.Steps.Mark(t.Context(), run, "deleted", "skipped"); err != nil {
		t.Fatal(err)
	}
	same(t, ended(t, c, run).Result, []byte(`{"post":"P2026-1207","readers":79,"networks":["shortcut","plaza","mailbox"],"removed":0}`))
}

// waiting returns when a node of a run waits for something.
func waiting(t *testing.T, c *windrow.Client, run, node, what string) {
	t.Helper()
	for {
		r, err := c.Runs.WaitUpTo(t.Context(), run, 50*time.Millisecond)
		if err != nil || r.State != "running" && r.State != "queued" {
			t.Fatalf("%s does not wait for %s: %v %+v", node, what, err, r)
		}
		if r.Tasks[node].WaitsFor == what {
			return
		}
	}
}

func begin(t *testing.T, c *windrow.Client, workflow string, params any) (run string) {
	t.Helper()
	s, err := c.Workflows.Start(t.Context(), workflow, wire.WorkflowStart{Params: windrow.JSON(params)})
	if err != nil {
		t.Fatal(err)
	}
	return s.ID
}

// ended waits for a run, which must succeed.
func ended(t *testing.T, c *windrow.Client, run string) *wire.Run {
	t.Helper()
	r, err := c.Runs.Wait(t.Context(), run)
	if err != nil {
		t.Fatal(err)
	}
	if r.State != "success" {
		t.Fatalf("run %s is %s: %+v", run, r.State, r.Error)
	}
	return r
}
