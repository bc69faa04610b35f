package submit

import (
	"reflect"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Modules name their own tasks as ".TASK". The functions of this file put the prefix
// "MODULE." before such names.

func qualifyCall(call *wire.Call, prefix string) {
	if name, ok := strings.CutPrefix(call.Task, "."); ok {
		call.Task = prefix + name
	}
	qualifyAll(prefix, call.Link, call.LinkError)
}

func qualifyCanvas(c *wire.Canvas, prefix string) {
	if c.Call != nil {
		qualifyCall(c.Call, prefix)
	}
	for _, m := range [...]*wire.Mapped{c.Map, c.Starmap, c.Chunks} {
		if m != nil {
			qualifyCall(&m.Task, prefix)
		}
	}
	if c.Chord != nil {
		qualifyAll(prefix, c.Chord.Header)
		qualifyCanvas(&c.Chord.Body, prefix)
	}
	qualifyAll(prefix, c.Chain, c.Group, c.Link, c.LinkError)
}

func qualifyAll(prefix string, lists ...[]wire.Canvas) {
	for _, list := range lists {
		for i := range list {
			qualifyCanvas(&list[i], prefix)
		}
	}
}

// qualifyDefinition does this for all calls of a workflow or schedule. definition is a pointer.
func qualifyDefinition(definition any, prefix string) {
	qualifyValue(reflect.ValueOf(definition), prefix)
}

func qualifyValue(v reflect.Value, prefix string) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			qualifyValue(v.Elem(), prefix)
		}
	case reflect.Slice:
		for i := range v.Len() {
			qualifyValue(v.Index(i), prefix)
		}
	case reflect.Map: // its values cannot be changed in place
		for _, key := range v.MapKeys() {
			value := reflect.New(v.Type().Elem()).Elem()
			value.Set(v.MapIndex(key))
			qualifyValue(value, prefix)
			v.SetMapIndex(key, value)
		}
	case reflect.Struct:
		switch x := v.Addr().Interface().(type) {
		case *wire.Call:
			qualifyCall(x, prefix)
			return
		case *wire.Canvas:
			qualifyCanvas(x, prefix)
			return
		}
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				qualifyValue(v.Field(i), prefix)
			}
		}
	}
}
