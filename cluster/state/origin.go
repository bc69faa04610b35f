package state

import (
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Ancestor is a task from which another one comes. It is empty if there is none.
type Ancestor struct {
	ID     queue.ID
	Client string // the id that the client chose, if the machine still knows it
}

// originOf returns the first task of the tree that a task belongs to, and the task before it:
// the last upstream task in its run, or else the task that started the run.
func (m *Machine) originOf(t *task) (root, parent Ancestor) {
	r := m.runs.runOf(t)
	if r == nil || !r.begun() {
		return root, parent
	}
	first := m.runs.rootOf(t)
	if first == first.Run() {
		first = first.Plus(1)
	}
	if first != t.id {
		root = m.ancestor(first)
	}
	before := r.parent
	g := r.progress.Graph()
	if n, _ := g.At(t.id.Ordinal() - 1); n != workflow.NoNode {
		if up := lastTask(g, g.Ups(n)); up != workflow.NoNode {
			before = r.id.Plus(r.progress.Place(up) + 1)
		}
	}
	if !before.IsZero() {
		parent = m.ancestor(before)
	}
	return root, parent
}

// lastTask returns the last task among upstream nodes. It is the last one of the group if they are joins.
func lastTask(g *workflow.Graph, ups []uint32) uint32 {
	for len(ups) > 0 {
		last := ups[len(ups)-1]
		if g.Kind(last) == workflow.Task {
			return last
		}
		ups = g.Ups(last)
	}
	return workflow.NoNode
}

func (m *Machine) ancestor(id queue.ID) Ancestor {
	a := Ancestor{ID: id}
	if t := m.tasks.byID[id]; t != nil {
		a.Client = t.clientID()
	} else if r := m.runs.byID[id.Run()]; r != nil && r.begun() && id.Ordinal() > 0 {
		if n, _ := r.progress.Graph().At(id.Ordinal() - 1); n != workflow.NoNode {
			if o := r.plan.calls[n].options; o != nil && o.Client != nil {
				a.Client = o.Client.Text
			}
		}
	}
	return a
}

// clientID returns the id that the client chose, or nothing.
func (t *task) clientID() string {
	if t.extra == nil || t.extra.client == nil {
		return ""
	}
	return t.extra.client.Text
}
