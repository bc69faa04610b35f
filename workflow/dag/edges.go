package dag

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// group is a group with all its nodes, including those of inner groups.
type group struct {
	path   string
	nodes  []int32
	roots  []int32 // nodes without upstream nodes in the group
	leaves []int32 // nodes without downstream nodes in the group
	known  bool    // whether roots and leaves are set
}

// name numbers the nodes and collects the groups.
func (a *sorter) name() error {
	a.nodes, a.groups = make(map[string]int32, len(a.d.Nodes)), map[string]*group{}
	for i := range a.d.Groups {
		a.found(a.d.Groups[i].Path)
	}
	for i := range a.d.Nodes {
		n := &a.d.Nodes[i]
		if _, twice := a.nodes[n.Name]; twice {
			return &Error{Name: n.Name, Field: "name", Reason: "is also the name of another step"}
		}
		a.nodes[n.Name] = int32(i)
		for g := range around(n.Group) {
			a.found(g).nodes = append(a.groups[g].nodes, int32(i))
		}
	}
	for i := range a.d.Nodes {
		if n := &a.d.Nodes[i]; a.groups[n.Name] != nil {
			return &Error{Name: n.Name, Field: "group", Reason: fmt.Sprintf("%q is both a step and a group: rename one of them", n.Name)}
		}
	}
	return nil
}

func (a *sorter) found(path string) *group {
	g := a.groups[path]
	if g == nil {
		g = &group{path: path}
		a.groups[path] = g
	}
	return g
}

// around yields a group path and the paths of all outer groups.
func around(path string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for path != "" && yield(path) {
			path = path[:max(strings.LastIndexByte(path, '.'), 0)]
		}
	}
}

// dependency is an edge between two nodes or groups: to waits for from.
type dependency struct {
	to, from nodeOrGroup
	depth    int // depth of the innermost group that contains both
}

// nodeOrGroup is a group if group is set, and otherwise a node.
type nodeOrGroup struct {
	node  int32
	group *group
	in    string // the group that contains it
}

func (a *sorter) thing(name string) (nodeOrGroup, bool) {
	if n, ok := a.nodes[name]; ok {
		return nodeOrGroup{node: n, in: a.d.Nodes[n].Group}, true
	}
	if g := a.groups[name]; g != nil {
		return nodeOrGroup{group: g, in: name[:max(strings.LastIndexByte(name, '.'), 0)]}, true
	}
	return nodeOrGroup{}, false
}

// enter checks the setups and teardowns, and adds their edges.
func (a *sorter) enter() error {
	for i := range a.d.Nodes {
		n := &a.d.Nodes[i]
		if n.Setup && len(n.Teardown) > 0 {
			return &Error{Name: n.Name, Field: "setup", Reason: "cannot be used together with teardown_of: a step is a setup or a teardown"}
		}
		for k, name := range n.Teardown {
			field := fmt.Sprintf("teardown_of[%d]", k)
			s, ok := a.nodes[name]
			if !ok {
				return &Error{Name: n.Name, Field: field, Unknown: name, Reason: fmt.Sprintf("there is no step %q", name)}
			}
			if !a.d.Nodes[s].Setup {
				return &Error{Name: n.Name, Field: field, Reason: fmt.Sprintf("%q is not a setup: set \"setup\": true on it", name)}
			}
			a.join(s, int32(i))
		}
	}
	return nil
}

// connect turns dependencies into edges. It handles inner groups first, because
// the roots and leaves of a group depend only on the edges inside it.
func (a *sorter) connect() error {
	wishes, err := a.wishes()
	if err != nil {
		return err
	}
	slices.SortStableFunc(wishes, func(x, y dependency) int { return cmp.Compare(y.depth, x.depth) })
	for _, w := range wishes {
		to, from := []int32{w.to.node}, []int32{w.from.node}
		if w.to.group != nil {
			to = a.ends(w.to.group).roots
		}
		if w.from.group != nil {
			from = a.ends(w.from.group).leaves
		}
		if a.edges+len(to)*len(from) > MaxEdges {
			return a.tooManyEdges(w)
		}
		for _, t := range to {
			for _, f := range from {
				a.join(f, t)
			}
		}
	}
	return nil
}

