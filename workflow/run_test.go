package workflow

import (
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/queue"
)

// drawGraph returns a random graph with all kinds and rules.
func drawGraph(t *rapid.T) (*Graph, []Node) {
	b := Builder{Leaves: rapid.Bool().Draw(t, "leaves"), Prompt: true}
	var nodes []Node
	for i := range rapid.IntRange(1, 25).Draw(t, "nodes") {
		n := Node{From: NoNode, Kind: Kind(rapid.IntRange(0, 2).Draw(t, "kind")), Rule: Rule(rapid.IntRange(0, int(DeadlineMissed)).Draw(t, "rule")),
			Callback: rapid.IntRange(0, 5).Draw(t, "callback") == 0, Setup: rapid.IntRange(0, 3).Draw(t, "setup") == 0}
		n.Teardown = n.Rule == SetupSuccess
		for u := range i {
			switch rapid.IntRange(0, 9).Draw(t, "edge") {
			case 0, 1, 2:
				if nodes[u].Rule < RunSucceeded {
					n.Ups = append(n.Ups, uint32(u))
				}
			case 3:
				if nodes[u].Setup && nodes[u].Rule < RunSucceeded {
					n.RequiredSetups = append(n.RequiredSetups, uint32(u))
				}
			}
		}
		if n.Rule >= RunSucceeded {
			n.Ups, n.RequiredSetups, n.Callback = nil, nil, true
		}
		switch n.Kind {
		case Map:
			n.Size = uint32(rapid.IntRange(0, 4).Draw(t, "size"))
		case Join:
			n.Listed = uint32(len(n.Ups))
			n.Whole = rapid.Bool().Draw(t, "whole")
			n.First = uint32(rapid.IntRange(0, i).Draw(t, "first"))
		}
		nodes = append(nodes, n)
		if err := b.Add(&n); err != nil {
			t.Fatal(err)
		}
	}
	return b.Graph(), nodes
}

// life is a driver of a run that stores the same data as a store would.
type life struct {
	t     *rapid.T
	run   *Run
	alive []uint32
	ran   map[uint32]bool
	tasks map[uint32]ended
	nodes map[uint32]ended
}

type ended struct {
	state queue.State
	cause uint32
}

func (l *life) step() bool {
	cancelling := l.run.Cancelled()
	var s Action
	var ok bool
	if cancelling {
		s, ok = l.run.NextCancelled(2)
	}
	if !ok {
		cancelling = false
		s, ok = l.run.Next()
	}
	if !ok {
		return false
	}
	if s.Node == NoNode {
		return true
	}
	base, size := s.Place, l.run.g.nodes[s.Node].size
	if cancelling && s.State == 0 {
		base = l.run.Place(s.Node)
	}
	switch {
	case s.State == 0 && cancelling:
		for o := base; o < base+size; o++ {
			if i := slices.Index(l.alive, o); i >= 0 {
				l.end(i, queue.Revoked)
			}
		}
	case s.State == 0:
		l.alive = append(l.alive, base)
		l.ran[s.Node] = true
	default:
		l.keep(s)
	}
	return true
}

func (l *life) end(i int, state queue.State) {
	o := l.alive[i]
	l.alive = slices.Delete(l.alive, i, i+1)
	l.tasks[o] = ended{state, NoNode}
	if s, ok := l.run.Ended(o, state); ok && l.run.g.Kind(s.Node) == Map {
		l.nodes[s.Node] = ended{s.State, s.Cause}
	}
}

// restored rebuilds the run from the stored data.
func (l *life) restored() *Run {
	r := NewRun(l.run.g)
	for n := range l.run.nodes {
		r.RestoreCleared(uint32(n), l.run.Cleared(uint32(n)))
	}
	r.RestoreFate(l.run.Aborted(), l.run.MissedDeadline())
	for _, o := range l.alive {
		r.RestoreTask(o, queue.Received, NoNode)
	}
	for _, o := range slices.Sorted(maps.Keys(l.tasks)) {
		r.RestoreTask(o, l.tasks[o].state, l.tasks[o].cause)
	}
	for _, n := range slices.Sorted(maps.Keys(l.nodes)) {
		r.RestoreNode(n, l.nodes[n].state, l.nodes[n].cause)
	}
	if l.run.cancelled {
		r.CancelFrom(l.run.cancelCursor)
	}
	r.FinishRestore(l.run.cancelled)
	return r
}

// due reports whether a node has a next step. During a cancellation it returns
// false.
func (r *Run) due(n uint32) bool {
	p := &r.nodes[n]
	return !(r.cancelled && r.cancelCursor < uint32(len(r.nodes))) && slices.Contains(r.ready, n) &&
		(p.state == 0 && r.evaluate(n) != Wait || p.state == queue.Pending && p.created < r.g.nodes[n].size)
}

func same(t *rapid.T, a, b *Run) {
	for n := range a.nodes {
		if a.due(uint32(n)) != b.due(uint32(n)) {
			t.Fatalf("node %d has something to do: %v, restored %v", n, a.due(uint32(n)), b.due(uint32(n)))
		}
		x, y := a.nodes[n], b.nodes[n]
		x.queued, y.queued = false, false
		if x.state == 0 {
			x.cause, y.cause = 0, 0 // compared later, when the node is decided
		}
		if x != y {
			t.Fatalf("node %d: %+v, restored %+v", n, x, y)
		}
	}
	if a.cancelCursor != b.cancelCursor {
		t.Fatalf("cancelled up to %d, restored %d", a.cancelCursor, b.cancelCursor)
	}
	if a.open != b.open || a.core != b.core || a.failures != b.failures || a.cause != b.cause {
		t.Fatalf("%d open, %d of them core, %d failures, cause %d; restored %d, %d, %d, %d", a.open, a.core, a.failures, a.cause, b.open, b.core, b.failures, b.cause)
	}
}

