package canvas

import (
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/workflow"
)

// NoLeaf is the leaf of nodes without tasks.
const NoLeaf = ^uint32(0)

// Compile calls emit for each node of a canvas, in the order of the graph. It
// stops at the first error of emit. Its own errors are of type *Error.
func Compile(t *Tree, emit func(leaf uint32, n *workflow.Node) error) error {
	c := compiler{emit: emit}
	_, err := c.place(t, "", &entry{after: workflow.NoNode, from: workflow.NoNode})
	return err
}

type compiler struct {
	emit  func(leaf uint32, n *workflow.Node) error
	nodes uint32
	tasks uint32
	depth int
}

// entry describes how a part of a canvas starts.
type entry struct {
	after    uint32 // the node that it waits for, or NoNode
	also     uint32 // for callbacks: a second node that it waits for, or NoNode
	from     uint32 // the node whose value it receives, or NoNode
	rule     workflow.Rule
	err      bool // it receives the error of a failed task instead
	callback bool
	tails    bool // an outer canvas must wait for the end of all its nodes
	header   *header
}

// header describes the header of a chord. Its failures also trigger the
// link_error callbacks of the chord's body.
type header struct {
	first uint32 // its first node
	tails []uint32
}

// next returns the entry of the part that follows an exit node.
func (e *entry) next(exit uint32) *entry {
	return &entry{after: exit, also: workflow.NoNode, from: exit, callback: e.callback, tails: e.tails}
}

func (e *entry) ups() []uint32 {
	switch {
	case e.after == workflow.NoNode:
		return nil
	case e.callback && e.also != workflow.NoNode && e.also < e.after:
		return []uint32{e.also, e.after}
	}
	return []uint32{e.after}
}

// placed describes a compiled part of a canvas.
type placed struct {
	exit  uint32
	tails []uint32 // once these nodes have ended, the whole part has ended
}

func (c *compiler) add(leaf uint32, n *workflow.Node) (uint32, error) {
	switch n.Kind {
	case workflow.Task:
		c.tasks++
	case workflow.Map:
		c.tasks += n.Size
	case workflow.Join:
	}
	if c.tasks > MaxTasks || c.nodes >= workflow.MaxNodes || n.Size > MaxTasks {
		return 0, &Error{Reason: "the canvas has more than " + strconv.Itoa(MaxTasks) + " tasks: split it"}
	}
	if err := c.emit(leaf, n); err != nil {
		return 0, err
	}
	c.nodes++
	return c.nodes - 1, nil
}

// place compiles a canvas and its callbacks. path is the prefix of its node
// names.
func (c *compiler) place(t *Tree, path string, e *entry) (placed, error) {
	c.depth++
	if c.depth > MaxDepth {
		return placed{}, &Error{Reason: "is nested deeper than " + strconv.Itoa(MaxDepth) + " canvases"}
	}
	defer func() { c.depth-- }()
	if t.Kind == Task {
		return c.task(t, path, e)
	}
	linked := len(t.Link)+len(t.LinkError) > 0
	inner := *e
	inner.tails, inner.header = e.tails || linked, nil
	first := c.nodes
	name := join(path, t.Kind.String())
	p, err := c.inside(t, name, &inner)
	if err != nil || !linked {
		return p, err
	}
	end, err := c.whole(name, p.tails, first, e.callback)
	if err != nil {
		return p, err
	}
	p.tails = []uint32{end}
	return p, c.callbacks(t, name, end, p.exit, e)
}

// whole adds a join that ends after all tails, and so after all nodes from
// first on.
func (c *compiler) whole(name string, tails []uint32, first uint32, callback bool) (uint32, error) {
	slices.Sort(tails)
	return c.add(NoLeaf, &workflow.Node{Name: name + "-end", Kind: workflow.Join, Rule: workflow.AllDone, Ups: slices.Compact(tails),
		From: workflow.NoNode, Whole: true, First: first, Callback: callback})
}

func (c *compiler) inside(t *Tree, name string, e *entry) (placed, error) {
	switch t.Kind {
	case Chain:
		return c.chain(t, name, e)
	case Group:
		return c.members(t.Of, name, "group", e)
	case Chord:
		return c.chord(t, name, e)
	default:
		return c.mapped(t, name, e)
	}
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "-" + name
}

func numbered(name string, i int) string { return name + "-" + strconv.Itoa(i) }

// as returns the input mode for a signature that receives a previous result.
func (t ResultUse) as() workflow.InputMode {
	switch t {
	case TakesFirst:
		return workflow.InputFirstArg
	case TakesNone:
		return workflow.InputNone
	default:
		return workflow.InputWhole
	}
}

