package codec

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
)

type kind uint8

const (
	kindBool kind = iota
	kindUint
	kindInt
	kindString
	kindBytes
	kindByteArray
	kindSlice
	kindArray
	kindPointer
	kindStruct
)

// format is what encoding and decoding need to know about a type. It is computed once, because
// reflection on types is slow, whereas reflection on values is fast.
type format struct {
	kind kind
	typ  reflect.Type
	elem *format // of a slice, array or pointer

	fields   []field
	finisher bool // the struct implements Finisher
	// finishesZero is set if the zero value contains a Finisher. The decoder must then visit it even if it is left out.
	finishesZero bool
	alwaysVisit  uint64 // a bit for each field with finishesZero
}

type field struct {
	*format
	name   string
	index  int // in the Go struct
	unless int // index of the field that suppresses this one, or -1
}

const maxFields = 64

// formats caches the *format of each reflect.Type.
var formats sync.Map

func formatOf(t reflect.Type) *format {
	cached, _ := formats.Load(t)
	f, ok := cached.(*format)
	if !ok {
		f = newFormat(t, nil)
		formats.Store(t, f)
	}
	return f
}

// newFormat describes a type that is nested in the types of outer.
func newFormat(t reflect.Type, outer []reflect.Type) *format {
	if slices.Contains(outer, t) {
		panic(fmt.Sprintf("codec: %s contains itself", t))
	}
	outer = append(outer, t)
	f := &format{typ: t}
	switch t.Kind() {
	case reflect.Bool:
		f.kind = kindBool
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		f.kind = kindUint
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		f.kind = kindInt
	case reflect.String:
		f.kind = kindString
	case reflect.Slice:
		f.kind, f.elem = kindSlice, newFormat(t.Elem(), outer)
		if t.Elem() == reflect.TypeFor[byte]() {
			f.kind = kindBytes
		}
	case reflect.Array:
		f.kind, f.elem = kindArray, newFormat(t.Elem(), outer)
		f.finishesZero = f.elem.finishesZero
		if t.Elem() == reflect.TypeFor[byte]() {
			f.kind = kindByteArray
		}
	case reflect.Pointer:
		f.kind, f.elem = kindPointer, newFormat(t.Elem(), outer)
	case reflect.Struct:
		f.kind = kindStruct
		for i := range t.NumField() {
			f.addField(t.Field(i), outer)
		}
		f.finisher = reflect.PointerTo(t).Implements(reflect.TypeFor[Finisher]())
		f.finishesZero = f.finisher || f.alwaysVisit != 0
	default:
		panic(fmt.Sprintf("codec: %s is not supported, in %s", t, outer[0]))
	}
	return f
}

func (f *format) addField(declared reflect.StructField, outer []reflect.Type) {
	tag := declared.Tag.Get("codec")
	switch {
	case tag == "-":
		return
	case !declared.IsExported():
		panic(fmt.Sprintf(`codec: export %s.%s, or give it the tag codec:"-"`, f.typ, declared.Name))
	case len(f.fields) == maxFields:
		panic(fmt.Sprintf("codec: %s has more than %d fields", f.typ, maxFields))
	}
	x := field{format: newFormat(declared.Type, outer), name: declared.Name, index: declared.Index[0], unless: -1}
	if tag != "" {
		name, ok := strings.CutPrefix(tag, "unless=")
		other, _ := f.typ.FieldByName(name)
		if !ok || len(other.Index) != 1 {
			panic(fmt.Sprintf("codec: %s.%s has the invalid tag %q", f.typ, declared.Name, tag))
		}
		x.unless = other.Index[0]
	}
	if x.finishesZero {
		f.alwaysVisit |= 1 << len(f.fields)
	}
	f.fields = append(f.fields, x)
}

// suppressedIn reports whether a field with the tag "unless" is left out of a struct.
func (x *field) suppressedIn(v reflect.Value) bool {
	return !v.Field(x.unless).IsZero()
}
