// Package match decides which task runs next, and on which worker. It holds the
// ready tasks in their queues, the tasks that wait for a limit, and the workers'
// sessions with their credit. Pair assigns the best ready task to a free slot.
// Namespaces take turns, and so do the fairness keys of a queue.
//
// It is plain data without a clock, a log or a goroutine. The state machine
// calls it inside Apply and stores the changes that it reports. Its choices
// depend only on the stored data, never on the history behind it.
package match

import (
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/limit"
)

// Changes receives the objects that must be stored again.
type Changes interface {
	ItemChanged(*Item)
	FlowChanged(*Flow)
	FlowDropped(*Flow)
	ReadyQueueChanged(*ReadyQueue)
	ReadyQueueDropped(*ReadyQueue)
	NamespaceChanged(*Namespace)
	NamespaceDropped(*Namespace)
	LimiterChanged(*limit.Limiter)
}

// Index holds all ready queues, waiting tasks and sessions.
type Index struct {
	// Virtual is the tag of the namespace that was served last.
	Virtual    int64
	namespaces map[string]*Namespace
	classes    []*WorkerClass // sorted by their queues and namespaces
	parked     map[*limit.Limiter]*waitlist
	several    bool                      // several namespaces are in use
	settings   map[string]Settings       // by namespace
	due        heap.Heap[*limit.Limiter] // limiters that WakeDue must check, by name
	changes    Changes
}

// NewIndex returns an empty index that reports changes to c.
func NewIndex(c Changes) *Index {
	return &Index{namespaces: map[string]*Namespace{}, settings: map[string]Settings{}, parked: map[*limit.Limiter]*waitlist{}, changes: c,
		due: heap.New(func(a, b *limit.Limiter) bool { return a.Name.Compare(b.Name) < 0 }, func(l *limit.Limiter) *int32 { return &l.Place })}
}

// Namespace returns a namespace and creates it if necessary.
func (x *Index) Namespace(name string) *Namespace {
	ns := x.namespaces[name]
	if ns == nil {
		ns = &Namespace{Name: name, ready: map[string]*ReadyQueue{}, settings: x.settings[name]}
		x.namespaces[name] = ns
	}
	return ns
}

// ReadyQueue returns the ready queue of a queue and creates it if necessary.
func (x *Index) ReadyQueue(namespace, queue string) *ReadyQueue {
	ns := x.Namespace(namespace)
	l := ns.ready[queue]
	if l == nil {
		l = newReadyQueue(ns, queue)
		ns.ready[queue] = l
		for _, c := range x.classes {
			if c.serves(l) {
				c.attach(l)
			}
		}
	}
	return l
}

// Find returns the ready queue of a queue, or nil.
func (x *Index) Find(namespace, queue string) *ReadyQueue {
	if ns := x.namespaces[namespace]; ns != nil {
		return ns.ready[queue]
	}
	return nil
}

// ReadyQueueCount returns the number of ready queues of a namespace.
func (x *Index) ReadyQueueCount(namespace string) int {
	if ns := x.namespaces[namespace]; ns != nil {
		return len(ns.ready)
	}
	return 0
}

// Drop deletes a ready queue that no task uses. With the last one it deletes
// the namespace. Fairness tags can go too, because no task waits.
func (x *Index) Drop(l *ReadyQueue) {
	for _, e := range l.entries {
		delete(e.class.entries, l)
	}
	for _, f := range l.flows { // order: each flow is dropped independently
		x.changes.FlowDropped(f)
	}
	ns := l.Namespace
	delete(ns.ready, l.Name)
	x.changes.ReadyQueueDropped(l)
	if len(ns.ready) == 0 {
		delete(x.namespaces, ns.Name)
		x.changes.NamespaceDropped(ns)
	}
}

// Push makes an item ready. The caller has set its ReadyQueue, Rank, Seq and
// Claim.
func (x *Index) Push(i *Item, flow *Flow, now int64) {
	i.Where, i.By, i.flow = Ready, 0, flow
	x.changes.ItemChanged(i)
	x.enter(i, now)
}

// Park restores an item in the waiting list of its limiter after a restart.
func (x *Index) Park(i *Item, flow *Flow) {
	i.flow = flow
	x.park(i, i.Claim.Of(i.By))
}

// Restore returns an item to the place in its stored fields after a restart.
// Call FinishRestore once all items are restored.
func (x *Index) Restore(i *Item, flow *Flow, now int64) {
	if i.From != 0 {
		x.reserve(i, i.Claim.Of(i.From))
	}
	switch i.Where {
	case Parked:
		x.Park(i, flow)
	case Ready:
		i.flow = flow
		x.enter(i, now)
	case Out, Held:
	}
}

func (x *Index) enter(i *Item, now int64) {
	f, l := i.flow, i.ReadyQueue
	f.items.Push(i)
	switch {
	case f.items.Len() == 1:
		l.active.Push(f)
	case f.items.Top() == i:
		l.active.Fix(f)
	default:
		return
	}
	x.refresh(l, now)
}

// refresh updates the classes after a queue's first task has changed or the
// queue has opened or closed.
func (x *Index) refresh(l *ReadyQueue, now int64) {
	open := l.open(now)
	for _, e := range l.entries {
		e.update(open)
	}
}

// leave removes an item from its ready queue.
func (x *Index) leave(i *Item, now int64) {
	f, l := i.flow, i.ReadyQueue
	wasHead := l.active.Len() > 0 && l.head() == i
	first := f.items.Top() == i
	f.items.Remove(i)
	switch {
	case f.items.Len() == 0:
		l.active.Remove(f)
	case first:
		l.active.Fix(f)
	}
	if wasHead || f.items.Len() == 0 {
		x.refresh(l, now)
	}
}

