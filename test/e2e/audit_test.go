package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestAudit changes things and is refused with the token of one namespace. The audit log must
// name it, also after a restart, and show other namespaces nothing.
func TestAudit(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--auth", "token")
	testnode.ShareToken(t, []*testnode.Node{n})
	testnode.Push(t, n.Client().WithNamespace("mine"), guests.Echo)
	a := &accessTest{t: t, node: n}
	ann, bob := "Authorization: Bearer "+a.createToken("ann", "namespace_admin", "mine").text, "Authorization: Bearer "+a.createToken("bob", "namespace_admin", "theirs").text
	for range 3 {
		n.Do("POST", "/v1/tasks", strings.NewReader(`{"task":"echo.main"}`), "Content-Type: application/json", ann)
	}
	n.Do("POST", "/v1/queues/mail/pause", nil, ann)
	n.Do("GET", "/v1/backup", nil)
	for range 3 {
		n.Do("PUT", "/v1/workflows/w?dry_run=true", strings.NewReader(`{"tasks":{"a":{"task":"echo.main"}}}`), "Content-Type: application/json", ann)
	}
	n.Do("GET", "/v1/tasks?namespace=theirs", nil, ann)
	n.Do("GET", "/v1/tasks", nil, "Authorization: Bearer wrong")
	n.Do("GET", "/v1/tasks", nil, ann) // reading is not recorded
	n.Stop()
	n.Start()

	var last *wire.AuditRecord
	seen := map[string]int{}
	for r, err := range n.Client().Audit.List(t.Context(), windrow.AuditFilter{}) {
		if err != nil {
			t.Fatal(err)
		}
		if last != nil && !last.Follows(&r) {
			t.Errorf("%+v does not follow %+v", last, r)
		}
		last = &r
		var e wire.AuditEntry
		if err := json.Unmarshal(r.Entry, &e); err != nil || e.From != "127.0.0.1" || e.At.IsZero() {
			t.Errorf("%s: %v", r.Entry, err)
		}
		seen[strings.Join([]string{e.Token, e.Method, e.Path, e.Namespace, e.Code}, " ")] += max(e.Count, 1)
	}
	for want, count := range map[string]int{"admin PUT /v1/modules/echo mine ": 1, "admin POST /v1/tokens  ": 2, "ann POST /v1/tasks mine ": 3,
		"ann POST /v1/queues/mail/pause mine ": 1, "ann GET /v1/tasks  forbidden": 1, " GET /v1/tasks  unauthorized": 1,
		"admin GET /v1/backup  ": 1, "ann PUT /v1/workflows/w mine ": 3} {
		if seen[want] != count {
			t.Errorf("%q is %d times in the log, not %d: %v", want, seen[want], count, seen)
		}
	}
	if len(seen) != 8 {
		t.Errorf("%v", seen)
	}
	if list := n.Do("GET", "/v1/audit", nil, ann); !strings.Contains(string(list.Body), "mail/pause") {
		t.Errorf("%s", list.Body)
	}
	if list := n.Do("GET", "/v1/audit", nil, bob); strings.Contains(string(list.Body), "ann") {
		t.Errorf("another namespace sees %s", list.Body)
	}
	if list := n.Do("GET", "/v1/audit?q=dry", nil); strings.Count(string(list.Body), `"number"`) != 2 {
		t.Errorf("dry runs are not counted: %s", list.Body)
	}
	if list := n.Do("GET", "/v1/audit?q=PAUSE", nil); strings.Count(string(list.Body), `"number"`) != 1 {
		t.Errorf("%s", list.Body)
	}
}
