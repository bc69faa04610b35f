package lead_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// TestFailureCallback_runsAfterKilledAttempts checks the callbacks that a module declares for a
// task. They run for each item of a map, but not if the task itself has failed.
func TestFailureCallback_runsAfterKilledAttempts(t *testing.T) {
	f := newFlows(t)
	f.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "shop", Digest: "sha256:01",
		Body:       []byte(`{"tasks":[{"name":"price","on_retry":".again","on_failure":".alert"}]}`),
		Attributes: command.Attributes{Tasks: []string{"price", "again", "alert"}}})
	f.put("day", step{name: "prices",
		rules: `{"map":{"over":[{"fail":"timeout"},{"add":[1]},{"fail":"sold_out"}],"do":{"task":"shop.price","retry":{"max":1,"backoff":"1ms"}}}}`})
	id := f.start("day", "{}")
	if state, nodes := f.await(id); state != workflow.Failed {
		t.Errorf("the run is %v: %s", state, nodes)
	}
	got := append(f.received("shop.again"), f.received("shop.alert")...)
	want := []string{`shop.price timeout 0 {"fail":"timeout"}`, `shop.price timeout 1 {"fail":"timeout"}`}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// received waits until there are tasks with a name and all have ended. It returns what they have
// received about failed attempts.
func (f *flows) received(name string) (out []string) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	for {
		list, _, err := f.replica.Tasks(ctx, queue.Filter{Namespace: "default", Task: name, Limit: 10})
		if err != nil {
			f.t.Fatalf("no task %s has ended: %v", name, err)
		}
		if len(list) == 0 || slices.ContainsFunc(list, func(v queue.View) bool { return v.FinishedAt == 0 }) {
			pass(time.Millisecond)
			continue
		}
		for _, v := range list {
			result, err := f.replica.ListOf([]queue.ID{v.ID})
			if err != nil {
				f.t.Fatal(err)
			}
			var failed [1]struct {
				Task    string
				Retries int
				Error   queue.Error
				Input   json.RawMessage
			}
			if err := json.Unmarshal(result.JSON, &failed); err != nil {
				f.t.Fatal(err)
			}
			out = append(out, fmt.Sprintf("%s %s %d %s", failed[0].Task, failed[0].Error.Type, failed[0].Retries, failed[0].Input))
		}
		return out
	}
}
