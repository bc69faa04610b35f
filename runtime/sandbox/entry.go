package sandbox

import (
	"reflect"
	"unsafe"

	"github.com/tetratelabs/wazero/api"
)

// entries keeps the function that was called last, because creating one takes
// longer than a small attempt. The engine allocates a stack for each function, and
// never returns what a deep recursion has added. The next attempt could then
// recurse deeper. So a function whose stack has grown is not used again.
type entries struct {
	mod   api.Module
	name  string
	fn    api.Function
	stack *[]byte // a field of the engine: the stack of fn
	first []byte  // the stack with which each function starts
}

// firstStack is the size in bytes of the stack with which a call starts. The engine's own
// 10 KiB are too small for any attempt in Python. The engine doubles the size up to a limit,
// so 32 times its own size leads to about the same largest stack.
const firstStack = 32 * 10 << 10

// find returns an entry point of an instance, which has no parameters and at most
// one result.
func (e *entries) find(mod api.Module, name string) (api.Function, error) {
	if e.mod == mod && e.name == name {
		return e.fn, nil
	}
	*e = entries{first: e.first}
	fn := mod.ExportedFunction(name)
	if fn == nil {
		return nil, errMissing(name)
	}
	if len(fn.Definition().ParamTypes()) != 0 || len(fn.Definition().ResultTypes()) > 1 {
		return nil, errMissing(name + " with no parameters and one result")
	}
	if e.first == nil {
		e.first = make([]byte, firstStack)
	}
	e.stack = replaceStack(fn, e.first)
	if e.stack != nil {
		e.mod, e.name, e.fn = mod, name, fn
	}
	return fn, nil
}

// returned must be called after each call of the function.
func (e *entries) returned() {
	if e.fn != nil && len(*e.stack) != firstStack {
		*e = entries{first: e.first}
	}
}

// replaceStack lets a function that is not running use a stack, and returns the engine's
// field for it. The engine has no option for this. If its version has other fields,
// replaceStack changes nothing and returns nil.
func replaceStack(fn api.Function, with []byte) *[]byte {
	engine := reflect.ValueOf(fn)
	stack, top, bottom := field[[]byte](engine, "stack"), field[uintptr](engine, "stackTop"), field[*byte](engine, "execCtx", "stackBottomPtr")
	if stack == nil || top == nil || bottom == nil {
		return nil
	}
	const alignment = 16
	*stack, *bottom = with, &with[0]
	*top = uintptr(unsafe.Pointer(&with[len(with)-1])) &^ (alignment - 1)
	return stack
}

// member returns a field in nested structs and pointers to them. The result is not valid if there is none.
func member(v reflect.Value, path ...string) reflect.Value {
	for _, name := range path {
		for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		if v.Kind() != reflect.Struct {
			return reflect.Value{}
		}
		v = v.FieldByName(name)
	}
	return v
}

// field returns the address of a member, or nil if none of this type exists.
func field[T any](v reflect.Value, path ...string) *T {
	v = member(v, path...)
	if !v.CanAddr() || v.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(v.Addr().UnsafePointer())
}
