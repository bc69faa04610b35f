package dag

import (
	"cmp"
	"fmt"
	"slices"
)

// reach returns all nodes that can be reached from some nodes, and their
// number. It follows edges, which are either the downstream or the upstream
// ones. The start nodes are included only if other nodes lead to them.
func reach(from []int32, edges [][]int32) (found []bool, count int) {
	found = make([]bool, len(edges))
	stack := slices.Clone(from)
	for len(stack) > 0 {
		n := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		for _, e := range edges[n] {
			if !found[e] {
				found[e] = true
				count++
				stack = append(stack, e)
			}
		}
	}
	return found, count
}

// teardown is a teardown node without After, whose edges follow from its setups.
type teardown struct {
	node       int32
	setups     []int32
	downstream int // number of nodes downstream of the setups
}

// connectTeardowns makes each teardown without After wait for the work that
// uses its setups. For example:
//
//	create_cluster → create_table → load
//
// The teardown drop_table gets an edge from load. That puts it at the end of the
// work on the cluster, so delete_cluster gets an edge from drop_table. Inner
// teardowns must therefore come first. Their setups have fewer downstream nodes.
func (s *sorter) connectTeardowns() error {
	var teardowns []teardown
	for i := range s.def.Nodes {
		n := &s.def.Nodes[i]
		if len(n.Teardown) == 0 || len(n.After) > 0 {
			continue
		}
		t := teardown{node: int32(i)}
		for _, name := range n.Teardown {
			t.setups = append(t.setups, s.nodes[name])
		}
		_, t.downstream = reach(t.setups, s.downs)
		teardowns = append(teardowns, t)
	}
	slices.SortStableFunc(teardowns, func(x, y teardown) int { return cmp.Compare(x.downstream, y.downstream) })
	for _, t := range teardowns {
		scope := s.scopeOf(t)
		inScope := func(n int32) bool { return scope[n] }
		for n := range int32(len(scope)) {
			isLeaf := inScope(n) && !slices.ContainsFunc(s.downs[n], inScope)
			if isLeaf {
				s.addEdge(n, t.node)
			}
		}
	}
	return nil
}

// scopeOf returns the set of nodes that a teardown must wait for: those
// downstream of its setups, within its own group.
func (s *sorter) scopeOf(t teardown) []bool {
	scope, _ := reach(t.setups, s.downs)
	afterTeardown, _ := reach([]int32{t.node}, s.downs) // waiting for these would be a cycle
	ownGroup := s.groups[s.def.Nodes[t.node].Group]
	inOwnGroup := func(n int) bool {
		return ownGroup == nil || within(nodeOrGroup{in: s.def.Nodes[n].Group}, nodeOrGroup{group: ownGroup})
	}
	for n := range scope {
		scope[n] = scope[n] && !afterTeardown[n] && inOwnGroup(n)
	}
	scope[t.node] = false
	for _, setup := range t.setups {
		for _, sibling := range s.teardownsOf(setup) { // teardowns of one setup do not wait for each other
			scope[sibling] = false
		}
	}
	return scope
}

// teardownsOf returns the teardowns directly downstream of a setup.
func (s *sorter) teardownsOf(setup int32) (teardowns []int32) {
	for _, n := range s.downs[setup] {
		if s.isTeardown(n) {
			teardowns = append(teardowns, n)
		}
	}
	return teardowns
}

// maxRequiredSetups is the limit of pairs of a node and an indirect setup that
// it needs.
const maxRequiredSetups = 1_000_000

// requiredSetups returns, for each node, the setups that it needs but does not
// wait for directly. These are the upstream setups whose teardown is downstream
// of the node, or that have none. In setup → a → b → teardown → c, only b has
// one: a waits for the setup directly, and c no longer needs it.
func (s *sorter) requiredSetups() ([][]int32, error) {
	required := make([][]int32, len(s.ups))
	count := 0
	for setup := range int32(len(s.def.Nodes)) {
		if !s.def.Nodes[setup].Setup {
			continue
		}
		teardowns := s.teardownsOf(setup)
		beforeTeardown, _ := reach(teardowns, s.ups)
		afterSetup, _ := reach([]int32{setup}, s.downs)
		for n := range int32(len(afterSetup)) {
			usesSetup := afterSetup[n] && (len(teardowns) == 0 || beforeTeardown[n])
			if !usesSetup || s.isTeardown(n) || slices.Contains(s.ups[n], setup) {
				continue
			}
			count++
			if count > maxRequiredSetups {
				return nil, &Error{Name: s.def.Nodes[setup].Name, Field: "setup",
					Reason: fmt.Sprintf("has too many setups upstream: the limit is %d for all steps together", maxRequiredSetups)}
			}
			required[n] = append(required[n], setup)
		}
	}
	return required, nil
}
