package wire

import (
	"bytes"
	"encoding/json"
	"math"
	"reflect"
	"strings"
	"sync"
)

// Decode decodes one JSON value into v, which must be a pointer. The tags of v's type say what is valid; see [Field].
// Fields that are missing or null keep their values.
//
// Decode rejects unknown, repeated and wrongly cased keys, values of the wrong type, JSON nested deeper than MaxDepth,
// and anything after the value. The error is a [FieldError] or a [SyntaxError].
func Decode(b []byte, v any) error {
	d := decoder{scanner: scanner{b: b}}
	if d.null() {
		return d.end()
	}
	return d.document(v)
}

// DecodeNoCopy resets v and then works like Decode, except that the json.RawMessage values in v alias b.
func DecodeNoCopy[T any](b []byte, v *T) error {
	var zero T
	*v = zero
	d := decoder{scanner: scanner{b: b}, noCopy: true}
	return d.document(v)
}

// DecodeExtensible works like Decode, but skips unknown keys. It is for formats that a newer writer can extend, such as
// manifests. A key that differs from a known one only in case is still an error.
func DecodeExtensible(b []byte, v any) error {
	d := decoder{scanner: scanner{b: b}, skipUnknown: true}
	return d.document(v)
}

// CheckJSON returns an error unless b is exactly one JSON value, without repeated keys and nested at most MaxDepth deep.
func CheckJSON(b []byte) error { return DecodeNoCopy(b, new(json.RawMessage)) }

// unmarshal implements json.Unmarshaler, which must not keep its input.
func unmarshal[T any](b []byte, v *T) error { return DecodeNoCopy(bytes.Clone(b), v) }

// decoder fills Go values from the tokens of a scanner. It reads the tags of each struct type only once (see layoutOf),
// so that decoding a field costs one map lookup and one call.
type decoder struct {
	scanner
	noCopy      bool
	skipUnknown bool
	tasks       int // number of tasks in the canvases decoded so far
}

// decodeFunc decodes the next value into v, which is addressable.
type decodeFunc func(d *decoder, v reflect.Value) error

// A type implements these interfaces for what its tags cannot express.
type (
	// selfDecoder has a JSON form of its own, such as "30s".
	selfDecoder interface{ decode(d *decoder) error }
	// validator has rules that span several fields. The decoder calls it at the end of the object.
	validator interface{ validate() error }
	// exemplified completes the error message "must be …".
	exemplified interface{ example() string }
)

// document decodes the whole input into the value that target points to.
func (d *decoder) document(target any) error {
	if err := d.utf8(); err != nil {
		return err
	}
	if err := d.value(target); err != nil {
		return err
	}
	return d.end()
}

// Caches by reflect.Type.
var (
	decodeFuncs sync.Map
	layouts     sync.Map
)

// value decodes the next value into the value that target points to.
func (d *decoder) value(target any) error {
	v := reflect.ValueOf(target).Elem()
	cached, _ := decodeFuncs.Load(v.Type())
	decode, ok := cached.(decodeFunc)
	if !ok {
		decode = decoderFor(v.Type(), &Field{})
		decodeFuncs.Store(v.Type(), decode)
	}
	return decode(d, v)
}

// decoderFor returns the decoder of a type, with the limits and the form that f declares.
func decoderFor(t reflect.Type, f *Field) decodeFunc {
	switch {
	case t.Kind() == reflect.Pointer:
		return pointerDecoder(decoderFor(t.Elem(), f))
	case f.Form != "":
		return formDecoder(t, f)
	case t == reflect.TypeFor[json.RawMessage]():
		return (*decoder).rawValue
	case reflect.PointerTo(t).Implements(reflect.TypeFor[selfDecoder]()):
		return byMethod(selfDecoder.decode)
	}
	switch zero := reflect.Zero(t); {
	case t.Kind() == reflect.Struct:
		return (*decoder).structValue
	case t.Kind() == reflect.Slice:
		return listDecoder(t, f.Max)
	case t.Kind() == reflect.Map && t.Key() == reflect.TypeFor[string]():
		return mapDecoder(t, f.Max)
	case t.Kind() == reflect.String:
		return stringDecoder(f)
	case t.Kind() == reflect.Bool:
		return (*decoder).boolValue
	case zero.CanInt():
		return intDecoder(t, f.Range)
	case zero.CanUint() && f.Range == nil:
		return (*decoder).uintValue
	case zero.CanFloat():
		return floatDecoder(f.Range)
	}
	panic("wire: cannot decode a " + t.String() + " with the tag " + string(f.Tag))
}

