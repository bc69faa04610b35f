package submit

import (
	"reflect"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// qualifier returns a function that puts the prefix "MODULE." before the name of a call's task if it
// is ".TASK". That is how modules name their own tasks.
func qualifier(module string) func(*wire.Call) {
	return func(call *wire.Call) {
		if strings.HasPrefix(call.Task, ".") {
			call.Task = module + call.Task
		}
	}
}

func changeCall(call *wire.Call, change func(*wire.Call)) {
	change(call)
	changeCanvases(change, call.Link, call.LinkError)
}

func changeCanvas(c *wire.Canvas, change func(*wire.Call)) {
	if c.Call != nil {
		changeCall(c.Call, change)
	}
	for _, m := range [...]*wire.Mapped{c.Map, c.Starmap, c.Chunks} {
		if m != nil {
			changeCall(&m.Task, change)
		}
	}
	if c.Chord != nil {
		changeCanvases(change, c.Chord.Header)
		changeCanvas(&c.Chord.Body, change)
	}
	changeCanvases(change, c.Chain, c.Group, c.Link, c.LinkError)
}

func changeCanvases(change func(*wire.Call), lists ...[]wire.Canvas) {
	for _, list := range lists {
		for i := range list {
			changeCanvas(&list[i], change)
		}
	}
}

// changeCalls changes all calls of a workflow or schedule. definition is a pointer.
func changeCalls(definition any, change func(*wire.Call)) {
	changeValue(reflect.ValueOf(definition), change)
}

func changeValue(v reflect.Value, change func(*wire.Call)) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			changeValue(v.Elem(), change)
		}
	case reflect.Slice:
		for i := range v.Len() {
			changeValue(v.Index(i), change)
		}
	case reflect.Map: // its values cannot be changed in place
		for _, key := range v.MapKeys() {
			value := reflect.New(v.Type().Elem()).Elem()
			value.Set(v.MapIndex(key))
			changeValue(value, change)
			v.SetMapIndex(key, value)
		}
	case reflect.Struct:
		switch x := v.Addr().Interface().(type) {
		case *wire.Call:
			changeCall(x, change)
			return
		case *wire.Canvas:
			changeCanvas(x, change)
			return
		}
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				changeValue(v.Field(i), change)
			}
		}
	}
}
