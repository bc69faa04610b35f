package dag

import (
	"math/bits"
	"slices"
)

const maxPriority = 9

// priorities returns the priority of each node, from 0 to maxPriority.
//
// Unless the rule is Absolute, a node's weight is added to the weights of all
// its downstream or upstream nodes. These sums have no limit, so their ranks are
// spread over the priorities. For a → b → c with a weight of 1 each, the
// downstream sums are 3, 2 and 1, and the priorities are 9, 4 and 0.
func (s *sorter) priorities() []uint8 {
	weights := make([]uint8, len(s.def.Nodes))
	for i := range s.def.Nodes {
		weights[i] = s.def.Nodes[i].Weight
	}
	if s.def.Priority == Absolute || len(weights) == 0 {
		return weights
	}
	var sums []uint64
	if s.def.Priority == Upstream {
		sums = reachableWeights(s.order, s.ups, weights)
	} else {
		reversed := slices.Clone(s.order)
		slices.Reverse(reversed)
		sums = reachableWeights(reversed, s.downs, weights)
	}
	distinctSums := slices.Compact(slices.Sorted(slices.Values(sums)))
	if len(distinctSums) == 1 {
		return weights
	}
	priorities := make([]uint8, len(weights))
	for n, sum := range sums {
		rank, _ := slices.BinarySearch(distinctSums, sum)
		priorities[n] = uint8(maxPriority * rank / (len(distinctSums) - 1))
	}
	return priorities
}

// reachableWeights returns, for each node, the total weight of the nodes that it
// can reach, including itself. In order, each node must come after all nodes to
// which it has edges.
//
// Adding up the sums of a node's neighbors would be wrong: with a → b → d and
// a → c → d, it would count d twice. So it computes sets of reachable nodes. To
// keep each set in one word, a pass only looks for a block of 64 nodes.
//
// Invariant: once a pass is past node n, bit i of reaches[n] says whether n can
// reach block[i]. Nodes before the block cannot reach it, and have no bits set.
func reachableWeights(order []int32, edges [][]int32, weights []uint8) []uint64 {
	const blockSize = 64
	sums := make([]uint64, len(order))
	reaches := make([]uint64, len(order))
	for first := 0; first < len(order); first += blockSize {
		block := order[first:min(first+blockSize, len(order))]
		var withWeight [maxPriority + 1]uint64 // the set of the block's nodes for each weight
		for i, n := range block {
			withWeight[min(weights[n], maxPriority)] |= 1 << i
		}
		for i, n := range order[first:] {
			var set uint64
			if i < len(block) {
				set = 1 << i // the node itself
			}
			for _, neighbor := range edges[n] {
				set |= reaches[neighbor]
			}
			reaches[n] = set
			if set == 0 {
				continue
			}
			for weight := 1; weight <= maxPriority; weight++ {
				sums[n] += uint64(weight * bits.OnesCount64(set&withWeight[weight]))
			}
		}
		for _, n := range block { // they are before the next block
			reaches[n] = 0
		}
	}
	return sums
}
