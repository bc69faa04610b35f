package e2e

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestNamespace_blobsCount verifies that large inputs count towards the quota
// of their namespace while their tasks are kept, also after a crash. If the
// quota is used up, new work is refused until tasks are deleted.
func TestNamespace_blobsCount(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	c := n.Client().WithNamespace("team")
	testnode.Push(t, c, guests.Noop)
	used := func() int64 {
		v, err := c.Namespaces.Get(t.Context(), "team")
		if err != nil {
			t.Fatal(err)
		}
		return *v.Quotas["bytes"].Used
	}
	counted := func(least int64) {
		t.Helper()
		testnode.Poll(t, "the count of the blobs", func() error {
			if n := used(); n < least {
				return fmt.Errorf("%d bytes are used", n)
			}
			return nil
		})
	}
	counted(1) // only the module
	const large = 1 << 20
	limit := used() + large
	if _, err := c.Namespaces.Update(t.Context(), "team", wire.NamespaceSettings{Quotas: map[string]*int64{"bytes": &limit}}); err != nil {
		t.Fatal(err)
	}
	call := func(fill string) wire.Call {
		return wire.Call{Task: "noop.main", Input: windrow.JSON(strings.Repeat(fill, large))}
	}
	first, err := c.Tasks.SubmitWait(t.Context(), call("a"))
	if err != nil {
		t.Fatal(err)
	}
	counted(limit)
	refused := func(when string, call wire.Call) {
		t.Helper()
		var e *windrow.APIError
		if _, err := c.Tasks.Submit(t.Context(), call); !errors.As(err, &e) || e.Code != wire.CodeQuota {
			t.Errorf("%s: %v", when, err)
		}
	}
	refused("a large input", call("b"))
	refused("a task without input", wire.Call{Task: "noop.main"})
	before := used()
	n.Kill()
	n.Start()
	c = n.Client().WithNamespace("team")
	if now := used(); now != before {
		t.Errorf("%d bytes are used after a restart, before %d", now, before)
	}
	refused("after a restart", call("b"))
	if err := c.Tasks.Delete(t.Context(), first.ID); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Tasks.SubmitWait(t.Context(), call("b")); err != nil {
		t.Errorf("after the first task was deleted: %v", err)
	}
}
