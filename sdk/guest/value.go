package guest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/sdk/guest/schema"
)

// Of is a value of type T that a step of a workflow can use: the result of
// another step, a [Value], or [Fields] that combine them. A step that uses the
// result of another one runs after it.
type Of[T any] interface {
	// template returns the value as in a definition: JSON that can contain
	// expressions.
	template() (json.RawMessage, error)
	like(T)
}

// referrer is a value with an expression. Ref returns "" if it has none.
type referrer interface{ Ref() string }

// Value is a value of type T that is either constant or known only during the
// run.
type Value[T any] struct {
	code string // expression; if empty, the value is text
	text json.RawMessage
	err  error
}

// Const returns a constant value. It does not expand "${".
func Const[T any](v T) Value[T] {
	text, err := encode(v)
	return Value[T]{text: bytes.ReplaceAll(text, []byte("${"), []byte("$${")), err: err}
}

// Expr returns the value of an expression such as "params.region".
// docs/reference/expressions.md describes the language. The compiler cannot check the
// type T.
func Expr[T any](expression string) Value[T] { return Value[T]{code: expression} }

// Text returns a text that contains expressions, such as
// "reports/${params.region}.csv".
func Text(text string) Value[string] {
	b, err := encode(text)
	return Value[string]{text: b, err: err}
}

// As converts a value to a type with the same JSON form, for example from
// *Price to Price.
func As[T, From any](v Of[From]) Value[T] {
	if e, ok := v.(referrer); ok && e.Ref() != "" {
		return Expr[T](e.Ref())
	}
	text, err := v.template()
	return Value[T]{text: text, err: err}
}

// Or returns a value, or another one if the value is null. A value is null if
// its step was skipped, or if it is an optional parameter that is not set.
func Or[T any](v Of[T], other T) Value[T] {
	e, ok := v.(referrer)
	if !ok || e.Ref() == "" {
		return Value[T]{err: errors.New("Or is only for the result of a step, for Params and for an Expr")}
	}
	text, err := encode(other)
	if err != nil {
		return Value[T]{err: err}
	}
	return Expr[T](fmt.Sprintf("%s == null ? %s : %s", e.Ref(), text, e.Ref()))
}

// Field returns a part of a value. The path consists of field names and list
// indexes.
//
//	guest.Field[string](orders, 0, "customer", "name")
func Field[T, From any](v Of[From], path ...any) Value[T] {
	e, ok := v.(referrer)
	if !ok || e.Ref() == "" {
		return Value[T]{err: errors.New("Field is only for the result of a step, for Params and for an Expr")}
	}
	var code strings.Builder
	code.WriteString(e.Ref())
	for _, part := range path {
		switch p := part.(type) {
		case int:
			code.WriteString("[" + strconv.Itoa(p) + "]")
		case string:
			code.WriteString(dotted(p))
		default:
			return Value[T]{err: fmt.Errorf("the path of a Field contains %T: use names and numbers", part)}
		}
	}
	return Expr[T](code.String())
}

// dotted returns the part of an expression that selects a field.
func dotted(name string) string {
	if isName(name) && !strings.ContainsAny(name, ".-") && !slices.Contains(reserved, name) {
		return "." + name
	}
	return "[" + strconv.Quote(name) + "]"
}

// reserved lists the keywords of the expression language. A field with such a
// name cannot follow a dot.
var reserved = strings.Fields("as break const continue else false for function if import in let loop null package namespace return true var void while")

// Ref returns the expression of the value for use in another one, or "" if it
// has none.
func (v Value[T]) Ref() string { return v.code }

func (Value[T]) like(T) {}

func (v Value[T]) template() (json.RawMessage, error) {
	if v.err != nil || v.code == "" {
		return v.text, v.err
	}
	return encode("${" + v.code + "}")
}

// Fields is a struct T whose fields can be constants or values of other steps.
// Each key is a JSON name, and each value is any Go value or an [Of].
//
//	guest.Fields[Report]{"rows": clean, "title": "Sales", "region": region}
type Fields[T any] map[string]any

func (Fields[T]) like(T) {}

func (f Fields[T]) template() (json.RawMessage, error) {
	s, err := schema.Of(reflect.TypeFor[T](), schema.Options{})
	if err != nil {
		return nil, err
	}
	root := s.Root()
	var faults []error
	for _, name := range root.Required {
		if _, ok := f[name]; !ok {
			faults = append(faults, fmt.Errorf("%s is missing", name))
		}
	}
	b := []byte{'{'}
	for _, name := range sorted(f) {
		of := root.Properties.Get(name)
		if of == nil && len(root.Properties) > 0 {
			faults = append(faults, fmt.Errorf("%s is not a field of %s", name, reflect.TypeFor[T]()))
			continue
		}
		text, err := part(f[name], of)
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", name, err))
			continue
		}
		b = member(b, name, text)
	}
	return append(b, '}'), errors.Join(faults...)
}

func sorted(f map[string]any) []string {
	return slices.Sorted(maps.Keys(f))
}

// part encodes the value of a field. It validates constants against the schema.
func part(v any, s *schema.Schema) (json.RawMessage, error) {
	if t, ok := v.(interface {
		template() (json.RawMessage, error)
	}); ok {
		return t.template()
	}
	text, err := encode(v)
	if err != nil {
		return nil, err
	}
	if s != nil {
		if faults := s.CheckValue(text, true); len(faults) > 0 {
			return nil, join(faults)
		}
	}
	return Const(json.RawMessage(text)).template()
}
