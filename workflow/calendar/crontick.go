package calendar

import (
	"math"
	"math/bits"
	"time"
)

// cronTicks ticks when the local time of a zone matches its fields.
//
// A local time is represented by the Unix time at which a UTC clock would show
// the same. Between two changes of the zone's offset, local time and Unix time
// differ by a constant. So the ticks are searched in one such period after the
// other, and the effect of each change is handled between them.
type cronTicks struct {
	fields fields
	zone   *time.Location
}

const secondsADay = 24 * 3600

func (w cronTicks) next(after time.Time) (time.Time, bool) {
	s := w.stretch(time.Unix(after.Unix(), 0))
	from := after.Unix() + s.offset + 1
	// in a repeated hour, only hourly rules tick again
	if !w.hourly() {
		from = max(from, s.shownBefore)
	}
	for {
		if r, ok := w.fields.next(from, s.end+s.offset); ok {
			return time.Unix(r-s.offset, 0).UTC(), true
		}
		if s.end >= dusk.Unix() {
			return time.Time{}, false
		}
		ahead := w.stretch(time.Unix(s.end, 0))
		last, first := s.end+s.offset, s.end+ahead.offset
		if _, ok := w.fields.next(max(from, last), first); ok { // the clock skipped this tick
			return time.Unix(s.end, 0).UTC(), true
		}
		from = max(from, last, first)
		if w.hourly() {
			from = first
		}
		s = ahead
	}
}

// hourly reports whether a rule ticks in every hour, without naming hours.
func (w cronTicks) hourly() bool { return hours.full(w.fields.hour) }

// zonePeriod is a period in which a zone's offset does not change.
type zonePeriod struct {
	end         int64 // Unix seconds, exclusive
	offset      int64 // of local time, in seconds east of UTC
	shownBefore int64 // first local time that was not shown before this period
}

func (w cronTicks) stretch(at time.Time) zonePeriod {
	at = at.In(w.zone)
	_, offset := at.Zone()
	first, last := at.ZoneBounds()
	s := zonePeriod{end: dusk.Unix(), offset: int64(offset), shownBefore: math.MinInt64}
	if !first.IsZero() {
		_, before := first.Add(-1).Zone()
		s.shownBefore = first.Unix() + int64(before)
	}
	if last.IsZero() {
		return s
	}
	s.end = min(s.end, last.Unix())
	if s.end <= at.Unix() {
		// Package time assumes that every year has 365 days. On the last day of
		// a leap year, the end that it returns has already passed.
		s.end = (at.Unix()/secondsADay + 1) * secondsADay
	}
	return s
}

// next returns the first matching local time from the given one on and before
// limit.
func (f fields) next(from, limit int64) (int64, bool) {
	day, second := from/secondsADay, from%secondsADay
	if second < 0 {
		day, second = day-1, second+secondsADay
	}
	for day*secondsADay < limit {
		date := time.Unix(day*secondsADay, 0).UTC()
		if f.month&(1<<date.Month()) == 0 {
			first := time.Date(date.Year(), date.Month()+1, 1, 0, 0, 0, 0, time.UTC)
			day, second = first.Unix()/secondsADay, 0 // midnight is always a multiple of a day
			continue
		}
		if f.allowsDay(date) {
			if s, ok := f.nextSecond(second); ok {
				reading := day*secondsADay + s
				return reading, reading < limit
			}
		}
		day, second = day+1, 0
	}
	return 0, false
}

// allowsDay follows cron: if both the day of the month and the day of the week
// are restricted, one match is enough.
func (f fields) allowsDay(date time.Time) bool {
	day := f.day&(1<<date.Day()) != 0 || f.special.isDay(date)
	weekday := f.weekday&(1<<date.Weekday()) != 0 || f.special.isWeekday(date)
	if f.bothDays || f.anyDay || f.anyWeekday {
		return day && weekday
	}
	return day || weekday
}

// nextSecond returns the first matching second of the day from the given one
// on.
func (f fields) nextSecond(from int64) (int64, bool) {
	h, m, s := int(from/3600), int(from/60%60), int(from%60)
	if f.hour&(1<<h) != 0 {
		if f.minute&(1<<m) != 0 {
			if next, ok := bitFrom(f.second, s); ok {
				return clock(h, m, next), true
			}
		}
		if next, ok := bitFrom(f.minute, m+1); ok {
			return clock(h, next, bits.TrailingZeros64(f.second)), true
		}
	}
	if next, ok := bitFrom(f.hour, h+1); ok {
		return clock(next, bits.TrailingZeros64(f.minute), bits.TrailingZeros64(f.second)), true
	}
	return 0, false
}

func clock(h, m, s int) int64 { return int64(h)*3600 + int64(m)*60 + int64(s) }

// bitFrom returns the lowest set bit that is at least from.
func bitFrom(set uint64, from int) (int, bool) {
	rest := set >> from << from
	return bits.TrailingZeros64(rest), rest != 0
}
