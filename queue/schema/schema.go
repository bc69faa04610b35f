package schema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// Limits of schemas and values.
const (
	// MaxSchema limits the schema of a task, in bytes.
	MaxSchema = 64 << 10
	// maxCost limits the evaluations of schemas for one part of a value.
	maxCost = 1000
	// maxWeight limits the weight of a schema, and smallWeight is that up to which compiling it
	// needs little memory.
	maxWeight   = 8 << 20
	smallWeight = 256 << 10
	// maxDigits and maxExponent limit numbers, because they are compared
	// exactly.
	maxDigits   = 400
	maxExponent = 400
)

// dialect is the supported version of JSON Schema.
const dialect = "https://json-schema.org/draft/2020-12/schema"

// Schema is a compiled schema.
type Schema struct {
	compiled *jsonschema.Schema
	raw      []byte
	cost     int        // see costOf
	limiters *sync.Pool // of *limiter
	// args contains the names of the properties for positional arguments.
	args []string
	// input is the name of the property that an input sets if it is not an
	// object with the properties of the schema.
	input  string
	object bool // the schema allows an object
	// lenient allows unknown fields in objects.
	lenient bool
	// describes is set if the schema is only for people.
	describes bool
}

// Lenient returns the schema for results of other tasks. It allows additional
// fields, which are no reason to fail.
func (s *Schema) Lenient() *Schema {
	l := *s
	l.lenient = true
	return &l
}

// noLoader refuses to load any schema, because a schema must be complete.
type noLoader struct{}

func (noLoader) Load(url string) (any, error) {
	return nil, fmt.Errorf("%s cannot be loaded: put everything that the schema refers to under $defs", url)
}

// Compile compiles a schema. The error describes what is wrong with it.
func Compile(raw []byte) (*Schema, error) {
	if len(raw) > MaxSchema {
		return nil, fmt.Errorf("the schema has %d bytes; the limit is %d", len(raw), MaxSchema)
	}
	doc, err := decode(raw)
	if err != nil {
		return nil, err
	}
	switch w := weight(doc, 0); {
	case w > maxWeight:
		return nil, errors.New("the schema has too many parts, or they are nested too deeply: share parts with $defs and $ref")
	case w > smallWeight:
		defer takeSlot()()
	}
	s := &Schema{raw: bytes.Clone(raw), limiters: &sync.Pool{}}
	if object, ok := doc.(map[string]any); ok {
		if d, given := object["$schema"]; given && d != dialect {
			return nil, fmt.Errorf("$schema is %v: use %s, or leave it out", d, dialect)
		}
		s.args = texts(object["x-windrow-args"])
		s.input, _ = object["x-windrow-input"].(string)
		s.describes = object["x-windrow-check"] == false
	}
	if s.compiled, err = compile(doc); err != nil {
		return nil, err
	}
	if s.cost, err = costOf(s.compiled); err != nil {
		return nil, err
	}
	s.object = takesObject(s.compiled)
	return s, nil
}

// weight measures the memory that the library needs for a schema, which is up to ten times as many
// bytes. It stores the path of each part, also in each of its errors.
func weight(v any, path int) int {
	n := 200 + path
	switch v := v.(type) {
	case []any:
		for _, e := range v {
			n += weight(e, path+20)
		}
	case map[string]any:
		for name, e := range v {
			n += weight(e, path+16+len(name))
		}
	}
	return n
}

func compile(doc any) (*jsonschema.Schema, error) {
	p := &patterns{known: map[string]*regexp.Regexp{}}
	defer func() { *p = patterns{} }()
	c := jsonschema.NewCompiler()
	c.UseLoader(noLoader{})
	c.UseRegexpEngine(p.compile)
	c.DefaultDraft(jsonschema.Draft2020)
	c.AssertFormat()
	for _, f := range textFormats {
		c.RegisterFormat(f)
	}
	const name = "params:///schema"
	if err := c.AddResource(name, doc); err != nil {
		return nil, plainly(err, doc)
	}
	compiled, err := c.Compile(name)
	if err != nil {
		return nil, plainly(err, doc)
	}
	return compiled, nil
}

