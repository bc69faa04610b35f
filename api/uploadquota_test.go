package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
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
