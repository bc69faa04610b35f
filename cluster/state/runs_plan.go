package state

import (
	"cmp"
	"slices"
	"sort"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// plan is a stored graph together with the calls of its nodes. Each canvas run
// has a plan of its own; all runs of a workflow version share one.
type plan struct {
	id    queue.ID // the parts are stored under this id
	parts []PartSpan
	build workflow.Builder
	whole *workflow.Graph // complete graph, once all parts are loaded
	calls []nodeCall      // indexed by node
	blobs []string        // referenced by the calls
	// namespace is the namespace of the calls.
	namespace string
	bytes     int64  // size of all parts
	kinds     uint32 // number of specs
	// shared is set for workflows. Their specs are stored as given: a module
	// version of 0 means the newest one when a run starts.
	shared        bool
	specs         []queue.Spec
	uses          []command.DocumentVersion // modules and workflows that the nodes name, sorted
	deadlines     []nodeDeadline            // earliest first
	pinned        []*runSpec                // specs of the newest run, with module versions
	names         []string                  // of the nodes
	sorted        []string                  // the same in alphabetical order, computed on demand
	places        []uint32                  // position of each node in sorted
	outlets       map[uint32][]string       // assets that each node produces
	assignees     map[uint32][]string       // of the approvals that have some
	dependsOnPast bool                      // some nodes depend on the previous run
}

// nodeDeadline is the time, in nanoseconds after the start of a run, at which
// an unfinished node counts as late.
type nodeDeadline struct {
	after int64
	node  uint32
}

// nodeCall describes how to create the tasks of a node. Their arguments are in
// the stored part.
type nodeCall struct {
	options *command.Call // nil if all options are defaults
	spec    uint32        // index into the run's specs
	ask     workflow.DecisionPoint
	past    workflow.PastDependency
}

func (p *plan) size() int { return p.build.Len() }

// graph returns the graph of a complete plan.
func (p *plan) graph() *workflow.Graph {
	if p.whole == nil {
		p.whole = p.build.Graph()
	}
	return p.whole
}

// complete builds the graph of a workflow's plan, after all parts were added.
func (p *plan) complete(f *command.WorkflowOptions) {
	p.build.Leaves, p.build.Prompt = f.Leaves, true
	slices.SortFunc(p.deadlines, func(a, b nodeDeadline) int { return cmp.Or(cmp.Compare(a.after, b.after), cmp.Compare(a.node, b.node)) })
	p.graph()
}

// nameSize returns the size of all node names in bytes.
func (p *plan) nameSize() (n int) {
	for _, name := range p.names {
		n += len(name)
	}
	return n
}

// savePart adds the next part to a plan and stores it.
func (rs *runs) savePart(p *plan, part *command.GraphPart) *command.Result {
	raw := codec.Encode(part)
	if len(raw) > queue.MaxGraphPart {
		return command.Refuse(command.CodeConflict, "graph_part_too_large", len(raw), queue.MaxGraphPart)
	}
	rs.entry.Put(keys.Graph(p.id, uint32(len(p.parts))), raw)
	p.bytes += int64(len(raw))
	stored := uint32(len(p.parts))
	if err := rs.addPart(p, part); err != nil {
		// no server could load it
		rs.entry.Delete(keys.Graph(p.id, stored))
		return command.Refuse(command.CodeConflict, "graph_invalid").Because(err)
	}
	for i := range part.Specs { // their idle time starts now, because the first task may come much later
		rs.queues.markQueueIdle(rs.queues.queueList(part.Specs[i].Namespace, part.Specs[i].Queue))
	}
	return nil
}

// addPart adds a new or a loaded part to a plan.
func (rs *runs) addPart(p *plan, part *command.GraphPart) error {
	first := p.kinds
	if p.kinds == 0 && len(part.Specs) > 0 {
		p.namespace = part.Specs[0].Namespace
	}
	p.kinds += uint32(len(part.Specs))
	if p.shared {
		p.specs = append(p.specs, part.Specs...)
		for i := range part.Specs {
			p.use(command.DocumentVersion{Kind: command.KindModule, Name: part.Specs[i].Module, Version: part.Specs[i].Version})
		}
	}
	p.parts = append(p.parts, spanOf(part, uint32(p.size())))
	for i := range part.Nodes {
		n := &part.Nodes[i]
		if err := p.build.Add(&n.Node); err != nil {
			return err
		}
		call := nodeCall{ask: n.Decide, past: n.Past}
		if p.shared {
			p.names = append(p.names, n.Name)
			p.use(n.Starts)
			p.dependsOnPast = p.dependsOnPast || n.Past != 0
			if n.Deadline > 0 {
				p.deadlines = append(p.deadlines, nodeDeadline{n.Deadline, uint32(len(p.names) - 1)})
			}
			if len(n.Outlets) > 0 {
				if p.outlets == nil {
					p.outlets = map[uint32][]string{}
				}
				p.outlets[uint32(len(p.names)-1)] = n.Outlets
			}
			if len(n.Assignees) > 0 {
				if p.assignees == nil {
					p.assignees = map[uint32][]string{}
				}
				p.assignees[uint32(len(p.names)-1)] = n.Assignees
			}
		}
		if n.Kind == workflow.Map || p.shared { // it has several tasks
			n.Call.Client = nil
		}
		if n.Kind != workflow.Join {
			call.spec, call.options = first+n.Call.Spec, optionsOf(&n.Call)
		}
		p.calls = append(p.calls, call)
		if len(n.Call.Blobs) > 0 {
			rs.blobs.Ref(p.namespace, n.Call.Blobs)
			p.blobs = append(p.blobs, n.Call.Blobs...)
		}
	}
	return nil
}

// optionsOf returns the options of a node's call without its arguments, or nil
// if there are none.
func optionsOf(c *command.Call) *command.Call {
	if c.Countdown|c.ETA|c.ExpiresIn|c.ExpiresAt == 0 && c.FairnessKey == "" && c.UniqueKey == "" && c.ConcurrencyKey == "" && c.Shadow == "" && c.Client == nil {
		return nil
	}
	o := *c
	o.Payload, o.Blobs = nil, nil
	return &o
}

// dropPlan deletes a plan and releases its blobs.
func (rs *runs) dropPlan(p *plan) {
	for part := range p.parts {
		rs.entry.Delete(keys.Graph(p.id, uint32(part)))
	}
	rs.blobs.Unref(p.namespace, p.blobs)
	rs.entry.Charge(len(p.blobs))
}

// RunGraph is a run's graph, with the contents of each stored part. It is
// immutable.
type RunGraph struct {
	*workflow.Graph
	Parts []PartSpan
	// Plan is the id under which the parts are stored: the run's own, or that
	// of the workflow version.
	Plan queue.ID
	// Clears maps each cleared node to the number of times it was cleared.
	Clears map[uint32]uint32
}

// Task returns the id of a node's current task. For a map it is the first task.
func (g *RunGraph) Task(run queue.ID, node uint32) queue.ID {
	base, _ := g.Ordinals(node)
	return run.Plus(workflow.PlaceOf(base, g.Clears[node]) + 1)
}

// PartSpan describes the contents of a stored part: nodes, starting with number
// Node, and items.
type PartSpan struct {
	Node  uint32
	Items []ItemSpan
}

// ItemSpan describes N consecutive items of the map Node, starting with item
// First.
type ItemSpan struct{ Node, First, N uint32 }

func spanOf(p *command.GraphPart, node uint32) PartSpan {
	s := PartSpan{Node: node}
	for i := range p.Items {
		x := &p.Items[i]
		s.Items = append(s.Items, ItemSpan{x.Node, x.First, uint32(len(x.Values))})
	}
	return s
}

// NewRunGraph builds a graph from all of its parts.
func NewRunGraph(plan queue.ID, parts []command.GraphPart) (RunGraph, error) {
	var b workflow.Builder
	g := RunGraph{Plan: plan}
	for i := range parts {
		g.Parts = append(g.Parts, spanOf(&parts[i], uint32(b.Len())))
		for n := range parts[i].Nodes {
			if err := b.Add(&parts[i].Nodes[n].Node); err != nil {
				return RunGraph{}, err
			}
		}
	}
	g.Graph = b.Graph()
	return g, nil
}

// NodePart returns the part that contains a node, and the node's position in
// it.
func (g *RunGraph) NodePart(node uint32) (part, at int) {
	part = sort.Search(len(g.Parts), func(i int) bool { return g.Parts[i].Node > node }) - 1
	return part, int(node - g.Parts[part].Node)
}

// ItemPart returns the part that contains an item of a map, the index of its
// list in that part, and its position in the list.
func (g *RunGraph) ItemPart(node, index uint32) (part, list, at int, ok bool) {
	for p := range g.Parts {
		for i, x := range g.Parts[p].Items {
			if x.Node == node && index >= x.First && index-x.First < x.N {
				return p, i, int(index - x.First), true
			}
		}
	}
	return 0, 0, 0, false
}
