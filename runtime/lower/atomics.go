package lower

import "github.com/windrow-dev/windrow/runtime/wasm"

// atomic rewrites an atomic instruction. The memory is not shared, so only its traps distinguish it from plain code.
func (b *Body) atomic(in *wasm.Instruction) {
	switch in.Op {
	case wasm.OpAtomicFence:
	case wasm.OpAtomicWait32, wasm.OpAtomicWait64: // they require a shared memory
		b.Code.Put(wasm.OpUnreachable)
	case wasm.OpAtomicNotify:
		b.Code.Put(wasm.OpDrop)
		b.push(b.popAddress(in))
		b.Code.Op(wasm.OpI32Load, in.Align, in.Offset) // for its bounds check
		b.Code.Put(wasm.OpDrop)
		b.Code.Const(0) // the number of woken threads
	default:
		b.atomicAccess(in)
	}
}

// popAddress moves the address of an atomic access into a local, and traps unless it is aligned.
func (b *Body) popAddress(in *wasm.Instruction) uint32 {
	address := b.pop(wasm.I32, "address")
	b.push(address)
	b.Code.Const(in.Offset)
	b.Code.Put(wasm.OpI32Add)
	b.Code.Const(1<<in.Align - 1)
	b.Code.Put(wasm.OpI32And)
	b.branch(wasm.OpBrIf, trapLevel)
	return address
}

// arithmetic has the plain instruction of each operation, for i32 and for i64.
var arithmetic = [...]struct{ i32, i64 byte }{
	wasm.AtomicAdd: {wasm.OpI32Add, wasm.OpI64Add},
	wasm.AtomicSub: {wasm.OpI32Sub, wasm.OpI64Sub},
	wasm.AtomicAnd: {wasm.OpI32And, wasm.OpI64And},
	wasm.AtomicOr:  {wasm.OpI32Or, wasm.OpI64Or},
	wasm.AtomicXor: {wasm.OpI32Xor, wasm.OpI64Xor},
}

func (b *Body) atomicAccess(in *wasm.Instruction) {
	w := &b.Code
	operation, load, store := in.Op.AtomicAccess()
	valueType := load.Spec().Type.Results[0]
	var operand, expected uint32
	if operation != wasm.AtomicLoad {
		operand = b.pop(valueType, "operand")
	}
	if operation == wasm.AtomicCompareExchange {
		expected = b.pop(valueType, "expected")
	}
	address := b.popAddress(in)
	if operation == wasm.AtomicStore {
		b.push(address, operand)
		w.Op(store, in.Align, in.Offset)
		return
	}
	b.push(address)
	w.Op(load, in.Align, in.Offset)
	if operation == wasm.AtomicLoad {
		return
	}

	old := b.pop(valueType, "old")
	b.push(address)
	switch {
	case operation == wasm.AtomicExchange:
		b.push(operand)
	case operation == wasm.AtomicCompareExchange:
		b.push(operand, old, old, expected)
		b.equalInWidth(valueType, load.Spec().Width)
		w.Put(wasm.OpSelect)
	case valueType == wasm.I32:
		b.push(old, operand)
		w.Put(arithmetic[operation].i32)
	default:
		b.push(old, operand)
		w.Put(arithmetic[operation].i64)
	}
	w.Op(store, in.Align, in.Offset)
	b.push(old)
}

// equalInWidth compares two operands, after cutting the top one to a width in bytes.
func (b *Body) equalInWidth(valueType, width byte) {
	mask := int64(1)<<(8*width) - 1
	if valueType == wasm.I32 {
		b.Code.Const(uint32(mask))
		b.Code.Put(wasm.OpI32And, wasm.OpI32Eq)
		return
	}
	b.Code.Instruction(&wasm.Instruction{Op: wasm.OpI64Const, Value: mask})
	b.Code.Put(wasm.OpI64And, wasm.OpI64Eq)
}