// Remove removes an item from any place.
func (x *Index) Remove(i *Item, now int64) {
	switch i.Where {
	case Out:
		return
	case Ready:
		x.leave(i, now)
	case Parked:
		l := i.Claim.Of(i.By)
		x.unpark(i, l)
		x.Wake(l) // it may have blocked others
	case Held:
	}
	i.Where, i.By = Out, 0
	x.changes.ItemChanged(i)
	x.endReservation(i)
}

// endReservation ends the reservation of an item, so that the limiter can serve
// the next one.
func (x *Index) endReservation(i *Item) {
	if i.From == 0 {
		return
	}
	x.Wake(x.unreserve(i))
}

// reserve reserves slots of a limiter for an item that it has woken.
func (x *Index) reserve(i *Item, l *limit.Limiter) {
	l.Woken += i.Claim.Slots(l)
	i.From = l.Kind
	i.woken = int32(len(i.ReadyQueue.woken))
	i.ReadyQueue.woken = append(i.ReadyQueue.woken, i)
}

// unreserve ends the reservation of an item and returns its limiter.
func (x *Index) unreserve(i *Item) *limit.Limiter {
	l := i.Claim.Of(i.From)
	l.Woken -= i.Claim.Slots(l)
	i.From = 0
	list := i.ReadyQueue.woken
	last := list[len(list)-1]
	list[i.woken], last.woken = last, i.woken
	list[len(list)-1] = nil
	i.ReadyQueue.woken = list[:len(list)-1]
	return l
}

func (x *Index) park(i *Item, l *limit.Limiter) {
	w := x.parked[l]
	if w == nil {
		w = &waitlist{}
		x.parked[l] = w
	}
	i.Where, i.By = Parked, l.Kind
	w.push(i, i.Claim.Slots(l))
	i.ReadyQueue.parked++
	x.changes.ItemChanged(i)
}

func (x *Index) unpark(i *Item, l *limit.Limiter) {
	w := x.parked[l]
	w.remove(i, i.Claim.Slots(l))
	i.ReadyQueue.parked--
	if w.count == 0 {
		delete(x.parked, l)
	}
}

// EachParked calls fn for each limiter for which items wait, in no particular order, with
// the first of them and their number.
func (x *Index) EachParked(fn func(l *limit.Limiter, first *Item, count int)) {
	for l, w := range x.parked { // order: for readers, who sort
		fn(l, w.first(1<<32-1), w.count)
	}
}

// Waiting returns the number of items that wait for a limiter.
func (x *Index) Waiting(l *limit.Limiter) int {
	if w := x.parked[l]; w != nil {
		return w.count
	}
	return 0
}

// Wake marks a limiter that may have free slots for its waiting items. WakeDue
// wakes them later, so that a single change does not wake more items than an
// entry may process.
func (x *Index) Wake(l *limit.Limiter) {
	if x.Waiting(l) > 0 && l.Place < 0 {
		x.due.Push(l)
	}
}

// WakeDue wakes waiting items that could be served now, up to budget. It goes
// through the limiters by name and takes the best items first. Each item
// returns to its place in its ready queue. It returns the number of woken
// items.
func (x *Index) WakeDue(now int64, budget int) (woken int) {
	for x.due.Len() > 0 {
		l := x.due.Top()
		for i := x.next(l, now); i != nil; i = x.next(l, now) {
			if woken == budget {
				return woken
			}
			x.wake(i, l, now)
			woken++
		}
		x.due.Remove(l)
	}
	return woken
}

// Prune unmarks the limiters that cannot wake an item now. What remains follows
// from the stored state, so FinishRestore marks the same ones after a restart.
func (x *Index) Prune(now int64) {
	for _, l := range slices.Clone(x.due.Items()) { // order: each limiter is independent
		if x.next(l, now) == nil {
			x.due.Remove(l)
		}
	}
}

// WakesDue reports whether WakeDue has more work.
func (x *Index) WakesDue() bool { return x.due.Len() > 0 }

func (x *Index) wake(i *Item, l *limit.Limiter, now int64) {
	x.unpark(i, l)
	i.Where, i.By = Ready, 0
	if i.ReadyQueue.mayReserve() {
		x.reserve(i, l)
	}
	x.changes.ItemChanged(i)
	x.enter(i, now)
}

// wakes reports whether a limiter may wake another item. A rate limiter wakes
// as many items as could start together after a lag. It wakes the next one only
// when one of them has started or left. The passing of time alone never wakes
// more, because a rebuilt index would not know of it.
func wakes(l *limit.Limiter, slots uint32, now int64) bool {
	if l.Kind == limit.Rate {
		return l.Allows(1, now) && l.Woken < l.Burst()
	}
	return l.Allows(l.Woken+slots, now)
}

// GiveBack releases the limits of an ended attempt.
func (x *Index) GiveBack(c *limit.Claim) {
	c.Give()
	c.Each(func(l *limit.Limiter, _ uint32) { x.Wake(l) })
}

// Refresh updates a queue after it was paused or resumed, or when its rate
// limit allows the next start.
func (x *Index) Refresh(l *ReadyQueue, now int64) {
	x.withdraw(l)
	x.refresh(l, now)
}

func (x *Index) allReadyQueues() []*ReadyQueue {
	var all []*ReadyQueue
	for _, ns := range x.namespaces { // order: sorted below
		for _, l := range ns.ready { // order: sorted below
			all = append(all, l)
		}
	}
	slices.SortFunc(all, func(a, b *ReadyQueue) int {
		if c := strings.Compare(a.Namespace.Name, b.Namespace.Name); c != 0 {
			return c
		}
		return strings.Compare(a.Name, b.Name)
	})
	return all
}
