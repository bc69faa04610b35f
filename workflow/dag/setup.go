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
	next := slices.Clone(from)
	for len(next) > 0 {
		n := next[len(next)-1]
		next = next[:len(next)-1]
		for _, e := range edges[n] {
			if !found[e] {
				found[e] = true
				count++
				next = append(next, e)
			}
		}
	}
	return found, count
}

// tearDown adds the edges of teardowns without After. Each waits for all nodes
// downstream of its setups, within its own group. Inner teardowns are handled
// first, because the outer ones wait for them.
func (a *sorter) tearDown() error {
	type open struct {
		node   int32
		setups []int32
		behind int
	}
	var list []open
	for i := range a.d.Nodes {
		if n := &a.d.Nodes[i]; len(n.Teardown) > 0 && len(n.After) == 0 {
			t := open{node: int32(i)}
			for _, s := range n.Teardown {
				t.setups = append(t.setups, a.nodes[s])
			}
			_, t.behind = reach(t.setups, a.downs)
			list = append(list, t)
		}
	}
	slices.SortStableFunc(list, func(x, y open) int { return cmp.Compare(x.behind, y.behind) })
	for _, t := range list {
		scope, _ := reach(t.setups, a.downs)
		after, _ := reach([]int32{t.node}, a.downs)
		own := a.groups[a.d.Nodes[t.node].Group]
		for n := range scope {
			scope[n] = scope[n] && !after[n] && (own == nil || within(nodeOrGroup{in: a.d.Nodes[n].Group}, nodeOrGroup{group: own}))
		}
		scope[t.node] = false
		for _, s := range t.setups { // other teardowns of the same setup do not wait for this one
			for _, d := range a.downs[s] {
				scope[d] = scope[d] && !a.tears(d)
			}
		}
		for n, in := range scope {
			if in && !slices.ContainsFunc(a.downs[n], func(d int32) bool { return scope[d] }) {
				a.join(int32(n), t.node)
			}
		}
	}
	return nil
}

// maxGuards is the limit of pairs of a node and an indirect setup that it
// needs.
const maxGuards = 1_000_000

// guards returns, for each node, the setups that it needs but does not wait for
// directly. These are the upstream setups whose teardown is downstream of the
// node, or that have none.
func (a *sorter) guards() ([][]int32, error) {
	guards, count := make([][]int32, len(a.ups)), 0
	for i := range a.d.Nodes {
		if !a.d.Nodes[i].Setup {
			continue
		}
		s := int32(i)
		var undone []int32
		for _, d := range a.downs[s] {
			if a.tears(d) {
				undone = append(undone, d)
			}
		}
		before, _ := reach(undone, a.ups)
		behind, _ := reach([]int32{s}, a.downs)
		for n, is := range behind {
			if !is || a.tears(int32(n)) || undone != nil && !before[n] || slices.Contains(a.ups[n], s) {
				continue
			}
			count++
			if count > maxGuards {
				return nil, &Error{Name: a.d.Nodes[i].Name, Field: "setup",
					Reason: fmt.Sprintf("has too many setups upstream: the limit is %d for all steps together", maxGuards)}
			}
			guards[n] = append(guards[n], s)
		}
	}
	return guards, nil
}
