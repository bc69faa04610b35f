package node_test

import (
	"context"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

func TestRecords_needTheirRightAndAreAudited(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	n := inprocess.New(t, "--auth", "token").UseScript(func(ctx context.Context, a *host.Attempt) queue.Outcome {
		if a.Inspect && a.OnHostCall == nil {
			return queue.Outcome{OK: true, Result: []byte(`[{"file":"a","line":1,"locals":{"token":"hunter2hunter2"}}]`)}
		}
		return waitingFunction(ctx, a)
	})
	n.Start()
	got(n.Client().Secrets.Put(ctx, "token", wire.SecretSettings{Value: "hunter2hunter2", Modules: []string{"*"}}))
	startFunction(t, n.Client(), "order")
	digest := got(n.Client().Modules.Get(ctx, "f", 0)).Digest
	for _, role := range []string{"viewer", "developer", "operator"} {
		c, _ := clientWith(t, n, role)
		_, stack := c.Tasks.Stack(ctx, "order")
		_, record := c.Tasks.Record(ctx, "order")
		if _, code := c.Tasks.RecordCode(ctx, "order", digest); codeOf(stack)+codeOf(record)+codeOf(code) != strings.Repeat("forbidden", 3) {
			t.Errorf("%s: %v, %v, %v", role, stack, record, code)
		}
	}
	c, id := clientWith(t, n, "viewer", "records")
	if token := got(c.Tasks.Stack(ctx, "order")).Frames[0].Locals["token"]; token != "**************" {
		t.Errorf("the secret is shown as %q", token)
	}
	endFunction(t, n.Client(), "order")
	got(c.Tasks.Record(ctx, "order"))
	if _, err := c.Tasks.RecordCode(ctx, "order", digest); codeOf(err) != "not_found" {
		t.Errorf("a blob that the record does not name: %v", err)
	}
	entries := 0
	got(0, n.Server().Audit(1<<62, func(_ uint64, _, text []byte) bool {
		if strings.Contains(string(text), id) && strings.Contains(string(text), "/v1/tasks/order/") {
			entries++
		}
		return true
	}))
	if entries != 2 {
		t.Errorf("the audit log has %d of 2 requests", entries)
	}
}
