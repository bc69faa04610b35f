package unwind

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// program is a module that is being rewritten.
type program struct {
	*wasm.Module
	imported             uint32 // number of functions
	hostCall, save, load uint32 // imported functions
	state                uint32 // the global StateExport
}

// newProgram adds the host's functions to a module. A new last function becomes the only caller of windrow.call, so the
// innermost frame can always be saved.
func newProgram(module *wasm.Module) *program {
	m := &program{Module: module, imported: uint32(module.Imported(wasm.KindFunction))}
	call := slices.IndexFunc(m.Imports, func(i wasm.Import) bool { return i.Module == "windrow" && i.Name == "call" })
	if call < 0 {
		refuse("the runtime does not import windrow.call")
	}
	m.hostCall = m.Imports[call].Index
	m.save = m.importFunction(SaveImport, wasm.FuncType{Params: wasm.Types(wasm.I32)})
	m.load = m.importFunction(LoadImport, wasm.FuncType{Params: wasm.Types(wasm.I32), Results: wasm.Types(wasm.I64)})
	m.renumber(func(index uint32) uint32 {
		switch {
		case index == m.hostCall:
			return uint32(len(m.Functions))
		case index >= m.save && index != wasm.Null:
			return index + m.imported - m.save
		}
		return index
	})
	w := wasm.Writer{0, wasm.OpLocalGet, 0, wasm.OpLocalGet, 1, wasm.OpLocalGet, 2}
	w.Op(wasm.OpCall, m.hostCall)
	w.Put(wasm.OpEnd)
	m.AddFunction(m.TypeOf(m.hostCall), w)
	return m
}

func (m *program) importFunction(name string, t wasm.FuncType) uint32 {
	index := m.imported
	m.Functions = slices.Insert(m.Functions, int(index), wasm.Function{Type: m.AddType(t)})
	m.AddImport(HostModule, name, wasm.KindFunction, index)
	m.imported++
	return index
}

func (m *program) exportGlobal(name string, mutable bool, value uint32) uint32 {
	index := m.AddGlobal(wasm.Global{Type: wasm.I32, Mutable: mutable, Value: wasm.Const(value)})
	m.AddExport(name, wasm.KindGlobal, index)
	return index
}

// renumber changes each reference to a function, and drops their names. A prepared module has no start function.
func (m *program) renumber(to func(uint32) uint32) {
	m.Names = nil
	for i, e := range m.Exports {
		if e.Kind == wasm.KindFunction {
			m.Exports[i].Index = to(e.Index)
		}
	}
	for _, e := range m.Elements {
		for i, f := range e.Functions {
			e.Functions[i] = to(f)
		}
	}
	for i, g := range m.Globals {
		m.Globals[i].Value = appendRenumbered(nil, g.Value, to)
	}
	for i, f := range m.Functions {
		if f.Body == nil {
			continue
		}
		locals, code := wasm.SplitBody(f.Body)
		w := make(wasm.Writer, 0, len(f.Body))
		w.Locals(locals)
		m.Functions[i].Body = appendRenumbered(w, code, to)
	}
}

func appendRenumbered(w wasm.Writer, code []byte, to func(uint32) uint32) []byte {
	for in := range wasm.Instructions(code) {
		if in.Op == wasm.OpCall || in.Op == wasm.OpRefFunc {
			in.Index = to(in.Index)
		}
		w.Instruction(in)
	}
	return w
}
