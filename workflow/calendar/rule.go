package calendar

import (
	"encoding/json"
	"fmt"
)

// Rule is the definition of a schedule's ticks, as users write it. Exactly one
// of Cron, Every, At and Solar is set. The other fields restrict it.
type Rule struct {
	// Cron has five fields (minute, hour, day of month, month, day of week), or
	// six if it starts with the second. It can also be a nickname such as
	// "@daily".
	Cron string `json:"cron,omitempty"`
	// Days applies if Cron restricts both the day of the month and the day of
	// the week. With "either", one of them must match, as in cron; this is the
	// default. With "both", both must match, as in Celery.
	Days string `json:"days,omitempty"`
	// Every is a duration of at least MinEvery. Ticks are at multiples of it
	// after Start, or after 1970-01-01 00:00 UTC.
	Every Span `json:"every,omitempty"`
	// At is a time or a list of times in RFC 3339 format.
	At Times `json:"at,omitempty"`
	// Solar is a solar event at a place.
	Solar *Solar `json:"solar,omitempty"`

	// Timezone is the IANA name of the time zone for Cron. The default is UTC.
	Timezone string `json:"timezone,omitempty"`
	// Start and End limit the ticks. Both are inclusive and in RFC 3339 format.
	Start string `json:"start,omitempty"`
	End   string `json:"end,omitempty"`
	// Jitter is the longest random delay of a tick; see Schedule.Delay.
	Jitter Span `json:"jitter,omitempty"`
}

// Solar is a solar event at a place. Days without the event have no tick.
type Solar struct {
	// Event is one of Events.
	Event string `json:"event"`
	// Latitude and Longitude are in degrees. North and east are positive.
	Latitude  float64 `json:"latitude"`
	Longitude float64 `json:"longitude"`
}

// Times is a list of RFC 3339 times. In JSON, a single time needs no brackets.
type Times []string

// UnmarshalJSON decodes a string or a list of strings.
func (t *Times) UnmarshalJSON(b []byte) error {
	var one string
	if json.Unmarshal(b, &one) == nil {
		*t = nil
		if one != "" {
			*t = Times{one}
		}
		return nil
	}
	var list []string
	if json.Unmarshal(b, &list) != nil {
		return fault("at", `must be a time or a list of times, such as "2027-01-31T09:00:00+01:00"`)
	}
	*t = list
	return nil
}

// MarshalJSON encodes a single time without brackets.
func (t Times) MarshalJSON() ([]byte, error) {
	if len(t) == 1 {
		return json.Marshal(t[0])
	}
	return json.Marshal([]string(t))
}

// Error reports a wrong field of a Rule and how to fix it.
type Error struct {
	Field  string // such as "cron" or "at[2]"; empty for the whole rule
	Reason string
}

// Error returns the field and the reason.
func (e *Error) Error() string {
	if e.Field == "" {
		return e.Reason
	}
	return e.Field + ": " + e.Reason
}

func fault(field, format string, args ...any) error {
	return &Error{Field: field, Reason: fmt.Sprintf(format, args...)}
}

// clip shortens values that are quoted in errors.
func clip(s string) string {
	const limit = 60
	if len(s) > limit {
		return s[:limit] + "…"
	}
	return s
}
