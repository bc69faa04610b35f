package match

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/limit"
)

// unit is the amount by which a dispatch increases the tag of a flow or a
// namespace.
const unit = int64(1) << 20

// ReadyQueue holds the ready tasks of a queue. It has one flow for each
// fairness key. The flows take turns by start-time fair queueing.
type ReadyQueue struct {
	Namespace *Namespace
	Name      string
	Paused    bool
	// Virtual is the tag of the flow that was served last. A flow's next tag
	// counts from here at least, so that an idle flow saves up no more than one
	// turn.
	Virtual int64
	rate    limit.Limiter
	flows   map[string]*Flow
	active  heap.Heap[*Flow]
	idle    heap.Heap[*Flow] // flows without tasks whose tag is still ahead of Virtual
	entries []*classEntry    // its places in the classes that serve it
	woken   []*Item          // items for which a limiter has reserved slots
	parked  int              // items that wait for a limiter
}

// Flow holds the ready tasks of one fairness key in one queue.
type Flow struct {
	ReadyQueue *ReadyQueue
	Key        string
	Tag        int64
	// Live is the number of tasks with this key. The flow can be deleted at 0.
	Live  int
	items heap.Heap[*Item]
	pos   int32
}

func newReadyQueue(ns *Namespace, name string) *ReadyQueue {
	l := &ReadyQueue{Namespace: ns, Name: name, flows: map[string]*Flow{}}
	l.rate = limit.Limiter{Name: limit.Name{Kind: limit.Rate, Namespace: ns.Name, Name: name}}
	l.active = heap.New(flowBefore, func(f *Flow) *int32 { return &f.pos })
	l.idle = heap.New(idleBefore, func(f *Flow) *int32 { return &f.pos })
	return l
}

// flowBefore orders flows by their tags, and then by their first items.
func flowBefore(a, b *Flow) bool {
	if a.Tag != b.Tag {
		return a.Tag < b.Tag
	}
	return a.items.Top().Before(b.items.Top())
}

func idleBefore(a, b *Flow) bool {
	if a.Tag != b.Tag {
		return a.Tag < b.Tag
	}
	return a.Key < b.Key
}

// Flow returns the flow of a fairness key and creates it if necessary.
func (l *ReadyQueue) Flow(key string) *Flow {
	f := l.flows[key]
	if f == nil {
		f = &Flow{ReadyQueue: l, Key: key, items: newItemHeap(), pos: -1}
		l.flows[key] = f
	}
	return f
}

// Hold counts a task that uses the flow.
func (x *Index) Hold(f *Flow) {
	if f.Live == 0 && f.pos >= 0 {
		f.ReadyQueue.idle.Remove(f)
		if f.Tag <= f.ReadyQueue.Virtual { // forget would have deleted it
			f.Tag = 0
			x.changes.FlowChanged(f)
		}
	}
	f.Live++
}

// Release undoes Hold. A flow without tasks is deleted only once Virtual has
// reached its tag. Otherwise a key could jump the queue by leaving and coming
// back.
func (x *Index) Release(f *Flow) {
	f.Live--
	if f.Live == 0 && f.Key != "" {
		f.ReadyQueue.idle.Push(f)
		x.forget(f.ReadyQueue)
	}
}

// forgottenAtOnce is the number of flows that one call of forget deletes. A queue can
// have any number of fairness keys.
const forgottenAtOnce = 4

func (x *Index) forget(l *ReadyQueue) {
	for n := 0; n < forgottenAtOnce && l.idle.Len() > 0 && l.idle.Top().Tag <= l.Virtual; n++ {
		f := l.idle.Top()
		l.idle.Remove(f)
		delete(l.flows, f.Key)
		x.changes.FlowDropped(f)
	}
}

// LoadFlow restores a stored flow after a restart. Call FinishRestore once all tasks
// are loaded.
func (l *ReadyQueue) LoadFlow(key string, tag int64) { l.Flow(key).Tag = tag }

// FinishRestore collects the flows without tasks after a restart, and marks the limiters
// that can wake an item.
func (x *Index) FinishRestore(now int64) {
	for l := range x.parked { // order: the heap has its own order
		if x.next(l, now) != nil {
			x.Wake(l)
		}
	}
	for _, l := range x.allReadyQueues() {
		for _, f := range l.flows { // order: the idle heap has its own order
			if f.Live == 0 && f.Key != "" {
				l.idle.Push(f)
			}
		}
	}
}

// SetRate sets the queue's rate limit.
func (l *ReadyQueue) SetRate(r queue.Rate) { l.rate.Rate = r }

// Rate returns the limiter of the queue's rate limit.
func (l *ReadyQueue) Rate() *limit.Limiter { return &l.rate }

// RateNext returns the time of the next start that the rate limit allows.
func (l *ReadyQueue) RateNext() int64 { return l.rate.Next }

// SetRateNext restores the time of the next start.
func (l *ReadyQueue) SetRateNext(t int64) { l.rate.Next = t }

// open reports whether a task of the queue may be assigned now.
func (l *ReadyQueue) open(now int64) bool {
	return l.active.Len() > 0 && !l.Paused && l.rate.Allows(1, now)
}

// mayReserve reports whether limiters may reserve slots for the queue's tasks. If
// the queue is paused or no worker serves it, a reservation would only block
// others.
func (l *ReadyQueue) mayReserve() bool {
	return !l.Paused && l.Served()
}

// head returns the queue's next task.
func (l *ReadyQueue) head() *Item { return l.active.Top().items.Top() }

func readyQueueBefore(a, b *classEntry) bool {
	x, y := a.ready.head(), b.ready.head()
	if x.Rank != y.Rank {
		return x.Rank < y.Rank
	}
	if x.Seq != y.Seq {
		return x.Seq < y.Seq
	}
	return cmp.Less(a.ready.Name, b.ready.Name)
}

// RateLimited reports whether the queue has a rate limit.
func (l *ReadyQueue) RateLimited() bool { return l.rate.Rate.N > 0 }

// Served reports whether a worker with slots serves the queue.
func (l *ReadyQueue) Served() bool {
	return slices.ContainsFunc(l.entries, func(e *classEntry) bool { return e.class.slots > 0 })
}

// Parked returns the number of tasks of the queue that wait for a limiter.
func (l *ReadyQueue) Parked() int { return l.parked }

// Next returns the queue's next task, or nil if none is ready.
func (l *ReadyQueue) Next() *Item {
	if l.active.Len() == 0 {
		return nil
	}
	return l.head()
}
