package replica

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// An item that is a whole call replaces all arguments of the map's call.
func TestItemsThatAreCalls(t *testing.T) {
	g := newGraphRig(t)
	id := queue.ID{5: 7, 6: 0x70, 8: 0x80}
	items := [][]byte{[]byte(`{"args":[1,"a"],"kwargs":{"k":2}}`), []byte(`{"input":null}`), []byte(`{}`)}
	part := command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, Items: []command.GraphItems{{Values: items}},
		Nodes: []command.GraphNode{{Node: workflow.Node{Name: "map", Kind: workflow.Map, From: workflow.NoNode, InputMode: workflow.InputCall, Size: 3},
			Call: command.Call{Payload: (&queue.Payload{Args: []byte("[9]"), Labels: []byte(`{"a":"b"}`)}).Append(nil)}}}}
	g.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{{ID: id, Kind: "map", TTL: 1e12, Part: part}}})
	for i, want := range []queue.Payload{{Args: []byte(`[1,"a"]`), Kwargs: []byte(`{"k":2}`)}, {Input: []byte("null")}, {}} {
		raw, _, err := g.Payload(id.Plus(uint32(i) + 1))
		if err != nil {
			t.Fatal(err)
		}
		p, err := queue.DecodePayload(raw)
		if err != nil || string(p.Args) != string(want.Args) || string(p.Kwargs) != string(want.Kwargs) || string(p.Input) != string(want.Input) ||
			string(p.Labels) != `{"a":"b"}` {
			t.Errorf("item %d: %+v, %v", i, p, err)
		}
	}
}
