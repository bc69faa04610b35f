package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// treeRow is a node of a run with the lines that connect it to the nodes above.
type treeRow struct{ lines, node string }

// runTree orders the nodes of a run as a tree. A node is below the upstream node
// that is furthest from the start. Only branches are indented, so that a long chain
// stays narrow.
type runTree struct {
	children map[string][]string
	rows     []treeRow
}

func newRunTree(r *wire.Run) []treeRow {
	t := &runTree{children: map[string][]string{}}
	depths := map[string]int{}
	for _, name := range nodesInOrder(r) {
		parent := ""
		for _, up := range r.Upstream[name] {
			if parent == "" || depth(r, depths, up) > depth(r, depths, parent) {
				parent = up
			}
		}
		t.children[parent] = append(t.children[parent], name)
	}
	if len(r.Upstream) == 0 {
		for _, name := range t.children[""] {
			t.rows = append(t.rows, treeRow{node: name})
		}
		return t.rows
	}
	t.add("", "")
	return t.rows
}

// nodesInOrder returns the nodes in the order of the graph, which their tasks' ids
// have.
func nodesInOrder(r *wire.Run) []string {
	names := make([]string, 0, len(r.Tasks))
	for name := range r.Tasks {
		names = append(names, name)
	}
	slices.SortFunc(names, func(x, y string) int {
		return cmp.Or(strings.Compare(r.Tasks[x].TaskID, r.Tasks[y].TaskID), strings.Compare(x, y))
	})
	return names
}

// depth returns the length of the longest way to a node.
func depth(r *wire.Run, known map[string]int, name string) int {
	if d, ok := known[name]; ok {
		return d
	}
	known[name] = 0 // ends the recursion if a response has a cycle
	longest := 0
	for _, up := range r.Upstream[name] {
		longest = max(longest, depth(r, known, up)+1)
	}
	known[name] = longest
	return longest
}

func (t *runTree) add(parent, lines string) {
	names := t.children[parent]
	delete(t.children, parent)
	for i, name := range names {
		branch, below := "", ""
		switch {
		case len(names) == 1:
		case i < len(names)-1:
			branch, below = "├─ ", "│  "
		default:
			branch, below = "└─ ", "   "
		}
		t.rows = append(t.rows, treeRow{lines + branch, name})
		t.add(name, lines+below)
	}
}
