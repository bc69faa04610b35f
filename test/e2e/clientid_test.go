package e2e

import (
	"encoding/json"
	"errors"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

// TestClientID_standsForTheTask uses ids that the client chooses, for calls, batches and
// canvases, also after a restart.
func TestClientID_standsForTheTask(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	c := n.Client()
	if _, err := source.Push(t, c, "ctx", "ctx.js", map[string]string{"ctx.js": contextInJavaScript}); err != nil {
		t.Fatal(err)
	}
	conflict := func(what string, err error) {
		t.Helper()
		if refused, ok := errors.AsType[*windrow.APIError](err); !ok || refused.Status != 409 || refused.Code != "idempotency_conflict" {
			t.Errorf("%s gives %v", what, err)
		}
	}
	call := func(id string, args string) wire.Call {
		return wire.Call{Task: "ctx.who", ID: id, Args: json.RawMessage(args)}
	}
	const own = "5f0c3a52-7a3e-4c1b-9d52-0d5f3f6f3a11" // a UUID as Celery chooses it
	first, err := c.Tasks.SubmitWait(t.Context(), call(own, "[]"))
	if err != nil || first.ClientID != own || first.ID == own {
		t.Fatalf("got %+v, %v", first, err)
	}
	again, err := c.Tasks.Submit(t.Context(), call(own, "[]"))
	if err != nil || again.ID != first.ID || again.State != "success" {
		t.Errorf("the repeated call gives %+v, %v", again, err)
	}
	_, err = c.Tasks.Submit(t.Context(), call(own, "[1]"))
	conflict("another call with the same id", err)

	ids, err := c.Tasks.SubmitBatch(t.Context(), []wire.Call{call("order 1", "[]"), call("order 2", "[]")})
	if err != nil {
		t.Fatal(err)
	}
	if repeated, err := c.Tasks.SubmitBatch(t.Context(), []wire.Call{call("order 1", "[]"), call("order 2", "[]")}); err != nil || len(repeated) != 2 || repeated[1] != ids[1] {
		t.Errorf("the repeated batch gives %v, %v, want %v", repeated, err, ids)
	}
	_, err = c.Tasks.SubmitBatch(t.Context(), []wire.Call{call("order 3", "[]"), call("order 2", "[]")})
	conflict("a batch with one known id", err)

	chain := canvas.Chain(canvas.Sig(call("a", "[]")), canvas.Sig(call("b", "[]")))
	run, err := c.Runs.SubmitWait(t.Context(), chain)
	if err != nil {
		t.Fatal(err)
	}
	if repeated, err := c.Runs.Submit(t.Context(), chain); err != nil || repeated.ID != run.ID {
		t.Errorf("the repeated canvas gives %+v, %v, want %s", repeated, err, run.ID)
	}
	n.Kill()
	n.Start()
	last, err := c.Tasks.Get(t.Context(), "b")
	if err != nil || last.ID != run.Tasks["chain-1"].TaskID {
		t.Fatalf("task b is %+v, %v", last, err)
	}
	var got callContext
	if err := json.Unmarshal(last.Result, &got); err != nil || got.Root != "a" || got.Parent != "a" {
		t.Errorf("task b knows %+v, %v", got, err)
	}
	_, err = c.Tasks.Submit(t.Context(), call("b", "[7]"))
	conflict("another call with the id of a task in a canvas", err)
}
