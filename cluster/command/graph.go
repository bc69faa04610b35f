package command

import (
	"encoding/binary"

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

const (
	nodeError = 1 << iota
	nodeCallback
	nodeWhole
	nodeFrom
	nodeMore
)

// Flags of nodes that only workflows use.
const (
	moreSetup = 1 << iota
	moreTeardown
	moreStarts
	moreAssignees
)

// minNode is the length of the shortest encoded node.
const minNode = 8

func (x *NewRun) write(w *Writer) {
	w.ID(x.ID)
	w.String(x.Kind)
	w.Int(x.TTL)
	w.Bytes(x.Meta)
	x.Part.write(w)
}

func (x *NewRun) read(r *Reader) {
	x.ID, x.Kind, x.TTL, x.Meta = r.ID(), r.String(), r.Int(), r.Bytes()
	x.Part.read(r)
}

// Append appends the encoded part to dst, in the format of stored records.
func (p *GraphPart) Append(dst []byte) []byte {
	w := &Writer{b: dst}
	p.write(w)
	return w.b
}

// MaxSize returns an upper bound for the size of the part once it is stored. Its
// specs then have module versions, which can take more bytes.
func (p *GraphPart) MaxSize() int {
	return len(p.Append(nil)) + binary.MaxVarintLen32*len(p.Specs)
}

// DecodeGraphPart decodes the result of Append. The part aliases b.
func DecodeGraphPart(b []byte) (GraphPart, error) {
	r := &Reader{b: b}
	var p GraphPart
	p.read(r)
	return p, r.Err("graph part")
}

func (p *GraphPart) write(w *Writer) {
	w.Uint(uint64(len(p.Specs)))
	for i := range p.Specs {
		WriteSpec(w, &p.Specs[i])
	}
	w.Uint(uint64(len(p.Nodes)))
	for i := range p.Nodes {
		p.Nodes[i].write(w)
	}
	w.Uint(uint64(len(p.Items)))
	for i := range p.Items {
		x := &p.Items[i]
		w.Uint(uint64(x.Node))
		w.Uint(uint64(x.First))
		w.Uint(uint64(len(x.Values)))
		for _, v := range x.Values {
			w.Bytes(v)
		}
	}
}

func (p *GraphPart) read(r *Reader) {
	p.Specs = make([]queue.Spec, r.Count(minSpec))
	for i := range p.Specs {
		ReadSpec(r, &p.Specs[i])
	}
	p.Nodes = make([]GraphNode, r.Count(minNode))
	for i := range p.Nodes {
		n := &p.Nodes[i]
		n.read(r)
		if n.Kind != workflow.Join && int(n.Call.Spec) >= len(p.Specs) {
			r.Fail()
			return
		}
	}
	p.Items = make([]GraphItems, r.Count(3))
	for i := range p.Items {
		x := &p.Items[i]
		x.Node, x.First = r.Uint32(), r.Uint32()
		x.Values = make([][]byte, r.Count(1))
		for k := range x.Values {
			x.Values[k] = r.Bytes()
		}
	}
}

func (n *GraphNode) write(w *Writer) {
	var flags byte
	if n.Error {
		flags |= nodeError
	}
	if n.Callback {
		flags |= nodeCallback
	}
	if n.Whole {
		flags |= nodeWhole
	}
	if n.From != workflow.NoNode {
		flags |= nodeFrom
	}
	if n.Decide != 0 || n.Setup || n.Teardown || n.Past != 0 || len(n.RequiredSetups)+len(n.Logic)+len(n.Outlets)+len(n.Assignees) > 0 ||
		n.Deadline != 0 || n.Starts != (DocumentVersion{}) {
		flags |= nodeMore
	}
	w.Byte(flags)
	w.String(n.Name)
	w.Byte(byte(n.Kind))
	w.Byte(byte(n.Rule))
	w.Byte(byte(n.InputMode))
	w.Uint(uint64(len(n.Ups)))
	last := uint32(0)
	for _, u := range n.Ups {
		w.Uint(uint64(u - last))
		last = u
	}
	if flags&nodeFrom != 0 {
		w.Uint(uint64(n.From))
	}
	if flags&nodeMore != 0 {
		n.writeMore(w)
	}
	switch n.Kind {
	case workflow.Task:
	case workflow.Join:
		w.Uint(uint64(n.Listed))
		w.Uint(uint64(n.First))
		return
	case workflow.Map:
		w.Uint(uint64(n.Size))
		w.Uint(uint64(n.Chunk))
	}
	n.Call.writeBody(w)
}

func (n *GraphNode) read(r *Reader) {
	flags := r.Byte()
	n.Error, n.Callback, n.Whole = flags&nodeError != 0, flags&nodeCallback != 0, flags&nodeWhole != 0
	n.Name, n.Kind, n.Rule, n.InputMode = r.String(), workflow.Kind(r.Byte()), workflow.Rule(r.Byte()), workflow.InputMode(r.Byte())
	n.Ups = make([]uint32, r.Count(1))
	last := uint32(0)
	for i := range n.Ups {
		last += r.Uint32()
		n.Ups[i] = last
	}
	n.From = workflow.NoNode
	if flags&nodeFrom != 0 {
		n.From = r.Uint32()
	}
	if flags&nodeMore != 0 {
		n.readMore(r)
	}
	switch n.Kind {
	case workflow.Task:
	case workflow.Join:
		n.Listed, n.First = r.Uint32(), r.Uint32()
		return
	case workflow.Map:
		n.Size, n.Chunk = r.Uint32(), r.Uint32()
	}
	n.Call.readBody(r)
}

func (n *GraphNode) writeMore(w *Writer) {
	var flags byte
	if n.Setup {
		flags |= moreSetup
	}
	if n.Teardown {
		flags |= moreTeardown
	}
	if n.Starts != (DocumentVersion{}) {
		flags |= moreStarts
	}
	if len(n.Assignees) > 0 {
		flags |= moreAssignees
	}
	w.Byte(flags)
	w.Byte(byte(n.Decide))
	w.Byte(byte(n.Past))
	w.Numbers(n.RequiredSetups)
	w.Bytes(n.Logic)
	w.Strings(n.Outlets)
	w.Int(n.Deadline)
	if flags&moreStarts != 0 {
		n.Starts.Write(w)
	}
	if flags&moreAssignees != 0 {
		w.Strings(n.Assignees)
	}
}

func (n *GraphNode) readMore(r *Reader) {
	flags := r.Byte()
	n.Setup, n.Teardown = flags&moreSetup != 0, flags&moreTeardown != 0
	n.Decide, n.Past, n.RequiredSetups, n.Logic = workflow.DecisionPoint(r.Byte()), workflow.PastDependency(r.Byte()), r.Numbers(), r.Bytes()
	n.Outlets, n.Deadline = r.Strings(), r.Int()
	if flags&moreStarts != 0 {
		n.Starts.Read(r)
	}
	if flags&moreAssignees != 0 {
		n.Assignees = r.Strings()
	}
}

// KindItems is the kind of the run that has the items of a workflow's map, or an iteration of its loop.
const KindItems = "items"
