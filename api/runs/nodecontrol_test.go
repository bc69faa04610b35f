package runs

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
	for _, c := range []struct {
		node string
		in   wire.Clear
		want string
	}{
		{"mails", wire.Clear{}, `{"repeat":{"failed_only":true,"node":"mails"}}`},
		{"stopped", wire.Clear{}, `{"repeat":{"failed_only":true,"node":"stopped"}}`},
		{"done", wire.Clear{}, ``},
		{"", wire.Clear{}, ``},
		{"mails", wire.Clear{AllItems: true}, ``},
		{"done", wire.Clear{FailedOnly: true}, `{"repeat":{"failed_only":true}}`},
		{"mails", wire.Clear{Items: []uint32{3}}, `{"repeat":{"items":[3],"node":"mails"}}`},
	} {
		if got := repeatOf(c.node, &v, &c.in).DecisionState(); string(got) != c.want {
			t.Errorf("%s, %+v: %s, want %s", c.node, c.in, got, c.want)
		}
	}
}
