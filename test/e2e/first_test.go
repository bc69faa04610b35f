package e2e

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestKillKeepsEverything kills a node. Afterwards, all acknowledged tasks must
// exist, finished ones with the same result, and waiting ones must run.
func TestKillKeepsEverything(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	n := testnode.Start(t)
	c := n.Client()
	testnode.Push(t, c, guests.Echo, guests.Sleep)
	done, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "echo.main", Input: json.RawMessage(`{"kept":true}`)})
	if err != nil {
		t.Fatal(err)
	}
	var calls []wire.Call
	for range 100 {
		calls = append(calls, wire.Call{Task: "sleep.main", Input: json.RawMessage(`20`)})
	}
	ids, err := c.Tasks.SubmitBatch(ctx, calls)
	if err != nil {
		t.Fatal(err)
	}
	n.Kill()
	n.Start()
	for _, id := range ids {
		got, err := c.Tasks.Wait(ctx, id)
		if err != nil || got.State != "success" {
			t.Fatalf("task %s after the kill: %+v, %v", id, got, err)
		}
	}
	again, err := c.Tasks.Get(ctx, done.ID)
	if err != nil || string(again.Result) != `{"kept":true}` || !again.FinishedAt.Equal(done.FinishedAt.Time) {
		t.Fatalf("what had ended is %+v now, was %+v, %v", again, done, err)
	}
	if code := n.Stop(); code != 0 {
		t.Errorf("SIGTERM ended with exit code %d:\n%s", code, n.Log())
	}
}
