package api_test

import (
	"strings"
	"testing"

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