// formDecoder returns the decoder that the tag "as" names.
func formDecoder(t reflect.Type, f *Field) decodeFunc {
	switch f.Form {
	case "non-null": // any JSON value, but null means unset
		return (*decoder).rawValue
	case "list":
		return rawDecoder(`[`, "a list")
	case "object":
		return rawDecoder(`{`, "an object")
	case "list-or-expression": // several lists can be the members of an object
		return rawDecoder(`[{"`, "a list, or an expression that returns one")
	case "object-or-expression":
		return rawDecoder(`{"`, "an object, or an expression that returns one")
	case "expression":
		return (*decoder).expression
	case "one-or-many":
		return oneOrManyDecoder(t, f.Max)
	case "canvas-items":
		return byMethod(decodeCanvasItems)
	case "workflow-schedule":
		return byMethod((*ScheduleDefinition).decodeInWorkflow)
	}
	panic("wire: unknown form in the tag " + string(f.Tag))
}

// byMethod adapts a function that takes a pointer to the value.
func byMethod[P any](decode func(P, *decoder) error) decodeFunc {
	return func(d *decoder, v reflect.Value) error {
		target, _ := reflect.TypeAssert[P](v.Addr())
		return decode(target, d)
	}
}

func pointerDecoder(decode decodeFunc) decodeFunc {
	return func(d *decoder, v reflect.Value) error {
		if d.null() {
			return nil
		}
		v.Set(reflect.New(v.Type().Elem()))
		return decode(d, v.Elem())
	}
}

func (d *decoder) rawValue(v reflect.Value) error {
	b, err := d.raw()
	if !d.noCopy {
		b = bytes.Clone(b)
	}
	v.SetBytes(b)
	return err
}

// rawDecoder keeps the JSON text of a value that starts with one of the given bytes.
func rawDecoder(starts, expected string) decodeFunc {
	return func(d *decoder, v reflect.Value) error {
		if strings.IndexByte(starts, d.peek()) < 0 {
			return d.want(expected)
		}
		return d.rawValue(v)
	}
}

// expression decodes a string. It also accepts true and false, which YAML does not quote.
func (d *decoder) expression(v reflect.Value) error {
	if c := d.peek(); c == 't' || c == 'f' {
		word, err := d.raw()
		v.SetString(string(word))
		return err
	}
	text, err := d.string()
	v.SetString(text)
	return err
}

func stringDecoder(f *Field) decodeFunc {
	return func(d *decoder, v reflect.Value) error {
		text, err := d.string()
		if err != nil {
			return err
		}
		if f.Max > 0 && len(text) > f.Max {
			return reason("longer than %d bytes: shorten it, or use a hash of it", f.Max)
		}
		v.SetString(text)
		return checkEnum(text, f.Enum)
	}
}

func (d *decoder) boolValue(v reflect.Value) error {
	b, err := d.bool()
	v.SetBool(b)
	return err
}

func intDecoder(t reflect.Type, limits *Range) decodeFunc {
	if limits == nil {
		highest := int64(math.MaxInt64) >> (64 - t.Bits())
		limits = &Range{Min: -highest - 1, Max: highest}
	}
	return func(d *decoder, v reflect.Value) error {
		n, err := d.int(*limits)
		v.SetInt(n)
		return err
	}
}

