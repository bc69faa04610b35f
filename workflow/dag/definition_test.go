package dag

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// arranged returns "node: ups | guards" for each node by name.
func arranged(t *testing.T, d *Definition) map[string]string {
	t.Helper()
	placed, err := Sort(d)
	if err != nil {
		t.Fatal(err)
	}
	names := func(list []uint32) string {
		var out []string
		for _, n := range list {
			out = append(out, d.Nodes[placed[n].Node].Name)
		}
		slices.Sort(out)
		return strings.Join(out, " ")
	}
	out := map[string]string{}
	for _, p := range placed {
		text := names(p.Ups)
		if len(p.RequiredSetups) > 0 {
			text += " | " + names(p.RequiredSetups)
		}
		out[d.Nodes[p.Node].Name] = text
	}
	return out
}

func TestArrange_findsEdges(t *testing.T) {
	for name, c := range map[string]struct {
		d    Definition
		want map[string]string
	}{
		"a group waits at its roots and is waited for at its leaves": {
			Definition{Groups: []Group{{"g", []string{"a"}}, {"g.in", []string{"b"}}},
				Nodes: []Node{{Name: "a"}, {Name: "b", Group: "g"}, {Name: "c", Group: "g.in"}, {Name: "d", Group: "g.in", After: []string{"c"}},
					{Name: "e", After: []string{"g"}}}},
			map[string]string{"a": "", "b": "a", "c": "b", "d": "c", "e": "d"}},
		"what an expression names is waited for": {
			Definition{Nodes: []Node{{Name: "b", Refs: []string{"a"}, After: []string{"a"}}, {Name: "a"}}},
			map[string]string{"a": "", "b": "a"}},
		"a teardown waits for all behind its setup in its group, and nobody for it": {
			Definition{Nodes: []Node{{Name: "s", Setup: true, Group: "g"}, {Name: "w", After: []string{"s"}, Group: "g"}, {Name: "x", After: []string{"w"}, Group: "g"},
				{Name: "t", Teardown: []string{"s"}, Group: "g"}, {Name: "n", After: []string{"g"}}}},
			map[string]string{"s": "", "w": "s", "x": "w | s", "t": "s x", "n": "x"}},
		"a teardown with a place of its own ends the scope": {
			Definition{Nodes: []Node{{Name: "s", Setup: true}, {Name: "w", After: []string{"s"}}, {Name: "x", After: []string{"w"}},
				{Name: "t", Teardown: []string{"s"}, After: []string{"x"}}, {Name: "n", After: []string{"x"}}}},
			map[string]string{"s": "", "w": "s", "x": "w | s", "t": "s x", "n": "x"}},
		"an outer teardown waits for the inner one": {
			Definition{Nodes: []Node{{Name: "s", Setup: true}, {Name: "r", Setup: true, After: []string{"s"}}, {Name: "w", After: []string{"r"}},
				{Name: "t", Teardown: []string{"s"}}, {Name: "u", Teardown: []string{"r"}}}},
			map[string]string{"s": "", "r": "s", "w": "r | s", "u": "r w", "t": "s u"}},
	} {
		t.Run(name, func(t *testing.T) {
			got := arranged(t, &c.d)
			for n, want := range c.want {
				if got[n] != want {
					t.Errorf("%s waits for %q, want %q", n, got[n], want)
				}
			}
		})
	}
}

