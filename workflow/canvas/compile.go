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
// leaf is the Tree.Leaf that identifies the node's call, or NoLeaf for a join.
//
// For example, chain(a, group(b, c), d) becomes five nodes. The join has no
// task. Its value is the list of the results of b and c.
//
//	      ┌─> 1 b ─┐
//	0 a ──┤        ├─> 3 join ──> 4 d
//	      └─> 2 c ─┘
//
// Nodes are named after their position: c is chain-1-group-1.
//
// Invariant: a node refers only to earlier nodes, and the nodes of each part of
// the canvas have consecutive numbers. So one pass is enough, and the number of
// a part's first node tells its own failures from those before it.
func Compile(t *Tree, emit func(leaf uint32, n *workflow.Node) error) error {
	c := compiler{emit: emit}
	_, err := c.compile(t, "", &entry{after: workflow.NoNode, from: workflow.NoNode})
	return err
}

type compiler struct {
	emit  func(leaf uint32, n *workflow.Node) error
	nodes uint32
	tasks uint32
	depth int
}

// entry describes how a part of a canvas connects to the nodes before it.
type entry struct {
	after     uint32 // the node that it waits for, or NoNode
	from      uint32 // the node whose value it receives, or NoNode
	rule      workflow.Rule
	passError bool    // it receives the error of a failed task instead of a value
	callback  bool    // it is inside a link or link_error
	needsLast bool    // an outer part needs its lastNodes
	header    *header // set if it is the body of a chord
}

// header describes the header of a chord. Its failures also trigger the
// link_error callbacks of the chord's body.
type header struct {
	first     uint32 // its first node
	lastNodes []uint32
}

// next returns the entry of the part that follows an exit node.
func (e *entry) next(exit uint32) *entry {
	return &entry{after: exit, from: exit, callback: e.callback, needsLast: e.needsLast}
}

// upstream returns the nodes that the part waits for, in ascending order.
func (e *entry) upstream() []uint32 {
	switch {
	case e.after == workflow.NoNode:
		return nil
	case e.from < e.after: // a link that follows a barrier, and receives the value of an exit
		return []uint32{e.from, e.after}
	}
	return []uint32{e.after}
}

// subgraph describes a compiled part of a canvas.
//
// Its exit can end before its other nodes. In group(b, c), the join fails as
// soon as b fails, while c may still be running. The callbacks of the group
// must wait for c too, so its lastNodes are b and c.
type subgraph struct {
	exit uint32 // the node that has the part's value
	// Once lastNodes have ended, all tasks of the part have, except callbacks.
	// The list is complete only if the entry has needsLast.
	lastNodes []uint32
}

func singleNode(id uint32) subgraph { return subgraph{exit: id, lastNodes: []uint32{id}} }

// add emits a node and returns its number.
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

// compile adds a canvas and its callbacks. path is the prefix of its node
// names.
func (c *compiler) compile(t *Tree, path string, e *entry) (subgraph, error) {
	c.depth++
	if c.depth > MaxDepth {
		return subgraph{}, &Error{Reason: "is nested deeper than " + strconv.Itoa(MaxDepth) + " canvases"}
	}
	defer func() { c.depth-- }()
	if t.Kind == Task {
		return c.task(t, path, e)
	}
	hasCallbacks := len(t.Link)+len(t.LinkError) > 0
	inner := *e
	inner.needsLast = e.needsLast || hasCallbacks
	inner.header = nil
	first := c.nodes
	name := join(path, t.Kind.String())
	part, err := c.composite(t, name, &inner)
	if err != nil || !hasCallbacks {
		return part, err
	}
	end, err := c.addBarrier(name, part.lastNodes, first, e.callback)
	if err != nil {
		return part, err
	}
	part.lastNodes = []uint32{end}
	return part, c.callbacks(t, name, end, part.exit, e)
}

// addBarrier adds a join that stands for a whole part, so that callbacks can
// follow it as they follow a task. It waits until all lastNodes have ended. It
// counts a failure as its own if the cause is a node from first on.
func (c *compiler) addBarrier(name string, lastNodes []uint32, first uint32, callback bool) (uint32, error) {
	slices.Sort(lastNodes)
	return c.add(NoLeaf, &workflow.Node{
		Name:     name + "-end",
		Kind:     workflow.Join,
		Rule:     workflow.AllDone,
		Ups:      slices.Compact(lastNodes),
		From:     workflow.NoNode,
		Whole:    true,
		First:    first,
		Callback: callback,
	})
}

// composite adds a canvas that is not a single task, without its callbacks.
func (c *compiler) composite(t *Tree, name string, e *entry) (subgraph, error) {
	switch t.Kind {
	case Chain:
		return c.chain(t, name, e)
	case Group:
		return c.parallel(t.Of, name, "group", e)
	case Chord:
		return c.chord(t, name, e)
	default:
		return c.mapNode(t, name, e)
	}
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "-" + name
}

func numbered(name string, i int) string { return name + "-" + strconv.Itoa(i) }

// inputMode returns the input mode for a signature that receives a previous result.
func (t ResultUse) inputMode() workflow.InputMode {
	switch t {
	case TakesFirst:
		return workflow.InputFirstArg
	case TakesNone:
		return workflow.InputNone
	default:
		return workflow.InputWhole
	}
}

