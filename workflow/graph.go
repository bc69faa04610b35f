package workflow

import (
	"errors"
	"fmt"
	"slices"
	"sort"
)

// Kind is the kind of a node.
type Kind uint8

// Kinds of nodes.
const (
	Task Kind = iota // runs one task
	Map              // runs one task for each item of a list
	Join             // runs nothing and collects the values of its upstream nodes
)

// InputMode selects how a node's task receives the value of another node.
type InputMode uint8

// Input modes.
const (
	InputNone       InputMode = iota
	InputWhole                // as the input
	InputFirstArg             // as the first positional argument
	InputSpreadArgs           // a list whose items become the first positional arguments
	InputCall                 // an object with all arguments: {"args": …, "kwargs": …, "input": …}
)

// NoNode stands for no node.
const NoNode = ^uint32(0)

// MaxNodes is the limit of nodes in a graph, including the tasks of maps.
const MaxNodes = 1 << 20

// MaxEdges is the limit of dependencies in a graph.
const MaxEdges = 4 * MaxNodes

// Node is the definition of a node in a graph. It can refer only to nodes
// before it, so a graph has no cycles.
type Node struct {
	Name string
	Kind Kind
	Rule Rule
	// Ups lists the nodes that it waits for, in ascending order.
	Ups []uint32
	// From is the node whose value its task receives, or NoNode. The tasks of a
	// Map receive their items instead.
	From      uint32
	InputMode InputMode
	// Error passes the error of the task that made From fail, instead of From's
	// value.
	Error bool
	// Callback nodes do not affect the final state of the run.
	Callback bool
	// Size is the number of items of a Map. If Chunk is set, its results are
	// grouped into lists of this length.
	Size, Chunk uint32
	// Listed is the number of upstream nodes whose values form the list value
	// of a Join. They are the last ones in Ups.
	Listed uint32
	// Whole makes a Join fail if any node from First on has failed. Callbacks
	// of a whole canvas use it.
	Whole bool
	First uint32
	// Setup and Teardown mark setup and teardown nodes, as in Airflow. A
	// teardown runs after all upstream nodes have finished, in any state, if at
	// least one of its setups succeeded.
	Setup, Teardown bool
	// RequiredSetups lists indirect upstream setups in ascending order. They
	// must have succeeded, whatever the trigger rule says.
	RequiredSetups []uint32
	// AllowFailure keeps a failure of the node from failing the run.
	AllowFailure bool
}

// A task's place in its run combines its ordinal with the number of times that
// its node was cleared. A task's result never changes, so a cleared node needs
// a new task with a new id. The id of a task is the run's id plus its place
// plus one.
const (
	clearShift = 21
	ordinalOf  = 1<<clearShift - 1
	// MaxClears is the limit of clears for a node.
	MaxClears = 1<<(32-clearShift) - 2
)

// PlaceOf returns the place of a task from its ordinal and the number of clears
// of its node.
func PlaceOf(ordinal, clears uint32) uint32 { return clears<<clearShift | ordinal }

// ClearsOf returns the number of clears from a task's place.
func ClearsOf(place uint32) uint32 { return place >> clearShift }

// node is a Node without its name. Its edges are in the graph's lists.
type node struct {
	ups, downs       span
	from             uint32
	size, chunk      uint32
	listed           uint32
	first            uint32
	base             uint32 // ordinal of its first task, which is the number of tasks before it
	kind             Kind
	rule             Rule
	as               InputMode
	isErr, cb, whole bool
	setup, teardown  bool
	allowFailure     bool
	failsRun         bool // its failure makes the run fail
}

// stays reports whether a node can run even though the run was cancelled.
func (x *node) stays() bool { return x.teardown || x.rule >= RunSucceeded }

type span struct{ at, n uint32 }

// Graph is the immutable graph of a run.
type Graph struct {
	nodes []node
	ups   []uint32
	downs []uint32
	tasks uint32
	exit  uint32
	// Few graphs use the following fields.
	guards  map[uint32][]uint32 // required setups by node
	guarded map[uint32][]uint32 // nodes by required setup
	prompt  bool
	finals  []uint32 // callbacks of the whole run
}

// ErrGraph reports that a list of nodes is not a valid graph.
var ErrGraph = errors.New("damaged graph")

// Builder builds a graph from nodes that arrive in parts.
type Builder struct {
	g Graph
	// Leaves makes only the last nodes decide whether the run fails, as in
	// Airflow. Otherwise every node does, including teardowns.
	Leaves bool
	// Prompt starts nodes with the rule always together with the run. Otherwise
	// they start after the end of their first upstream node.
	Prompt bool
}

