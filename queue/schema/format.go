package schema

import (
	"regexp"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

const clockPattern = `([01]\d|2[0-4])(:?[0-5]\d){0,2}([.,]\d+)? ?([Zz]|[+-]\d\d[\d:.]*)?`

var dateAndClock = regexp.MustCompile(`^.{10}(.` + clockPattern + `)?$`)

// textFormats describes the texts of Python's types for which JSON Schema has no format, or one that needs a time zone.
var textFormats = []*jsonschema.Format{
	textFormat("decimal", "a number such as 12.50",
		regexp.MustCompile(`(?i)^\s*[+-]?((\d[\d_]*\.?|\.\d)[\d_]*(e[+-]?\d+)?|inf(inity)?|s?nan\d*)\s*$`).MatchString),
	textFormat("timedelta", "a duration such as 90s, 1h30m or 3d", regexp.MustCompile(`^-?(\d+(\.\d+)?([nuµm]?s|[mhd]))+$`).MatchString),
	textFormat("iso-time", "a time such as 09:00:00", regexp.MustCompile(`^T?`+clockPattern+`$`).MatchString),
	textFormat("iso-date-time", "a time such as 2027-01-31T09:00:00Z", func(s string) bool {
		_, err := time.Parse(time.DateOnly, s[:min(len(s), len(time.DateOnly))])
		return err == nil && dateAndClock.MatchString(s)
	}),
}

// formatError describes the text that a format requires.
type formatError string

func (e formatError) Error() string { return "it must be " + string(e) }

func textFormat(name string, want formatError, valid func(string) bool) *jsonschema.Format {
	return &jsonschema.Format{Name: name, Validate: func(v any) error {
		if s, ok := v.(string); ok && !valid(s) {
			return want
		}
		return nil
	}}
}
