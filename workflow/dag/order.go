package dag

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/queue/heap"
)

// sort orders the nodes so that each comes after its upstream nodes. If several
// could be next, it takes the one that was written first.
func (a *sorter) sort() error {
	left := make([]int32, len(a.ups))
	a.order, a.place = make([]int32, 0, len(a.ups)), make([]int32, len(a.ups))
	next := heap.New(func(x, y int32) bool { return x < y }, func(n int32) *int32 { return &a.place[n] })
	for n := range a.ups {
		a.ups[n], a.downs[n] = distinct(a.ups[n]), distinct(a.downs[n])
		left[n] = int32(len(a.ups[n]))
		if left[n] == 0 {
			next.Push(int32(n))
		}
	}
	for next.Len() > 0 {
		n := next.Top()
		next.Remove(n)
		a.place[n] = int32(len(a.order))
		a.order = append(a.order, n)
		for _, d := range a.downs[n] {
			left[d]--
			if left[d] == 0 {
				next.Push(d)
			}
		}
	}
	if len(a.order) < len(a.ups) {
		return a.cycle(left)
	}
	return nil
}

func distinct(list []int32) []int32 {
	slices.Sort(list)
	return slices.Compact(list)
}

// cycle returns an error that names the nodes of a cycle. left holds the number
// of unsorted upstream nodes of each node. So each unsorted node waits for
// another one.
func (a *sorter) cycle(left []int32) error {
	n := int32(slices.IndexFunc(left, func(l int32) bool { return l > 0 }))
	seen := map[int32]int{}
	var path []int32
	for {
		if at, ok := seen[n]; ok {
			path = append(path[at:], n)
			break
		}
		seen[n] = len(path)
		path = append(path, n)
		n = a.ups[n][slices.IndexFunc(a.ups[n], func(u int32) bool { return left[u] > 0 })]
	}
	slices.Reverse(path) // order of execution
	var names []string
	for i, n := range path {
		if i == 10 && len(path) > 12 {
			names = append(names, "…")
		}
		if i < 10 || i == len(path)-1 || len(path) <= 12 {
			names = append(names, a.d.Nodes[n].Name)
		}
	}
	return &Error{Name: names[0], Field: "after", Reason: "is part of a cycle: " + strings.Join(names, " → ")}
}

// weights returns the priorities of the nodes, 0 to 9. The weight of all
// upstream or downstream nodes can be any number, so the distinct sums are
// spread over this range.
func (a *sorter) weights() []uint8 {
	out := make([]uint8, len(a.d.Nodes))
	for i := range a.d.Nodes {
		out[i] = a.d.Nodes[i].Weight
	}
	if a.d.Priority == Absolute || len(out) == 0 {
		return out
	}
	edges, order := a.downs, slices.Clone(a.order)
	if a.d.Priority == Upstream {
		edges = a.ups
	} else {
		slices.Reverse(order)
	}
	sums := reached(order, edges, out)
	ranks := slices.Clone(sums)
	slices.Sort(ranks)
	ranks = slices.Compact(ranks)
	if len(ranks) == 1 {
		return out
	}
	for i := range out {
		at, _ := slices.BinarySearch(ranks, sums[i])
		out[i] = uint8(9 * at / (len(ranks) - 1))
	}
	return out
}

// reached returns, for each node, the weight of all nodes that can be reached
// from it, including itself. It handles 64 nodes at a time with one pass over
// the edges. In order, each node comes after all nodes to which it has edges.
func reached(order []int32, edges [][]int32, weights []uint8) []uint64 {
	sums := make([]uint64, len(order))
	sees := make([]uint64, len(order))
	for first := 0; first < len(order); first += 64 {
		block := order[first:min(first+64, len(order))]
		var of [10]uint64 // bit set of the block's nodes with that weight
		for i, n := range block {
			of[min(weights[n], 9)] |= 1 << i
		}
		for at, n := range order[first:] {
			seen := uint64(0)
			if at < len(block) {
				seen = 1 << at
			}
			for _, e := range edges[n] {
				seen |= sees[e]
			}
			sees[n] = seen
			if seen == 0 {
				continue
			}
			for w := 1; w < len(of); w++ {
				sums[n] += uint64(w * bits.OnesCount64(seen&of[w]))
			}
		}
		for _, n := range block { // later blocks do not need them
			sees[n] = 0
		}
	}
	return sums
}
