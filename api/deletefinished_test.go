package api_test

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestDeleteTasks deletes finished tasks, page by page, and no others.
func TestDeleteTasks(t *testing.T) {
	t.Parallel()
	b := startOn(t, &busy)
	b.do("POST", "/v1/tasks/batch", "["+strings.Repeat(`{"task":"etl.load","labels":{"a":"1"}},`, 1200)+`{"task":"etl.load","labels":{"a":"2"}}]`).ok(202, nil)
	b.until(func() bool { return b.queued() == 1201 })
	b.do("POST", "/v1/tasks/revoke", `{"labels":{"a":"1"},"limit":1100}`).ok(200, nil)
	remove := func(body string) (out wire.Deleted) {
		b.do("POST", "/v1/tasks/delete", body).ok(200, &out)
		return out
	}
	if got := remove(`{"task":"etl.load","limit":700}`); got != (wire.Deleted{Deleted: 700, More: true}) {
		t.Errorf("the first 700: %+v", got)
	}
	if got := remove(`{"labels":{"a":"1"},"states":["revoked"]}`); got != (wire.Deleted{Deleted: 400}) {
		t.Errorf("the rest: %+v", got)
	}
	left := len(b.tasks())
	if left != 101 {
		t.Errorf("%d tasks are left, want the 101 that have not finished", left)
	}
	for body, field := range map[string]string{
		`{}`: "labels", `{"states":["success"]}`: "labels", `{"queue":"/"}`: "queue", `{"task":"9"}`: "task",
		`{"queue":"a","limit":10001}`: "limit", `{"queue":"a","states":["pending"]}`: "states",
	} {
		if p := b.do("POST", "/v1/tasks/delete", body).problem(400, wire.CodeInvalidField); p.Field != field {
			t.Errorf("%s blames %q, want %q", body, p.Field, field)
		}
	}
	for body, field := range map[string]string{`{}`: "workflow", `{"workflow":"/"}`: "workflow", `{"workflow":"a","states":["running"]}`: "states"} {
		if p := b.do("POST", "/v1/runs/delete", body).problem(400, wire.CodeInvalidField); p.Field != field {
			t.Errorf("%s blames %q, want %q", body, p.Field, field)
		}
	}
}

// Tasks that are deleted with their run need no commands of their own.
func TestDeleteTasks_behindRuns(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.submit(`{"task":"etl.load"}`)
	b.canvas(`{"group":[` + strings.Repeat(`{"task":"etl.load"},`, 19) + `{"task":"etl.load"}]}`)
	b.do("POST", "/v1/tasks/revoke", `{"task":"etl.load"}`).ok(200, nil)
	b.spy.proposed()
	var out wire.Deleted
	b.do("POST", "/v1/tasks/delete", `{"task":"etl.load","limit":1}`).ok(200, &out)
	if n := len(b.spy.proposed()); out != (wire.Deleted{Deleted: 1}) || n != 1 {
		t.Errorf("%+v took %d commands, want 1", out, n)
	}
}

// Tasks have the result_ttl of their queue, unless the call or the module sets
// one.
func TestQueue_resultTTL(t *testing.T) {
	t.Parallel()
	b := start(t)
	var q wire.Queue
	b.do("PUT", "/v1/queues/mail", `{"result_ttl":"10s"}`).ok(200, &q)
	if q.ResultTTL != 10e9 {
		t.Errorf("the queue says %v", q.ResultTTL)
	}
	b.do("POST", "/v1/queues/mail/pause", "").ok(200, &q)
	b.do("GET", "/v1/queues/mail", "").ok(200, &q)
	if q.ResultTTL != 10e9 || !q.Paused {
		t.Errorf("once it is paused it says %v", q.ResultTTL)
	}
	ttl := func(call string) int64 {
		id := b.submit(call)
		return b.stored(id).Spec.ResultTTL
	}
	for call, want := range map[string]int64{
		`{"task":"etl.load","queue":"mail"}`:                    10e9,
		`{"task":"etl.load","queue":"mail","result_ttl":"20s"}`: 20e9,
		`{"task":"etl.load"}`:                                   queue.DefaultResultTTL,
	} {
		if got := ttl(call); got != want {
			t.Errorf("%s is kept for %d s, want %d", call, got/1e9, want/1e9)
		}
	}
	b.do("PUT", "/v1/queues/mail", `{"result_ttl":"1ms"}`).problem(400, wire.CodeInvalidField)
	b.do("PUT", "/v1/queues/mail", `{"result_ttl":0}`).ok(200, &q)
	if int64(q.ResultTTL) != queue.DefaultResultTTL {
		t.Errorf("set back it says %v", q.ResultTTL)
	}
}

// A node with little free disk space still answers 200, because it still
// accepts results.
func TestReady_tellsOfALowDisk(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) {
		c.Backends.Probes = unwell{Probes: c.Backends.Probes, lowDisk: "the disk of node n1 has 1 MiB free"}
	})
	if a := b.do("GET", "/readyz", ""); a.status != 200 || !strings.Contains(a.body, "1 MiB free") {
		t.Errorf("%d %s", a.status, a.body)
	}
}
