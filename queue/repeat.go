package queue

import "slices"

// Loss is the cause for which an attempt ended without an outcome of its own. Zero means none.
type Loss uint8

// The causes of lost attempts. Their numbers are stored.
const (
	LossWorker   Loss = iota + 1 // the worker died, or could not reach the cluster in time
	LossSandbox                  // the sandbox crashed
	LossStorage                  // the worker could not read or store the attempt's files or replay log
	LossShutdown                 // the worker stopped as planned, and could not wait any longer
	LossMemory                   // the worker evicted the attempt to free memory
	LossStop                     // an operator stopped the task's namespace or module
)

var lossNames = [...]string{
	LossWorker: "worker_lost", LossSandbox: "sandbox_crashed", LossStorage: "storage_failed",
	LossShutdown: "worker_shutdown", LossMemory: "low_memory", LossStop: "stopped",
}

// String returns the name of the cause in the API and in metrics, or "" if there is no such cause.
func (l Loss) String() string {
	if int(l) >= len(lossNames) {
		return ""
	}
	return lossNames[l]
}

// LossOf returns the cause of a lost attempt that has ended with e.
func LossOf(e *Error) Loss {
	switch {
	case e.Loss.String() != "":
		return e.Loss
	case e.Type == ErrCrashed:
		return LossSandbox
	}
	return LossWorker
}

// Repeat records a lost attempt after which its task was queued again.
type Repeat struct {
	Cause   Loss
	Attempt uint32 // its number, which the next attempt has, too
	Worker  string
	At      int64 // the cluster's time
	// Started reports that the attempt is known to have started. Otherwise, it may have.
	Started     bool
	MemoryBytes int64 // that the attempt was using, or 0 if that is unknown
}

// CostsDelivery reports whether the loss counts towards max_deliveries. That limit protects the cluster
// from tasks that kill their workers, so it ignores the attempts that Windrow ends on purpose.
func (r *Repeat) CostsDelivery() bool {
	return r.Started && r.Cause != LossShutdown && r.Cause != LossMemory && r.Cause != LossStop
}

const (
	// MaxRepeats is the number of repeats whose details a task keeps.
	MaxRepeats = 20
	// MaxEvictions limits how often one attempt is repeated for lack of memory.
	MaxEvictions = 10
)

// Repeats is the history of a task's repeats. It is immutable, because readers share it. Nil is the empty history.
type Repeats struct {
	Count  uint32
	Recent []Repeat // at most MaxRepeats, oldest first
}

// With returns the history with one more repeat.
func (h *Repeats) With(r Repeat) *Repeats {
	if h == nil {
		h = &Repeats{}
	}
	kept := h.Recent[max(0, len(h.Recent)+1-MaxRepeats):]
	return &Repeats{Count: h.Count + 1, Recent: slices.Concat(kept, []Repeat{r})}
}

// Evictions describes the earlier starts of an attempt that workers have ended to free memory.
type Evictions struct {
	Count       uint32
	MemoryBytes int64 // the most that one of them was using
}

// Evictions returns those of the attempt with a number.
func (h *Repeats) Evictions(attempt uint32) Evictions {
	var e Evictions
	if h == nil {
		return e
	}
	for _, r := range h.Recent {
		if r.Attempt == attempt && r.Cause == LossMemory {
			e.Count++
			e.MemoryBytes = max(e.MemoryBytes, r.MemoryBytes)
		}
	}
	return e
}

// EndsWith reports whether the last repeat was that of the attempt with a number.
func (h *Repeats) EndsWith(attempt uint32) bool {
	return h != nil && len(h.Recent) > 0 && h.Recent[len(h.Recent)-1].Attempt == attempt
}

// AtMostOnce reports whether the task must fail instead of repeating an attempt that may have had side effects.
func (s *Spec) AtMostOnce() bool { return s.AckEarly || s.MaxDeliveries == 1 }
