package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// MaxChecked limits the size of the arguments that are checked, in bytes. A
// decoded value needs many times the memory of its JSON. The task must check
// larger arguments itself.
const MaxChecked = 4 << 20

// Check checks the arguments of a call against the schema. It chooses the same
// value as the guest SDK: the input, or the args that the schema names together
// with kwargs, or kwargs alone, or the single argument, or else an empty object
// or null. The error is a *wire.FieldError with the path of the invalid field.
// Arguments whose check is too expensive are left to the task.
func (s *Schema) Check(c *wire.Call) error {
	if s.describes || len(c.Input)+len(c.Args)+len(c.Kwargs) > MaxChecked {
		return nil
	}
	err := s.arguments(c)
	if f, ok := errors.AsType[*wire.FieldError](err); ok && f.Reason == tooExpensive {
		return nil
	}
	return err
}

func (s *Schema) arguments(c *wire.Call) error {
	if c.Input != nil {
		return s.whole(c.Input)
	}
	var args []json.RawMessage
	if c.Args != nil {
		if err := json.Unmarshal(c.Args, &args); err != nil {
			return &wire.FieldError{Field: "args", Reason: err.Error()}
		}
	}
	var kwargs map[string]json.RawMessage
	if c.Kwargs != nil {
		if err := json.Unmarshal(c.Kwargs, &kwargs); err != nil {
			return &wire.FieldError{Field: "kwargs", Reason: err.Error()}
		}
	}
	switch {
	case len(args) > 0 && len(s.args) > 0:
		return s.named(args, kwargs)
	case len(args) == 1 && len(kwargs) == 0:
		return s.Value("args[0]", args[0])
	case len(args) > 0 && len(kwargs) > 0:
		return wrong("args", "cannot be used together with kwargs: this task accepts only one of them")
	case len(args) > 0:
		return wrong("args", "has %d entries: this task accepts one, or kwargs, or an input", len(args))
	case len(kwargs) > 0:
		return s.Value("kwargs", c.Kwargs)
	case s.object:
		return s.Value("kwargs", []byte("{}"))
	}
	return s.Value("input", []byte("null"))
}

// named combines positional arguments with kwargs.
func (s *Schema) named(args []json.RawMessage, kwargs map[string]json.RawMessage) error {
	if len(args) > len(s.args) {
		return wrong("args", "has %d entries: this task accepts at most %d: %s", len(args), len(s.args), strings.Join(s.args, ", "))
	}
	whole := map[string]any{}
	for name, raw := range kwargs {
		v, err := decode(raw)
		if err != nil {
			return wrong("kwargs."+name, "%v", err)
		}
		whole[name] = v
	}
	for i, raw := range args {
		if _, twice := whole[s.args[i]]; twice {
			return wrong("kwargs."+s.args[i], "is set twice, here and as args[%d]", i)
		}
		v, err := decode(raw)
		if err != nil {
			return wrong("args["+strconv.Itoa(i)+"]", "%v", err)
		}
		whole[s.args[i]] = v
	}
	err := s.check("kwargs", whole)
	var f *wire.FieldError
	if !errors.As(err, &f) {
		return err
	}
	names := s.args[:len(args)]
	lines := strings.Split(f.Reason, "\n") // after the first one, each begins with a field
	for i := range lines[1:] {
		lines[i+1] = byPosition(lines[i+1], names)
	}
	return &wire.FieldError{Field: byPosition(f.Field, names), Reason: strings.Join(lines, "\n")}
}

// byPosition replaces the name of an argument at the start of a text by its position, if the caller
// has passed it that way.
func byPosition(text string, names []string) string {
	for i, name := range names {
		if rest, ok := strings.CutPrefix(text, "kwargs."+name); ok && (rest == "" || strings.ContainsRune(".[:", rune(rest[0]))) {
			return "args[" + strconv.Itoa(i) + "]" + rest
		}
	}
	return text
}

// whole checks an input. For a schema with x-windrow-input, an object with the
// names of the properties contains the arguments. Any other value is the
// argument of that name. The Python and JavaScript SDKs apply the same rule.
func (s *Schema) whole(raw []byte) error {
	v, err := decode(raw)
	switch {
	case err != nil:
		return wrong("input", "%v", err)
	case s.input == "" || s.hasArguments(v):
		return s.check("input", v)
	case v == nil && len(s.compiled.Required) == 0:
		return nil
	}
	err = s.check("input", map[string]any{s.input: v})
	if f, ok := errors.AsType[*wire.FieldError](err); ok {
		return &wire.FieldError{Field: "input" + strings.TrimPrefix(f.Field, "input."+s.input), Reason: f.Reason}
	}
	return err
}

// hasArguments reports whether a value is an object with all required
// properties, and with no other than those of the schema.
func (s *Schema) hasArguments(v any) bool {
	object, ok := v.(map[string]any)
	for _, name := range s.compiled.Required {
		_, given := object[name]
		ok = ok && given
	}
	if s.compiled.AdditionalProperties != false {
		return ok
	}
	for name := range object {
		_, known := s.compiled.Properties[name]
		ok = ok && known
	}
	return ok
}

func wrong(field, format string, args ...any) error {
	return &wire.FieldError{Field: field, Reason: fmt.Sprintf(format, args...)}
}

// Value checks one value against the schema. Errors name it as field.
func (s *Schema) Value(field string, raw []byte) error {
	v, err := decode(raw)
	if err != nil {
		return wrong(field, "%v", err)
	}
	return s.check(field, v)
}

// Positional returns the names of the parameters for positional arguments. s can be nil.
func (s *Schema) Positional() []string {
	if s == nil {
		return nil
	}
	return s.args
}

// Input returns the name of the parameter that receives an input, or "". spread reports that the
// input is an object with the arguments instead. s can be nil.
func (s *Schema) Input(raw []byte) (name string, spread bool) {
	if s == nil || len(raw) == 0 {
		return "", false
	}
	v, err := decode(raw)
	if _, object := v.(map[string]any); err == nil && object && (s.input == "" || s.hasArguments(v)) {
		return "", true
	}
	return s.input, false
}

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
