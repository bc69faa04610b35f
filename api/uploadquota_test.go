package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// A namespace that has reached its quota in bytes can neither upload blobs nor
// submit large values. It can repeat earlier requests.
func TestUploads_quota(t *testing.T) {
	t.Parallel()
	b := start(t)
	const bin = "Content-Type: application/octet-stream"
	put := func(value string) *answer {
		return b.do("PUT", "/v1/blobs/"+digestOf(value), value, bin)
	}
	b.do("PUT", "/v1/namespaces/"+b.ns, fmt.Sprintf(`{"quotas":{"bytes":%d}}`, b.node.Server().Namespace(b.ns).Used[command.QuotaBytes]+100_000)).ok(200, nil)
	put("one").ok(201, nil)
	put("two").ok(201, nil)
	put("three").problem(429, "quota_exceeded")
	put("one").ok(201, nil)
	b.do("PUT", "/v1/modules/new", wasm(""), "Content-Type: application/wasm").problem(429, "quota_exceeded")
	large := `{"task":"etl.load","input":"` + strings.Repeat("x", 70_000) + `"}`
	b.do("POST", "/v1/tasks", large).problem(429, "quota_exceeded")
	start(t).do("POST", "/v1/tasks", large).ok(202, nil)
}

func TestFinishedTasks_countUntilTheyAreDeleted(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/namespaces/"+b.ns, fmt.Sprintf(`{"quotas":{"bytes":%d}}`, b.node.Server().Namespace(b.ns).Used[command.QuotaBytes]+100_000)).ok(200, nil)
	call := `{"task":"etl.load","input":"` + strings.Repeat("x", 60_000) + `"}`
	for range 2 {
		var task wire.Task
		b.do("POST", "/v1/tasks", call).ok(202, &task)
		b.succeed(b.find(func(v *queue.View) bool { return v.State == queue.Pending }), "1")
		b.do("POST", "/v1/tasks", call).problem(429, "quota_exceeded")
		b.do("DELETE", "/v1/tasks/"+task.ID, "").ok(204, nil)
	}
}

func TestFinishedTasks_stopCountingOnAnIdleNode(t *testing.T) {
	t.Parallel()
	b := start(t)
	used := func() int64 { return b.node.Server().Namespace(b.ns).Used[command.QuotaBytes] }
	b.do("POST", "/v1/tasks", `{"task":"etl.load","result_ttl":"1s","input":"`+strings.Repeat("x", 60_000)+`"}`).ok(202, nil)
	b.succeed(b.find(func(v *queue.View) bool { return v.State == queue.Pending }), "1")
	b.until(func() bool { return used() < 60_000 })
}