func (d *decoder) uintValue(v reflect.Value) error {
	n, err := d.uint(math.MaxUint64 >> (64 - v.Type().Bits()))
	v.SetUint(n)
	return err
}

func floatDecoder(limits *Range) decodeFunc {
	lowest, highest := -math.MaxFloat64, math.MaxFloat64
	if limits != nil {
		lowest, highest = float64(limits.Min), float64(limits.Max)
	}
	return func(d *decoder, v reflect.Value) error {
		n, err := d.float(lowest, highest)
		v.SetFloat(n)
		return err
	}
}

// listDecoder decodes a list of up to limit entries, or of any length if limit is 0. An empty list is not nil.
func listDecoder(t reflect.Type, limit int) decodeFunc {
	decode := decoderFor(t.Elem(), &Field{})
	expected := "a list" + ofElements(t)
	empty := reflect.MakeSlice(t, 0, 0)
	return func(d *decoder, v reflect.Value) error {
		v.Set(empty)
		return d.elements(expected, func(i int) error {
			if limit > 0 && i == limit {
				return reason("has more than %d entries", limit)
			}
			v.Grow(1)
			v.SetLen(i + 1)
			return atIndex(i, decode(d, v.Index(i)))
		})
	}
}

// oneOrManyDecoder decodes a list, or a single value as a list of one.
func oneOrManyDecoder(t reflect.Type, limit int) decodeFunc {
	one, many := decoderFor(t.Elem(), &Field{}), listDecoder(t, limit)
	return func(d *decoder, v reflect.Value) error {
		if d.peek() == '[' {
			return many(d, v)
		}
		v.Set(reflect.MakeSlice(t, 1, 1))
		return one(d, v.Index(0))
	}
}

func mapDecoder(t reflect.Type, limit int) decodeFunc {
	decode := decoderFor(t.Elem(), &Field{})
	expected := "an object" + ofElements(t)
	return func(d *decoder, v reflect.Value) error {
		v.Set(reflect.MakeMap(t))
		key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		return d.members(expected, func(name []byte) error {
			key.SetString(string(name))
			if v.MapIndex(key).IsValid() {
				return repeatedKey(name)
			}
			if limit > 0 && v.Len() == limit {
				return reason("has more than %d entries", limit)
			}
			value.SetZero()
			if err := decode(d, value); err != nil {
				return atKey(name, err)
			}
			v.SetMapIndex(key, value)
			return nil
		})
	}
}

// ofElements names the elements of a list or map for an error message.
func ofElements(t reflect.Type) string {
	switch t.Elem() {
	case reflect.TypeFor[string]():
		return " of strings"
	case reflect.TypeFor[Canvas]():
		return " of calls and canvases"
	case reflect.TypeFor[AssetRule]():
		return " of assets"
	}
	return ""
}

// maxFields limits the fields of a struct, so that the decoder can track them without allocating.
const maxFields = 128

// layout holds what the decoder knows about a struct type.
type layout struct {
	fields    []Field
	decoders  []decodeFunc   // by position in fields
	positions map[string]int // by key and by alias
	required  []int
	shorthand int // -1 for none
	example   string
}

// layoutOf returns the layout of a struct type. The layouts of nested structs are built on first use, so types can be
// recursive.
func layoutOf(t reflect.Type) *layout {
	cached, _ := layouts.Load(t)
	if l, ok := cached.(*layout); ok {
		return l
	}
	l := &layout{fields: FieldsOf(t), positions: map[string]int{}, shorthand: -1, example: "an object"}
	if len(l.fields) > maxFields {
		panic("wire: too many fields in " + t.String())
	}
	if e, ok := reflect.TypeAssert[exemplified](reflect.New(t)); ok {
		l.example = e.example()
	}
	for i := range l.fields {
		f := &l.fields[i]
		l.decoders = append(l.decoders, decoderFor(f.Type, f))
		l.positions[f.Key] = i
		if f.Alias != "" {
			l.positions[f.Alias] = i
		}
		if f.Required {
			l.required = append(l.required, i)
		}
		if f.Shorthand {
			l.shorthand = i
		}
	}
	layouts.Store(t, l)
	return l
}

