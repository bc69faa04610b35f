package canon

import (
	"reflect"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/wit"
)

// Functions has the functions of the host by their names without a version, such as "wasi:io/poll#[method]pollable.ready".
//
// Each is an ordinary Go function, whose signature defines its WIT type. So the type that an upload is checked against
// cannot differ from the implementation:
//
//	bool, uint8 … uint64, string      the same
//	slice                             list; a []byte argument aliases the guest's memory, so copy what you keep
//	array, struct that embeds Tuple   tuple
//	struct that embeds Variant        variant
//	any other struct                  record
//	Enum, Flags, Option, Result       the same
//	pointer to a Resource             borrow in a parameter (see Own), and own in a result
//	any other pointer                 the type that it points to
//
// If the last result implements error, or is Failed, the function returns a WIT result. Its zero value means ok.
type Functions map[string]any

// Add adds functions whose names share a prefix.
func (all Functions) Add(prefix string, more Functions) {
	for name, f := range more {
		all[prefix+name] = f
	}
}

// Types returns the WIT type of each function.
func (all Functions) Types() map[string]wit.Func {
	types := map[string]wit.Func{}
	for name, f := range all {
		types[name] = newHostFunction(f).signature
	}
	return types
}

// Enum is a string type whose values are the names of its cases.
type Enum interface {
	Cases() string // all names, separated by white space
}

// Flags is an unsigned integer type with one bit for each flag.
type Flags interface {
	Flags() string // all names from the lowest bit on, separated by white space
}

// Tuple is embedded as the first field of a struct whose field names are not part of its type.
type Tuple struct{}

// Variant is embedded as the first field of a struct in which exactly one other field is set. A case with a payload is a
// pointer, and one without is a bool.
type Variant struct{}

// Option is option<T>.
type Option[T any] struct {
	Value  T
	IsSome bool
}

// Some returns an option with a value.
func Some[T any](value T) Option[T] { return Option[T]{value, true} }

// Result is result<T, E>. It is ok if Err is zero.
type Result[T, E any] struct {
	Value T
	Err   E
}

// Unit is the Value of a Result whose ok has no payload.
type Unit struct{}

// Failed is the error of a result whose err has no payload.
type Failed bool

// Own is a parameter that takes a resource away from the guest.
type Own[T any] struct{ Value T }

type constructor interface{ kind() wit.Kind }

func (Tuple) kind() wit.Kind        { return wit.Tuple }
func (Variant) kind() wit.Kind      { return wit.Variant }
func (Option[T]) kind() wit.Kind    { return wit.Option }
func (Result[T, E]) kind() wit.Kind { return wit.Result }
func (Own[T]) kind() wit.Kind       { return wit.Own }

var primitives = [...]wit.Kind{
	reflect.Bool: wit.Bool, reflect.Uint8: wit.U8, reflect.Uint16: wit.U16, reflect.Uint32: wit.U32, reflect.Uint64: wit.U64, reflect.String: wit.String,
}

// typeOf returns the WIT type of a Go type. handles is wit.Own or wit.Borrow.
func typeOf(t reflect.Type, handles wit.Kind) *wit.Type {
	if t.Implements(reflect.TypeFor[hostObject]()) {
		return wit.HandleOf(handles, t.Elem().Field(0).Tag.Get("wit"))
	}
	if t.Kind() == reflect.Pointer {
		return typeOf(t.Elem(), handles)
	}
	switch v := reflect.Zero(t).Interface().(type) {
	case Unit, Failed:
		return nil
	case Enum:
		return wit.New(wit.Enum, namesIn(v.Cases())...)
	case Flags:
		return wit.New(wit.Flags, namesIn(v.Flags())...)
	case constructor:
		return typeOfStruct(t, v.kind(), handles)
	}
	switch t.Kind() {
	case reflect.Struct:
		return typeOfStruct(t, wit.Record, handles)
	case reflect.Slice:
		return wit.ListOf(typeOf(t.Elem(), handles))
	case reflect.Array:
		return wit.New(wit.Tuple, slices.Repeat([]wit.Field{{Type: typeOf(t.Elem(), handles)}}, t.Len())...)
	}
	return wit.New(primitives[t.Kind()])
}

func namesIn(list string) (fields []wit.Field) {
	for name := range strings.FieldsSeq(list) {
		fields = append(fields, wit.Field{Name: name})
	}
	return fields
}

func typeOfStruct(t reflect.Type, kind, handles wit.Kind) *wit.Type {
	switch kind {
	case wit.Own:
		return typeOf(t.Field(0).Type, wit.Own)
	case wit.Option:
		return wit.OptionOf(typeOf(t.Field(0).Type, handles))
	case wit.Result:
		return wit.ResultOf(typeOf(t.Field(0).Type, handles), typeOf(t.Field(1).Type, handles))
	default:
	}
	var fields []wit.Field
	for f := range t.Fields() {
		switch {
		case f.Anonymous:
		case kind == wit.Tuple:
			fields = append(fields, wit.Field{Type: typeOf(f.Type, handles)})
		case kind == wit.Variant && f.Type.Kind() == reflect.Bool:
			fields = append(fields, wit.Field{Name: f.Name})
		default:
			fields = append(fields, wit.Field{Name: f.Name, Type: typeOf(f.Type, handles)})
		}
	}
	return wit.New(kind, fields...)
}

// part returns the Go value for a field or a case of a WIT type.
func part(of reflect.Value, t *wit.Type, i int) reflect.Value {
	switch {
	case of.Kind() == reflect.Array:
		return of.Index(i)
	case t.Kind == wit.Tuple, t.Kind == wit.Variant:
		return of.Field(i + 1) // after the embedded marker
	}
	return of.Field(i)
}

// CaseName returns the name of the field that is set in a pointer to a Variant.
func CaseName(variant any) string {
	v := reflect.ValueOf(variant).Elem()
	return v.Type().Field(caseOf(v) + 1).Name
}

func caseOf(variant reflect.Value) (index int) {
	for variant.Field(index + 1).IsZero() {
		index++
	}
	return index
}
