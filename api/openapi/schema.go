package openapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Schema contains the keywords of JSON Schema 2020-12 that the document uses.
type Schema struct {
	Ref         string            `json:"$ref,omitempty"`
	Title       string            `json:"title,omitempty"`
	Description string            `json:"description,omitempty"`
	Type        any               `json:"type,omitempty"` // a name or a list of names
	Format      string            `json:"format,omitempty"`
	Pattern     string            `json:"pattern,omitempty"`
	Enum        []any             `json:"enum,omitempty"`
	Default     any               `json:"default,omitempty"`
	Minimum     *float64          `json:"minimum,omitempty"`
	Maximum     *float64          `json:"maximum,omitempty"`
	MinLength   int               `json:"minLength,omitempty"`
	MaxLength   int               `json:"maxLength,omitempty"`
	Items       *Schema           `json:"items,omitempty"`
	MinItems    int               `json:"minItems,omitempty"`
	MaxItems    int               `json:"maxItems,omitempty"`
	Properties  Members[*Schema]  `json:"properties,omitempty"`
	Required    []string          `json:"required,omitempty"`
	MaxMembers  int               `json:"maxProperties,omitempty"`
	Additional  any               `json:"additionalProperties,omitempty"` // false, or a *Schema
	AnyOf       []*Schema         `json:"anyOf,omitempty"`
	AllOf       []*Schema         `json:"allOf,omitempty"`
	Not         *Schema           `json:"not,omitempty"`
	Examples    []any             `json:"examples,omitempty"`
	Meanings    map[string]string `json:"x-meanings,omitempty"` // descriptions of the values in Enum
}

// RefTo returns a reference to a schema in the components.
func RefTo(name string) *Schema { return &Schema{Ref: "#/components/schemas/" + name} }

// Limits returns a schema with the range of a number.
func Limits(lowest, highest float64) *Schema {
	return &Schema{Minimum: &lowest, Maximum: &highest}
}

// Texts returns a schema with an Enum of strings.
func Texts(list ...string) *Schema {
	s := &Schema{}
	for _, v := range list {
		s.Enum = append(s.Enum, v)
	}
	return s
}

// merge replaces the fields of s with those that are set in o.
func (s *Schema) merge(o *Schema) {
	to, from := reflect.ValueOf(s).Elem(), reflect.ValueOf(o).Elem()
	for i := range from.NumField() {
		if f := from.Field(i); !f.IsZero() {
			to.Field(i).Set(f)
		}
	}
}

// Overrides contains details of types and fields that reflection cannot see.
type Overrides struct {
	// Types contains schemas that replace the generated ones.
	Types map[reflect.Type]*Schema
	// Fields contains additions to a field, by "Type.json_name".
	Fields map[string]*Schema
	// Descriptions contains texts, by "Type" and "Type.json_name".
	Descriptions map[string]string
	// Requests lists types that clients send. They allow no additional fields,
	// and an optional field can be null.
	Requests map[string]bool
	// Optional says for fields, as "Type.json_name", whether clients can omit
	// them. Other fields are optional if Go omits them when they are empty.
	Optional map[string]bool
}

// Schemas collects the schemas of Go types.
type Schemas struct {
	Overrides Overrides
	List      Members[*Schema]
}

var rawMessage = reflect.TypeFor[json.RawMessage]()

// Of returns the schema of a type. For a struct, it adds the schema to the list
// and returns a reference.
func (c *Schemas) Of(t reflect.Type) (*Schema, error) {
	if s, ok := c.Overrides.Types[t]; ok {
		name := t.Name()
		if _, ok := c.List.Get(name); !ok {
			own := *s
			own.Description = cmp.Or(own.Description, c.Overrides.Descriptions[name])
			c.List.Add(name, &own)
		}
		return RefTo(name), nil
	}
	if t == rawMessage {
		return &Schema{}, nil
	}
	zero := 0.0
	switch t.Kind() {
	case reflect.Pointer:
		return c.Of(t.Elem())
	case reflect.String:
		return &Schema{Type: "string"}, nil
	case reflect.Bool:
		return &Schema{Type: "boolean"}, nil
	case reflect.Int, reflect.Int32, reflect.Int64:
		return &Schema{Type: "integer"}, nil
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		return &Schema{Type: "integer", Minimum: &zero}, nil
	case reflect.Float64:
		return &Schema{Type: "number"}, nil
	case reflect.Slice:
		items, err := c.Of(t.Elem())
		return &Schema{Type: "array", Items: items}, err
	case reflect.Map:
		values, err := c.Of(t.Elem())
		return &Schema{Type: "object", Additional: values}, err
	case reflect.Struct:
		return c.object(t)
	}
	return nil, fmt.Errorf("no schema for Go type %s", t)
}