func (d *decoder) structValue(v reflect.Value) error {
	if err := d.fields(v); err != nil {
		return err
	}
	if target, ok := reflect.TypeAssert[validator](v.Addr()); ok {
		return target.validate()
	}
	return nil
}

// fields decodes an object, or its shorthand, into a struct.
func (d *decoder) fields(v reflect.Value) error {
	l := layoutOf(v.Type())
	if i := l.shorthand; i >= 0 && d.nextFits(l.fields[i].Type) {
		return l.decoders[i](d, fieldValue(v, &l.fields[i]))
	}
	var seen, set [maxFields]bool // a null is seen, but not set
	err := d.members(l.example, func(key []byte) error {
		i, known := l.positions[string(key)]
		if !known {
			return d.unknownKey(l, key)
		}
		if seen[i] {
			return repeatedKey(key)
		}
		seen[i] = true
		f := &l.fields[i]
		nullIsValue := f.Form == "" && f.Type == reflect.TypeFor[json.RawMessage]()
		if !nullIsValue && d.null() {
			return nil
		}
		if f.Excluded {
			return atKey(key, reason("has no default: set it in each call or step"))
		}
		set[i] = true
		return atKey(key, l.decoders[i](d, fieldValue(v, f)))
	})
	if err != nil {
		return err
	}
	for _, i := range l.required {
		if !set[i] {
			return &FieldError{Field: l.fields[i].Key, Reason: "required: set " + l.example}
		}
	}
	return nil
}

// nextFits reports whether the next value suits the type of a shorthand, which is a string or a number.
func (d *decoder) nextFits(t reflect.Type) bool {
	if t.Kind() == reflect.String {
		return d.peek() == '"'
	}
	return d.atNumber()
}

// unknownKey skips the value of a key that a struct does not have, or returns an error that suggests a similar key.
func (d *decoder) unknownKey(l *layout, key []byte) error {
	name := clip(string(key))
	wrongCase := false
	for i := range l.fields {
		wrongCase = wrongCase || strings.EqualFold(name, l.fields[i].Key)
	}
	if d.skipUnknown && !wrongCase {
		return atKey(key, d.skip())
	}
	var known []string
	for i := range l.fields {
		if !l.fields[i].Excluded {
			known = append(known, l.fields[i].Key)
		}
	}
	return unknownField(name, known)
}

// fieldValue returns a field of the struct v. It allocates embedded pointers on the way, so an embedded *Call is nil
// unless one of its fields is set.
func fieldValue(v reflect.Value, f *Field) reflect.Value {
	for _, i := range f.Index {
		if v.Kind() == reflect.Pointer {
			if v.IsNil() {
				v.Set(reflect.New(v.Type().Elem()))
			}
			v = v.Elem()
		}
		v = v.Field(i)
	}
	return v
}

// alternatives returns the keys of the fields with the tag wire:"alternative" that are set in the struct that x points to.
func alternatives(x any) (set []string) {
	v := reflect.ValueOf(x).Elem()
	fields := layoutOf(v.Type()).fields
	for i := range fields {
		if f := &fields[i]; f.Alternative && !v.FieldByIndex(f.Index).IsZero() {
			set = append(set, f.Key)
		}
	}
	return set
}

// listAlternatives names all alternatives of the struct that x points to: "a, b and c".
func listAlternatives(x any) string {
	var keys []string
	for _, f := range layoutOf(reflect.TypeOf(x).Elem()).fields {
		if f.Alternative {
			keys = append(keys, f.Key)
		}
	}
	return joinWords(keys, "and")
}

// exactlyOne returns an error unless one alternative is set in the struct that x points to.
func exactlyOne(x any) error {
	switch set := alternatives(x); len(set) {
	case 0:
		return reason("needs one of %s", listAlternatives(x))
	case 1:
		return nil
	default:
		return conflict(set[1], set[0])
	}
}
