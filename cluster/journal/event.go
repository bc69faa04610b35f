package journal

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/cluster/state/entry"
)

// ID is the place of an event: the index of its log entry and its number in the
// entry. It is the same on every node, so a client can resume on another one.
type ID struct {
	Index uint64
	N     uint32
}

// String returns "INDEX-N", as users see it.
func (i ID) String() string { return fmt.Sprintf("%d-%d", i.Index, i.N) }

// ParseID parses the result of String.
func ParseID(s string) (ID, error) {
	index, n, ok := strings.Cut(s, "-")
	a, err := strconv.ParseUint(index, 10, 64)
	b, err2 := strconv.ParseUint(n, 10, 32)
	if !ok || err != nil || err2 != nil {
		return ID{}, fmt.Errorf("an event id must be INDEX-N, such as 42-0, not %q", s)
	}
	return ID{a, uint32(b)}, nil
}

// after reports whether i comes after o.
func (i ID) after(o ID) bool { return i.Index > o.Index || i.Index == o.Index && i.N > o.N }

// Event is a committed transition.
type Event struct {
	ID   ID
	Time int64 // machine time of the entry, in Unix nanoseconds
	entry.Transition
}

// batch holds the events of one log entry, as a segment stores them.
type batch struct {
	Index       uint64
	Time        int64
	Transitions []entry.Transition
}

// each calls fn for the events after an id, until fn returns false.
func (b *batch) each(after ID, fn func(*Event) bool) bool {
	for n := range b.Transitions {
		e := Event{ID: ID{b.Index, uint32(n)}, Time: b.Time, Transition: b.Transitions[n]}
		if e.ID.after(after) && !fn(&e) {
			return false
		}
	}
	return true
}