// plainly converts an error of the library about an invalid schema to a
// readable one.
func plainly(err error, doc any) error {
	var wrong *jsonschema.SchemaValidationError
	var fault *jsonschema.ValidationError
	if errors.As(err, &wrong) && errors.As(wrong.Err, &fault) {
		return fmt.Errorf("the schema is not valid: %w", explain(fault, doc, "params"))
	}
	text := strings.ReplaceAll(err.Error(), "params:///schema", "")
	return fmt.Errorf("the schema is not valid: %s", text)
}

// takesObject reports whether the schema allows an object, by its type or that
// of the schema it refers to.
func takesObject(s *jsonschema.Schema) bool {
	for range maxCost {
		if s.Ref == nil {
			break
		}
		s = s.Ref
	}
	return s.Types != nil && slices.Contains(s.Types.ToStrings(), "object")
}

func texts(v any) []string {
	list, _ := v.([]any)
	var out []string
	for _, e := range list {
		if t, ok := e.(string); ok {
			out = append(out, t)
		}
	}
	return out
}

// decode parses one JSON value and keeps its numbers as text.
func decode(raw []byte) (any, error) {
	v, err := jsonschema.UnmarshalJSON(bytes.NewReader(raw))
	if err != nil {
		return nil, err
	}
	return v, numbers(v)
}

// errNumber reports a number that is too large or too small to be compared
// exactly.
var errNumber = errors.New("has a number that is too large for 64-bit floats: use a string")

// numbers checks all numbers in a value. Exact arithmetic with 1e999999999
// would exhaust the memory and the time of the node.
func numbers(v any) error {
	switch v := v.(type) {
	case json.Number:
		text := string(v)
		f, err := v.Float64()
		if err != nil || math.IsInf(f, 0) || len(text) > maxDigits {
			return errNumber
		}
		if i := strings.IndexAny(text, "eE"); i >= 0 {
			if n, err := strconv.Atoi(text[i+1:]); err != nil || n > maxExponent || n < -maxExponent {
				return errNumber
			}
		}
	case []any:
		for _, e := range v {
			if err := numbers(e); err != nil {
				return err
			}
		}
	case map[string]any:
		for _, e := range v {
			if err := numbers(e); err != nil {
				return err
			}
		}
	}
	return nil
}

// Aliases returns all paths at which a call can pass the value that has a path such as "kwargs.password":
// by position, by name, and in its input. s can be nil.
func (s *Schema) Aliases(path string) []string {
	if s == nil {
		return nil
	}
	parts := strings.Split(path, ".")
	form, inside := parts[0], parts[1:]
	switch {
	case form == "input" && s.input != "" && (len(inside) == 0 || s.compiled.Properties[inside[0]] == nil):
		return s.pathsOf(s.input, inside)
	case len(inside) == 0:
	case form == "input", form == "kwargs":
		return s.pathsOf(inside[0], inside[1:])
	case form == "args":
		if i, err := strconv.Atoi(inside[0]); err == nil && i >= 0 && i < len(s.args) {
			return s.pathsOf(s.args[i], inside[1:])
		}
	}
	return nil
}

func (s *Schema) pathsOf(parameter string, inside []string) []string {
	paths := []string{"kwargs." + parameter, "input." + parameter}
	if i := slices.Index(s.args, parameter); i >= 0 {
		paths = append(paths, "args."+strconv.Itoa(i))
	}
	if parameter == s.input {
		paths = append(paths, "input")
	}
	for i := range paths {
		paths[i] = strings.Join(append([]string{paths[i]}, inside...), ".")
	}
	return paths
}

// allowing removes errors about unknown fields. It returns nil if no other
// error remains.
func allowing(e *jsonschema.ValidationError) *jsonschema.ValidationError {
	switch e.ErrorKind.(type) {
	case *kind.AdditionalProperties:
		return nil
	case *kind.Not:
		return e
	}
	if len(e.Causes) == 0 {
		return e
	}
	// Of several forms, one match is enough. All other causes must disappear.
	anyIsEnough := false
	switch e.ErrorKind.(type) {
	case *kind.AnyOf, *kind.OneOf:
		anyIsEnough = true
	}
	left := *e
	left.Causes = nil
	for _, c := range e.Causes {
		c = allowing(c)
		if c != nil {
			left.Causes = append(left.Causes, c)
		} else if anyIsEnough {
			return nil
		}
	}
	if len(left.Causes) == 0 {
		return nil
	}
	return &left
}
