package calendar

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/workflow"
)

// Backfill is a set of runs of a workflow for the ticks of its schedule in a
// span of time, mostly in the past. It is stored as a document, and the leader
// starts the runs.
type Backfill struct {
	Namespace string `json:"namespace"`
	Workflow  string `json:"workflow"`
	Schedule  string `json:"schedule"`
	// Rule is a copy of the schedule's rule from when the backfill was created.
	Rule  Rule      `json:"rule"`
	Start time.Time `json:"start"` // both inclusive
	End   time.Time `json:"end"`
	// Backward starts with the last tick.
	Backward bool `json:"backward,omitempty"`
	// Reprocess selects which ticks with an earlier run get another one.
	Reprocess string `json:"reprocess,omitempty"`
	MaxRuns   uint32 `json:"max_active_runs"`
	// Meta holds the stored fields of each run, except for its tick.
	Meta      json.RawMessage `json:"meta"`
	CreatedAt time.Time       `json:"created_at"`
	Ticks     int             `json:"ticks"`

	// Progress of the backfill: the last handled tick, the number of started
	// runs and of skipped ticks, and whether it was paused or cancelled.
	Cursor    time.Time `json:"cursor,omitzero"`
	Begun     int       `json:"begun"`
	Skipped   int       `json:"skipped"`
	Refused   int       `json:"refused,omitempty"` // number of Begun runs that could not start
	Fault     string    `json:"fault,omitempty"`   // error of the last one
	Paused    bool      `json:"paused,omitempty"`
	Cancelled bool      `json:"cancelled,omitempty"`
}

// Values of Reprocess.
const (
	ReprocessNone      = "none"      // skip ticks that had a run; the default
	ReprocessFailed    = "failed"    // run ticks again whose last run failed or was cancelled
	ReprocessCompleted = "completed" // run ticks again whose last run has ended
)

// Done reports whether all ticks are handled.
func (b *Backfill) Done() bool { return b.Cancelled || b.Begun+b.Skipped >= b.Ticks }

// Skips reports whether a tick is skipped because of the state of its last run.
// last is 0 if it had none.
func (b *Backfill) Skips(last workflow.RunState) bool {
	switch b.Reprocess {
	case ReprocessFailed:
		return last != 0 && last != workflow.Failed && last != workflow.Cancelled
	case ReprocessCompleted:
		return last != 0 && !last.Final()
	}
	return last != 0
}

// Overlaps returns the first date between Start and End whose work the backfill could repeat although Reprocess forbids it:
// the date has a run but is not a tick, and a tick next to it has none. This happens after the times of a schedule have
// changed. runs has the last state for each logical date, in Unix nanoseconds.
func (b *Backfill) Overlaps(s Schedule, runs map[int64]workflow.RunState) (time.Time, bool) {
	inside := func(t time.Time) bool { return !t.Before(b.Start) && !t.After(b.End) }
	starts := func(tick time.Time, ok bool) bool { return ok && inside(tick) && runs[tick.UnixNano()] == 0 }
	for _, date := range slices.Sorted(maps.Keys(runs)) {
		at := time.Unix(0, date).In(s.Zone())
		if !inside(at) || !b.Skips(runs[date]) || at.Nanosecond() != 0 { // a fraction of a second: the run was started without a date
			continue
		}
		if next, ok := s.Next(at.Add(-1)); !next.Equal(at) && (starts(next, ok) || starts(s.Prev(at))) {
			return at, true
		}
	}
	return time.Time{}, false
}

// Next returns up to limit of the next ticks.
func (b *Backfill) Next(s Schedule, limit int) (ticks []time.Time) {
	step, at, inside := s.Next, b.Start.Add(-1), func(t time.Time) bool { return !t.After(b.End) }
	if b.Backward {
		step, at, inside = s.Prev, b.End.Add(1), func(t time.Time) bool { return !t.Before(b.Start) }
	}
	if !b.Cursor.IsZero() {
		at = b.Cursor
	}
	for len(ticks) < limit {
		t, ok := step(at)
		if !ok || !inside(t) {
			break
		}
		ticks, at = append(ticks, t), t
	}
	return ticks
}
