package calendar

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"
	"time"
)

// Span is a duration as the user writes it: "250ms", "1h30m", "7d", or a number
// of seconds. Parse decodes it, because it can name the wrong field in its
// error.
type Span string

// UnmarshalJSON accepts a string, and stores the text of any other value.
func (s *Span) UnmarshalJSON(b []byte) error {
	var text string
	if json.Unmarshal(b, &text) != nil {
		text = string(b)
	}
	*s = Span(text)
	return nil
}

// parseSpan parses a duration and checks its limits. An empty text is 0.
func parseSpan(field string, s Span, min, max time.Duration) (time.Duration, error) {
	if s == "" {
		return 0, nil
	}
	d, ok := spanOf(string(s))
	if !ok {
		return 0, fault(field, `%q is not a valid duration: use a number with a unit (ns, us, ms, s, m, h, d) such as "250ms", `+
			`"1h30m" or "7d", or a number of seconds`, clip(string(s)))
	}
	if d < min || d > max {
		return 0, fault(field, "%s is out of range: use at least %s and at most %s", clip(string(s)), min, max)
	}
	return d, nil
}

// spanOf parses Go's durations, with two additions: whole days at the start,
// and numbers without a unit, which are seconds.
func spanOf(text string) (time.Duration, bool) {
	if f, err := strconv.ParseFloat(text, 64); err == nil {
		return scale(f, time.Second)
	}
	var long time.Duration
	rest := text
	if days, after, found := strings.Cut(text, "d"); found {
		n, err := strconv.ParseUint(days, 10, 32)
		if err != nil {
			return 0, false
		}
		var ok bool
		long, ok = scale(float64(n), 24*time.Hour)
		if !ok || after == "" {
			return long, ok
		}
		rest = after
	}
	short, err := time.ParseDuration(rest)
	if err != nil || short > math.MaxInt64-long || strings.ContainsAny(rest, "+-") {
		return 0, false
	}
	return long + short, true
}

// scale returns false if the result does not fit into a Duration.
func scale(f float64, unit time.Duration) (time.Duration, bool) {
	n := math.Round(f * float64(unit))
	if !(n > -math.MaxInt64 && n < math.MaxInt64) { // also refuses NaN
		return 0, false
	}
	return time.Duration(n), true
}
