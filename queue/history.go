package queue

import "slices"

// HistoryKind says what a durable function did.
type HistoryKind uint8

// The kinds of history events. Their numbers are stored.
const (
	HistoryStartChildren HistoryKind = iota
	HistorySleep
	HistoryWaitSignal
	HistoryWaitChildren
	HistorySendSignal
	HistoryCancelChild
)

// String returns the name of the kind in the API.
func (k HistoryKind) String() string {
	return nameAt(int(k), "start_children", "sleep", "wait_signal", "wait_children", "send_signal", "cancel_child")
}

// WaitOutcome says how a wait has ended. Zero means that it has not.
type WaitOutcome uint8

// The outcomes of waits. Their numbers are stored.
const (
	WaitDone WaitOutcome = iota + 1
	WaitTimedOut
	WaitCancelled
	WaitRejected // a child or a signal that the function had requested was rejected
)

// String returns the name of the outcome in the API.
func (o WaitOutcome) String() string {
	return nameAt(int(o), "", "done", "timeout", "cancelled", "rejected")
}

func nameAt(i int, names ...string) string {
	if i >= len(names) {
		return ""
	}
	return names[i]
}

// HistoryEvent is a wait of a durable function, or the start of some children.
type HistoryEvent struct {
	Kind        HistoryKind
	Outcome     WaitOutcome
	Runs        uint32 // number of children
	Run         ID     // the first of them
	Signal      string
	At, EndedAt int64 // the cluster's time
}

// MaxHistory is the number of events that a task keeps. Each wait writes all of them again.
const MaxHistory = 40

// History lists what a durable function has done. It is immutable, because readers share it.
type History struct {
	StartedAt int64          // of the attempt that ended in the first wait
	Waits     uint32         // including the omitted ones
	Omitted   uint32         // number of older events
	Events    []HistoryEvent // oldest first
}

// With returns the history with one more event.
func (h History) With(e HistoryEvent) *History {
	dropped := max(0, len(h.Events)+1-MaxHistory)
	h.Omitted += uint32(dropped)
	h.Events = slices.Concat(h.Events[dropped:], []HistoryEvent{e})
	if e.Kind != HistoryStartChildren {
		h.Waits++
	}
	return &h
}

// WithLast returns the history with another last event. It must not be empty.
func (h History) WithLast(e HistoryEvent) *History {
	h.Events = slices.Concat(h.Events[:len(h.Events)-1], []HistoryEvent{e})
	return &h
}
