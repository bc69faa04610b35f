// Package witjson maps WIT values to JSON, and WIT types to JSON Schema. The mapping is public and permanent:
// docs/reference/components.md defines it.
package witjson

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/wit"
)

// Name returns a WIT name as it appears in JSON and in the names of tasks. WIT names have no underscores, so no two are merged.
func Name(name string) string { return strings.ReplaceAll(name, "-", "_") }

// Supports reports whether the parameters and the result of a function have a JSON form.
func Supports(f wit.Func) bool {
	return !f.Contains(func(t *wit.Type) bool {
		return t.Kind == wit.Own || t.Kind == wit.Borrow || t.Kind == wit.Stream || t.Kind == wit.Future
	})
}

// isNullable reports whether a type is written as null or as its payload. That would be ambiguous for an option of an option.
func isNullable(t *wit.Type) bool {
	return t.Kind == wit.Option && t.Fields[wit.Some].Type.Kind != wit.Option
}

func isRequired(f wit.Field) bool { return f.Type.Kind != wit.Option }

// bounds returns the range of an integer type.
func bounds(t *wit.Type) (lowest int64, highest uint64) {
	highest = math.MaxUint64 >> (64 - 8*t.Size)
	if t.Kind.IsSigned() {
		return -int64(highest>>1) - 1, highest >> 1
	}
	return 0, highest
}

// Schema is a JSON Schema, ready for json.Marshal.
type Schema map[string]any

// properties keeps the declared order of fields, which forms follow.
type properties []wit.Field

// MarshalJSON implements json.Marshaler.
func (p properties) MarshalJSON() ([]byte, error) {
	var list []string
	for _, f := range p {
		text, err := json.Marshal(SchemaOf(f.Type))
		if err != nil {
			return nil, err
		}
		list = append(list, fmt.Sprintf("%q:%s", Name(f.Name), text))
	}
	return []byte("{" + strings.Join(list, ",") + "}"), nil
}

// ParamsSchema returns the schema for the arguments of a task.
func ParamsSchema(params *wit.Type) Schema {
	s := SchemaOf(params)
	if len(params.Fields) > 0 {
		s["x-windrow-args"] = names(params.Fields)
	}
	if takesInput(params) {
		s["x-windrow-input"] = Name(params.Fields[0].Name)
	}
	return s
}

// f32Limit is the shortest number above all those that round to a finite f32.
const f32Limit = 3.4028236e38

const base64Pattern = `^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$`

// SchemaOf returns the schema of a type, which can be nil.
func SchemaOf(t *wit.Type) Schema {
	switch {
	case t == nil:
		return Schema{"type": "null"}
	case t.Kind.IsInteger():
		lowest, highest := bounds(t)
		return Schema{"type": "integer", "minimum": lowest, "maximum": highest}
	case t.IsBytes():
		return Schema{"type": "string", "contentEncoding": "base64", "pattern": base64Pattern}
	case isNullable(t):
		return Schema{"anyOf": []Schema{SchemaOf(t.Fields[wit.Some].Type), SchemaOf(nil)}}
	}
	switch t.Kind {
	case wit.Bool:
		return Schema{"type": "boolean"}
	case wit.F32:
		return Schema{"type": "number", "exclusiveMinimum": -f32Limit, "exclusiveMaximum": f32Limit}
	case wit.F64:
		return Schema{"type": "number"}
	case wit.Char:
		return Schema{"type": "string", "minLength": 1, "maxLength": 1}
	case wit.String:
		return Schema{"type": "string"}
	case wit.List:
		return Schema{"type": "array", "items": SchemaOf(t.Element())}
	case wit.Flags:
		return Schema{"type": "array", "items": Schema{"type": "string", "enum": names(t.Fields)}}
	case wit.Tuple:
		var items []Schema
		for _, f := range t.Fields {
			items = append(items, SchemaOf(f.Type))
		}
		return Schema{"type": "array", "prefixItems": items, "minItems": len(items), "maxItems": len(items)}
	case wit.Record:
		required, _ := partition(t.Fields, isRequired)
		return Schema{"type": "object", "properties": properties(t.Fields), "required": names(required), "additionalProperties": false}
	default:
		return casesSchema(t.Fields)
	}
}

func casesSchema(cases []wit.Field) Schema {
	plain, withPayload := partition(cases, func(f wit.Field) bool { return f.Type == nil })
	asString := Schema{"type": "string", "enum": names(plain)}
	asObject := Schema{"type": "object", "properties": properties(withPayload), "additionalProperties": false, "minProperties": 1, "maxProperties": 1}
	switch {
	case withPayload == nil:
		return asString
	case plain == nil:
		return asObject
	}
	return Schema{"anyOf": []Schema{asString, asObject}}
}

func partition(fields []wit.Field, match func(wit.Field) bool) (matching, others []wit.Field) {
	for _, f := range fields {
		if match(f) {
			matching = append(matching, f)
		} else {
			others = append(others, f)
		}
	}
	return matching, others
}

func names(fields []wit.Field) []string {
	list := make([]string, len(fields))
	for i, f := range fields {
		list[i] = Name(f.Name)
	}
	return list
}
