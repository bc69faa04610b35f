package canon

import (
	"reflect"
	"slices"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/runtime/component/wit"
)

// hostFunction is one of Functions.
type hostFunction struct {
	code      reflect.Value
	signature wit.Func
	fallible  bool // its Go results together are a WIT result
}

func newHostFunction(function any) hostFunction {
	f := hostFunction{code: reflect.ValueOf(function)}
	t := f.code.Type()
	var params []wit.Field
	for param := range t.Ins() {
		params = append(params, wit.Field{Type: typeOf(param, wit.Borrow)})
	}
	f.signature.Params = wit.New(wit.Record, params...)
	if t.NumOut() == 0 {
		return f
	}
	last := t.Out(t.NumOut() - 1)
	f.fallible = last == reflect.TypeFor[Failed]() || last.Implements(reflect.TypeFor[error]())
	if !f.fallible || t.NumOut() == 2 {
		f.signature.Result = typeOf(t.Out(0), wit.Own)
	}
	if f.fallible {
		f.signature.Result = wit.ResultOf(f.signature.Result, typeOf(last, wit.Own))
	}
	return f
}

// serve performs a call of the guest.
func (f *hostFunction) serve(c *call, stack []uint64) {
	params, rest := c.flat(f.signature.Params, stack), len(f.signature.Params.Flat)
	if f.signature.ParamsInMemory() {
		params, rest = c.at(params.Type, uint32(stack[0])), 1
	}
	result := c.flat(f.signature.Result, stack)
	if f.signature.ResultInMemory() {
		result = c.at(result.Type, uint32(stack[rest]))
	}
	args := make([]reflect.Value, len(params.Type.Fields))
	for i := range args {
		args[i] = reflect.New(f.code.Type().In(i)).Elem()
		params.Field(i).lift(args[i])
	}
	switch out := f.code.Call(args); {
	case f.fallible:
		result.lowerResult(out[0], out[len(out)-1])
	case len(out) > 0:
		result.lower(out[0])
	}
	c.guest.Charge(-c.copied)
}

// lift copies v into a zero Go value.
func (v Value) lift(to reflect.Value) {
	if to.Kind() == reflect.Pointer && v.Type.Kind != wit.Borrow {
		to.Set(reflect.New(to.Type().Elem()))
		to = to.Elem()
	}
	switch t := v.Type; t.Kind {
	case wit.Bool:
		to.SetBool(v.Bits() != 0)
	case wit.String:
		v.call.charge(v.List().Len)
		to.SetString(string(v.Bytes()))
	case wit.List:
		v.liftList(to)
	case wit.Record, wit.Tuple:
		for i := range t.Fields {
			v.Field(i).lift(part(to, t, i))
		}
	case wit.Enum:
		index, _ := v.Case()
		to.SetString(t.Fields[index].Name)
	case wit.Option:
		if index, payload := v.Case(); index == wit.Some {
			payload.lift(to.Field(0))
			to.Field(1).SetBool(true)
		}
	case wit.Variant, wit.Result:
		index, payload := v.Case()
		if field := part(to, t, index); payload.Type != nil {
			payload.lift(field)
		} else if field.Kind() == reflect.Bool {
			field.SetBool(true)
		}
	case wit.Borrow:
		to.Set(reflect.ValueOf(v.call.handles.get(uint32(v.Bits()), t.Resource).object))
	case wit.Own:
		to.Field(0).Set(reflect.ValueOf(v.call.handles.remove(uint32(v.Bits()), t.Resource).object))
	default:
		to.SetUint(v.Bits())
	}
}

func (v Value) liftList(to reflect.Value) {
	if v.Type.IsBytes() {
		to.SetBytes(v.Bytes())
		return
	}
	list := v.List()
	v.call.charge(list.Len * int(to.Type().Elem().Size()))
	to.Set(reflect.MakeSlice(to.Type(), list.Len, list.Len))
	for i := range list.Len {
		list.At(i).lift(to.Index(i))
	}
}

// lower copies a Go value into v.
func (v Value) lower(from reflect.Value) {
	t := v.Type
	if t == nil {
		return
	}
	switch from = reflect.Indirect(from); t.Kind {
	case wit.Bool:
		v.SetBits(0)
		if from.Bool() {
			v.SetBits(1)
		}
	case wit.String:
		if !utf8.ValidString(from.String()) {
			Trapf("the host cannot pass a string that is not valid UTF-8 to a component")
		}
		v.SetBytes([]byte(from.String()))
	case wit.List:
		v.lowerList(from)
	case wit.Record, wit.Tuple:
		for i := range t.Fields {
			v.Field(i).lower(part(from, t, i))
		}
	case wit.Enum:
		v.SetCase(slices.IndexFunc(t.Fields, func(f wit.Field) bool { return f.Name == from.String() }))
	case wit.Option:
		if from.Field(1).Bool() {
			v.SetCase(wit.Some).lower(from.Field(0))
		} else {
			v.SetCase(wit.None)
		}
	case wit.Result:
		v.lowerResult(from.Field(0), from.Field(1))
	case wit.Variant:
		index := caseOf(from)
		v.SetCase(index).lower(part(from, t, index))
	case wit.Own:
		object, _ := reflect.TypeAssert[hostObject](from.Addr()) // typeOf has checked it
		v.SetBits(uint64(v.call.handles.add(handle{resource: t.Resource, object: object}, v.call.guest)))
	default:
		v.SetBits(from.Uint())
	}
}

func (v Value) lowerList(from reflect.Value) {
	if v.Type.IsBytes() {
		v.SetBytes(from.Bytes())
		return
	}
	list := v.NewList(from.Len())
	for i := range list.Len {
		list.At(i).lower(from.Index(i))
	}
}

func (v Value) lowerResult(value, failure reflect.Value) {
	if failure.IsZero() {
		v.SetCase(wit.Ok).lower(value)
	} else {
		v.SetCase(wit.Err).lower(failure)
	}
}
