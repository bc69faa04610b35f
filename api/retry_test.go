package api_test

import (
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// failed submits a task and lets it fail.
func (b *bench) failed(call, message string) queue.ID {
	id := b.submit(call)
	b.fail(id, "http", message)
	return id
}

func TestRetryTask_createsANewTask(t *testing.T) {
	t.Parallel()
	b := start(t)
	old := b.failed(`{"task":"etl.load","args":[1],"labels":{"a":"b"}}`, "timeout")
	var done wire.TaskRetry
	b.do("POST", "/v1/tasks/"+old.String()+"/retry", "").ok(202, &done)
	if done.RetryOf != old.String() || done.ID == done.RetryOf || done.State != wire.StatePending {
		t.Fatalf("%+v", done)
	}
	var now wire.Task
	b.do("GET", "/v1/tasks/"+done.ID, "").ok(200, &now)
	if now.RetryOf != old.String() || string(now.Args) != "[1]" || now.Labels["a"] != "b" {
		t.Errorf("%+v", now)
	}
	b.do("POST", "/v1/tasks/"+old.String()+"/retry", "").problem(409, "conflict")
	b.do("POST", "/v1/tasks/"+done.ID+"/retry", "").problem(409, "conflict") // it has not failed
	b.do("POST", "/v1/tasks/01890a5d-ac96-774b-bcce-b302099a8057/retry", "").problem(404, "not_found")
}

func TestRetryTasks_selectsFailures(t *testing.T) {
	t.Parallel()
	b := start(t)
	var ids []queue.ID
	for i := range 6 {
		ids = append(ids, b.failed(fmt.Sprintf(`{"task":"etl.load","queue":"q%d"}`, i%2), fmt.Sprintf("customer %d timed out", i)))
	}
	other := b.failed(`{"task":"etl.main"}`, "no such table")
	retry := func(body string) (out wire.RetriedMany) {
		t.Helper()
		b.do("POST", "/v1/tasks/retry", body).ok(200, &out)
		return out
	}
	cause := queue.CauseOf("etl.load", "http", "customer 17 timed out")
	for body, want := range map[string]int{`{"cause":"` + cause + `"`: 6, `{"task":"etl.main"`: 1, `{"queue":"q1"`: 3, `{"error":"TIMED"`: 6,
		`{"error_type":"http"`: 7, `{"ids":["` + other.String() + `"]`: 1} {
		if out := retry(body + `,"dry_run":true}`); out.Retried != want || len(out.IDs) != want || len(out.NewIDs) != 0 {
			t.Errorf("%s: %+v", body, out)
		}
	}
	if out := retry(`{"cause":"` + cause + `","limit":4}`); out.Retried != 4 || len(out.NewIDs) != 4 || !out.More || out.IDs[0] != ids[5].String() {
		t.Errorf("the first 4: %+v", out)
	}
	if out := retry(`{"cause":"` + cause + `"}`); out.Retried != 2 || out.More {
		t.Errorf("the rest: %+v", out)
	}
	if out := retry(`{"cause":"` + cause + `"}`); out.Retried != 0 {
		t.Errorf("again: %+v", out)
	}
	b.do("POST", "/v1/tasks/retry", `{}`).problem(400, "invalid_field")
	b.do("POST", "/v1/tasks/retry", `{"task":"etl","limit":0}`).problem(400, "invalid_field")
}

func TestShortID_findsTasks(t *testing.T) {
	t.Parallel()
	b := start(t)
	id := b.submit(`{"task":"etl.load"}`)
	var got wire.Task
	b.do("GET", "/v1/tasks/"+wire.ShortID(id.String()), "").ok(200, &got)
	if got.ID != id.String() {
		t.Errorf("found %s", got.ID)
	}
	b.do("GET", "/v1/tasks/00000001", "").problem(404, "not_found")
	second := id
	second[5]++
	calls := command.Calls{Specs: []queue.Spec{queue.DefaultSpec(b.ns, "etl", "load")}, List: []command.Call{{ID: second}}}
	b.apply(&command.Submit{Namespace: b.ns, Calls: calls})
	b.do("GET", "/v1/tasks/"+wire.ShortID(id.String()), "").problem(409, "ambiguous_id")
}
