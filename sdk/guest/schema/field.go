package schema

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// field is a field that encoding/json decodes. It belongs to the struct itself
// or is promoted from an embedded struct.
type field struct {
	reflect.StructField
	name     string // in JSON
	options  string // of the json tag
	tagged   bool   // the json tag sets the name
	optional bool   // promoted from an embedded pointer, which can stay nil
	hidden   bool   // promoted from an embedded pointer to an unexported type
	path     []int
}

// fieldsOf lists the fields of a struct by the rules of encoding/json. Of
// several fields with the same name, the least nested one counts, then the one
// with a tag. If this leaves more than one, none counts.
func fieldsOf(t reflect.Type) []field {
	var all []field
	collect(t, field{}, &all, nil)
	best := map[string][]field{}
	for _, f := range all {
		old := best[f.name]
		switch {
		case old == nil || stronger(f, old[0]):
			best[f.name] = []field{f}
		case !stronger(old[0], f):
			best[f.name] = append(old, f)
		}
	}
	return slices.DeleteFunc(all, func(f field) bool {
		b := best[f.name]
		return len(b) != 1 || !slices.Equal(b[0].path, f.path)
	})
}

func stronger(a, b field) bool {
	if len(a.path) != len(b.path) {
		return len(a.path) < len(b.path)
	}
	return a.tagged && !b.tagged
}

// collect appends the fields of a struct and of its embedded structs. outer is
// the field that embeds the struct.
func collect(t reflect.Type, outer field, all *[]field, above []reflect.Type) {
	if slices.Contains(above, t) {
		return // the struct embeds itself
	}
	above = append(above, t)
	for i := range t.NumField() {
		sf := t.Field(i)
		tag := sf.Tag.Get("json")
		name, options, _ := strings.Cut(tag, ",")
		inner := sf.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}
		embedded := sf.Anonymous && inner.Kind() == reflect.Struct
		if tag == "-" || !sf.IsExported() && !embedded {
			continue
		}
		f := field{
			StructField: sf, name: name, options: options, tagged: name != "",
			path: append(slices.Clone(outer.path), i), optional: outer.optional, hidden: outer.hidden,
		}
		if embedded && name == "" {
			if sf.Type.Kind() == reflect.Pointer {
				f.optional, f.hidden = true, outer.hidden || !sf.IsExported()
			}
			collect(inner, f, all, above)
			continue
		}
		if !sf.IsExported() {
			continue
		}
		if name == "" {
			f.name = sf.Name
		}
		*all = append(*all, f)
	}
}

// has reports whether the json tag has an option.
func (f *field) has(option string) bool {
	return slices.Contains(strings.Split(f.options, ","), option)
}

// fill derives the properties of a struct.
func (b *builder) fill(s *Schema, t reflect.Type) error {
	s.Type = Types{"object"}
	args := map[int]string{}
	for _, f := range fieldsOf(t) {
		p, err := b.property(s, &f, args)
		if err != nil {
			return fmt.Errorf("field %s: %w", f.Name, err)
		}
		s.Properties = append(s.Properties, Property{f.name, p})
	}
	if !b.options.Open {
		s.Additional = Never()
	}
	for i := range len(args) {
		name, ok := args[i]
		if !ok {
			return fmt.Errorf("%d fields have an arg=N, but none has arg=%d", len(args), i)
		}
		s.Args = append(s.Args, name)
	}
	return nil
}

// property derives the schema of a field. It records in the object whether the
// field is required, and in args its positional argument.
func (b *builder) property(object *Schema, f *field, args map[int]string) (*Schema, error) {
	if f.hidden {
		return nil, errors.New("encoding/json cannot set fields of an embedded pointer to an unexported type")
	}
	p, err := b.schema(f.Type)
	if err != nil {
		return nil, err
	}
	if f.has("string") && (p.is("number") || p.is("boolean")) {
		p = &Schema{Type: append(Types{"string"}, p.Type[1:]...)} // a number or boolean in quotes; a pointer keeps its "null"
	}
	settings, err := parseTag(f.Tag.Get("windrow"))
	if err != nil {
		return nil, err
	}
	optional := f.optional || f.Type.Kind() == reflect.Pointer || f.has("omitempty") || f.has("omitzero")
	var said *bool
	for _, k := range settings {
		switch k.key {
		case "required", "optional":
			if !k.bare {
				return nil, fmt.Errorf("%s has no value", k.key)
			}
			said = new(k.key == "optional")
		case "arg":
			n, err := strconv.Atoi(k.value)
			if err != nil || n < 0 || args[n] != "" {
				return nil, fmt.Errorf("arg=%s: use each of 0, 1, 2 … once", k.value)
			}
			args[n] = f.name
		default:
			if err := p.apply(k); err != nil {
				return nil, err
			}
		}
	}
	if kind := f.Type.Kind(); (kind == reflect.Slice || kind == reflect.Map) && p.forbidsEmpty() {
		p.Type = slices.DeleteFunc(p.Type, func(name string) bool { return name == "null" }) // it would pass the minimum
	}
	if err := p.validateExamples(); err != nil {
		return nil, err
	}
	if p.Default != nil {
		optional = true
	}
	if said != nil {
		optional = *said
	}
	if !optional {
		object.Required = append(object.Required, f.name)
	}
	return p, nil
}

func (s *Schema) forbidsEmpty() bool {
	return slices.ContainsFunc([]*int{s.MinItems, s.MinProperties, s.MinLength}, func(n *int) bool { return n != nil && *n > 0 })
}