// TestRun_compliesWithRulesInRandomGraphs lets the tasks of random graphs end at random, and restores the run
// at random times. Each ended node must comply with its rule.
func TestRun_compliesWithRulesInRandomGraphs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g, nodes := drawGraph(t)
		l := &life{t: t, run: NewRun(g), ran: map[uint32]bool{}, tasks: map[uint32]ended{}, nodes: map[uint32]ended{}}
		for !l.run.Done() {
			switch rapid.IntRange(0, 9).Draw(t, "what") {
			case 0:
				r := l.restored()
				same(t, l.run, r)
				l.run = r
			case 1:
				l.control()
			case 2, 3, 4, 5:
				l.step()
			default:
				if len(l.alive) > 0 {
					state := rapid.SampledFrom([]queue.State{queue.Success, queue.Success, queue.Failure, queue.Revoked, queue.Skipped}).Draw(t, "state")
					l.end(rapid.IntRange(0, len(l.alive)-1).Draw(t, "which"), state)
				} else if !l.step() && !l.run.Done() {
					t.Fatalf("stuck with %d open", l.run.open)
				}
			}
		}
		if _, ok := l.run.Next(); ok {
			t.Fatal("a step after the end")
		}
		checkStates(t, l.run, nodes, l.ran)
	})
}

// control controls the run at random, as users do.
func (l *life) control() {
	switch rapid.IntRange(0, 20).Draw(l.t, "control") {
	case 0:
		l.run.Cancel()
	case 1:
		l.run.Abort()
	case 2:
		l.run.MissDeadline()
	case 3, 4, 5:
		l.clear()
	case 6, 7:
		n := uint32(rapid.IntRange(0, len(l.run.nodes)-1).Draw(l.t, "skip"))
		by := l.run.Place(uint32(rapid.IntRange(0, len(l.run.nodes)-1).Draw(l.t, "by")))
		if s, ok := l.run.Skip(n, by); ok {
			l.keep(s)
		}
	}
}

// clear clears nodes. The driver deletes the stored states of their joins and
// maps.
func (l *life) clear() {
	set := map[uint32]bool{}
	for n := range l.run.nodes {
		if rapid.IntRange(0, 3).Draw(l.t, "clear") == 0 {
			set[uint32(n)] = true
		}
	}
	before := make([]uint32, len(l.run.nodes))
	for n := range before {
		before[n] = l.run.Cleared(uint32(n))
	}
	l.run.Clear(slices.Sorted(maps.Keys(set)), rapid.Bool().Draw(l.t, "all"))
	for n := range before {
		if l.run.Cleared(uint32(n)) != before[n] {
			delete(l.nodes, uint32(n))
			delete(l.ran, uint32(n))
		}
	}
}

// keep stores the final state of a node that ended without a task.
func (l *life) keep(s Action) {
	if l.run.g.Kind(s.Node) == Task {
		l.tasks[s.Place] = ended{s.State, s.Cause}
	} else {
		l.nodes[s.Node] = ended{s.State, s.Cause}
	}
}

// checkStates checks that each node's final state is allowed by its rule and the
// final states of its upstream nodes.
func checkStates(t *rapid.T, r *Run, nodes []Node, ran map[uint32]bool) {
	for n := range nodes {
		var c Counts
		c.Total = uint32(len(nodes[n].Ups))
		for _, u := range nodes[n].Ups {
			c.add(r.nodes[u].state, 1)
		}
		if c != r.nodes[n].counts {
			t.Fatalf("node %d: counts %+v, want %+v", n, r.nodes[n].counts, c)
		}
		if v := r.evaluate(uint32(n)); !r.cancelled && ran[uint32(n)] && v == Wait {
			t.Fatalf("node %d ran, and waits now", n)
		}
	}
}

// TestValue_nestsGroups checks the values of nested groups.
func TestValue_nestsGroups(t *testing.T) {
	var b Builder
	for _, n := range []Node{
		{Kind: Task, From: NoNode},
		{Kind: Map, From: NoNode, Size: 3, Chunk: 2},
		{Kind: Join, From: NoNode, Ups: []uint32{0, 1}, Listed: 2},
		{Kind: Join, From: NoNode, Ups: []uint32{0}},
	} {
		if err := b.Add(&n); err != nil {
			t.Fatal(err)
		}
	}
	g := b.Graph()
	text := func(n uint32) (s string) {
		for _, r := range g.Value(n) {
			if r.Bracket != 0 {
				s += string(r.Bracket)
			} else {
				s += string(rune('0' + r.Ordinal))
			}
		}
		return s
	}
	for n, want := range []string{"0", "[[12][3]]", "[0[[12][3]]]", "[]"} {
		if got := text(uint32(n)); got != want {
			t.Errorf("node %d: %s, want %s", n, got, want)
		}
	}
}
