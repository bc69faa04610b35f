package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Check checks the parameters of a run against the schema of its workflow. It
// returns them with the defaults for missing fields. A workflow without a
// schema accepts any object. Missing parameters count as an empty object. The
// error is a *wire.FieldError with the path of the parameter, such as
// params.region.
func Check(schema, params []byte) (withDefaults []byte, err error) {
	s, err := CompileParams(schema)
	if err != nil {
		return nil, err
	}
	return s.Complete(params)
}

// CompileParams compiles the schema of a workflow's parameters, which can be empty.
func CompileParams(schema []byte) (*Schema, error) {
	if len(schema) == 0 {
		return &Schema{}, nil
	}
	return Compile(schema)
}

// maxParams limits the text of parameters, in bytes. A run stores even less.
const maxParams = queue.MaxProposal

// Complete is like Check, for a compiled schema.
func (s *Schema) Complete(params []byte) ([]byte, error) {
	if len(params) > maxParams {
		return nil, wrong("params", "has %d bytes; the limit is %d. Pass references to large data", len(params), maxParams)
	}
	var given any
	if len(params) > 0 {
		var err error
		if given, err = decode(params); err != nil {
			return nil, wrong("params", "%v", err)
		}
	}
	if given == nil {
		given = map[string]any{}
	}
	if _, ok := given.(map[string]any); !ok {
		return nil, wrong("params", "must be an object with a field for each parameter")
	}
	if s.compiled != nil {
		if err := newFiller().fill(s.compiled, given, 0); err != nil {
			return nil, err
		}
		if err := s.check("params", given); err != nil {
			return nil, s.withNames(err, given)
		}
	}
	return encode(given)
}

// Answer checks an answer against its form, and returns it with the defaults for missing fields.
func (s *Schema) Answer(field string, raw []byte) ([]byte, error) {
	v, err := decode(raw)
	if err != nil {
		return nil, wrong(field, "%v", err)
	}
	if err := s.check(field, v); err != nil {
		return nil, s.withNames(err, v)
	}
	f := newFiller()
	before := f.left
	if err := f.fill(s.compiled, v, 0); err != nil {
		return nil, wrong(field, "the defaults of its form are too large: shorten them")
	}
	if f.left == before {
		return raw, nil
	}
	if raw, err = encode(v); len(raw) > queue.MaxInline {
		return nil, wrong(field, "is larger than 64 KiB with the defaults of its form: pass a reference to large data")
	}
	return raw, err
}

// withNames adds the known fields to the error about an object that has others.
func (s *Schema) withNames(err error, v any) error {
	fault, ok := errors.AsType[*wire.FieldError](err)
	given, _ := v.(map[string]any)
	names := s.Names()
	for name := range given { // order: each unknown name has the same effect
		if _, known := slices.BinarySearch(names, name); ok && !known && len(names) > 0 {
			return wrong(fault.Field, "%s\nthe fields are %.500s", fault.Reason, strings.Join(names, ", "))
		}
	}
	return err
}

func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), err
}

// Names returns the names of the parameters, or nil if a run may have other
// parameters, too.
func (s *Schema) Names() []string {
	root := s.compiled
	for range maxCost {
		if root == nil || root.Ref == nil {
			break
		}
		root = root.Ref
	}
	if root == nil || root.AdditionalProperties != false || len(root.PatternProperties) > 0 {
		return nil
	}
	return append([]string{}, slices.Sorted(maps.Keys(root.Properties))...)
}

// HasProperty reports whether the schema, or one that it refers to, declares a property.
func (s *Schema) HasProperty(name string) bool {
	open := []*jsonschema.Schema{s.compiled}
	for i := 0; i < len(open) && i < maxCost; i++ { // the list grows
		if x := open[i]; x != nil {
			if x.Properties[name] != nil {
				return true
			}
			open = append(append(open, x.Ref), x.AllOf...)
		}
	}
	return false
}
