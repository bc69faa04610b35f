package journal

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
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

// Flags of an encoded transition.
const (
	moveInRun = 1 << iota
	moveRun
	moveSchedule
	moveShadow
	moveSubject
)

// batch holds the events of one log entry, as a segment stores them.
type batch struct {
	index uint64
	time  int64
	moves []entry.Transition
}

func (b *batch) append(dst []byte) []byte {
	w := command.NewWriter(dst)
	w.Uint(b.index)
	w.Int(b.time)
	w.Uint(uint64(len(b.moves)))
	for i := range b.moves {
		m := &b.moves[i]
		w.ID(m.ID)
		w.String(m.Namespace)
		w.String(m.Queue)
		w.String(m.Task)
		w.Byte(byte(m.To))
		w.Uint(uint64(m.Attempt))
		w.String(m.Error)
		var flags byte
		if m.InRun {
			flags |= moveInRun
		}
		if m.Run {
			flags |= moveRun
		}
		if m.Schedule != 0 {
			flags |= moveSchedule
		}
		if m.Shadow != "" {
			flags |= moveShadow
		}
		if m.Subject != "" {
			flags |= moveSubject
		}
		w.Byte(flags)
		if m.Shadow != "" {
			w.String(m.Shadow)
		}
		if m.Schedule != 0 {
			w.Byte(byte(m.Schedule))
		}
		if m.Subject != "" {
			w.String(m.Subject)
		}
	}
	return w.Done()
}

func decodeBatch(raw []byte) (batch, error) {
	r := command.NewReader(raw)
	b := batch{index: r.Uint(), time: r.Int()}
	b.moves = make([]entry.Transition, r.Count(22))
	for i := range b.moves {
		m := &b.moves[i]
		m.ID, m.Namespace, m.Queue, m.Task = r.ID(), r.String(), r.String(), r.String()
		m.To, m.Attempt, m.Error = queue.State(r.Byte()), r.Uint32(), r.String()
		flags := r.Byte()
		m.InRun, m.Run = flags&moveInRun != 0, flags&moveRun != 0
		if flags&moveShadow != 0 {
			m.Shadow = r.String()
		}
		if flags&moveSchedule != 0 {
			m.Schedule = entry.ScheduleEvent(r.Byte())
		}
		if flags&moveSubject != 0 {
			m.Subject = r.String()
		}
	}
	if r.HasMore() {
		r.Fail()
	}
	return b, r.Err("batch of events")
}

// each calls fn for the events after an id, until fn returns false.
func (b *batch) each(after ID, fn func(*Event) bool) bool {
	for n := range b.moves {
		e := Event{ID: ID{b.index, uint32(n)}, Time: b.time, Transition: b.moves[n]}
		if e.ID.after(after) && !fn(&e) {
			return false
		}
	}
	return true
}
