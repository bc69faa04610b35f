package link

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// builder collects the parts of a new module. Imports must be added before functions and globals
// of their kind are defined.
type builder struct {
	wasm.Module
	types     map[wasm.FuncType]uint32 // indexes in Types, because each indirect call needs one
	variables int                      // number of globals that a reset restores

	// The globals that all code uses.
	stop, tag, value uint32
}

func newBuilder() *builder { return &builder{types: map[wasm.FuncType]uint32{}} }

func (b *builder) typeOf(t wasm.FuncType) uint32 {
	index, ok := b.types[t]
	if !ok {
		index = b.AddType(t)
		b.types[t] = index
	}
	return index
}

func (b *builder) importFunction(from, name string, t wasm.FuncType) uint32 {
	f := b.declare(t)
	b.AddImport(from, name, wasm.KindFunction, f)
	return f
}

// importVariable imports a mutable i32 from the runtime.
func (b *builder) importVariable(name string) uint32 {
	g := b.global(wasm.I32, nil)
	b.AddImport(RuntimeModule, name, wasm.KindGlobal, g)
	return g
}

// importStorage imports the memory and the table of the runtime.
func (b *builder) importStorage() {
	b.Memories = []wasm.Size{{}}
	b.AddImport(RuntimeModule, memoryExport, wasm.KindMemory, 0)
	b.Tables = []wasm.Table{{Type: wasm.FuncRef}}
	b.AddImport(RuntimeModule, tableExport, wasm.KindTable, 0)
}

// declare adds a function whose body define sets later.
func (b *builder) declare(t wasm.FuncType) uint32 {
	b.Functions = append(b.Functions, wasm.Function{Type: b.typeOf(t)})
	return uint32(len(b.Functions) - 1)
}

func (b *builder) define(function uint32, body []byte) { b.Functions[function].Body = body }

// function adds a function without locals. Its code has no end yet.
func (b *builder) function(t wasm.FuncType, code []byte) uint32 {
	f := b.declare(t)
	b.define(f, slices.Concat([]byte{0}, code, []byte{wasm.OpEnd}))
	return f
}

// global adds a mutable global with the instruction that gives its first value.
func (b *builder) global(kind byte, value []byte) uint32 {
	return b.AddGlobal(wasm.Global{Type: kind, Mutable: true, Value: value})
}

// zero is the instruction for an i32 that is 0.
var zero = []byte{wasm.OpI32Const, 0}

// variable adds a mutable global that is part of an image.
func (b *builder) variable(kind byte, value []byte) uint32 {
	g := b.global(kind, value)
	b.AddExport(module.GlobalExport(b.variables), wasm.KindGlobal, g)
	b.variables++
	return g
}

// elements adds a segment of functions. It is passive if offset is nil.
func (b *builder) elements(offset []byte, functions []uint32) {
	b.Elements = append(b.Elements, wasm.Element{Type: wasm.FuncRef, Offset: offset, Functions: functions})
}

func (b *builder) data(address uint32, content []byte) {
	b.Data = append(b.Data, wasm.Data{Offset: wasm.Const(address), Bytes: content})
}
