package state

import "maps"

// Go's maps never release memory when elements are deleted, and a list that is
// consumed from its front keeps the consumed part. So every checkpoint checks whether
// one has become small, and copies it.
const (
	shrinkFrom = 4096 // elements; smaller maps are left alone
	// shrinkCopies limits the elements that are copied at a time [32,768: 2
	// ms].
	shrinkCopies = 32_768
)

// largest holds the highest number of elements of each map since it was
// created.
type largest struct {
	tasks, specs, unique, debounced, dead, runs, reopened, awaiting, deciding, blobs, blobUses, unsized, held, keys, keyIDs, throttles, day, brief int
}

func (m *Machine) shrink() {
	l := &m.largest
	m.tasks = shrunk(m.tasks, &l.tasks)
	m.specs = shrunk(m.specs, &l.specs)
	m.unique = shrunk(m.unique, &l.unique)
	m.debounced = shrunk(m.debounced, &l.debounced)
	m.dead = shrunk(m.dead, &l.dead)
	m.runs = shrunk(m.runs, &l.runs)
	m.reopened = shrunk(m.reopened, &l.reopened)
	m.awaiting = shrunk(m.awaiting, &l.awaiting)
	m.deciding = shrunk(m.deciding, &l.deciding)
	m.blobs = shrunk(m.blobs, &l.blobs)
	m.blobUses = shrunk(m.blobUses, &l.blobUses)
	m.unsized = shrunk(m.unsized, &l.unsized)
	m.held = shrunk(m.held, &l.held)
	m.idem.known = shrunk(m.idem.known, &l.keys)
	m.idem.rest = shrunk(m.idem.rest, &l.keyIDs)
	m.idem.day = shrunkList(m.idem.day, &l.day)
	m.idem.brief = shrunkList(m.idem.brief, &l.brief)
	m.throttles.known = shrunk(m.throttles.known, &l.throttles)
}

// shrunk returns the map, or a smaller copy of it.
func shrunk[K comparable, V any](old map[K]V, limit *int) map[K]V {
	if !shrinks(len(old), limit) {
		return old
	}
	small := make(map[K]V, len(old))
	// order: does not matter for a map
	maps.Copy(small, old)
	return small
}

func shrunkList[T any](old []T, limit *int) []T {
	if !shrinks(len(old), limit) {
		return old
	}
	return append(make([]T, 0, len(old)), old...)
}

// shrinks reports whether n elements are so few, compared with the highest
// number, that a copy pays. If so, it resets the highest number.
func shrinks(n int, limit *int) bool {
	*limit = max(*limit, n)
	if *limit < shrinkFrom || n > *limit/8 || n > shrinkCopies {
		return false
	}
	*limit = n
	return true
}
