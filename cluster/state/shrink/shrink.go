// Package shrink releases the memory of maps and lists that have become small. Go's maps never
// release it, and a list that is consumed from its front keeps the consumed part.
package shrink

import "maps"

const (
	shrinkFrom = 4096 // elements; smaller maps are left alone
	// shrinkCopies limits the elements that are copied at a time [32,768: 2
	// ms].
	shrinkCopies = 32_768
)

// Map returns the map, or a smaller copy of it. peak holds its highest number of elements.
func Map[K comparable, V any](old map[K]V, peak *int) map[K]V {
	if !shrinks(len(old), peak) {
		return old
	}
	small := make(map[K]V, len(old))
	// order: does not matter for a map
	maps.Copy(small, old)
	return small
}

// List works like Map for a list.
func List[T any](old []T, peak *int) []T {
	if !shrinks(len(old), peak) {
		return old
	}
	return append(make([]T, 0, len(old)), old...)
}

// shrinks reports whether n elements are so few, compared with the highest
// number, that a copy pays. If so, it resets the highest number.
func shrinks(n int, peak *int) bool {
	*peak = max(*peak, n)
	if *peak < shrinkFrom || n > *peak/8 || n > shrinkCopies {
		return false
	}
	*peak = n
	return true
}
