// Package heap implements a binary heap whose elements store their position, so
// that any of them can be moved or removed. The order must be total. Then the
// result does not depend on the order of insertion, and a server that was
// rebuilt from disk makes the same choices as the others.
package heap

import "slices"

// Heap is a binary heap. New creates one.
type Heap[T any] struct {
	items []T
	less  func(a, b T) bool
	place func(T) *int32
}

// New returns an empty heap. place returns the field in which an element stores
// its position. The position is -1 while the element is not in the heap.
func New[T any](less func(a, b T) bool, place func(T) *int32) Heap[T] {
	return Heap[T]{less: less, place: place}
}

// Len returns the number of elements.
func (h *Heap[T]) Len() int { return len(h.items) }

// Top returns the least element. The heap must not be empty.
func (h *Heap[T]) Top() T { return h.items[0] }

// Items returns all elements in no particular order.
func (h *Heap[T]) Items() []T { return h.items }

// Push adds an element.
func (h *Heap[T]) Push(v T) {
	h.items = append(h.items, v)
	h.up(len(h.items) - 1)
}

// Remove removes an element.
func (h *Heap[T]) Remove(v T) {
	i := int(*h.place(v))
	last := len(h.items) - 1
	*h.place(v) = -1
	moved := h.items[last]
	var none T
	h.items[last] = none
	h.items = h.items[:last]
	if cap(h.items) > 1024 && last < cap(h.items)/4 {
		h.items = append(make([]T, 0, 2*last), h.items...)
	}
	if i == last {
		return
	}
	h.set(i, moved)
	h.Fix(moved)
}

// Fix restores the order after v has changed.
func (h *Heap[T]) Fix(v T) {
	i := int(*h.place(v))
	if !h.down(i) {
		h.up(i)
	}
}

func (h *Heap[T]) set(i int, v T) {
	h.items[i] = v
	*h.place(v) = int32(i)
}

func (h *Heap[T]) up(i int) {
	v := h.items[i]
	for i > 0 {
		parent := (i - 1) / 2
		if !h.less(v, h.items[parent]) {
			break
		}
		h.set(i, h.items[parent])
		i = parent
	}
	h.set(i, v)
}

func (h *Heap[T]) down(i int) bool {
	v, start := h.items[i], i
	for {
		child := 2*i + 1
		if child >= len(h.items) {
			break
		}
		if r := child + 1; r < len(h.items) && h.less(h.items[r], h.items[child]) {
			child = r
		}
		if !h.less(h.items[child], v) {
			break
		}
		h.set(i, h.items[child])
		i = child
	}
	h.set(i, v)
	return i > start
}

// InsertSorted inserts d into a sorted list, after all that compare equal. New
// elements usually belong at the end. Elements with the same time are ordered
// by key, because their order of arrival is lost in a restart.
func InsertSorted[T any](list []T, d T, compare func(a, b T) int) []T {
	if n := len(list); n == 0 || compare(list[n-1], d) <= 0 {
		return append(list, d)
	}
	at, _ := slices.BinarySearchFunc(list, d, func(a, d T) int { // finds the first element after d
		if compare(a, d) > 0 {
			return 1
		}
		return -1
	})
	return slices.Insert(list, at, d)
}
