package dag

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// group is a group with all its nodes, including those of inner groups.
type group struct {
	path        string
	nodes       []int32
	roots       []int32 // nodes without upstream nodes in the group
	leaves      []int32 // nodes without downstream nodes in the group
	hasBoundary bool    // whether roots and leaves are set
}

// indexNames numbers the nodes and collects the groups.
func (s *sorter) indexNames() error {
	s.nodes = make(map[string]int32, len(s.def.Nodes))
	s.groups = map[string]*group{}
	for i := range s.def.Groups {
		s.ensureGroup(s.def.Groups[i].Path)
	}
	for i := range s.def.Nodes {
		n := &s.def.Nodes[i]
		if _, exists := s.nodes[n.Name]; exists {
			return &Error{Name: n.Name, Field: "name", Reason: "is also the name of another step"}
		}
		s.nodes[n.Name] = int32(i)
		for path := range enclosingGroups(n.Group) {
			g := s.ensureGroup(path)
			g.nodes = append(g.nodes, int32(i))
		}
	}
	for i := range s.def.Nodes {
		if n := &s.def.Nodes[i]; s.groups[n.Name] != nil {
			return &Error{Name: n.Name, Field: "group", Reason: fmt.Sprintf("%q is both a step and a group: rename one of them", n.Name)}
		}
	}
	return nil
}

func (s *sorter) ensureGroup(path string) *group {
	g := s.groups[path]
	if g == nil {
		g = &group{path: path}
		s.groups[path] = g
	}
	return g
}

// enclosingGroups yields a group path and the paths of all outer groups: a.b.c, a.b and a.
func enclosingGroups(path string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for path != "" && yield(path) {
			path = parentGroup(path)
		}
	}
}

// parentGroup returns the path of the group around a group, or "".
func parentGroup(path string) string { return path[:max(strings.LastIndexByte(path, '.'), 0)] }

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

func (s *sorter) lookup(name string) (nodeOrGroup, bool) {
	if n, ok := s.nodes[name]; ok {
		return nodeOrGroup{node: n, in: s.def.Nodes[n].Group}, true
	}
	if g := s.groups[name]; g != nil {
		return nodeOrGroup{group: g, in: parentGroup(name)}, true
	}
	return nodeOrGroup{}, false
}

// connectSetups checks the setups and teardowns, and adds their edges.
func (s *sorter) connectSetups() error {
	for i := range s.def.Nodes {
		n := &s.def.Nodes[i]
		if n.Setup && len(n.Teardown) > 0 {
			return &Error{Name: n.Name, Field: "setup", Reason: "cannot be used together with teardown_of: a step is a setup or a teardown"}
		}
		for k, name := range n.Teardown {
			field := fmt.Sprintf("teardown_of[%d]", k)
			setup, ok := s.nodes[name]
			if !ok {
				return &Error{Name: n.Name, Field: field, Unknown: name, Reason: fmt.Sprintf("there is no step %q", name)}
			}
			if !s.def.Nodes[setup].Setup {
				return &Error{Name: n.Name, Field: field, Reason: fmt.Sprintf("%q is not a setup: set \"setup\": true on it", name)}
			}
			s.addEdge(setup, int32(i))
		}
	}
	return nil
}

// connect turns dependencies into edges. A dependency between groups connects
// each leaf of the first to each root of the second. If the group load, with the
// independent nodes x and y, comes after the group extract, with a → b, the new
// edges are b → x and b → y.
//
// Invariant: all dependencies inside a group have become edges before its roots
// and leaves are computed. That is why the deepest dependencies come first.
func (s *sorter) connect() error {
	dependencies, err := s.dependencies()
	if err != nil {
		return err
	}
	slices.SortStableFunc(dependencies, func(x, y dependency) int { return cmp.Compare(y.depth, x.depth) })
	for _, dep := range dependencies {
		to, from := []int32{dep.to.node}, []int32{dep.from.node}
		if dep.to.group != nil {
			to = s.withBoundary(dep.to.group).roots
		}
		if dep.from.group != nil {
			from = s.withBoundary(dep.from.group).leaves
		}
		if s.edges+len(to)*len(from) > MaxEdges {
			return s.tooManyEdges(dep)
		}
		for _, t := range to {
			for _, f := range from {
				s.addEdge(f, t)
			}
		}
	}
	return nil
}