func (c *compiler) task(t *Tree, path string, e *entry) (placed, error) {
	n := &workflow.Node{Name: path, Rule: e.rule, Ups: e.ups(), From: workflow.NoNode, Callback: e.callback}
	if path == "" {
		n.Name = "task"
	}
	if e.from != workflow.NoNode && t.ResultUse != TakesNone {
		n.From, n.InputMode, n.Error = e.from, t.ResultUse.as(), e.err
	}
	id, err := c.add(t.Leaf, n)
	if err != nil {
		return placed{}, err
	}
	return placed{exit: id, tails: []uint32{id}}, c.callbacks(t, n.Name, id, id, e)
}

// callbacks adds the callbacks of a part that started at e. They run after the
// node end and receive the value of exit.
func (c *compiler) callbacks(t *Tree, name string, end, exit uint32, e *entry) error {
	link := &entry{after: end, also: exit, from: exit, callback: true}
	for i := range t.Link {
		if _, err := c.place(&t.Link[i], numbered(name+"-link", i), link); err != nil {
			return at("link", i, err)
		}
	}
	if e.header != nil && len(t.LinkError) > 0 {
		var err error
		if end, err = c.whole(name+"-chord", append(slices.Clip(e.header.tails), end), e.header.first, e.callback); err != nil {
			return err
		}
	}
	failed := &entry{after: end, also: workflow.NoNode, from: end, rule: workflow.OwnFailed, err: true, callback: true}
	for i := range t.LinkError {
		if _, err := c.place(&t.LinkError[i], numbered(name+"-link_error", i), failed); err != nil {
			return at("link_error", i, err)
		}
	}
	return nil
}

func (c *compiler) chain(t *Tree, name string, e *entry) (placed, error) {
	if len(t.Of) == 0 {
		return placed{}, &Error{Path: "chain", Reason: "is empty: a chain needs at least one element"}
	}
	var all placed
	for i := range t.Of {
		last, first := i == len(t.Of)-1, c.nodes
		before := !last && t.Of[i].Kind == Group && len(t.Of[i+1].LinkError) > 0
		own := *e
		own.tails = e.tails || before
		p, err := c.place(&t.Of[i], numbered(name, i), &own)
		if err != nil {
			return p, at("chain", i, err)
		}
		if e.tails && (last || t.Of[i].Kind != Task) {
			all.tails = append(all.tails, p.tails...)
		}
		all.exit = p.exit
		e = e.next(p.exit)
		if before {
			e.header = &header{first, p.tails}
		}
	}
	return all, nil
}

// members adds canvases that run in parallel, and a join that lists their
// values.
func (c *compiler) members(of []Tree, name, step string, e *entry) (placed, error) {
	n := &workflow.Node{Name: name, Kind: workflow.Join, From: workflow.NoNode, Callback: e.callback}
	var tails []uint32
	for i := range of {
		p, err := c.place(&of[i], numbered(name, i), e)
		if err != nil {
			return p, at(step, i, err)
		}
		n.Ups = append(n.Ups, p.exit)
		if e.tails {
			tails = append(tails, p.tails...)
		}
	}
	n.Listed = uint32(len(n.Ups))
	if len(of) == 0 {
		n.Ups, n.Rule = e.ups(), e.rule
	}
	id, err := c.add(NoLeaf, n)
	if len(of) == 0 {
		tails = []uint32{id}
	}
	return placed{exit: id, tails: tails}, err
}

func (c *compiler) chord(t *Tree, name string, e *entry) (placed, error) {
	if t.Body == nil {
		return placed{}, &Error{Path: "chord", Reason: "has no body"}
	}
	first, before := c.nodes, *e
	before.tails = e.tails || len(t.Body.LinkError) > 0
	head, err := c.members(t.Of, name+"-header", "header", &before)
	if err != nil {
		return head, at("chord", -1, err)
	}
	then := e.next(head.exit)
	then.header = &header{first, head.tails}
	body, err := c.place(t.Body, name+"-body", then)
	if err != nil {
		return body, at("chord", -1, at("body", -1, err))
	}
	if e.tails {
		body.tails = append(head.tails, body.tails...)
	}
	return body, nil
}

// mapped adds a map, starmap or chunks. It waits for the previous part but
// ignores its result, because its tasks receive the items.
func (c *compiler) mapped(t *Tree, name string, e *entry) (placed, error) {
	n := &workflow.Node{Name: name, Kind: workflow.Map, Rule: e.rule, Ups: e.ups(), From: workflow.NoNode, InputMode: workflow.InputSpreadArgs,
		Callback: e.callback, Size: t.Size, Chunk: t.Chunk}
	if t.Kind == Map {
		n.InputMode = t.ResultUse.as()
	}
	id, err := c.add(t.Leaf, n)
	return placed{exit: id, tails: []uint32{id}}, err
}
