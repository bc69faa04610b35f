package state

import (
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// addHistory appends an event of the attempt that has ended with o. Only people read the history: Apply decides nothing by it.
func (t *task) addHistory(o *queue.Outcome, e queue.HistoryEvent) {
	x := t.ensureExtra()
	if x.history == nil {
		x.history = &queue.History{StartedAt: o.Started}
	}
	x.history = x.history.With(e)
}

// noteChildren adds the children of an attempt to the history. A task that never waits has none.
func (t *task) noteChildren(o *queue.Outcome, runs []queue.ID, now int64) {
	if len(runs) > 0 && (o.Waits() || t.extra != nil && t.extra.history != nil) {
		t.addHistory(o, queue.HistoryEvent{Kind: queue.HistoryStartChildren, Outcome: queue.WaitDone, Run: runs[0], Runs: uint32(len(runs)), At: now})
	}
}

// noteWait adds a wait to the history. A wait for several things is named after one of them, until it ends.
func (t *task) noteWait(o *queue.Outcome, now int64) {
	e := queue.HistoryEvent{Kind: queue.HistorySleep, At: now}
	switch d := o.Defer; {
	case len(d.Wait) > 0:
		e.Kind, e.Run, e.Runs = queue.HistoryWaitChildren, d.Wait[0], uint32(len(d.Wait))
	case len(d.Signals) > 0:
		e.Kind, e.Signal = queue.HistoryWaitSignal, d.Signals[0]
	case d.Send != nil:
		e.Kind, e.Signal = queue.HistorySendSignal, d.Send.Name
	case !d.CancelRun.IsZero():
		e.Kind, e.Run, e.Runs = queue.HistoryCancelChild, d.CancelRun, 1
	}
	t.addHistory(o, e)
}

// noteResume completes the last event of the history with the answer to the wait.
func (t *task) noteResume(now int64) {
	h, w := t.extra.history, t.extra.lastWait()
	if h == nil || w == nil || len(h.Events) == 0 {
		return
	}
	e := h.Events[len(h.Events)-1]
	e.Outcome = queue.WaitDone
	inbox := t.extra.continuation.inbox
	received := slices.IndexFunc(inbox, func(s taskSignal) bool { return s.number == w.signal })
	firstEnded := slices.IndexFunc(w.runs, func(id queue.ID) bool { return !slices.Contains(w.open, id) })
	switch {
	case w.cancelled:
		e.Outcome = queue.WaitCancelled
	case w.refusal != nil:
		e.Outcome = queue.WaitRejected
	case received >= 0:
		e = queue.HistoryEvent{Kind: queue.HistoryWaitSignal, Outcome: queue.WaitDone, Signal: inbox[received].name, At: e.At}
	case firstEnded >= 0 && (w.any || len(w.open) == 0):
		e.Run, e.Runs = w.runs[firstEnded], uint32(len(w.runs)-len(w.open))
	case len(w.runs)+len(w.signals) > 0:
		e.Outcome = queue.WaitTimedOut
	}
	e.EndedAt = now
	t.extra.history = h.WithLast(e)
}