// Add adds the next node. It returns an error that wraps ErrGraph if the node
// is not valid.
func (b *Builder) Add(n *Node) error {
	g := &b.g
	at := uint32(len(g.nodes))
	if at >= MaxNodes || n.Size > MaxNodes || g.tasks+n.Size > MaxNodes {
		return fmt.Errorf("%w: more than %d tasks", ErrGraph, MaxNodes)
	}
	if len(g.ups)+len(n.Ups) > MaxEdges {
		return fmt.Errorf("%w: nodes wait for each other more than %d times", ErrGraph, MaxEdges)
	}
	pointsForward := (n.From != NoNode && n.From >= at) || n.First > at
	unknownConstant := n.Kind > Join || n.Rule > DeadlineMissed || n.InputMode > InputCall
	if pointsForward || unknownConstant || int(n.Listed) > len(n.Ups) {
		return fmt.Errorf("%w: node %d", ErrGraph, at)
	}
	for i, u := range n.Ups {
		if u >= at || i > 0 && u <= n.Ups[i-1] {
			return fmt.Errorf("%w: node %d waits for %d", ErrGraph, at, u)
		}
	}
	if err := b.guard(at, n.RequiredSetups); err != nil {
		return err
	}
	if n.Rule >= RunSucceeded {
		g.finals = append(g.finals, at)
	}
	x := node{ups: span{uint32(len(g.ups)), uint32(len(n.Ups))}, from: n.From, chunk: n.Chunk, listed: n.Listed,
		first: n.First, base: g.tasks, kind: n.Kind, rule: n.Rule, as: n.InputMode, isErr: n.Error, cb: n.Callback, whole: n.Whole,
		setup: n.Setup, teardown: n.Teardown, allowFailure: n.AllowFailure}
	switch n.Kind {
	case Task:
		x.size = 1
	case Map:
		x.size = n.Size
	case Join:
	}
	g.ups = append(g.ups, n.Ups...)
	g.nodes = append(g.nodes, x)
	g.tasks += x.size
	if !n.Callback && !n.Whole {
		g.exit = at
	}
	return nil
}

// guard records the required setups of a node.
func (b *Builder) guard(at uint32, setups []uint32) error {
	if len(setups) == 0 {
		return nil
	}
	g := &b.g
	if g.guards == nil {
		g.guards, g.guarded = map[uint32][]uint32{}, map[uint32][]uint32{}
	}
	for i, s := range setups {
		if s >= at || i > 0 && s <= setups[i-1] {
			return fmt.Errorf("%w: node %d is guarded by %d", ErrGraph, at, s)
		}
		g.guarded[s] = append(g.guarded[s], at)
	}
	g.guards[at] = slices.Clone(setups)
	return nil
}

// Len returns the number of nodes so far.
func (b *Builder) Len() int { return len(b.g.nodes) }

// Tasks returns the largest possible number of tasks in a run of the graph.
func (b *Builder) Tasks() uint32 { return b.g.tasks }

// Ordinal returns the ordinal of a node's first task.
func (b *Builder) Ordinal(n uint32) uint32 { return b.g.nodes[n].base }

// Peek returns the graph of the nodes so far without changing the builder.
func (b *Builder) Peek() *Graph {
	c := *b
	c.g.nodes, c.g.ups = slices.Clone(b.g.nodes), slices.Clone(b.g.ups)
	return c.Graph()
}

// Graph completes the graph: it computes the downstream edges from the upstream
// ones.
func (b *Builder) Graph() *Graph {
	g := &b.g
	g.prompt = b.Prompt
	g.nodes, g.ups = slices.Clip(g.nodes), slices.Clip(g.ups)
	for _, u := range g.ups {
		g.nodes[u].downs.n++
	}
	at := uint32(0)
	for i := range g.nodes {
		d := &g.nodes[i].downs
		d.at, at, d.n = at, at+d.n, 0
	}
	g.downs = make([]uint32, len(g.ups))
	for i := range g.nodes {
		for _, u := range g.upsOf(uint32(i)) {
			d := &g.nodes[u].downs
			g.downs[d.at+d.n] = uint32(i)
			d.n++
		}
	}
	for i := range g.nodes {
		g.nodes[i].failsRun = b.failsRun(uint32(i))
	}
	return g
}

// failsRun reports whether a node's failure makes the run fail.
func (b *Builder) failsRun(n uint32) bool {
	g := &b.g
	x := &g.nodes[n]
	switch {
	case x.cb || x.allowFailure:
		return false
	case b.Leaves:
		return !x.teardown && g.last(n)
	}
	return true
}

// last reports whether a node has only callbacks and teardowns downstream.
func (g *Graph) last(n uint32) bool {
	return !slices.ContainsFunc(g.downsOf(n), func(d uint32) bool { return !g.nodes[d].cb && !g.nodes[d].teardown })
}

// Exits returns the last nodes, without callbacks and teardowns. Their values
// form the result of a workflow run.
func (g *Graph) Exits() (exits []uint32) {
	for i := range g.nodes {
		if x := &g.nodes[i]; !x.cb && !x.teardown && g.last(uint32(i)) {
			exits = append(exits, uint32(i))
		}
	}
	return exits
}

// Ups returns the nodes that a node waits for. Callers must not change the
// list.
func (g *Graph) Ups(n uint32) []uint32 { return g.upsOf(n) }

// After returns the nodes that wait for a node. Callers must not change the
// list.
func (g *Graph) After(n uint32) []uint32 { return g.downsOf(n) }

// Len returns the number of nodes.
func (g *Graph) Len() int { return len(g.nodes) }

