package retry

import (
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// Clearing a failed map does not repeat its successful items.
func TestClear_repeatsFailedItems(t *testing.T) {
	v := workflow.RunProgress{Nodes: []workflow.NodeStatus{{Name: "mails", State: queue.Failure}, {Name: "stopped", State: queue.Revoked},
		{Name: "done", State: queue.Success}}}
	all := []uint32{0, 1, 2}
	for _, c := range []struct {
		clearing
		sharesFiles bool
		want        string
	}{
		{clearing{named: "mails", nodes: all}, false, `{"repeat":{"failed_only":true,"node":"mails","others":true}}`},
		{clearing{named: "stopped", nodes: all}, true, `{"repeat":{"failed_only":true,"node":"stopped"}}`},
		{clearing{named: "done", nodes: all}, false, `{"repeat":{"node":"done","others":true}}`},
		{clearing{named: "done", nodes: all}, true, ``},
		{clearing{named: "done", nodes: all[2:]}, false, ``},
		{clearing{nodes: all}, false, ``},
		{clearing{named: "mails", nodes: all, options: wire.Clear{AllItems: true}}, false, ``},
		{clearing{named: "done", options: wire.Clear{FailedOnly: true}}, false, `{"repeat":{"failed_only":true}}`},
		{clearing{named: "done", nodes: all[2:], options: wire.Clear{Items: []uint32{3}}}, false, `{"repeat":{"items":[3],"node":"done"}}`},
	} {
		if got := c.repeat(&v, c.sharesFiles).DecisionState(); string(got) != c.want {
			t.Errorf("%+v: %s, want %s", c.clearing, got, c.want)
		}
	}
}
