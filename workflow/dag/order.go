package dag

import (
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/queue/heap"
)

// sort orders the nodes so that each comes after its upstream nodes. If several
// could be next, it takes the one that was written first.
//
// This is Kahn's algorithm. Invariant: ready holds exactly the unsorted nodes
// whose upstream nodes are all sorted. Nodes that never get there are in a
// cycle, or downstream of one.
func (s *sorter) sort() error {
	unsortedUps := make([]int32, len(s.ups))
	s.order = make([]int32, 0, len(s.ups))
	s.position = make([]int32, len(s.ups))
	// While a node is in the heap, position holds its index there.
	ready := heap.New(func(x, y int32) bool { return x < y }, func(n int32) *int32 { return &s.position[n] })
	for n := range s.ups {
		s.ups[n] = distinct(s.ups[n])
		s.downs[n] = distinct(s.downs[n])
		unsortedUps[n] = int32(len(s.ups[n]))
		if unsortedUps[n] == 0 {
			ready.Push(int32(n))
		}
	}
	for ready.Len() > 0 {
		n := ready.Top()
		ready.Remove(n)
		s.position[n] = int32(len(s.order))
		s.order = append(s.order, n)
		for _, d := range s.downs[n] {
			unsortedUps[d]--
			if unsortedUps[d] == 0 {
				ready.Push(d)
			}
		}
	}
	if len(s.order) < len(s.ups) {
		return s.cycleError(s.findCycle(unsortedUps))
	}
	return nil
}

func distinct(list []int32) []int32 {
	slices.Sort(list)
	return slices.Compact(list)
}

// findCycle returns a cycle in the order of execution, with its first node
// repeated at the end. Each unsorted node waits for another unsorted node, so a
// walk upstream through them must come back to one that it has visited.
func (s *sorter) findCycle(unsortedUps []int32) []int32 {
	isUnsorted := func(n int32) bool { return unsortedUps[n] > 0 }
	n := int32(slices.IndexFunc(unsortedUps, func(count int32) bool { return count > 0 }))
	indexInPath := map[int32]int{}
	var path []int32
	for {
		path = append(path, n)
		if start, visited := indexInPath[n]; visited {
			cycle := path[start:]
			slices.Reverse(cycle)
			return cycle
		}
		indexInPath[n] = len(path) - 1
		n = s.ups[n][slices.IndexFunc(s.ups[n], isUnsorted)]
	}
}

// cycleError names the nodes of a cycle. It abbreviates a long one.
func (s *sorter) cycleError(cycle []int32) error {
	const shown = 10
	var names []string
	for _, n := range cycle {
		names = append(names, s.def.Nodes[n].Name)
	}
	if len(names) > shown+2 {
		names = slices.Replace(names, shown, len(names)-1, "…")
	}
	return &Error{Name: names[0], Field: "after", Reason: "is part of a cycle: " + strings.Join(names, " → ")}
}
