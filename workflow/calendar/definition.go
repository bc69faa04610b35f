package calendar

import "time"

// Values of Misfire, the policy for missed ticks.
const (
	MisfireOnce = "once" // make up for the last one; the default
	MisfireSkip = "skip" // make up for none
	MisfireAll  = "all"  // make up for all
)

// MaxGrace is the limit for MisfireGrace.
const MaxGrace = MaxEvery

// Definition holds the fields of a schedule's definition that concern its
// ticks.
type Definition struct {
	Rule
	Overlap      string `json:"overlap,omitempty"`
	Misfire      string `json:"misfire,omitempty"`
	MisfireGrace Span   `json:"misfire_grace,omitempty"`
	Catchup      bool   `json:"catchup,omitempty"`
}

// Policy reports whether all missed ticks are made up for. grace is the longest
// delay in nanoseconds for which a tick is made up for, 0 for no limit.
func (d *Definition) Policy() (all bool, grace int64, err error) {
	switch d.Misfire {
	case "", MisfireOnce, MisfireSkip, MisfireAll:
	default:
		return false, 0, fault("misfire", `%q is unknown: use "once", "skip" or "all"`, clip(d.Misfire))
	}
	if d.Catchup && d.Misfire == MisfireSkip {
		return false, 0, fault("catchup", `cannot be used together with misfire %q: use "all" or "once"`, d.Misfire)
	}
	span, err := parseSpan("misfire_grace", d.MisfireGrace, 0, MaxGrace)
	return d.Catchup && d.Misfire == "" || d.Misfire == MisfireAll, int64(span), err
}

// First returns the first tick of a schedule that starts at now and has already
// handled the ticks up to seen. With catchup, the tick can be in the past. It
// returns 0 if there is none.
func (d *Definition) First(s Schedule, now, seen int64) int64 {
	after := time.Unix(0, max(now, seen))
	if d.Catchup && d.Misfire == MisfireOnce {
		if last, ok := prev(s.ticks, time.Unix(0, now+1)); ok {
			after = time.Unix(0, max(last.UnixNano()-1, seen))
		}
	} else if d.Catchup && !s.start.IsZero() {
		after = s.start.Add(-1)
		if seen >= after.UnixNano() {
			after = time.Unix(0, seen)
		}
	}
	t, ok := s.Next(after)
	if !ok {
		return 0
	}
	return t.UnixNano()
}

// justPast is the time for which a tick in the past still counts for a new
// definition. Users often write the current time.
const justPast = time.Minute

// FirstOfNew works like First for a new definition. A time in At, or the first
// tick from Start on, may be up to a minute in the past.
func (d *Definition) FirstOfNew(s Schedule, now, seen int64) int64 {
	since := time.Unix(0, now).Add(-justPast)
	if d.At == nil && (s.start.IsZero() || s.start.Before(since)) {
		return d.First(s, now, seen)
	}
	return d.First(s, since.UnixNano(), seen)
}

// HasNoTicks reports whether a rule defines no ticks.
func (r *Rule) HasNoTicks() bool {
	return r.Cron == "" && r.Every == "" && r.At == nil && r.Solar == nil
}
