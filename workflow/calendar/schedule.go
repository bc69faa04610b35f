package calendar

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"math/bits"
	"time"
)

// Schedule is a parsed Rule. It is immutable and safe for concurrent use. The
// zero Schedule has no ticks.
type Schedule struct {
	ticks      source
	zone       *time.Location
	start, end time.Time // zero for no limit
	jitter     time.Duration
}

// source computes ticks without Start and End. It is called only for times from
// dawn to dusk.
type source interface {
	// next returns the first tick after a time, or false if there is none.
	next(after time.Time) (time.Time, bool)
}

// Zone returns the time zone of the schedule. Ticks are returned in this zone.
func (s Schedule) Zone() *time.Location {
	if s.zone == nil {
		return time.UTC
	}
	return s.zone
}

// Next returns the first tick after a time, or false if there is none.
func (s Schedule) Next(after time.Time) (time.Time, bool) {
	if !s.start.IsZero() && after.Before(s.start) {
		after = s.start.Add(-1)
	}
	t, ok := next(s.ticks, after)
	if !ok || !s.end.IsZero() && t.After(s.end) {
		return time.Time{}, false
	}
	return t.In(s.Zone()), true
}

// Prev returns the last tick before a time, or false if there is none.
func (s Schedule) Prev(before time.Time) (time.Time, bool) {
	if !s.end.IsZero() && before.After(s.end) {
		before = s.end.Add(1)
	}
	t, ok := prev(s.ticks, before)
	if !ok || t.Before(s.start) {
		return time.Time{}, false
	}
	return t.In(s.Zone()), true
}

// Upcoming returns up to n ticks after a time.
func (s Schedule) Upcoming(after time.Time, n int) []time.Time {
	ticks, _ := s.Missed(after, dusk, n)
	return ticks
}

// Missed returns the ticks after from, up to and including to, earliest first.
// If there are more than limit, it returns the first ones and true.
func (s Schedule) Missed(from, to time.Time, limit int) (ticks []time.Time, more bool) {
	for t, ok := s.Next(from); ok && !t.After(to); t, ok = s.Next(t) {
		if len(ticks) >= limit {
			return ticks, true
		}
		ticks = append(ticks, t)
	}
	return ticks, false
}

// Interval returns the data interval of a tick: from the previous tick to this
// one. It ignores the schedule's Start. The interval is empty if there is no
// previous tick, or if the schedule is a list of times.
func (s Schedule) Interval(tick time.Time) (start, end time.Time) {
	if _, listed := s.ticks.(list); !listed {
		if t, ok := prev(s.ticks, tick); ok {
			return t.In(s.Zone()), tick
		}
	}
	return tick, tick
}

// Delay returns the delay before the work of a tick starts. It is at least 0
// and less than the jitter, evenly distributed over names and ticks, and the
// same on every node.
func (s Schedule) Delay(name string, tick time.Time) time.Duration {
	if s.jitter <= 0 {
		return 0
	}
	seed := binary.BigEndian.AppendUint64([]byte(name), uint64(tick.UnixNano()))
	sum := sha256.Sum256(seed)
	scaled, _ := bits.Mul64(binary.BigEndian.Uint64(sum[:8]), uint64(s.jitter))
	return time.Duration(scaled)
}

// next calls a source only with times that it accepts.
func next(s source, after time.Time) (time.Time, bool) {
	if s == nil || !after.Before(dusk) {
		return time.Time{}, false
	}
	if after.Before(dawn) {
		after = dawn.Add(-1)
	}
	t, ok := s.next(after)
	if !ok || !t.Before(dusk) {
		return time.Time{}, false
	}
	return t, true
}

// prev finds the last tick before a time with a binary search that uses only
// next. So there is only one way to compute ticks.
func prev(s source, before time.Time) (time.Time, bool) {
	if before.After(dusk) {
		before = dusk
	}
	low, ok := next(s, time.Time{})
	if !ok || !low.Before(before) {
		return time.Time{}, false
	}
	// invariant: low is a tick, and there is none between high and before
	for high := before; ; {
		middle := low.Add(high.Sub(low) / 2)
		if t, ok := next(s, middle); ok && t.Before(before) {
			low = t
			continue
		}
		high = middle
		if t, ok := next(s, low); !ok || !t.Before(before) {
			return low, true
		}
	}
}

// Stamp adds the schedule and the tick to a run's metadata, a JSON object. A
// tick of 0 marks a run that was started by hand at now. The run of a workflow,
// which has the key "workflow", also gets its logical date and data interval.
func (s Schedule) Stamp(meta []byte, schedule string, tick, now int64) []byte {
	all := map[string]json.RawMessage{}
	if json.Unmarshal(meta, &all) != nil {
		return meta
	}
	set := func(name, text string) {
		all[name], _ = json.Marshal(text) // strings always encode
	}
	set("schedule", schedule)
	at := time.Unix(0, now)
	if tick != 0 {
		at = time.Unix(0, tick)
		set("tick", at.UTC().Format(time.RFC3339Nano))
	}
	if all["workflow"] != nil {
		start, end := s.Interval(at)
		set("logical_date", at.UTC().Format(time.RFC3339Nano))
		set("data_interval_start", start.UTC().Format(time.RFC3339Nano))
		set("data_interval_end", end.UTC().Format(time.RFC3339Nano))
	}
	out, err := json.Marshal(all)
	if err != nil {
		return meta
	}
	return out
}
