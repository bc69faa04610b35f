package calendar

import (
	"strconv"
	"strings"
)

// fields holds the allowed values of each field of a cron expression, one bit
// for each value.
type fields struct {
	second, minute, hour, day, month, weekday uint64
	anyDay, anyWeekday                        bool // written as a star: not restricted
	bothDays                                  bool // day and weekday must both match; otherwise one is enough if both are restricted
	special                                   special
}

// column describes a field of a cron expression.
type column struct {
	name     string
	min, max int
	names    []string // names of the values, starting at min
}

var (
	seconds = column{name: "second", max: 59}
	minutes = column{name: "minute", max: 59}
	hours   = column{name: "hour", max: 23}
	days    = column{name: "day of month", min: 1, max: 31}
	months  = column{name: "month", min: 1, max: 12,
		names: []string{"january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december"}}
	weekdays = column{name: "day of week", max: 6, names: []string{"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"}}
)

// nicknames maps nicknames to cron expressions.
var nicknames = map[string]string{
	"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
	"@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
}

// maxCron is the limit for the length of a cron expression. A list of all
// seconds is shorter.
const maxCron = 1024

// parseCron parses five fields, six fields that start with the second, or a
// nickname.
func parseCron(text string) (fields, error) {
	if len(text) > maxCron {
		return fields{}, fault("cron", "has %d characters; the limit is %d", len(text), maxCron)
	}
	words := strings.Fields(text)
	if len(words) > 0 && strings.Contains(words[0], "=") {
		return fields{}, fault("cron", `starts with %q: leave it out and use "timezone"`, clip(words[0]))
	}
	if len(words) > 0 && strings.HasPrefix(words[0], "@") {
		full, ok := nicknames[strings.ToLower(strings.Join(words, " "))]
		if !ok {
			return fields{}, nickname(text)
		}
		words = strings.Fields(full)
	}
	switch len(words) {
	case 5:
		words = append([]string{"0"}, words...)
	case 6:
	default:
		return fields{}, fault("cron", "%q has %d fields: use five (minute, hour, day of month, month, day of week), or six with the second first", clip(text),
			len(words))
	}
	var counted special
	var err error
	if words[3], err = counted.daySpecials(words[3]); err != nil {
		return fields{}, err
	}
	if words[5], err = counted.weekdaySpecials(words[5]); err != nil {
		return fields{}, err
	}
	var checked [6]uint64
	for i, c := range []column{seconds, minutes, hours, days, months, weekdays} {
		if words[i] == "" { // all its terms were special days
			continue
		}
		if checked[i], err = c.parse(words[i]); err != nil {
			return fields{}, err
		}
	}
	f, err := compile(checked, starred(words[3]), starred(words[5]))
	f.special = counted
	return f, err
}

// starred reports whether a field is written as a star. As in cron, "1-31"
// counts as a restriction although it allows every day.
func starred(text string) bool {
	for term := range strings.SplitSeq(text, ",") {
		if term == "*" || term == "?" || term == "*/1" || term == "?/1" {
			return true
		}
	}
	return false
}

func nickname(text string) error {
	switch {
	case strings.HasPrefix(text, "@every"):
		return fault("cron", `%q is not a cron expression: set the duration in "every" instead`, clip(text))
	case strings.HasPrefix(text, "@reboot"):
		return fault("cron", `%q is not supported in a cluster: set a time in "at" instead`, clip(text))
	}
	return fault("cron", "%q is unknown: use @yearly, @monthly, @weekly, @daily or @hourly", clip(text))
}

// parse parses a list of terms.
func (c column) parse(text string) (uint64, error) {
	var bits uint64
	for term := range strings.SplitSeq(text, ",") {
		b, err := c.term(term)
		if err != nil {
			return 0, err
		}
		bits |= b
	}
	return bits, nil
}

// term parses a value, a range or a star, each with an optional step. A range
// may wrap around: "fri-mon", "22-2".
func (c column) term(text string) (uint64, error) {
	body, stepText, stepped := strings.Cut(text, "/")
	step := 1
	if stepped {
		var ok bool
		step, ok = number(stepText)
		if !ok || step < 1 || step > c.size() {
			return 0, c.fault(text, "the step must be between 1 and %d", c.size())
		}
	}
	lowText, highText, ranged := strings.Cut(body, "-")
	if lowText == "*" || lowText == "?" {
		if ranged {
			return 0, c.fault(text, "* cannot start a range")
		}
		return c.bits(c.min, c.max, step), nil
	}
	low, ok := c.value(lowText)
	if !ok {
		return 0, c.wrong(text)
	}
	high := low
	switch {
	case ranged:
		if high, ok = c.value(highText); !ok {
			return 0, c.wrong(text)
		}
	case stepped:
		high = c.max // "5/10" starts at 5 and has no upper limit
	}
	return c.bits(low, high, step), nil
}

func (c column) size() int { return c.max - c.min + 1 }

// bits returns the values from low to high in steps. The range may wrap around.
func (c column) bits(low, high, step int) uint64 {
	if c.folds() && low == c.max+1 {
		if high == low {
			high = c.min
		}
		low = c.min
	}
	if high < low {
		high += c.size()
	}
	var bits uint64
	for v := low; v <= high; v += step {
		bits |= 1 << ((v-c.min)%c.size() + c.min)
	}
	return bits
}

// folds reports whether the column accepts 7 for Sunday as well as 0.
func (c column) folds() bool { return c.name == weekdays.name }

// value parses a number, a name, or the first three letters of a name.
func (c column) value(text string) (int, bool) {
	lower := strings.ToLower(text)
	for i, name := range c.names {
		if lower == name || lower == name[:3] {
			return c.min + i, true
		}
	}
	v, ok := number(text)
	if c.folds() && v == c.max+1 {
		return v, ok
	}
	return v, ok && v >= c.min && v <= c.max
}

// number parses digits only. strconv would also accept signs.
func number(text string) (int, bool) {
	if len(text) > 4 || strings.Trim(text, "0123456789") != "" {
		return 0, false
	}
	v, err := strconv.Atoi(text)
	return v, err == nil
}

func (c column) wrong(text string) error {
	if c.names != nil {
		return c.fault(text, "use numbers from %d to %d or names such as %q, ranges and lists of them", c.min, c.max, c.names[0][:3])
	}
	return c.fault(text, "use numbers from %d to %d, ranges and lists of them", c.min, c.max)
}

func (c column) fault(text, format string, args ...any) error {
	return fault("cron", "%s cannot be %q: "+format, append([]any{c.name, clip(text)}, args...)...)
}

// full reports whether all values of the column are allowed.
func (c column) full(bits uint64) bool { return bits == c.bits(c.min, c.max, 1) }
