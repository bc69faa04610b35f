package api_test

import (
	"context"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestRevokeTasks revokes tasks on several pages, up to a limit. A request
// without any filter is refused.
func TestRevokeTasks(t *testing.T) {
	t.Parallel()
	b := startOn(t, &busy)
	b.do("POST", "/v1/tasks/batch", "["+strings.Repeat(`{"task":"etl.load","labels":{"a":"1"}},`, 1200)+`{"task":"etl.load","labels":{"a":"2"}}]`).ok(202, nil)
	b.until(func() bool { return b.queued() == 1201 })
	revoke := func(body string, headers ...string) (out wire.RevokedMany) {
		b.do("POST", "/v1/tasks/revoke", body, headers...).ok(200, &out)
		return out
	}
	if got := revoke(`{"labels":{"a":"1"},"limit":700}`); got != (wire.RevokedMany{Revoked: 700, More: true}) {
		t.Errorf("the first 700: %+v", got)
	}
	if got := revoke(`{"labels":{"a":"1"},"states":["pending"]}`, "Idempotency-Key: k"); got != (wire.RevokedMany{Revoked: 500}) {
		t.Errorf("the rest: %+v", got)
	}
	b.submit(`{"task":"etl.load","labels":{"a":"1"}}`)
	if got := revoke(`{"labels":{"a":"1"},"states":["pending"]}`, "Idempotency-Key: k"); got.Revoked != 0 {
		t.Errorf("the same request again revokes what has come since: %+v", got)
	}
	b.canvas(`{"chain":[{"task":"etl.load"},{"map":{"task":{"task":"etl.load","labels":{"a":"3"}},"items":[` + strings.Repeat("1,", 599) + `1]}}]}`)
	b.until(func() bool { return b.queued() == 3 })
	if got := revoke(`{"labels":{"a":"3"},"states":["retry"]}`); got.Revoked != 0 || got.More {
		t.Errorf("tasks ahead do not wait for a retry: %+v", got)
	}
	if got := revoke(`{"labels":{"a":"3"}}`); got.Revoked != 600 || got.More {
		t.Errorf("tasks whose turn has not come: %+v", got)
	}
	left := 0
	for _, task := range b.tasks() {
		if task.State != queue.Revoked {
			left++
		}
	}
	if left != 3 { // one with another label, one that came later, and the start of the chain
		t.Errorf("%d are left", left)
	}
	for body, field := range map[string]string{
		`{}`: "labels", `{"terminate":true}`: "labels", `{"states":["pending"]}`: "labels", `{"queue":"/"}`: "queue", `{"task":"9"}`: "task",
		`{"queue":"a","limit":10001}`: "limit", `{"queue":"a","states":["success"]}`: "states", `{"queue":"a","states":["what"]}`: "states",
	} {
		if p := b.do("POST", "/v1/tasks/revoke", body).problem(400, wire.CodeInvalidField); p.Field != field {
			t.Errorf("%s blames %q, want %q", body, p.Field, field)
		}
	}
	for _, query := range []string{"label=", "label=a", "label==b"} {
		b.do("GET", "/v1/tasks?"+query, "").problem(400, wire.CodeBadRequest)
	}
}

// A revoked task that is still running is listed again, but only its termination counts once more.
func TestRevokeTasks_countsEachTaskOnce(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.node.Assign(t, b.submit(`{"task":"etl.load"}`))
	for i, c := range []struct {
		terminate string
		want      int
	}{{"false", 1}, {"false", 0}, {"true", 1}, {"true", 0}} {
		var out wire.RevokedMany
		b.do("POST", "/v1/tasks/revoke", `{"task":"etl.load","terminate":`+c.terminate+`}`).ok(200, &out)
		if out.Revoked != c.want {
			t.Errorf("request %d: %+v, want %d", i, out, c.want)
		}
	}
}

// outdatedTasks lists one upcoming task too many, as if it had finished since.
type outdatedTasks struct{ tasks.Backend }

func (o outdatedTasks) UpcomingTasks(ctx context.Context, f queue.Filter, next queue.ID) ([]queue.Range, queue.ID, error) {
	list, rest, err := o.Backend.UpcomingTasks(ctx, f, next)
	return []queue.Range{{First: list[0].First.Run().Plus(1), N: list[0].First.Ordinal() + list[0].N - 1}}, rest, err
}

func TestRevokeTasks_skipsNoUpcomingTaskAfterARefusal(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Backends.Tasks = outdatedTasks{c.Backends.Tasks} })
	b.canvas(`{"chain":[{"task":"etl.main"},{"task":"etl.main"},{"map":{"task":{"task":"etl.load"},"items":[1,2,3,4,5,6,7,8,9]}}]}`)
	b.succeed(b.find(func(*queue.View) bool { return true }), "1")
	var out wire.RevokedMany
	b.do("POST", "/v1/tasks/revoke", `{"task":"etl.load","limit":1}`).ok(200, &out)
	if out != (wire.RevokedMany{Revoked: 1, More: true}) {
		t.Errorf("%+v", out)
	}
}
