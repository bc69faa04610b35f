package unwind

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// label names a block of the new code: by what follows its end, or as the start of a loop.
type label struct {
	role role
	step *step
}

type role uint8

const (
	target  role = iota // of the function's own branches
	saving              // stores the locals of a site; without a step, passes the frame to the host
	loading             // loads the locals of a site or a loop; without a step, traps
	loaded              // follows that; without a step, the code of a region
)

const slotSize = 8 // bytes

// Opcodes of conversions.
const (
	opI32WrapI64        = 0xa7
	opI64ExtendI32U     = 0xad
	opI32ReinterpretF32 = 0xbc
	opI64ReinterpretF64 = 0xbd
	opF32ReinterpretI32 = 0xbe
	opF64ReinterpretI64 = 0xbf
)

// Instructions that convert a value of each type to the bits in a slot, and back.
var (
	toBits = map[byte][]byte{
		wasm.I32: {opI64ExtendI32U},
		wasm.F32: {opI32ReinterpretF32, opI64ExtendI32U},
		wasm.F64: {opI64ReinterpretF64},
	}
	fromBits = map[byte][]byte{
		wasm.I32: {opI32WrapI64},
		wasm.F32: {opI32WrapI64, opF32ReinterpretI32},
		wasm.F64: {opF64ReinterpretI64},
	}
)

// writer writes the code of a function.
type writer struct {
	wasm.Writer
	m      *program
	depth  int           // number of open blocks
	levels map[label]int // the depth inside each block
}

func newWriter(m *program, locals []byte) *writer {
	w := &writer{m: m, levels: map[label]int{}}
	groups := make([]wasm.Locals, len(locals))
	for i, t := range locals {
		groups[i] = wasm.Locals{Count: 1, Type: t}
	}
	w.Locals(groups)
	return w
}

func (w *writer) begin(op wasm.Opcode, l label) {
	w.Instruction(&wasm.Instruction{Op: op, Type: wasm.Void})
	w.depth++
	w.levels[l] = w.depth
}

func (w *writer) end() {
	w.Put(wasm.OpEnd)
	w.depth--
}

func (w *writer) branch(op wasm.Opcode, to ...label) {
	w.Op(op)
	if op == wasm.OpBrTable {
		w.U32(uint32(len(to) - 1))
	}
	for _, l := range to {
		w.U32(uint32(w.depth - w.levels[l]))
	}
}

func (w *writer) get(locals []int) {
	for _, local := range locals {
		w.Op(wasm.OpLocalGet, uint32(local))
	}
}

func (w *writer) set(locals []int) {
	for _, local := range slices.Backward(locals) {
		w.Op(wasm.OpLocalSet, uint32(local))
	}
}

// load pushes the value of a slot, which it gets from the host.
func (w *writer) load(slot int, t byte) {
	w.Const(uint32(slot))
	w.Op(wasm.OpCall, w.m.load)
	w.Put(fromBits[t]...)
}

// store writes a value of type t to a slot at the start of the memory. pushValue writes the code that produces it.
func (w *writer) store(slot int, t byte, pushValue func()) {
	const alignment = 0
	// For i32, i64, f32 and f64, the opcodes count up while the codes of the types count down.
	opStore := wasm.OpI32Store + (wasm.I32 - t)
	w.Const(0) // the address, to which the offset is added
	pushValue()
	w.Put(opStore, alignment)
	w.U32(uint32(slotSize * slot))
}