func (s *sorter) tooManyEdges(dep dependency) error {
	e := &Error{Field: "after", Reason: fmt.Sprintf("creates more than %d edges: "+
		"put a step that does nothing between two large groups, such as {\"wait\": {\"for\": 0}}", MaxEdges)}
	e.Group = dep.to.group != nil
	if e.Group {
		e.Name = dep.to.group.path
	} else {
		e.Name = s.def.Nodes[dep.to.node].Name
	}
	return e
}

// dependencies resolves the names in After and Refs of all nodes and groups.
// Refs lists the nodes that a node's expressions use.
func (s *sorter) dependencies() ([]dependency, error) {
	var list []dependency
	// add appends a dependency on each name. location says where errors are reported.
	add := func(location Error, to nodeOrGroup, names []string) error {
		for i, name := range names {
			problem := location
			if location.Field == "after" {
				problem.Field = fmt.Sprintf("after[%d]", i)
			}
			from, ok := s.lookup(name)
			if !ok {
				problem.Unknown = name
				problem.Reason = fmt.Sprintf("there is no step or group %q", name)
				return &problem
			}
			if within(to, from) || within(from, to) {
				problem.Reason = fmt.Sprintf("%q is inside the other group: only steps outside a group can wait for it", name)
				return &problem
			}
			list = append(list, dependency{to: to, from: from, depth: commonDepth(to.in, from.in)})
		}
		return nil
	}
	for i := range s.def.Nodes {
		n := &s.def.Nodes[i]
		to := nodeOrGroup{node: int32(i), in: n.Group}
		if err := add(Error{Name: n.Name, Field: "after"}, to, n.After); err != nil {
			return nil, err
		}
		for _, name := range n.Refs {
			if _, ok := s.nodes[name]; !ok {
				return nil, &Error{Name: n.Name, Unknown: name, Reason: fmt.Sprintf("there is no step %q", name)}
			}
		}
		if err := add(Error{Name: n.Name}, to, n.Refs); err != nil {
			return nil, err
		}
	}
	for i := range s.def.Groups {
		g := &s.def.Groups[i]
		to, _ := s.lookup(g.Path)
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
	for g := range enclosingGroups(inner.in) {
		if g == outer.group.path {
			return true
		}
	}
	return false
}

// commonDepth returns the number of groups that contain both paths.
func commonDepth(a, b string) (n int) {
	if a == "" || b == "" {
		return 0
	}
	x, y := strings.Split(a, "."), strings.Split(b, ".")
	for n < min(len(x), len(y)) && x[n] == y[n] {
		n++
	}
	return n
}

// withBoundary computes the roots and leaves of a group. Teardowns are not leaves:
// nodes that wait for the group do not wait for them, as in Airflow.
func (s *sorter) withBoundary(g *group) *group {
	if g.hasBoundary {
		return g
	}
	members := make(map[int32]bool, len(g.nodes))
	for _, n := range g.nodes {
		members[n] = true
	}
	isMember := func(n int32) bool { return members[n] }
	isWork := func(n int32) bool { return members[n] && !s.isTeardown(n) }

	var setups []int32 // those that only teardowns wait for; they are leaves only if there are no others
	for _, n := range g.nodes {
		if !slices.ContainsFunc(s.ups[n], isMember) {
			g.roots = append(g.roots, n)
		}
		isLastWork := isWork(n) && !slices.ContainsFunc(s.downs[n], isWork)
		if !isLastWork {
			continue
		}
		if s.def.Nodes[n].Setup && slices.ContainsFunc(s.downs[n], s.isTeardown) {
			setups = append(setups, n)
		} else {
			g.leaves = append(g.leaves, n)
		}
	}
	if g.leaves == nil {
		g.leaves = setups
	}
	g.hasBoundary = true
	return g
}

func (s *sorter) isTeardown(n int32) bool { return len(s.def.Nodes[n].Teardown) > 0 }