// nameOf returns the name of a struct. The name of List[Task] is TaskList.
func nameOf(t reflect.Type) string {
	name, of, generic := strings.Cut(t.Name(), "[")
	if !generic {
		return name
	}
	of = strings.TrimSuffix(of, "]")
	return of[strings.LastIndexByte(of, '.')+1:] + name
}

func (c *Schemas) object(t reflect.Type) (*Schema, error) {
	name := nameOf(t)
	if _, ok := c.List.Get(name); ok {
		return RefTo(name), nil
	}
	s := &Schema{Type: "object", Description: c.Overrides.Descriptions[name]}
	c.List.Add(name, s)
	request := c.Overrides.Requests[name]
	if request {
		s.Additional = false
	}
	return RefTo(name), c.members(s, t, name, request)
}

// members adds the fields of a Go struct and of its embedded structs.
func (c *Schemas) members(s *Schema, t reflect.Type, name string, request bool) error {
	for f := range t.Fields() {
		if !f.Anonymous && f.Tag.Get("json") == "" {
			return fmt.Errorf("field %s.%s has no JSON name", name, f.Name)
		}
	}
	for _, f := range wire.FieldsOf(t) {
		if f.Excluded {
			continue
		}
		if _, twice := s.Properties.Get(f.Key); twice {
			return fmt.Errorf("field %s.%s appears twice", name, f.Key)
		}
		p, err := c.field(&f)
		if err != nil {
			return fmt.Errorf("%s.%s: %w", name, f.Key, err)
		}
		optional, overridden := c.Overrides.Optional[name+"."+f.Key]
		if !overridden {
			optional = strings.Contains(f.Tag.Get("json"), ",omit")
		}
		switch {
		case !optional:
			s.Required = append(s.Required, f.Key)
			if !request && f.Type.Kind() == reflect.Pointer { // the field always exists and can be null
				p = orNull(p)
			}
		case request:
			p = orNull(p)
		}
		s.Properties.Add(f.Key, p)
	}
	return nil
}

func (c *Schemas) field(f *wire.Field) (*Schema, error) {
	s, err := c.Of(f.Type)
	if err != nil {
		return nil, err
	}
	s.merge(declaredBy(f))
	owner, _, _ := strings.Cut(f.Owner.Name(), "[")
	name := owner + "." + f.Key
	if add := c.Overrides.Fields[name]; add != nil {
		s.merge(add)
	}
	s.Description = cmp.Or(c.Overrides.Descriptions[name], s.Description)
	return s, nil
}

// declaredBy returns what the tags of a field say about its values.
func declaredBy(f *wire.Field) *Schema {
	s := Texts(f.Enum...)
	if f.Range != nil {
		s.merge(Limits(float64(f.Range.Min), float64(f.Range.Max)))
	}
	switch f.Form {
	case "list":
		s.Type = "array"
	case "object":
		s.Type = "object"
	}
	kind := f.ValueType().Kind()
	switch kind {
	case reflect.String:
		s.MaxLength = f.Max
	case reflect.Map:
		s.MaxMembers = f.Max
	default:
		s.MaxItems = f.Max
	}
	if kind != reflect.String && json.Valid([]byte(f.Default)) {
		s.Default = json.RawMessage(f.Default)
	} else if f.Default != "" {
		s.Default = f.Default
	}
	return s
}

// orNull returns a schema that also allows null.
func orNull(s *Schema) *Schema {
	name, named := s.Type.(string)
	switch {
	case s.Ref != "":
		return &Schema{Description: s.Description, Default: s.Default, AnyOf: []*Schema{{Ref: s.Ref}, {Type: "null"}}}
	case named:
		s.Type = []string{name, "null"}
		if s.Enum != nil {
			s.Enum = append(slices.Clip(s.Enum), nil)
		}
	}
	return s
}
