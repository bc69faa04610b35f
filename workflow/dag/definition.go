package dag

import "slices"

// Definition holds the nodes of a workflow with their dependencies.
type Definition struct {
	Nodes    []Node
	Groups   []Group
	Priority Priority
}

// Node is a node of a definition. It refers to other nodes and groups by name.
type Node struct {
	Name  string
	After []string // nodes and groups that it waits for
	Refs  []string // nodes that its expressions use
	Group string   // a path such as "load.eu", or ""
	Setup bool
	// Teardown lists the setups that this node tears down. Without After, it
	// waits for all nodes downstream of them.
	Teardown []string
	Weight   uint8 // its own weight, 0 to 9
}

// Group is a group with dependencies of its own.
type Group struct {
	Path  string
	After []string
}

// Priority selects how a node's priority is computed, like Airflow's
// weight_rule.
type Priority uint8

// Priority rules. Absolute uses a node's own weight. Downstream adds the
// weights of all downstream nodes, Upstream those of all upstream nodes.
const (
	Absolute Priority = iota
	Downstream
	Upstream
)

// SortedNode is a node at its final place. All nodes that it refers to come
// before it.
type SortedNode struct {
	Node           int // index in the definition
	Ups            []uint32
	RequiredSetups []uint32 // see workflow.Node
	Weight         uint8
}

// Error reports a wrong field of a node, or of a group if Group is set.
type Error struct {
	Name  string
	Group bool
	Field string
	// Unknown is the name that does not exist, if that is the error.
	Unknown string
	Reason  string
}

// Error returns the path of the field and the reason.
func (e *Error) Error() string {
	at := "tasks." + e.Name
	if e.Group {
		at = "groups." + e.Name
	}
	return at + "." + e.Field + ": " + e.Reason
}

// MaxEdges is the limit of dependencies between nodes. To connect two large
// groups with fewer edges, put a node without work between them.
const MaxEdges = 1_000_000

// Sort orders the nodes of a definition so that each comes after its upstream
// nodes. Independent nodes keep their written order. Errors in the definition
// are of type *Error.
func Sort(d *Definition) ([]SortedNode, error) {
	s := &sorter{def: d, ups: make([][]int32, len(d.Nodes)), downs: make([][]int32, len(d.Nodes))}
	for _, step := range [...]func() error{s.indexNames, s.connectSetups, s.connect, s.connectTeardowns, s.sort} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	setups, err := s.requiredSetups()
	if err != nil {
		return nil, err
	}
	priorities := s.priorities()
	out := make([]SortedNode, len(s.order))
	for at, n := range s.order {
		out[at] = SortedNode{Node: int(n), Ups: s.positionsOf(s.ups[n]), RequiredSetups: s.positionsOf(setups[n]), Weight: priorities[n]}
	}
	return out, nil
}

// sorter sorts a definition. It numbers the nodes in their written order.
type sorter struct {
	def      *Definition
	nodes    map[string]int32
	groups   map[string]*group
	ups      [][]int32
	downs    [][]int32
	edges    int
	order    []int32 // nodes in their final order
	position []int32 // of each node in order
}

// positionsOf returns the final positions of nodes in ascending order.
func (s *sorter) positionsOf(nodes []int32) []uint32 {
	if len(nodes) == 0 {
		return nil
	}
	out := make([]uint32, len(nodes))
	for i, n := range nodes {
		out[i] = uint32(s.position[n])
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// addEdge makes a node wait for another one. sort removes duplicate edges.
func (s *sorter) addEdge(from, to int32) {
	s.ups[to] = append(s.ups[to], from)
	s.downs[from] = append(s.downs[from], to)
	s.edges++
}
