package guest

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"github.com/windrow-dev/windrow/sdk/guest/internal/scan"
	"github.com/windrow-dev/windrow/sdk/guest/schema"
)

// decoder decodes JSON into values of one type. In Wasm, package encoding/json needs
// more time for two numbers than the rest of a small task. So simple values, and structs
// of them, are decoded here. Everything else is left to encoding/json.
type decoder struct {
	simple bool          // values of the type are simple
	fields []simpleField // of a struct with only simple fields
	direct *directRules  // nil if an input must be checked before it is decoded
}

type simpleField struct {
	name  string
	index int
}

// newDecoder returns the decoder for a type and its schema, which can be nil.
func newDecoder(t reflect.Type, s *schema.Schema) *decoder {
	d := &decoder{simple: isSimple(t), fields: simpleFields(t)}
	if d.fields != nil && s != nil && s.OnlyTypes() {
		d.direct = newDirectRules(d.fields, s.Root())
	}
	return d
}

// simpleFields lists the fields of a struct. It returns nil if they are not all simple.
func simpleFields(t reflect.Type) []simpleField {
	if t.Kind() != reflect.Struct || decodesItself(t) {
		return nil
	}
	var fields []simpleField
	for i := range t.NumField() {
		f := t.Field(i)
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		plainField := name != "-" && !f.Anonymous && f.IsExported()
		plainOptions := options == "" || options == "omitempty" || options == "omitzero"
		if !plainField || !plainOptions || !isSimple(f.Type) {
			return nil
		}
		if name == "" {
			name = f.Name
		}
		for _, other := range fields {
			if other.name == name {
				return nil
			}
		}
		fields = append(fields, simpleField{name, i})
	}
	return fields
}

func isSimple(t reflect.Type) bool {
	k := t.Kind()
	isScalar := k == reflect.String || k >= reflect.Bool && k <= reflect.Float64
	return isScalar && t != reflect.TypeFor[json.Number]() && !decodesItself(t)
}

func decodesItself(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// decode works like json.Unmarshal for valid JSON. in is the zero value of the type.
func (d *decoder) decode(text []byte, in reflect.Value) error {
	if d.simple && setSimple(in, scan.Trim(text)) || d.fields != nil && d.setFields(in, text) {
		return nil
	}
	in.SetZero()
	return json.Unmarshal(text, in.Addr().Interface())
}

func (d *decoder) setFields(in reflect.Value, text []byte) bool {
	if len(text) == 0 || text[0] != '{' {
		return false
	}
	for name, value := range scan.Members(text) {
		i := d.find(name)
		// encoding/json also accepts names in another case.
		if i < 0 || !setSimple(in.Field(d.fields[i].index), value) {
			return false
		}
	}
	return true
}

// find returns the position of a field in d.fields, or -1.
func (d *decoder) find(name string) int {
	for i := range d.fields {
		if d.fields[i].name == name {
			return i
		}
	}
	return -1
}

// setSimple decodes a value without white space around it. It returns false if it cannot.
func setSimple(v reflect.Value, text []byte) bool {
	if len(text) == 0 {
		return false
	}
	number := unsafe.String(&text[0], len(text))
	switch k := v.Kind(); {
	case k == reflect.String:
		if text[0] != '"' || !scan.Plain(text[1:len(text)-1]) {
			return false
		}
		v.SetString(string(text[1 : len(text)-1]))
	case k == reflect.Bool:
		if text[0] != 't' && text[0] != 'f' {
			return false
		}
		v.SetBool(text[0] == 't')
	case k <= reflect.Int64:
		n, err := strconv.ParseInt(number, 10, 64)
		if err != nil || v.OverflowInt(n) {
			return false
		}
		v.SetInt(n)
	case k <= reflect.Uintptr:
		n, err := strconv.ParseUint(number, 10, 64)
		if err != nil || v.OverflowUint(n) {
			return false
		}
		v.SetUint(n)
	default:
		if text[0] != '-' && (text[0] < '0' || text[0] > '9') {
			return false
		}
		n, err := strconv.ParseFloat(number, v.Type().Bits())
		if err != nil || v.OverflowFloat(n) {
			return false
		}
		v.SetFloat(n)
	}
	return true
}

// directRules lets a decoder read the arguments of a call without building an input from
// them and checking it, which takes a third of a small task. This is possible if the
// schema only demands what the decoder finds out anyway: types and required properties.
type directRules struct {
	args     []int  // positions in decoder.fields that positional arguments set
	required uint64 // a bit for each position in decoder.fields
}

// newDirectRules returns nil if the struct has too many fields.
func newDirectRules(fields []simpleField, s *schema.Schema) *directRules {
	if len(fields) > 64 {
		return nil
	}
	r := &directRules{}
	for i, f := range fields {
		if slices.Contains(s.Required, f.name) {
			r.required |= 1 << i
		}
	}
	for _, name := range s.Args {
		r.args = append(r.args, slices.IndexFunc(fields, func(f simpleField) bool { return f.name == name }))
	}
	return r
}

// decodeCall decodes the arguments of a call. If it returns false, the input must be checked,
// and in may have changed.
func (d *decoder) decodeCall(c *Call, in reflect.Value) bool {
	if d.direct == nil || c.Input != nil || len(c.Args) > len(d.direct.args) {
		return false
	}
	var have uint64
	for i, arg := range c.Args {
		at := d.direct.args[i]
		if !setSimple(in.Field(d.fields[at].index), arg) {
			return false
		}
		have |= 1 << at
	}
	for name, value := range scan.Members(c.kwargs) {
		at := d.find(name)
		if at < 0 || have&(1<<at) != 0 || !setSimple(in.Field(d.fields[at].index), value) {
			return false
		}
		have |= 1 << at
	}
	return have&d.direct.required == d.direct.required
}