func TestArrange_namesErrors(t *testing.T) {
	for want, d := range map[string]Definition{
		`tasks.a.after: is part of a cycle: a → b → c → a`: {Nodes: []Node{{Name: "a", After: []string{"c"}},
			{Name: "b", After: []string{"a"}}, {Name: "c", After: []string{"b"}}}},
		`tasks.a.after[1]: there is no step or group "x"`: {Nodes: []Node{{Name: "a", After: []string{"b", "x"}},
			{Name: "b"}}},
		`groups.g.after[0]: there is no step or group "x"`: {Nodes: []Node{{Name: "a", Group: "g"}},
			Groups: []Group{{"g", []string{"x"}}}},
		`tasks.a.after[0]: "g" is inside the other group: only steps outside a group can wait for it`: {Nodes: []Node{{Name: "a", Group: "g",
			After: []string{"g"}}}},
		`groups.g.after[0]: "a" is inside the other group: only steps outside a group can wait for it`: {Nodes: []Node{{Name: "a", Group: "g.h"}},
			Groups: []Group{{"g", []string{"a"}}}},
		`tasks.g.group: "g" is both a step and a group: rename one of them`: {Nodes: []Node{{Name: "a", Group: "g"}, {Name: "g"}}},
		`tasks.t.teardown_of[0]: "a" is not a setup: set "setup": true on it`: {Nodes: []Node{{Name: "a"},
			{Name: "t", Teardown: []string{"a"}}}},
	} {
		if _, err := Sort(&d); err == nil || err.Error() != want {
			t.Errorf("got  %v\nwant %s", err, want)
		}
	}
}

func TestPriority_followsRule(t *testing.T) {
	nodes := []Node{{Name: "a", Weight: 5}, {Name: "b", Weight: 5, After: []string{"a"}}, {Name: "c", Weight: 5, After: []string{"b"}}, {Name: "d", Weight: 5}}
	for rule, want := range map[Priority][4]uint8{Absolute: {5, 5, 5, 5}, Downstream: {9, 4, 0, 0}, Upstream: {0, 4, 9, 0}} {
		placed, err := Sort(&Definition{Nodes: nodes, Priority: rule})
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range placed {
			if p.Weight != want[p.Node] {
				t.Errorf("rule %d: %s has %d, want %d", rule, nodes[p.Node].Name, p.Weight, want[p.Node])
			}
		}
	}
}

// slow computes the expected result of Sort by checking everything each time.
type slow struct{ d *Definition }

func (s slow) inside(path, of string) bool {
	return of == "" || path == of || strings.HasPrefix(path, of+".")
}

// members returns the nodes that a name stands for, and the group around it.
func (s slow) members(name string) (nodes []int, in string, group bool) {
	for i, n := range s.d.Nodes {
		if n.Name == name {
			return []int{i}, n.Group, false
		}
		if n.Group != "" && s.inside(n.Group, name) {
			nodes = append(nodes, i)
		}
	}
	return nodes, name[:max(strings.LastIndexByte(name, '.'), 0)], true
}

type edge struct{ from, to int }

// edges returns the edges among the nodes of a group.
func (s slow) edges(group string) map[edge]bool {
	all := map[edge]bool{}
	link := func(to, from string) {
		targets, toIn, toGroup := s.members(to)
		sources, fromIn, fromGroup := s.members(from)
		if !s.inside(toIn, group) || !s.inside(fromIn, group) {
			return
		}
		if toGroup {
			in := s.edges(to)
			targets = slices.DeleteFunc(targets, func(n int) bool {
				for e := range in {
					if e.to == n {
						return true
					}
				}
				return false
			})
		}
		if fromGroup {
			in := s.edges(from)
			sources = slices.DeleteFunc(sources, func(n int) bool {
				for e := range in {
					if e.from == n {
						return true
					}
				}
				return false
			})
		}
		for _, t := range targets {
			for _, f := range sources {
				all[edge{f, t}] = true
			}
		}
	}
	for _, n := range s.d.Nodes {
		for _, a := range slices.Concat(n.After, n.Refs) {
			link(n.Name, a)
		}
	}
	for _, g := range s.d.Groups {
		for _, a := range g.After {
			link(g.Path, a)
		}
	}
	return all
}