func (c *compiler) task(t *Tree, path string, e *entry) (subgraph, error) {
	n := &workflow.Node{Name: path, Rule: e.rule, Ups: e.upstream(), From: workflow.NoNode, Callback: e.callback}
	if path == "" {
		n.Name = "task"
	}
	if e.from != workflow.NoNode && t.ResultUse != TakesNone {
		n.From = e.from
		n.InputMode = t.ResultUse.inputMode()
		n.Error = e.passError
	}
	id, err := c.add(t.Leaf, n)
	if err != nil {
		return subgraph{}, err
	}
	return singleNode(id), c.callbacks(t, n.Name, id, id, e)
}

// callbacks adds the callbacks of a part that started at e. They run after the
// node end and receive the value of exit.
func (c *compiler) callbacks(t *Tree, name string, end, exit uint32, e *entry) error {
	onSuccess := &entry{after: end, from: exit, callback: true}
	for i := range t.Link {
		if _, err := c.compile(&t.Link[i], numbered(name+"-link", i), onSuccess); err != nil {
			return at("link", i, err)
		}
	}
	if e.header != nil && len(t.LinkError) > 0 {
		// The body of a chord never runs if the header fails. Its link_error
		// callbacks must run anyway, so they follow a barrier around both.
		lastNodes := append(slices.Clip(e.header.lastNodes), end)
		barrier, err := c.addBarrier(name+"-chord", lastNodes, e.header.first, e.callback)
		if err != nil {
			return err
		}
		end = barrier
	}
	onFailure := &entry{after: end, from: end, rule: workflow.OwnFailed, passError: true, callback: true}
	for i := range t.LinkError {
		if _, err := c.compile(&t.LinkError[i], numbered(name+"-link_error", i), onFailure); err != nil {
			return at("link_error", i, err)
		}
	}
	return nil
}

func (c *compiler) chain(t *Tree, name string, e *entry) (subgraph, error) {
	if len(t.Of) == 0 {
		return subgraph{}, &Error{Path: "chain", Reason: "is empty: a chain needs at least one element"}
	}
	var all subgraph
	for i := range t.Of {
		element := &t.Of[i]
		isLast := i == len(t.Of)-1
		// As in Celery, a group and the next element form a chord. That only
		// matters if the next element has link_error callbacks.
		isHeader := !isLast && element.Kind == Group && len(t.Of[i+1].LinkError) > 0

		first := c.nodes
		elementEntry := *e
		elementEntry.needsLast = e.needsLast || isHeader
		part, err := c.compile(element, numbered(name, i), &elementEntry)
		if err != nil {
			return part, at("chain", i, err)
		}
		// A single task always ends before the next element does.
		if e.needsLast && (isLast || element.Kind != Task) {
			all.lastNodes = append(all.lastNodes, part.lastNodes...)
		}
		all.exit = part.exit
		e = e.next(part.exit)
		if isHeader {
			e.header = &header{first: first, lastNodes: part.lastNodes}
		}
	}
	return all, nil
}

// parallel adds canvases that run in parallel, and a join that lists their
// values. step is the name of their list in the path of an error.
func (c *compiler) parallel(of []Tree, name, step string, e *entry) (subgraph, error) {
	n := &workflow.Node{Name: name, Kind: workflow.Join, From: workflow.NoNode, Callback: e.callback}
	if len(of) == 0 { // the join itself waits for the previous part, and its value is an empty list
		n.Ups = e.upstream()
		n.Rule = e.rule
		id, err := c.add(NoLeaf, n)
		return singleNode(id), err
	}
	var lastNodes []uint32
	for i := range of {
		part, err := c.compile(&of[i], numbered(name, i), e)
		if err != nil {
			return part, at(step, i, err)
		}
		n.Ups = append(n.Ups, part.exit)
		if e.needsLast {
			lastNodes = append(lastNodes, part.lastNodes...)
		}
	}
	n.Listed = uint32(len(n.Ups))
	id, err := c.add(NoLeaf, n)
	return subgraph{exit: id, lastNodes: lastNodes}, err
}

func (c *compiler) chord(t *Tree, name string, e *entry) (subgraph, error) {
	if t.Body == nil {
		return subgraph{}, &Error{Path: "chord", Reason: "has no body"}
	}
	first := c.nodes
	headerEntry := *e
	headerEntry.needsLast = e.needsLast || len(t.Body.LinkError) > 0
	head, err := c.parallel(t.Of, name+"-header", "header", &headerEntry)
	if err != nil {
		return head, at("chord", -1, err)
	}
	bodyEntry := e.next(head.exit)
	bodyEntry.header = &header{first: first, lastNodes: head.lastNodes}
	body, err := c.compile(t.Body, name+"-body", bodyEntry)
	if err != nil {
		return body, at("chord", -1, at("body", -1, err))
	}
	if e.needsLast {
		body.lastNodes = append(head.lastNodes, body.lastNodes...)
	}
	return body, nil
}

// mapNode adds a map, starmap or chunks. It waits for the previous part but
// ignores its result, because its tasks receive the items.
func (c *compiler) mapNode(t *Tree, name string, e *entry) (subgraph, error) {
	n := &workflow.Node{
		Name:      name,
		Kind:      workflow.Map,
		Rule:      e.rule,
		Ups:       e.upstream(),
		From:      workflow.NoNode,
		InputMode: workflow.InputSpreadArgs,
		Callback:  e.callback,
		Size:      t.Size,
		Chunk:     t.Chunk,
	}
	if t.Kind == Map {
		n.InputMode = t.ResultUse.inputMode()
	}
	id, err := c.add(t.Leaf, n)
	return singleNode(id), err
}
