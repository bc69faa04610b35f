package match

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// Session is a worker's open session in the index.
type Session struct {
	ID                queue.Fence
	Running, Prefetch uint32
	Outstanding       uint32
	Silent            bool
	Namespaces        []string // namespaces that the worker serves, sorted; empty: all
	class             *WorkerClass
	long              map[*Namespace]uint32 // number of assigned long tasks
	counted           uint32                // slots that its class has counted for it
	pos               int32
}

// free returns the number of further assignments that the session accepts.
func (s *Session) free() int64 {
	if s.Silent {
		return 0
	}
	return int64(s.Running) + int64(s.Prefetch) - int64(s.Outstanding)
}

// slots returns the number of further assignments that would start immediately.
func (s *Session) slots() int64 {
	if s.Silent {
		return 0
	}
	return int64(s.Running) - int64(s.Outstanding)
}

// RoomFor returns how many tasks like i the session can take over from the session from, which may be itself.
// It follows the rules of Pair, except for the limits that an assigned task already holds.
func (s *Session) RoomFor(i *Item, from *Session) int64 {
	switch {
	case s.class == nil || !s.class.serves(i.ReadyQueue):
		return 0
	case s.class != from.class && !s.class.leavesRoomForOthers(i.ReadyQueue.Namespace):
		return 0
	case i.limits():
		return max(s.slots(), 0)
	}
	return max(s.free(), 0)
}

// Open adds a session that serves these queues, which must be sorted. An empty
// list means all queues.
func (x *Index) Open(s *Session, queues []string, now int64) {
	at, found := slices.BinarySearchFunc(x.classes, queues, func(c *WorkerClass, q []string) int {
		return cmp.Or(slices.Compare(c.Queues, q), slices.Compare(c.Namespaces, s.Namespaces))
	})
	if !found {
		c := newClass(x, queues, s.Namespaces)
		x.classes = slices.Insert(x.classes, at, c)
		for _, ns := range x.namespaces { // order: the heaps of a class have their own order
			for _, l := range ns.ready { // order: the heaps of a class have their own order
				if c.serves(l) {
					c.attach(l)
					x.refresh(l, now)
				}
			}
		}
	}
	s.class = x.classes[at]
	s.class.sessions.Push(s)
	s.class.join(s)
}

// Close removes a session. A class without sessions is deleted.
func (x *Index) Close(s *Session) {
	c := s.class
	c.sessions.Remove(s)
	c.leave(s)
	s.class = nil
	if c.sessions.Len() > 0 {
		return
	}
	x.classes = slices.DeleteFunc(x.classes, func(o *WorkerClass) bool { return o == c })
	for l := range c.entries { // order: each queue removes the class independently
		l.entries = slices.DeleteFunc(l.entries, func(e *classEntry) bool { return e.class == c })
	}
}

// Update applies a session's changed credit.
func (x *Index) Update(s *Session) {
	if s.class != nil {
		s.class.sessions.Fix(s)
		s.class.resize(s, 1)
	}
}