// drawn returns a random definition of a few nodes, in groups of up to two
// levels.
func drawn(t *rapid.T) *Definition {
	d := &Definition{}
	paths := []string{"", "g", "g.x", "g.y", "h", "h.x"}
	n := rapid.IntRange(1, 8).Draw(t, "nodes")
	used := map[string]bool{}
	var names []string
	for i := range n {
		node := Node{Name: fmt.Sprintf("n%d", i), Group: rapid.SampledFrom(paths).Draw(t, "group")}
		for p := range enclosingGroups(node.Group) {
			used[p] = true
		}
		names = append(names, node.Name)
		d.Nodes = append(d.Nodes, node)
	}
	for _, p := range paths[1:] {
		if used[p] {
			names = append(names, p)
		}
	}
	apart := func(a, b string) bool {
		x, xin, xg := slow{d}.members(a)
		y, yin, yg := slow{d}.members(b)
		return a != b && len(x) > 0 && len(y) > 0 && (!xg || !slow{d}.inside(yin, a)) && (!yg || !slow{d}.inside(xin, b))
	}
	for i := range d.Nodes {
		for range rapid.IntRange(0, 2).Draw(t, "after") {
			if a := rapid.SampledFrom(names).Draw(t, "name"); apart(d.Nodes[i].Name, a) {
				d.Nodes[i].After = append(d.Nodes[i].After, a)
			}
		}
	}
	for _, p := range paths[1:] {
		if used[p] && rapid.Bool().Draw(t, "waits") {
			if a := rapid.SampledFrom(names).Draw(t, "name"); apart(p, a) {
				d.Groups = append(d.Groups, Group{p, []string{a}})
			}
		}
	}
	return d
}

// TestArrange_agreesWithModel compares the edges with those of the model, and checks that
// the order respects them. If there is a cycle, both must find one.
func TestArrange_agreesWithModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := drawn(t)
		want := slow{d}.edges("")
		placed, err := Sort(d)
		if err != nil {
			if e, ok := errors.AsType[*Error](err); !ok || !strings.Contains(e.Reason, "cycle") || !circular(len(d.Nodes), want) {
				t.Fatalf("%+v: %v", d, err)
			}
			return
		}
		if len(placed) != len(d.Nodes) || circular(len(d.Nodes), want) {
			t.Fatalf("%+v has %d nodes in order", d, len(placed))
		}
		got := 0
		for at, p := range placed {
			for _, u := range p.Ups {
				got++
				if int(u) >= at || !want[edge{placed[u].Node, p.Node}] {
					t.Fatalf("%+v: %s waits for %s", d, d.Nodes[p.Node].Name, d.Nodes[placed[u].Node].Name)
				}
			}
		}
		if got != len(want) {
			t.Fatalf("%+v has %d edges, want %d", d, got, len(want))
		}
	})
}

// circular reports whether the edges contain a cycle. It repeatedly removes
// nodes that wait for nothing.
func circular(n int, edges map[edge]bool) bool {
	gone := map[int]bool{}
	for range n {
		for i := range n {
			waits := false
			for e := range edges {
				waits = waits || e.to == i && !gone[e.from]
			}
			if !waits {
				gone[i] = true
			}
		}
	}
	return len(gone) < n
}

// TestArrange_sortsLargeGraphsQuickly checks that ten thousand nodes with all kinds of edges are sorted
// quickly.
func TestArrange_sortsLargeGraphsQuickly(t *testing.T) {
	d := &Definition{Priority: Downstream}
	for i := range 10_000 {
		n := Node{Name: fmt.Sprintf("n%d", i), Group: fmt.Sprintf("g%d", i/100), Weight: 5}
		if i%100 == 0 {
			n.Setup = true
		} else {
			n.After = []string{fmt.Sprintf("n%d", i-1)}
		}
		if i%100 == 99 {
			n.Teardown = []string{fmt.Sprintf("n%d", i-99)}
		}
		if i >= 100 && i%100 == 0 {
			n.After = []string{fmt.Sprintf("g%d", i/100-1)}
		}
		d.Nodes = append(d.Nodes, n)
	}
	start := cpuTime(t)
	if _, err := Sort(d); err != nil {
		t.Fatal(err)
	}
	if took := cpuTime(t) - start; took > 2*time.Second {
		t.Errorf("took %v", took)
	} else {
		t.Log(took)
	}
}

// cpuTime returns the processor time of this process. Other than the time of a clock, it does not
// depend on what else runs on the machine.
func cpuTime(t *testing.T) time.Duration {
	t.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano())
}