// Tasks returns the largest possible number of tasks in a run, including those
// of maps. All ordinals are below it.
func (g *Graph) Tasks() uint32 { return g.tasks }

// Exit returns the node whose value is the result of the run.
func (g *Graph) Exit() uint32 { return g.exit }

func (g *Graph) upsOf(n uint32) []uint32 {
	s := g.nodes[n].ups
	return g.ups[s.at : s.at+s.n]
}

func (g *Graph) downsOf(n uint32) []uint32 {
	s := g.nodes[n].downs
	return g.downs[s.at : s.at+s.n]
}

// Downs returns the number of nodes that wait for a node.
func (g *Graph) Downs(n uint32) int { return int(g.nodes[n].downs.n) }

// Kind returns the kind of a node.
func (g *Graph) Kind(n uint32) Kind { return g.nodes[n].kind }

// Callback reports whether a node is a callback, which does not affect the
// final state of the run.
func (g *Graph) Callback(n uint32) bool { return g.nodes[n].cb }

// RunsDespiteCancel reports whether a node can run even though its run was cancelled, as a teardown does.
func (g *Graph) RunsDespiteCancel(n uint32) bool { return g.nodes[n].stays() }

// AllowsFailure reports whether the workflow handles a failure of the node.
func (g *Graph) AllowsFailure(n uint32) bool { return g.nodes[n].allowFailure }

// Given returns the input of a node's task: the value of node from, passed with
// the mode as. If failed is set, the task receives the error that made from
// fail. If from is NoNode, it receives no value, or its own item in a Map.
func (g *Graph) Given(n uint32) (from uint32, as InputMode, failed bool) {
	x := &g.nodes[n]
	return x.from, x.as, x.isErr
}

// Ordinals returns the ordinal of a node's first task and the number of its
// tasks.
func (g *Graph) Ordinals(n uint32) (base, size uint32) { return g.nodes[n].base, g.nodes[n].size }

// At returns the node of a task and the task's index in a Map. It accepts a
// place or an ordinal, and returns NoNode if there is no such task.
func (g *Graph) At(place uint32) (n, index uint32) {
	ordinal := place & ordinalOf
	i := sort.Search(len(g.nodes), func(i int) bool { return g.nodes[i].base+g.nodes[i].size > ordinal })
	if i == len(g.nodes) {
		return NoNode, 0
	}
	return uint32(i), ordinal - g.nodes[i].base
}

// Ref is a part of a value: the result of a task, or a bracket of a list.
type Ref struct {
	Bracket byte // '[' or ']', 0 for a result
	Ordinal uint32
}

// Value returns the parts that form a node's value. A single task has one part,
// its own result.
func (g *Graph) Value(n uint32) []Ref { return g.value(nil, n) }

func (g *Graph) value(dst []Ref, n uint32) []Ref {
	x := &g.nodes[n]
	switch x.kind {
	case Task:
		return append(dst, Ref{Ordinal: x.base})
	case Map:
		return g.mapped(dst, x)
	case Join:
	}
	ups := g.upsOf(n)
	dst = append(dst, Ref{Bracket: '['})
	for _, u := range ups[len(ups)-int(x.listed):] {
		dst = g.value(dst, u)
	}
	return append(dst, Ref{Bracket: ']'})
}

func (g *Graph) mapped(dst []Ref, x *node) []Ref {
	dst = append(dst, Ref{Bracket: '['})
	for i := range x.size {
		if x.chunk > 0 && i%x.chunk == 0 {
			if i > 0 {
				dst = append(dst, Ref{Bracket: ']'})
			}
			dst = append(dst, Ref{Bracket: '['})
		}
		dst = append(dst, Ref{Ordinal: x.base + i})
	}
	if x.chunk > 0 && x.size > 0 {
		dst = append(dst, Ref{Bracket: ']'})
	}
	return append(dst, Ref{Bracket: ']'})
}

// readySet holds the nodes to evaluate next. It is a heap of node numbers, so
// that the order of evaluation does not depend on the order in which nodes were
// added.
type readySet []uint32

func (r *Run) enqueue(n uint32) {
	if r.nodes[n].queued || r.cancelled && !r.g.nodes[n].stays() {
		return
	}
	r.nodes[n].queued = true
	h := append(r.ready, n)
	for i := len(h) - 1; i > 0; {
		up := (i - 1) / 2
		if h[up] <= h[i] {
			break
		}
		h[up], h[i] = h[i], h[up]
		i = up
	}
	r.ready = h
}

// dequeue removes the first node.
func (r *Run) dequeue() {
	h := r.ready
	r.nodes[h[0]].queued = false
	last := len(h) - 1
	h[0] = h[last]
	h = h[:last]
	for i := 0; ; {
		c := 2*i + 1
		if c >= len(h) {
			break
		}
		if c+1 < len(h) && h[c+1] < h[c] {
			c++
		}
		if h[i] <= h[c] {
			break
		}
		h[i], h[c] = h[c], h[i]
		i = c
	}
	r.ready = h
	if len(h) == 0 {
		r.ready = nil
	}
}
