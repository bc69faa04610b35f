package submit

import (
	"encoding/json"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// partSplitter cuts a graph into parts that each fit one command.
type partSplitter struct {
	specs *command.Calls // has the specs of all calls
	list  []command.GraphPart
	nodes uint32
	count int               // nodes and items in the last part
	size  int               // approximate bytes of the last part
	at    map[uint32]uint32 // index of a spec in the last part
}

// maxPart limits the nodes and items of a part. None of them is a task yet, so they cost the
// state machine less than calls.
const maxPart = 2000

// nodeOverhead is the size of a node in a command without its name, edges and call.
const nodeOverhead = 24

// last returns the part with room for this many bytes.
func (c *partSplitter) last(size int) *command.GraphPart {
	if len(c.list) == 0 || c.count == maxPart || c.count > 0 && c.size+size > command.MaxCommand {
		c.list = append(c.list, command.GraphPart{})
		c.count, c.size, c.at = 0, 0, map[uint32]uint32{}
	}
	c.count++
	c.size += size
	return &c.list[len(c.list)-1]
}

// node appends a node and returns its index.
func (c *partSplitter) node(g command.GraphNode) uint32 {
	call := &g.Call
	size := nodeOverhead + len(g.Name) + 3*len(g.Ups) + len(g.Logic) + len(g.Starts.Name) + 5*len(g.RequiredSetups) + callSize(call)
	for _, name := range slices.Concat(g.Outlets, g.Assignees) {
		size += len(name) + 2
	}
	p := c.last(size)
	if g.Kind != workflow.Join {
		call.Spec = c.spec(p, &c.specs.Specs[call.Spec], call.Spec)
	}
	p.Nodes = append(p.Nodes, g)
	c.nodes++
	return c.nodes - 1
}

func (c *partSplitter) spec(p *command.GraphPart, s *queue.Spec, global uint32) uint32 {
	n, ok := c.at[global]
	if !ok {
		n = uint32(len(p.Specs))
		c.at[global] = n
		p.Specs = append(p.Specs, *s)
		c.size += len(codec.Encode(s))
	}
	return n
}

// items appends the items of a map.
func (c *partSplitter) items(node uint32, items []json.RawMessage) {
	for i, item := range items {
		p := c.last(4 + len(item))
		if n := len(p.Items); n == 0 || p.Items[n-1].Node != node {
			p.Items = append(p.Items, command.GraphItems{Node: node, First: uint32(i)})
		}
		x := &p.Items[len(p.Items)-1]
		x.Values = append(x.Values, item)
	}
}

// small reports whether the graph fits one command that also creates its tasks.
func (c *partSplitter) small() bool { return len(c.list) == 1 && c.count <= command.MaxSubmit }
