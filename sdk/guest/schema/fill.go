package schema

import (
	"github.com/windrow-dev/windrow/sdk/guest/internal/scan"
)

// findDefaults records whether the schema contains a default for Fill. It
// assumes so for references to recursive types.
func (s *Schema) findDefaults() bool {
	if s == nil {
		return false
	}
	s.fills = s.target != nil || len(s.AnyOf) > 0
	for _, within := range []*Schema{s.Items, s.Additional} {
		if within.findDefaults() {
			s.fills = true
		}
	}
	for _, p := range s.Properties {
		if p.Schema.findDefaults() || p.Schema.Default != nil {
			s.fills = true
		}
	}
	return s.fills
}

// Fill adds defaults to every object in a JSON text that has passed
// [Schema.Check]. It returns the text itself if nothing is missing. A missing
// struct stays missing unless its field has the default {}.
func (s *Schema) Fill(text []byte) []byte {
	if !s.fills {
		return text
	}
	return s.fill(make([]byte, 0, len(text)+len(text)/8+64), scan.Trim(text))
}

// fill appends a value with its defaults.
func (s *Schema) fill(out, text []byte) []byte {
	s = s.Root()
	if len(s.AnyOf) > 0 {
		s = s.AnyOf[0].Root() // the other alternative is null
	}
	switch {
	case !s.fills:
	case text[0] == '[' && s.Items != nil:
		at := 0
		for _, item := range scan.Elements(text) {
			out, at = s.Items.within(out, text, item, at)
		}
		return append(out, text[at:]...)
	case text[0] == '{':
		return s.fillObject(out, text)
	}
	return append(out, text...)
}

// within appends the text from index at up to a value, and then the value with
// its defaults. It returns the index after the value.
func (s *Schema) within(out, text, value []byte, at int) ([]byte, int) {
	start := cap(text) - cap(value) // index of the value, because both slices end at the same address
	return s.fill(append(out, text[at:start]...), value), start + len(value)
}

// anything is the schema of properties that the struct does not define.
var anything = &Schema{}

func (s *Schema) fillObject(out, text []byte) []byte {
	at, members := 1, 0
	have := make([]bool, len(s.Properties))
	out = append(out, '{')
	for name, value := range scan.Members(text) {
		members++
		p := anything
		if i := s.Properties.index(name); i >= 0 {
			have[i], p = true, s.Properties[i].Schema
		} else if s.Additional != nil {
			p = s.Additional
		}
		out, at = p.within(out, text, value, at)
	}
	for i, p := range s.Properties {
		if have[i] || p.Schema.Default == nil {
			continue
		}
		members++
		if members > 1 {
			out = append(out, ',')
		}
		name, _ := encode(p.Name) // encoding a string never fails
		out = p.Schema.fill(append(append(out, name...), ':'), p.Schema.Default)
	}
	return append(out, text[at:]...)
}
