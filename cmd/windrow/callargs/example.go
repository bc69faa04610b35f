package callargs

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// inputSchema is the part of a JSON Schema that the help of a task uses, and from which
// an example can be made.
type inputSchema struct {
	Ref        string                  `json:"$ref"`
	Defs       map[string]*inputSchema `json:"$defs"`
	Type       oneOrMore               `json:"type"`
	Const      json.RawMessage         `json:"const"`
	Enum       []json.RawMessage       `json:"enum"`
	Examples   []json.RawMessage       `json:"examples"`
	AllOf      []*inputSchema          `json:"allOf"`
	AnyOf      []*inputSchema          `json:"anyOf"`
	OneOf      []*inputSchema          `json:"oneOf"`
	Format     string                  `json:"format"`
	Minimum    *float64                `json:"minimum"`
	Properties map[string]*inputSchema `json:"properties"`
	Required   []string                `json:"required"`
	Items      *inputSchema            `json:"items"`
	MinItems   int                     `json:"minItems"`

	Description string          `json:"description"`
	Default     json.RawMessage `json:"default"`
	// Positional lists the parameters that can be positional arguments, in order.
	Positional []string `json:"x-windrow-args"`
}

// oneOrMore reads a string, or a list of strings.
type oneOrMore []string

// UnmarshalJSON implements json.Unmarshaler.
func (o *oneOrMore) UnmarshalJSON(b []byte) error {
	var one string
	if json.Unmarshal(b, &one) == nil {
		*o = oneOrMore{one}
		return nil
	}
	return json.Unmarshal(b, (*[]string)(o))
}

// exampleInput returns an input with the required arguments of a task, or "" if
// the task needs none.
func exampleInput(params json.RawMessage) string {
	var s inputSchema
	if json.Unmarshal(params, &s) != nil || len(s.Required) == 0 {
		return ""
	}
	return s.exampleObject(s.Defs, 0)
}

// maxExampleDepth limits examples of recursive schemas.
const maxExampleDepth = 8

func (s *inputSchema) example(defs map[string]*inputSchema, depth int) string {
	if s == nil || depth > maxExampleDepth {
		return "null"
	}
	switch name, isRef := strings.CutPrefix(s.Ref, "#/$defs/"); {
	case isRef:
		return defs[name].example(defs, depth+1)
	case s.Const != nil:
		return string(s.Const)
	case len(s.Examples) > 0:
		return string(s.Examples[0])
	case len(s.Enum) > 0:
		return string(s.Enum[0])
	case len(s.AnyOf) > 0:
		return s.AnyOf[0].example(defs, depth+1)
	case len(s.OneOf) > 0:
		return s.OneOf[0].example(defs, depth+1)
	}
	kind := ""
	if i := slices.IndexFunc(s.Type, func(t string) bool { return t != "null" }); i >= 0 {
		kind = s.Type[i]
	}
	switch kind {
	case "integer", "number":
		if s.Minimum != nil && *s.Minimum > 1 {
			b, _ := json.Marshal(*s.Minimum) // never fails, because it was JSON
			return string(b)
		}
		return "1"
	case "boolean":
		return "true"
	case "array":
		if s.MinItems > 0 || s.Items != nil {
			return "[" + s.Items.example(defs, depth+1) + "]"
		}
		return "[]"
	case "object":
		return s.exampleObject(defs, depth)
	case "string":
		return `"` + exampleText(s.Format) + `"`
	}
	return "null"
}

func (s *inputSchema) exampleObject(defs map[string]*inputSchema, depth int) string {
	required := slices.Clone(s.Required)
	for _, part := range s.AllOf {
		if len(part.AnyOf) > 0 { // a field with several names, as in pydantic
			required = append(required, part.AnyOf[0].Required...)
		}
	}
	fields := make([]string, len(required))
	for i, name := range required {
		key, _ := json.Marshal(name) // encoding strings never fails
		value := s.Properties[name].example(defs, depth+1)
		if value == "null" {
			value = exampleByName(name)
		}
		fields[i] = string(key) + ": " + value
	}
	return "{" + strings.Join(fields, ", ") + "}"
}

// exampleNumber matches the names of parameters without a type that are probably numbers.
var exampleNumber = regexp.MustCompile(`^[a-z]$|(^|_)(id|pk|count|number|num|total|amount|price|size|limit|length|` +
	`seconds|minutes|hours|days|year|times|quantity|factor|index)$`)

// exampleByName returns a value for a parameter whose schema says nothing about its type.
func exampleByName(name string) string {
	name = strings.ToLower(name)
	if exampleNumber.MatchString(name) {
		return "1"
	}
	for part, format := range map[string]string{"email": "email", "url": "uri", "date": "date", "day": "date"} { // order: no name has two of them
		if name == part || strings.HasSuffix(name, "_"+part) {
			return `"` + exampleText(format) + `"`
		}
	}
	return `"` + exampleText("") + `"`
}

// exampleText returns a string of a format.
func exampleText(format string) string {
	switch format {
	case "date":
		return "2027-01-31"
	case "date-time":
		return "2027-01-31T12:00:00Z"
	case "time", "iso-time":
		return "12:00:00Z"
	case "email":
		return "ada@example.com"
	case "uri":
		return "https://example.com"
	case "uuid":
		return "00000000-0000-4000-8000-000000000000"
	}
	return "text"
}

// ExampleFlag returns a flag with an example of its value, unless none is needed.
func ExampleFlag(flag string, schema json.RawMessage) string {
	value := exampleInput(schema)
	if value == "" {
		return ""
	}
	return " --" + flag + " '" + strings.ReplaceAll(value, "'", `'\''`) + "'"
}
