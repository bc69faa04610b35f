package match

import "slices"

// Namespace holds the ready queues of a namespace. Namespaces take turns in the
// same way as flows.
type Namespace struct {
	Name  string
	Tag   int64
	ready map[string]*ReadyQueue

	settings Settings
	assigned uint32 // number of assigned tasks
}

// Settings limits the tasks of a namespace.
type Settings struct {
	Stopped bool
	Running uint32 // limit of concurrent assignments; 0 for none
}

// Long is the timeout in nanoseconds from which a task always counts as long.
// While several namespaces are in use, the long tasks of one namespace cannot
// fill all slots of a class.
const Long = int64(600e9)

// Quick is the longest time in nanoseconds for a successful attempt to count as
// quick. After a quick attempt, the next tasks with this name do not count as
// long.
const Quick = int64(1e9)

// leastShared is the number of slots from which a class also counts tasks with
// shorter timeouts as long. With fewer slots, a reserved part would be too
// large.
const leastShared = 4

// countsAsLong reports whether an item counts as long if the class runs it now.
func (c *WorkerClass) countsAsLong(i *Item) bool {
	return i.LongTimeout || i.Pace != nil && i.Pace.Limit == 0 && c.slots >= leastShared
}

// slotsForShortTasks returns the number of a class's slots that the long tasks of one
// namespace cannot use.
func slotsForShortTasks(slots uint32) uint32 {
	if slots < 2 {
		return 0
	}
	return (slots + 7) / 8
}

// Set applies the settings of a namespace.
func (x *Index) Set(namespace string, s Settings) {
	x.settings[namespace] = s
	if s == (Settings{}) {
		delete(x.settings, namespace)
	}
	if ns := x.namespaces[namespace]; ns != nil {
		ns.settings = s
		x.reconsider(ns)
	}
}

// Share sets whether several namespaces are in use.
func (x *Index) Share(several bool) {
	if x.several != several {
		x.several = several
		x.reconsiderAll()
	}
}

func (x *Index) reconsiderAll() {
	for _, ns := range x.namespaces { // order: each is independent
		x.reconsider(ns)
	}
}

// reconsider opens or closes a namespace in all classes.
func (x *Index) reconsider(ns *Namespace) {
	for _, c := range x.classes {
		if t := c.byNS[ns]; t != nil {
			c.updateTurn(t)
		}
	}
}

// admits reports whether a class may run more tasks of a namespace.
func (c *WorkerClass) admits(ns *Namespace) bool {
	if s := ns.settings; s.Stopped || s.Running > 0 && ns.assigned >= s.Running {
		return false
	}
	return c.leavesRoomForOthers(ns)
}

// leavesRoomForOthers reports whether another long task of a namespace would leave the reserved slots free.
func (c *WorkerClass) leavesRoomForOthers(ns *Namespace) bool {
	return !c.index.several || c.long[ns] == 0 || c.long[ns]+slotsForShortTasks(c.slots) < c.slots
}

// updateTurn moves a namespace to its place among the turns of the class.
func (c *WorkerClass) updateTurn(t *turn) {
	open := t.open.Len() > 0 && c.admits(t.ns)
	switch {
	case open && t.pos < 0:
		c.turns.Push(t)
	case open:
		c.turns.Fix(t)
	case t.pos >= 0:
		c.turns.Remove(t)
	}
}

// resize updates the class's slots after a session's credit has changed. With
// by = 0 it removes the session's slots.
func (c *WorkerClass) resize(s *Session, by uint32) {
	now := s.Running * by
	if now == s.counted {
		return
	}
	c.slots += now - s.counted
	s.counted = now
	if c.slots == 0 {
		for l := range c.entries { // order: each queue is independent
			c.index.withdraw(l)
		}
	}
	for ns := range c.long { // order: each is independent
		if t := c.byNS[ns]; t != nil {
			c.updateTurn(t)
		}
	}
}

// Assign counts an item that was assigned to a session.
func (x *Index) Assign(s *Session, i *Item) {
	ns := i.ReadyQueue.Namespace
	s.Outstanding++
	ns.assigned++
	if i.Long {
		if s.long == nil {
			s.long = map[*Namespace]uint32{}
		}
		s.long[ns]++
		if s.class != nil {
			s.class.long[ns]++
		}
	}
}

// Reassign assigns a returned item to a session without Pair. See Session.RoomFor.
func (x *Index) Reassign(s *Session, i *Item) {
	x.Assign(s, i)
	x.Update(s)
	x.reconsider(i.ReadyQueue.Namespace)
}

// Return undoes Assign.
func (x *Index) Return(s *Session, i *Item) {
	ns := i.ReadyQueue.Namespace
	s.Outstanding--
	ns.assigned--
	if i.Long {
		lower(s.long, ns, 1)
		if s.class != nil {
			lower(s.class.long, ns, 1)
		}
	}
	x.Update(s)
	if i.Long || ns.settings.Running > 0 {
		x.reconsider(ns)
	}
}

func lower(counts map[*Namespace]uint32, ns *Namespace, by uint32) {
	counts[ns] -= by
	if counts[ns] == 0 {
		delete(counts, ns)
	}
}

// join adds a session's long tasks and slots to its class.
func (c *WorkerClass) join(s *Session) {
	for ns, n := range s.long { // order: sums
		c.long[ns] += n
	}
	c.resize(s, 1)
}

func (c *WorkerClass) leave(s *Session) {
	for ns, n := range s.long { // order: sums
		lower(c.long, ns, n)
	}
	c.resize(s, 0)
	for ns := range s.long { // order: each is independent
		if t := c.byNS[ns]; t != nil {
			c.updateTurn(t)
		}
	}
}

// servesNamespace reports whether the workers of the class accept tasks of a
// namespace.
func (c *WorkerClass) servesNamespace(name string) bool {
	if len(c.Namespaces) == 0 {
		return true
	}
	_, ok := slices.BinarySearch(c.Namespaces, name)
	return ok
}

// Namespaces returns the names of all namespaces that have queues, in no
// particular order.
func (x *Index) Namespaces() []string {
	names := make([]string, 0, len(x.namespaces))
	for n := range x.namespaces { // order: the caller sorts
		names = append(names, n)
	}
	return names
}

// Assigned returns the number of assigned tasks of a namespace.
func (x *Index) Assigned(namespace string) uint32 {
	if ns := x.namespaces[namespace]; ns != nil {
		return ns.assigned
	}
	return 0
}
