// Package schema derives JSON Schemas (2020-12) from Go types and validates
// JSON with them. The guest SDK uses it to describe the arguments of a task.
//
// [Of] only uses the keywords in [Schema], a small part of JSON Schema. So
// validators, forms and client generators need to support only these. The
// package cannot validate with schemas from other sources.
package schema

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
)

// Dialect identifies the version of JSON Schema.
const Dialect = "https://json-schema.org/draft/2020-12/schema"

// Schema is a JSON Schema. Its fields are all the keywords that [Of] uses. The
// zero value allows any value.
type Schema struct {
	Dialect string `json:"$schema,omitempty"` // only at the root
	// Ref is "#/$defs/NAME", without other keywords. Only recursive types have
	// it.
	Ref string `json:"$ref,omitempty"`
	// AnyOf describes a pointer to a recursive type. It has two members, a $ref
	// and {"type": "null"}.
	AnyOf []*Schema `json:"anyOf,omitempty"`

	Title       string            `json:"title,omitempty"`
	Description string            `json:"description,omitempty"`
	Type        Types             `json:"type,omitempty"`
	Enum        []json.RawMessage `json:"enum,omitempty"`
	Default     json.RawMessage   `json:"default,omitempty"`
	Examples    []json.RawMessage `json:"examples,omitempty"`

	// Strings. Lengths are in code points.
	MinLength       *int   `json:"minLength,omitempty"`
	MaxLength       *int   `json:"maxLength,omitempty"`
	Pattern         string `json:"pattern,omitempty"` // RE2 syntax, which ECMA 262 includes except for flags
	Format          string `json:"format,omitempty"`
	ContentEncoding string `json:"contentEncoding,omitempty"` // "base64"

	// Numbers.
	Minimum          json.Number `json:"minimum,omitempty"`
	Maximum          json.Number `json:"maximum,omitempty"`
	ExclusiveMinimum json.Number `json:"exclusiveMinimum,omitempty"`
	ExclusiveMaximum json.Number `json:"exclusiveMaximum,omitempty"`

	// Lists.
	Items       *Schema `json:"items,omitempty"`
	MinItems    *int    `json:"minItems,omitempty"`
	MaxItems    *int    `json:"maxItems,omitempty"`
	UniqueItems bool    `json:"uniqueItems,omitempty"`

	// Objects.
	Properties    Properties `json:"properties,omitempty"`
	Required      []string   `json:"required,omitempty"`
	Additional    *Schema    `json:"additionalProperties,omitempty"` // Never becomes false
	PropertyNames *Schema    `json:"propertyNames,omitempty"`        // pattern for the keys of a map with integer keys
	MinProperties *int       `json:"minProperties,omitempty"`
	MaxProperties *int       `json:"maxProperties,omitempty"`

	// Args lists the properties that positional arguments set, in order; see
	// package guest.
	Args []string `json:"x-windrow-args,omitempty"`

	Defs Properties `json:"$defs,omitempty"` // only at the root

	never  bool
	target *Schema // schema that Ref refers to
	fills  bool    // the schema or a part of it can have a default
}

// Root returns the schema, or the one that it refers to.
func (s *Schema) Root() *Schema {
	for s.target != nil {
		s = s.target
	}
	return s
}

// OnlyTypes reports whether the schema describes an object, and demands only the types of
// its properties and that some of them exist.
func (s *Schema) OnlyTypes() bool {
	s = s.Root()
	object := Schema{Dialect: s.Dialect, Title: s.Title, Description: s.Description, Type: Types{"object"}, Examples: s.Examples,
		Properties: s.Properties, Required: s.Required, Additional: s.Additional, Args: s.Args}
	return reflect.DeepEqual(*s, object) && !slices.ContainsFunc(s.Properties, func(p Property) bool {
		q := p.Schema
		return !reflect.DeepEqual(*q, Schema{Title: q.Title, Description: q.Description, Type: q.Type, Examples: q.Examples})
	})
}

// Never returns the schema false, which allows no value.
func Never() *Schema { return &Schema{never: true} }

// MarshalJSON encodes the keywords in the order of the fields.
func (s *Schema) MarshalJSON() ([]byte, error) {
	if s.never {
		return []byte("false"), nil
	}
	type plain Schema
	return encode((*plain)(s))
}

// Types lists the allowed JSON types. An empty list allows all.
type Types []string

// MarshalJSON encodes a single type as a string.
func (t Types) MarshalJSON() ([]byte, error) {
	if len(t) == 1 {
		return encode(t[0])
	}
	return encode([]string(t))
}

// Property is a schema with the name of its property.
type Property struct {
	Name   string
	Schema *Schema
}

// Properties lists properties in the order of the struct's fields. JSON keeps
// the order, for example for a form.
type Properties []Property

// Get returns the schema of a property, or nil.
func (p Properties) Get(name string) *Schema {
	if i := p.index(name); i >= 0 {
		return p[i].Schema
	}
	return nil
}

func (p Properties) index(name string) int {
	for i := range p {
		if p[i].Name == name {
			return i
		}
	}
	return -1
}

// MarshalJSON encodes an object in the order of p.
func (p Properties) MarshalJSON() ([]byte, error) {
	b := []byte{'{'}
	for i, property := range p {
		if i > 0 {
			b = append(b, ',')
		}
		name, err := encode(property.Name)
		if err != nil {
			return nil, err
		}
		value, err := property.Schema.MarshalJSON()
		if err != nil {
			return nil, err
		}
		b = append(append(append(b, name...), ':'), value...)
	}
	return append(b, '}'), nil
}

// encode works like json.Marshal without escaping <, > and &.
func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}
