package wire

import (
	"encoding/json"
	"time"
)

// Time is a point in time, written as RFC 3339 in UTC with nanoseconds. A date
// without a time means midnight in UTC, and is written as a date again.
type Time struct {
	time.Time
	date bool
}

const timeLayout = "2006-01-02T15:04:05.000000000Z"

// At converts nanoseconds since 1970 to a Time.
func At(unixNano int64) Time { return Time{Time: time.Unix(0, unixNano).UTC()} }

// IsDate reports whether the text was a date without a time.
func (t Time) IsDate() bool { return t.date }

// InZone returns the time. For a date, it returns midnight in the given time
// zone.
func (t Time) InZone(zone *time.Location) time.Time {
	if !t.date {
		return t.Time
	}
	year, month, day := t.UTC().Date()
	return time.Date(year, month, day, 0, 0, 0, 0, zone)
}

// AppendTime appends nanoseconds since 1970 in the format of Time, without
// quotes.
func AppendTime(dst []byte, unixNano int64) []byte {
	return time.Unix(0, unixNano).UTC().AppendFormat(dst, timeLayout)
}

// String formats t as in JSON.
func (t Time) String() string {
	if t.date {
		return t.UTC().Format(time.DateOnly)
	}
	return t.UTC().Format(timeLayout)
}

// MarshalJSON encodes t as a string, or as null if it is zero.
func (t Time) MarshalJSON() ([]byte, error) {
	if t.IsZero() {
		return []byte("null"), nil
	}
	return []byte(`"` + t.String() + `"`), nil
}

// UnmarshalJSON decodes any RFC 3339 time or a date.
func (t *Time) UnmarshalJSON(b []byte) error {
	if string(b) == "null" {
		return nil
	}
	return t.decode(&decoder{scanner: scanner{b: b}})
}

func (t *Time) decode(d *decoder) error {
	if d.peek() != '"' {
		return d.want(`a time such as "2026-01-31T09:30:00Z"`)
	}
	text, err := d.string()
	if err != nil {
		return err
	}
	*t, err = ParseTime(text)
	return err
}

// A node stores times as nanoseconds since 1970 in 64 bits, which end in 2262.
var (
	minTime = time.Unix(0, 0)
	maxTime = time.Date(2262, 1, 1, 0, 0, 0, 0, time.UTC)
)

// ParseTime parses an RFC 3339 time between 1970 and 2262, or a date such as
// 2026-01-31.
func ParseTime(text string) (Time, error) {
	v, err := time.Parse(time.RFC3339Nano, text)
	date := false
	if err != nil {
		v, err = time.Parse(time.DateOnly, text)
		date = err == nil
	}
	if err != nil {
		return Time{}, reason(`%q is not a valid time: use RFC 3339 such as "2026-01-31T09:30:00Z", or a date such as "2026-01-31"`, clip(text))
	}
	if v.Before(minTime) || !v.Before(maxTime) {
		return Time{}, reason("%q is out of range: use a time between 1970 and 2262", text)
	}
	return Time{v.UTC(), date}, nil
}

// Expires defines when a task that has not started expires, as Celery's
// expires: a duration after its submission, or a time. Exactly one field is
// set.
type Expires struct {
	In Duration
	At Time
}

// MarshalJSON encodes the time if it is set, otherwise the duration.
func (e Expires) MarshalJSON() ([]byte, error) {
	if !e.At.IsZero() {
		return json.Marshal(e.At)
	}
	return json.Marshal(e.In)
}

// UnmarshalJSON decodes a duration or a time.
func (e *Expires) UnmarshalJSON(b []byte) error { return e.decode(&decoder{scanner: scanner{b: b}}) }

func (e *Expires) decode(d *decoder) error {
	if d.peek() != '"' {
		return e.In.decode(d)
	}
	text, err := d.string()
	if err != nil {
		return err
	}
	*e, err = ParseExpires(text)
	return err
}

// ParseExpires parses a time, a date or a duration.
func ParseExpires(text string) (Expires, error) {
	if len(text) >= len(time.DateOnly) && text[4] == '-' && text[7] == '-' {
		at, err := ParseTime(text)
		return Expires{At: at}, err
	}
	in, err := ParseDuration(text)
	if err != nil {
		return Expires{}, reason(`%q is not a duration such as "10m" or a time such as "2026-01-31T09:30:00Z" or "2026-01-31"`, clip(text))
	}
	return Expires{In: in}, nil
}
