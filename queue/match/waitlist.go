package match

import (
	"cmp"
	"slices"
	"sort"

	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/limit"
)

// Patience limits how long smaller tasks may overtake a task that needs more
// slots than are free. A task that became ready more than this many nanoseconds
// later has to wait. So a large task is overtaken by some small ones, but not
// forever.
const Patience = int64(10e9)

// waitlist holds the items that wait for a limiter, grouped by the number of
// slots they need.
type waitlist struct {
	blocks []*sizeBlock // sorted by slots; no block is empty
	count  int
}

// sizeBlock is a part of a waitlist. With it, first need not visit every number of
// slots, because each task can need a different one.
type sizeBlock struct {
	sizes []*sizeList // sorted by slots; no list is empty
	first *Item       // of all lists
}

type sizeList struct {
	slots uint32
	items heap.Heap[*Item]
}

// maxBlock is the number of lists at which a block is split. Tests lower it.
var maxBlock = 256

// place returns the block and the index in it for a number of slots.
func (w *waitlist) place(slots uint32) (block, at int, found bool) {
	block = max(sort.Search(len(w.blocks), func(i int) bool { return w.blocks[i].sizes[0].slots > slots })-1, 0)
	at, found = slices.BinarySearchFunc(w.blocks[block].sizes, slots, func(s *sizeList, n uint32) int { return cmp.Compare(s.slots, n) })
	return block, at, found
}

func (w *waitlist) push(i *Item, slots uint32) {
	if len(w.blocks) == 0 {
		w.blocks = []*sizeBlock{{sizes: []*sizeList{{slots: slots, items: newItemHeap()}}}}
	}
	block, at, found := w.place(slots)
	b := w.blocks[block]
	if !found {
		b.sizes = slices.Insert(b.sizes, at, &sizeList{slots: slots, items: newItemHeap()})
	}
	b.sizes[at].items.Push(i)
	w.count++
	if b.first == nil || i.Before(b.first) {
		b.first = i
	}
	if half := len(b.sizes) / 2; len(b.sizes) == maxBlock {
		other := &sizeBlock{sizes: slices.Clone(b.sizes[half:])}
		b.sizes = slices.Delete(b.sizes, half, len(b.sizes))
		b.update()
		other.update()
		w.blocks = slices.Insert(w.blocks, block+1, other)
	}
}

func (w *waitlist) remove(i *Item, slots uint32) {
	block, at, _ := w.place(slots)
	b := w.blocks[block]
	b.sizes[at].items.Remove(i)
	w.count--
	if b.sizes[at].items.Len() == 0 {
		b.sizes = slices.Delete(b.sizes, at, at+1)
	}
	if len(b.sizes) == 0 {
		w.blocks = slices.Delete(w.blocks, block, block+1)
	} else if b.first == i {
		b.update()
	}
}

// update finds the first item of a block.
func (b *sizeBlock) update() { b.first = b.upTo(1<<32 - 1) }

// upTo returns the first item of a block that needs at most the given number of slots,
// or nil.
func (b *sizeBlock) upTo(slots uint32) (first *Item) {
	for _, s := range b.sizes {
		if s.slots > slots {
			break
		}
		first = sooner(first, s.items.Top())
	}
	return first
}

// first returns the first item that needs at most the given number of slots, or
// nil.
func (w *waitlist) first(slots uint32) (first *Item) {
	for _, b := range w.blocks {
		if b.sizes[len(b.sizes)-1].slots > slots {
			return sooner(first, b.upTo(slots))
		}
		first = sooner(first, b.first)
	}
	return first
}

// sooner returns the item that comes first. Either can be nil.
func sooner(a, b *Item) *Item {
	if a == nil || b != nil && b.Before(a) {
		return b
	}
	return a
}

// next returns the item that the limiter can serve now, or nil.
func (x *Index) next(l *limit.Limiter, now int64) *Item {
	w := x.parked[l]
	if w == nil {
		return nil
	}
	if l.Kind == limit.Rate {
		if !wakes(l, 1, now) {
			return nil
		}
		return w.first(1)
	}
	i := w.first(l.Free())
	if i == nil || x.blocks(l, i) {
		return nil
	}
	return i
}

// blocks reports whether free slots are reserved for a task that has waited
// much longer than i.
func (x *Index) blocks(l *limit.Limiter, i *Item) bool {
	w := x.parked[l]
	if w == nil || l.Kind == limit.Rate {
		return false
	}
	oldest := w.first(l.Limit) // ignore tasks that need more than the limit: they can never run
	return oldest != nil && oldest != i && oldest.Claim.Slots(l) > l.Free() && i.Rank-oldest.Rank >= Patience
}

// withdraw cancels the slots reserved for tasks of a queue that assigns none at
// the moment.
func (x *Index) withdraw(l *ReadyQueue) {
	if l.mayReserve() {
		return
	}
	for len(l.woken) > 0 {
		i := l.woken[len(l.woken)-1]
		x.endReservation(i)
		x.changes.ItemChanged(i)
	}
}
