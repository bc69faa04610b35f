package calendar

import (
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

const (
	// MinEvery is the shortest interval between two ticks.
	MinEvery = 100 * time.Millisecond
	// MaxEvery is the longest interval: 100 years of 365 days.
	MaxEvery = 100 * 365 * 24 * time.Hour
	// MaxTimes is the limit for the length of a list of times.
	MaxTimes = 1000
	// MaxJitter is the limit for the delay of a tick.
	MaxJitter = 24 * time.Hour
)

// dawn and dusk limit the times that are accepted. The machine cannot store
// times that do not fit into int64 nanoseconds since 1970.
var (
	dawn = time.Date(1900, 1, 1, 0, 0, 0, 0, time.UTC)
	dusk = time.Date(2262, 1, 1, 0, 0, 0, 0, time.UTC)
)

// Parse parses a rule. Its errors are of type *Error.
func Parse(r Rule) (Schedule, error) {
	if err := onlyOne(r); err != nil {
		return Schedule{}, err
	}
	var s Schedule
	var err error
	if s.zone, err = parseZone(r.Timezone); err != nil {
		return Schedule{}, err
	}
	if s.start, err = parseBound("start", r.Start, s.zone); err != nil {
		return Schedule{}, err
	}
	if s.end, err = parseBound("end", r.End, s.zone); err != nil {
		return Schedule{}, err
	}
	if _, err := time.Parse(time.DateOnly, r.End); err == nil { // the end date includes the whole day
		s.end = s.end.In(s.zone).AddDate(0, 0, 1).Add(-1).UTC()
	}
	if !s.end.IsZero() && s.end.Before(s.start) {
		return Schedule{}, fault("end", "must not be before start: nothing would ever run")
	}
	if s.jitter, err = parseSpan("jitter", r.Jitter, 0, MaxJitter); err != nil {
		return Schedule{}, err
	}
	if s.ticks, err = parseTicks(r, s); err != nil {
		return Schedule{}, err
	}
	return s, nil
}

// onlyOne checks that a rule has exactly one form, and no fields of another
// one.
func onlyOne(r Rule) error {
	var forms []string
	for _, f := range []struct {
		name  string
		given bool
	}{{"cron", r.Cron != ""}, {"every", r.Every != ""}, {"at", r.At != nil}, {"solar", r.Solar != nil}} {
		if f.given {
			forms = append(forms, f.name)
		}
	}
	switch {
	case len(forms) == 0:
		return fault("", "no time is set: use one of cron, every, at and solar")
	case len(forms) > 1:
		return fault(forms[1], "cannot be used together with %s: use only one of cron, every, at and solar, or create two schedules", forms[0])
	case r.Days != "" && forms[0] != "cron":
		return fault("days", "works only with cron: leave it out")
	}
	return nil
}

func parseTicks(r Rule, s Schedule) (source, error) {
	switch {
	case r.Cron != "":
		f, err := parseCron(r.Cron)
		if err != nil {
			return nil, err
		}
		switch r.Days {
		case "", "either":
		case "both":
			f.bothDays = true
		default:
			return nil, fault("days", `%q is unknown: use "either" or "both"`, clip(r.Days))
		}
		c := cronTicks{fields: f, zone: s.zone}
		if _, ok := c.next(dawn); !ok {
			return nil, fault("cron", "%q is a day that no calendar has: nothing would ever run", clip(r.Cron))
		}
		return c, nil
	case r.Every != "":
		every, err := parseSpan("every", r.Every, MinEvery, MaxEvery)
		if err != nil {
			return nil, err
		}
		if s.jitter > every {
			return nil, fault("jitter", "%s is longer than every, %s: use at most the same duration", r.Jitter, r.Every)
		}
		return interval{every: every, anchor: s.start}, nil
	case r.Solar != nil:
		return parseSolar(*r.Solar)
	}
	return parseTimes(r.At, s.zone)
}

func parseTimes(texts Times, zone *time.Location) (source, error) {
	if len(texts) == 0 {
		return nil, fault("at", "is empty: set at least one time")
	}
	if len(texts) > MaxTimes {
		return nil, fault("at", "has %d times; the limit is %d", len(texts), MaxTimes)
	}
	var l list
	for i, text := range texts {
		field := "at"
		if len(texts) > 1 {
			field = "at[" + strconv.Itoa(i) + "]"
		}
		t, err := parseTime(field, text, zone)
		if err != nil {
			return nil, err
		}
		l = append(l, t)
	}
	slices.SortFunc(l, time.Time.Compare)
	return slices.CompactFunc(l, time.Time.Equal), nil
}

func parseBound(field, text string, zone *time.Location) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	return parseTime(field, text, zone)
}

// parseTime parses a time, or a date, which means midnight in the schedule's
// time zone.
func parseTime(field, text string, zone *time.Location) (time.Time, error) {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		t, err = time.ParseInLocation(time.DateOnly, text, zone)
	}
	if err != nil {
		return t, fault(field, `%q is not a valid time: use an offset, such as "2027-01-31T09:00:00+01:00" or "2027-01-31T08:00:00Z", or a date such `+
			`as "2027-01-31"`, clip(text))
	}
	if t.Before(dawn) || !t.Before(dusk) {
		return t, fault(field, "%q is out of range: use a year from %d to %d", clip(text), dawn.Year(), dusk.Year()-1)
	}
	return t.UTC(), nil
}

// parseZone refuses the local time zone, because it may differ between nodes.
func parseZone(name string) (*time.Location, error) {
	if name == "" {
		return time.UTC, nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil || strings.EqualFold(name, "local") {
		return nil, fault("timezone", `%q is unknown: use an IANA name such as "Europe/Berlin" or "UTC"`, clip(name))
	}
	return zone, nil
}

// star is the bit with which robfig/cron marks an unrestricted field.
const star = 1 << 63

// compile lets robfig/cron compile fields that were already checked. It passes
// only plain lists of numbers and no time zone. The library does not support
// ranges that wrap around or 7 for Sunday, and a text that starts with TZ=
// makes it panic. cronTicks computes the ticks from the fields.
func compile(checked [6]uint64, anyDay, anyWeekday bool) (fields, error) {
	var words [6]string
	for i, set := range checked {
		words[i] = numbers(set)
	}
	noDay, noWeekday := checked[3] == 0, checked[5] == 0 // the library accepts no empty fields
	if noDay {
		words[3] = "1"
	}
	if noWeekday {
		words[5] = "1"
	}
	if anyDay {
		words[3] = "*"
	}
	if anyWeekday {
		words[5] = "*"
	}
	parser := cron.NewParser(cron.Second | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow)
	parsed, err := parser.Parse(strings.Join(words[:], " "))
	if err != nil {
		return fields{}, fault("cron", "cannot be read: %v", err)
	}
	spec, ok := parsed.(*cron.SpecSchedule)
	if !ok {
		return fields{}, fault("cron", "has no fields")
	}
	f := fields{second: spec.Second, minute: spec.Minute, hour: spec.Hour,
		day: spec.Dom &^ star, month: spec.Month, weekday: spec.Dow &^ star,
		anyDay: spec.Dom&star != 0, anyWeekday: spec.Dow&star != 0}
	if noDay {
		f.day = 0
	}
	if noWeekday {
		f.weekday = 0
	}
	return f, nil
}

// numbers returns the values of a bit set as a list.
func numbers(set uint64) string {
	var list []string
	for ; set != 0; set &= set - 1 {
		list = append(list, strconv.Itoa(bits.TrailingZeros64(set)))
	}
	return strings.Join(list, ",")
}
