package lead_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// The leader reports the sizes of new blobs, of blobs that it had to fetch
// first, and of those that the former leader has left.
func TestSizer_proposesMissingSizes(t *testing.T) {
	c := newCluster(t)
	var fetched atomic.Bool
	c.sizes = func(digest string) (int64, error) {
		if digest == "sha256:late" && !fetched.Load() {
			return 0, errors.New("not here yet")
		}
		return 100, nil
	}
	tasks := uint32(0)
	submit := func(digest string) {
		t.Helper()
		tasks++
		call := command.Call{ID: queue.ID{6: 0x70, 8: 0x80}.Plus(tasks), Blobs: []string{digest}}
		results, err := c.Propose(context.Background(), &command.Submit{Namespace: "default",
			Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, List: []command.Call{call}}})
		if err != nil || results[0].Code != command.OK {
			t.Fatal(results, err)
		}
	}
	used := func(want int64) func() bool {
		return func() bool { return c.machine.Namespace("default").Used[command.QuotaBytes] == want }
	}
	submit("sha256:before")
	c.lead()
	defer c.depose()
	// The cluster supports the command from the next version on.
	until(t, "size of the module and an old blob", used(200))
	submit("sha256:late")
	submit("sha256:new")
	until(t, "size of a new blob", used(300))
	fetched.Store(true)
	c.lead()
	until(t, "size of a blob that the last leader lacked", used(400))
}