func (a *sorter) tooManyEdges(w dependency) error {
	e := &Error{Field: "after", Reason: fmt.Sprintf("creates more than %d edges: "+
		"put a step that does nothing between two large groups, such as {\"wait\": {\"for\": 0}}", MaxEdges)}
	e.Group = w.to.group != nil
	if e.Group {
		e.Name = w.to.group.path
	} else {
		e.Name = a.d.Nodes[w.to.node].Name
	}
	return e
}

func (a *sorter) wishes() ([]dependency, error) {
	var list []dependency
	add := func(e Error, to nodeOrGroup, names []string) error {
		for i, name := range names {
			at := e
			if e.Field == "after" {
				at.Field = fmt.Sprintf("after[%d]", i)
			}
			from, ok := a.thing(name)
			if !ok {
				at.Unknown, at.Reason = name, fmt.Sprintf("there is no step or group %q", name)
				return &at
			}
			if within(to, from) || within(from, to) {
				at.Reason = fmt.Sprintf("%q is inside the other group: only steps outside a group can wait for it", name)
				return &at
			}
			list = append(list, dependency{to, from, shared(to.in, from.in)})
		}
		return nil
	}
	for i := range a.d.Nodes {
		n := &a.d.Nodes[i]
		to := nodeOrGroup{node: int32(i), in: n.Group}
		if err := add(Error{Name: n.Name, Field: "after"}, to, n.After); err != nil {
			return nil, err
		}
		for _, name := range n.Refs {
			if _, ok := a.nodes[name]; !ok {
				return nil, &Error{Name: n.Name, Unknown: name, Reason: fmt.Sprintf("there is no step %q", name)}
			}
		}
		if err := add(Error{Name: n.Name}, to, n.Refs); err != nil {
			return nil, err
		}
	}
	for i := range a.d.Groups {
		g := &a.d.Groups[i]
		to, _ := a.thing(g.Path)
		if err := add(Error{Name: g.Path, Group: true, Field: "after"}, to, g.After); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// within reports whether a node or group is part of a group.
func within(inner, outer nodeOrGroup) bool {
	if outer.group == nil {
		return false
	}
	if inner.group == outer.group {
		return true
	}
	for g := range around(inner.in) {
		if g == outer.group.path {
			return true
		}
	}
	return false
}

// shared returns the number of groups that contain both paths.
func shared(a, b string) (n int) {
	if a == "" || b == "" {
		return 0
	}
	x, y := strings.Split(a, "."), strings.Split(b, ".")
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return n
}

// ends computes the roots and leaves of a group. Teardowns are not leaves:
// nodes that wait for the group do not wait for them, as in Airflow.
func (a *sorter) ends(g *group) *group {
	if g.known {
		return g
	}
	in := make(map[int32]bool, len(g.nodes))
	for _, n := range g.nodes {
		in[n] = true
	}
	var setups []int32 // setups that only their teardowns wait for
	for _, n := range g.nodes {
		if !slices.ContainsFunc(a.ups[n], func(u int32) bool { return in[u] }) {
			g.roots = append(g.roots, n)
		}
		if a.tears(n) || slices.ContainsFunc(a.downs[n], func(d int32) bool { return in[d] && !a.tears(d) }) {
			continue
		}
		if a.d.Nodes[n].Setup && slices.ContainsFunc(a.downs[n], a.tears) {
			setups = append(setups, n)
			continue
		}
		g.leaves = append(g.leaves, n)
	}
	if g.leaves == nil {
		g.leaves = setups
	}
	g.known = true
	return g
}

func (a *sorter) tears(n int32) bool { return len(a.d.Nodes[n].Teardown) > 0 }
