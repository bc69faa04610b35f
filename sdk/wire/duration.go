package wire

import (
	"math"
	"strconv"
	"strings"
	"time"
)

// Duration is a length of time of at least 0. In JSON it is a string such as
// "250ms", "30s", "1h30m" or "7d", or a number of seconds.
type Duration time.Duration

// MaxDuration is the longest valid duration: 100 years of 365 days. Its text is "max". As the
// timeout of a call, it means the longest one that the cluster allows.
const MaxDuration = Duration(100 * 365 * 24 * time.Hour)

// Seconds returns a Duration of n seconds.
func Seconds(n float64) Duration { return Duration(n * float64(time.Second)) }

// Std converts d to the type of the standard library.
func (d Duration) Std() time.Duration { return time.Duration(d) }

// String formats d without zero parts: "5m" instead of "5m0s".
func (d Duration) String() string {
	if d == MaxDuration {
		return "max"
	}
	s := time.Duration(d).String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

// MarshalText encodes d as a string.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalJSON decodes a string or a number of seconds.
func (d *Duration) UnmarshalJSON(b []byte) error { return d.decode(&decoder{scanner: scanner{b: b}}) }

func (d *Duration) decode(from *decoder) error {
	parse := ParseDuration
	if from.atNumber() {
		parse = seconds
	}
	text, err := from.numberOrString(`a duration such as "30s", or a number of seconds`)
	if err != nil {
		return err
	}
	*d, err = parse(text)
	return err
}

var units = map[string]int64{
	"ns": 1, "us": 1e3, "µs": 1e3, "μs": 1e3, "ms": 1e6,
	"s": 1e9, "m": 60e9, "h": 3600e9, "d": 24 * 3600e9,
}

// ParseDuration parses a duration as in JSON. A number without a unit means
// seconds.
func ParseDuration(text string) (Duration, error) {
	if text == "max" {
		return MaxDuration, nil
	}
	if text == "" || len(text) > 64 {
		return 0, noDuration(text)
	}
	if text[0] == '-' {
		return 0, reason("%q is negative: a duration must be at least 0", text)
	}
	if c := text[len(text)-1]; c >= '0' && c <= '9' {
		return seconds(text)
	}
	var sum int64
	for rest := text; rest != ""; {
		n := span(rest, digitOrDot)
		u := span(rest[n:], unitLetter)
		unit, ok := units[rest[n:n+u]]
		if !ok {
			return 0, noDuration(text)
		}
		v, ok := scaled(rest[:n], unit)
		if !ok {
			return 0, noDuration(text)
		}
		if v > int64(MaxDuration)-sum {
			return 0, tooLong(text)
		}
		sum += v
		rest = rest[n+u:]
	}
	return Duration(sum), nil
}

// seconds parses a JSON number.
func seconds(text string) (Duration, error) {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil && !math.IsInf(f, 0) || strings.ContainsAny(text, "xX_") || math.IsNaN(f) {
		return 0, noDuration(text)
	}
	switch {
	case f < 0:
		return 0, reason("%s is negative: a duration must be at least 0", text)
	case f > float64(MaxDuration)/1e9:
		return 0, tooLong(text)
	}
	return Duration(math.Round(f * 1e9)), nil
}

// scaled multiplies a decimal number by a unit. It returns false if the text is
// not a number. If the product exceeds MaxDuration, so does the returned value.
func scaled(number string, unit int64) (int64, bool) {
	whole, fraction, dotted := strings.Cut(number, ".")
	if whole == "" && fraction == "" || dotted && fraction == "" || strings.Contains(fraction, ".") {
		return 0, false
	}
	var v int64
	for _, c := range whole {
		v = v*10 + int64(c-'0')
		if v > int64(MaxDuration)/unit {
			return int64(MaxDuration) + 1, true
		}
	}
	v *= unit
	if fraction != "" {
		f, err := strconv.ParseFloat("0."+fraction, 64)
		if err != nil {
			return 0, false
		}
		v += int64(math.Round(f * float64(unit)))
	}
	return v, true
}

func digitOrDot(c byte) bool { return c >= '0' && c <= '9' || c == '.' }

func unitLetter(c byte) bool { return !digitOrDot(c) }

// span returns the length of the prefix of s whose bytes satisfy in.
func span(s string, in func(byte) bool) int {
	for i := range len(s) {
		if !in(s[i]) {
			return i
		}
	}
	return len(s)
}

func noDuration(text string) error {
	return reason(`%q is not a valid duration: use a number with a unit (ns, us, ms, s, m, h, d) such as "250ms" or "1h30m", or a number of seconds`, clip(text))
}

func tooLong(text string) error {
	return reason("%q is longer than %d years, the longest duration", clip(text), MaxDuration.Std()/(365*24*time.Hour))
}
