package lower

import "github.com/windrow-dev/windrow/runtime/wasm"

// Constants applies Fold to all constant expressions of a module.
func Constants(m *wasm.Module) {
	if m.Extensions&wasm.ExtendedConstants == 0 {
		return
	}
	for i := range m.Globals {
		m.Globals[i].Value = Fold(m.Globals[i].Value)
	}
	for i := range m.Elements {
		m.Elements[i].Offset = Fold(m.Elements[i].Offset)
	}
	for i := range m.Data {
		m.Data[i].Offset = Fold(m.Data[i].Offset)
	}
}

// Fold reduces integer arithmetic to one instruction. It returns any other constant expression unchanged.
func Fold(code []byte) []byte {
	if len(code) == 0 {
		return code
	}
	var stack []int64
	for in := range wasm.Instructions(code) {
		top := len(stack) - 1
		switch in.Op {
		case wasm.OpI32Const, wasm.OpI64Const:
			stack = append(stack, in.Value)
			continue
		case wasm.OpI32Add, wasm.OpI64Add:
			stack[top-1] += stack[top]
		case wasm.OpI32Sub, wasm.OpI64Sub:
			stack[top-1] -= stack[top]
		case wasm.OpI32Mul, wasm.OpI64Mul:
			stack[top-1] *= stack[top]
		default:
			return code
		}
		stack = stack[:top]
	}
	if code[0] == wasm.OpI32Const { // all operands have the same type
		return wasm.Const(uint32(stack[0]))
	}
	var w wasm.Writer
	w.Instruction(&wasm.Instruction{Op: wasm.OpI64Const, Value: stack[0]})
	return w
}
