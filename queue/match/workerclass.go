package match

import (
	"slices"

	"github.com/windrow-dev/windrow/queue/heap"
)

// WorkerClass holds the sessions that serve the same queues and namespaces. It
// orders the open ready queues among them: by namespace, then by the rank of
// their first task.
type WorkerClass struct {
	Queues     []string // sorted; empty: all
	Namespaces []string // sorted; empty: all
	index      *Index
	slots      uint32                // of all its sessions
	long       map[*Namespace]uint32 // number of assigned long tasks
	sessions   heap.Heap[*Session]
	turns      heap.Heap[*turn]
	byNS       map[*Namespace]*turn
	entries    map[*ReadyQueue]*classEntry
}

// turn holds the open ready queues of a namespace in one class.
type turn struct {
	ns   *Namespace
	open heap.Heap[*classEntry]
	pos  int32
}

// classEntry is a ready queue's place in a class. pos is -1 while the queue is
// not open.
type classEntry struct {
	ready *ReadyQueue
	class *WorkerClass
	pos   int32
}

func newClass(x *Index, queues, namespaces []string) *WorkerClass {
	c := &WorkerClass{Queues: queues, Namespaces: namespaces, index: x, long: map[*Namespace]uint32{}, byNS: map[*Namespace]*turn{},
		entries: map[*ReadyQueue]*classEntry{}}
	c.sessions = heap.New(sessionBefore, func(s *Session) *int32 { return &s.pos })
	c.turns = heap.New(turnBefore, func(t *turn) *int32 { return &t.pos })
	return c
}

// sessionBefore orders sessions by free credit, highest first, and then by id.
func sessionBefore(a, b *Session) bool {
	if fa, fb := a.free(), b.free(); fa != fb {
		return fa > fb
	}
	return a.ID.Compare(b.ID) < 0
}

func turnBefore(a, b *turn) bool {
	if a.ns.Tag != b.ns.Tag {
		return a.ns.Tag < b.ns.Tag
	}
	return a.ns.Name < b.ns.Name
}

func (c *WorkerClass) serves(l *ReadyQueue) bool {
	if !c.servesNamespace(l.Namespace.Name) {
		return false
	}
	if len(c.Queues) == 0 {
		return true
	}
	_, ok := slices.BinarySearch(c.Queues, l.Name)
	return ok
}

// attach adds a ready queue that the class serves.
func (c *WorkerClass) attach(l *ReadyQueue) {
	e := &classEntry{ready: l, class: c, pos: -1}
	c.entries[l] = e
	l.entries = append(l.entries, e)
}

// update moves the ready queue to its place after its first task has changed or
// it has opened or closed.
func (e *classEntry) update(open bool) {
	c, ns := e.class, e.ready.Namespace
	t := c.byNS[ns]
	switch {
	case open && e.pos < 0:
		if t == nil {
			t = &turn{ns: ns, pos: -1}
			t.open = heap.New(readyQueueBefore, func(e *classEntry) *int32 { return &e.pos })
			c.byNS[ns] = t
		}
		t.open.Push(e)
		c.updateTurn(t)
	case open:
		t.open.Fix(e)
	case e.pos >= 0:
		t.open.Remove(e)
		if t.open.Len() == 0 {
			c.updateTurn(t)
			delete(c.byNS, ns)
		}
	}
}

// best returns the next open ready queue, or nil.
func (c *WorkerClass) best() *ReadyQueue {
	if c.turns.Len() == 0 {
		return nil
	}
	return c.turns.Top().open.Top().ready
}

// session returns the session that should run the item, or nil.
func (c *WorkerClass) session(i *Item) *Session {
	if c.sessions.Len() == 0 {
		return nil
	}
	if !i.limits() {
		if s := c.sessions.Top(); s.free() > 0 {
			return s
		}
		return nil
	}
	var found *Session
	for _, s := range c.sessions.Items() { // order: the most slots, ties by id
		if s.slots() > 0 && (found == nil || s.preferredTo(found)) {
			found = s
		}
	}
	return found
}

// preferredTo orders sessions by their slots. The id breaks ties, so that all servers choose the same one.
func (s *Session) preferredTo(other *Session) bool {
	if s.slots() != other.slots() {
		return s.slots() > other.slots()
	}
	return s.ID.Compare(other.ID) < 0
}
