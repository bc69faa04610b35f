package command

import (
	"encoding/binary"
	"fmt"

	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// NewRun creates a run, or adds a part to a run in a Stage. The ids of its
// tasks follow the run's id (see queue.ID.Plus), so the last four bytes of a
// run's id must be zero.
type NewRun struct {
	ID   queue.ID
	Kind string // "chain", "group" …
	// TTL is the time in nanoseconds for which the run and its results are
	// stored after its end.
	TTL int64
	// Meta is JSON for readers. The machine does not read it.
	Meta []byte
	Part GraphPart
	// Workflow names the workflow to run. It is used only in a schedule's run
	// template, which then has no graph.
	Workflow string
	// Assets lists the assets whose events start the run, sorted. It is used
	// only in a schedule's run template.
	Assets []string
}

// GraphPart holds consecutive nodes of a graph, with the calls of their tasks
// and the items of their maps. It is stored in this form.
type GraphPart struct {
	Specs []queue.Spec
	Nodes []GraphNode
	Items []GraphItems
}

// GraphNode is a node with the call of its tasks. The tasks' ids follow from
// the run's id.
type GraphNode struct {
	workflow.Node
	Call Call
	// Decide selects when the leader must decide about the node. Logic is a
	// dag.NodeLogic as JSON, which the machine does not read.
	Decide workflow.DecisionPoint
	Logic  []byte
	// Past makes the node wait for the result of the previous run.
	Past workflow.PastDependency
	// Deadline is the time in nanoseconds after the start of the run at which
	// the node is late.
	Deadline int64
	// Outlets lists the assets that get an event when the node succeeds.
	Outlets []string
	// Starts names the module whose task a map or a loop repeats, or the workflow that the node
	// starts. It is zero for other nodes.
	Starts DocumentVersion
	// Assignees lists the only users who can mark the node, because only they can answer it.
	Assignees []string
}

// GraphItems holds the items of a Map from index First on. Each is any JSON
// value. A long list continues in later parts.
type GraphItems struct {
	Node, First uint32
	Values      [][]byte
}

// MaxSize returns an upper bound for the size of the part once it is stored. Its
// specs then have module versions and FullName, which can take more bytes.
func (p *GraphPart) MaxSize() int {
	return len(codec.Encode(p)) + (binary.MaxVarintLen32+1)*len(p.Specs)
}

// FinishDecoding checks that each node with tasks has a spec.
func (p *GraphPart) FinishDecoding() error {
	for i := range p.Nodes {
		if n := &p.Nodes[i]; n.Kind != workflow.Join && int(n.Call.Spec) >= len(p.Specs) {
			return fmt.Errorf("node %d has no spec", i)
		}
	}
	return nil
}

// KindItems is the kind of the run that has the items of a workflow's map, or an iteration of its loop.
const KindItems = "items"
