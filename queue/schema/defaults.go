package schema

import (
	"encoding/json"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxDefaults limits the bytes that defaults add to the JSON of one value. A run cannot store more.
// Without a limit, a short list of empty objects would multiply a large default.
const maxDefaults = queue.MaxRunMeta

// Errors about defaults. They are of type *wire.FieldError.
var (
	ErrLargeDefaults = wrong("params", "the defaults add more than %d KiB: use smaller defaults, or fewer objects that get them", maxDefaults>>10)
	ErrDeepDefaults  = wrong("params", "the defaults are endless: a default must not contain itself")
)

// filler adds defaults to one value. Its work is proportional to the size of the result.
type filler struct {
	left     int                                   // bytes that defaults can still add
	defaults map[*jsonschema.Schema]map[string]any // of the properties of each visited schema
}

func newFiller() *filler {
	return &filler{left: maxDefaults, defaults: map[*jsonschema.Schema]map[string]any{}}
}

// fill adds the defaults of missing properties at any depth. It ignores schemas
// of which only one applies, such as those in oneOf.
func (f *filler) fill(s *jsonschema.Schema, v any, depth int) error {
	if s == nil {
		return nil
	}
	if depth > 2*wire.MaxDepth { // deeper than any value with any default
		return ErrDeepDefaults
	}
	for _, same := range append([]*jsonschema.Schema{s.Ref}, s.AllOf...) {
		if err := f.fill(same, v, depth); err != nil {
			return err
		}
	}
	switch v := v.(type) {
	case map[string]any:
		return f.fillObject(s, v, depth)
	case []any:
		for i, e := range v {
			item := s.Items2020
			if i < len(s.PrefixItems) {
				item = s.PrefixItems[i]
			}
			if err := f.fill(item, e, depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *filler) fillObject(s *jsonschema.Schema, v map[string]any, depth int) error {
	for name, d := range f.defaultsOf(s) {
		if _, given := v[name]; given {
			continue
		}
		f.left -= len(name) + len(`"":`)
		v[name] = f.clone(d)
		if f.left < 0 {
			return ErrLargeDefaults
		}
	}
	for name, e := range v {
		if err := f.fill(s.Properties[name], e, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// defaultsOf returns the defaults of a schema's properties, or of the schemas that they refer to.
func (f *filler) defaultsOf(s *jsonschema.Schema) map[string]any {
	found, ok := f.defaults[s]
	if ok {
		return found
	}
	found = map[string]any{}
	for name, p := range s.Properties {
		for p.Default == nil && p.Ref != nil {
			p = p.Ref
		}
		if p.Default != nil {
			found[name] = *p.Default
		}
	}
	f.defaults[s] = found
	return found
}

// clone copies a default, so that changes to the value do not change the schema. It charges at
// most the size of its JSON.
func (f *filler) clone(v any) any {
	f.left -= 2 // brackets or quotes
	switch v := v.(type) {
	case map[string]any:
		c := make(map[string]any, len(v))
		for name, e := range v {
			f.left -= len(name) + len(`"":`)
			c[name] = f.clone(e)
		}
		return c
	case []any:
		c := make([]any, len(v))
		for i, e := range v {
			c[i] = f.clone(e)
		}
		return c
	case string:
		f.left -= len(v)
	case json.Number:
		f.left -= len(v) - 2
	}
	return v
}
