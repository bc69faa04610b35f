package link

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Limits of one library. A short import or function can become long code, in proportion to its parameters or results.
const (
	maxMemory  = 256 << 20 // of its part of the memory, in bytes
	maxImports = 50_000    // functions
	maxResults = 8         // of a function; compilers for C, C++ and Rust need one
)

// description is what the loader in the guest must know of a library.
type description struct {
	Size      uint32      `json:"size"` // of its part of the memory, in bytes
	Alignment uint32      `json:"alignment"`
	Data      [][2]uint32 `json:"data"` // offset and length of each segment
	Needed    []string    `json:"needed"`
	Paths     []string    `json:"paths"`
	// Imports lists the symbols of other libraries. The loader writes their addresses to the memory.
	Imports   []foreign         `json:"imports"`
	Functions map[string]uint32 `json:"functions"` // slots, relative to its first one
	Variables map[string]uint32 `json:"variables"` // offsets in its part of the memory
	Arities   []byte            `json:"arities"`   // number of parameters of the function in each slot
}

// foreign is a symbol that neither the library nor the runtime defines. Its name follows its address in the memory.
type foreign struct {
	Name     string `json:"name"`
	Offset   uint32 `json:"offset"`
	Required bool   `json:"required"` // the library cannot be loaded without it
}

// library is the state while a library is linked.
type library struct {
	*unit
	runtime               symbols
	own                   map[string]uint32 // indexes of the functions that it exports
	description           description
	foreign               map[string]int // indexes in description.Imports
	memoryBase, tableBase uint32         // globals
}

// Library rewrites a library, which nobody has checked, for the runtime whose symbols are given. The
// module does not depend on other libraries or on addresses, so a node compiles it once.
//
// The file is for the loader in the guest: a line of JSON, and the library's data after it.
func Library(so, runtimeSymbols []byte) (_ *wasm.Module, file []byte, err error) {
	defer recoverInvalid(&err)
	o := parse(so)
	checkLimits(o)
	l := &library{unit: newUnit(o, newBuilder()), runtime: decodeSymbols(runtimeSymbols), foreign: map[string]int{}}
	if l.first != 0 || slices.ContainsFunc(l.uses, func(u uses) bool { return u.tables }) {
		refuse("it changes the table of functions or uses passive segments, which a reset could not undo")
	}
	l.compute = l.address
	l.description = description{Size: o.size, Alignment: o.alignment, Needed: o.needed, Paths: o.paths, Functions: map[string]uint32{}}
	l.own, l.description.Variables = l.definitions()
	for name, f := range l.own { // order: each has its slot already
		l.description.Functions[name] = l.slot(f)
	}
	l.rewrite()
	return &l.out.Module, l.file(), nil
}

func checkLimits(o *object) {
	slots := 0
	for _, e := range o.Elements {
		slots += len(e.Functions)
	}
	switch {
	case !o.dynamic || len(o.Memories) > o.Imported(wasm.KindMemory):
		refuse("it is a program, not a library")
	case len(o.Tables) > min(o.Imported(wasm.KindTable), 1):
		refuse("it has another table than that of the runtime")
	case o.size > maxMemory:
		refuse("its variables need more than %d MiB", maxMemory>>20)
	case o.Imported(wasm.KindFunction) > maxImports:
		refuse("it imports more than %d functions", maxImports)
	case slots > maxSlots, len(o.Tables) > 0 && o.Tables[0].Min > maxSlots:
		refuse("it has more than %d functions in the table", maxSlots)
	case slices.ContainsFunc(o.Types, func(s wasm.FuncType) bool { return len(s.Results) > maxResults }):
		refuse("a function has more than %d results", maxResults)
	}
}

func (l *library) rewrite() {
	out := l.out
	out.importStorage()
	out.stop, out.tag, out.value = out.importVariable(module.StopExport), out.importVariable(tagExport), out.importVariable(valueExport)
	stack := out.importVariable(stackExport)
	l.memoryBase, l.tableBase = out.variable(wasm.I32, zero), out.global(wasm.I32, zero)
	l.bindFunctions()
	l.mapGlobals(func(g *global) access {
		if g.name == "__stack_pointer" {
			return variableAccess(stack)
		}
		return access{read: l.symbolAddress(g)}
	})
	l.findThrows()
	for i, f := range l.functions {
		if f.body != nil {
			out.define(l.indexes[i], l.lower(i))
		}
	}
	l.addAttach()
}

// address returns code that computes an address.
func (l *library) address(a address) []byte {
	var w wasm.Writer
	switch a.base {
	case absolute:
		w.Const(a.offset)
		return w
	case memoryBase:
		w.Op(wasm.OpGlobalGet, l.memoryBase)
	case tableBase:
		w.Op(wasm.OpGlobalGet, l.tableBase)
	}
	if a.offset != 0 {
		w.Const(a.offset)
		w.Put(wasm.OpI32Add)
	}
	return w
}

// bindFunctions looks for each imported function in the runtime, then in the library itself. The loader finds the others.
func (l *library) bindFunctions() {
	unresolved := l.out.importFunction(RuntimeModule, l.runtime[unresolvedSymbol].export(), wasm.FuncType{Params: wasm.Types(wasm.I32)})
	var others []int
	for i, f := range l.functions {
		if s := l.runtime[f.name]; f.body == nil && s.signature == signature(f.FuncType) {
			l.indexes[i], l.throws[i] = l.out.importFunction(RuntimeModule, s.export(), f.FuncType), s.throws
		} else if f.body == nil {
			others = append(others, i)
		}
	}
	l.declareFunctions()
	for _, i := range others {
		f := &l.functions[i]
		if own, ok := l.own[f.name]; ok {
			l.indexes[i], l.uses[i].calls = l.indexes[own], []uint32{own}
			continue
		}
		entry := l.foreignEntry(f.name, false)
		w := wasm.Writer(l.load(entry))
		w.Put(wasm.OpI32Eqz, wasm.OpIf, wasm.Void)
		w.Put(l.address(address{memoryBase, entry + 4})...)
		w.Op(wasm.OpCall, unresolved)
		w.Put(wasm.OpEnd)
		for p := range len(f.Params) {
			w.Op(wasm.OpLocalGet, uint32(p))
		}
		w.Put(l.load(entry)...)
		w.Op(wasm.OpCallIndirect, l.out.typeOf(f.FuncType))
		l.indexes[i], l.uses[i].indirect = l.out.function(f.FuncType, append(w, 0)), true
	}
}

// symbolAddress returns code that computes the address of a variable or the slot of a function.
func (l *library) symbolAddress(g *global) []byte {
	if !g.isSymbol() || g.kind != wasm.I32 {
		refuse("it imports the unknown global %s.%s", g.from, g.name)
	}
	if s, ok := l.runtime[g.name]; ok {
		return l.address(address{absolute, s.value})
	}
	if slot, ok := l.description.Functions[g.name]; ok {
		return l.address(address{tableBase, slot})
	}
	if offset, ok := l.description.Variables[g.name]; ok {
		return l.address(address{memoryBase, offset})
	}
	return l.load(l.foreignEntry(g.name, g.from == "GOT.mem" && !l.weak[g.name]))
}

// foreignEntry returns the offset of the place for the address of another library's symbol.
func (l *library) foreignEntry(name string, required bool) uint32 {
	d := &l.description
	i, ok := l.foreign[name]
	if !ok {
		i = len(d.Imports)
		l.foreign[name] = i
		offset := (d.Size + 3) &^ 3
		d.Imports, d.Size = append(d.Imports, foreign{Name: name, Offset: offset}), offset+4+uint32(len(name))+1
	}
	d.Imports[i].Required = d.Imports[i].Required || required
	return d.Imports[i].Offset
}

// load returns code that reads an i32 from the library's part of the memory.
func (l *library) load(offset uint32) []byte {
	w := wasm.Writer(l.address(address{base: memoryBase}))
	w.Put(wasm.OpI32Load, 2)
	w.U32(offset)
	return w
}

// findThrows assumes that no exception passes through an extension module that knows nothing of them.
// If one does, the attempt ends with a trap.
func (l *library) findThrows() {
	extension := slices.ContainsFunc(l.Exports, func(e wasm.Export) bool { return strings.HasPrefix(e.Name, "PyInit") })
	unwinds := len(l.tags) > 0 || !extension || slices.Contains(l.throws, true)
	for i, f := range l.functions {
		l.unwinds[i] = unwinds || f.body == nil
	}
	l.propagateThrows()
}

// addAttach adds the function for the host, and the one with which the loader starts the library.
// That one receives the address of the library's data, and returns its first slot.
func (l *library) addAttach() {
	out, number := l.out, wasm.Types(wasm.I32)
	var start wasm.Writer
	start.Op(wasm.OpLocalGet, 0)
	start.Op(wasm.OpGlobalSet, l.memoryBase)
	start.Put(l.relocate(l.own)...)
	if f, ok := l.own["__wasm_call_ctors"]; ok {
		start.Op(wasm.OpCall, l.indexes[f])
	}
	start.Op(wasm.OpGlobalGet, l.tableBase)

	var functions []uint32
	functions, l.description.Arities = l.tableEntries()
	out.elements(nil, functions)
	out.elements(nil, []uint32{out.function(wasm.FuncType{Params: number, Results: number}, start)})

	w := wasm.Writer{wasm.OpRefNull, wasm.FuncRef}
	w.Const(uint32(len(functions)))
	w.Op(wasm.OpTableGrow, 0)
	w.Op(wasm.OpGlobalSet, l.tableBase) // -1 if the table is full, so that the next instruction traps
	w.Op(wasm.OpGlobalGet, l.tableBase)
	w.Const(0)
	w.Const(uint32(len(functions)))
	w.Op(wasm.OpTableInit, 0, 0)
	w.Const(l.runtime[directorySymbol].value)
	w.Put(wasm.OpLocalGet, 0, wasm.OpI32Add, wasm.OpI32Const, 0, wasm.OpI32Const, 1)
	w.Op(wasm.OpTableInit, 1, 0)
	out.AddExport(AttachExport, wasm.KindFunction, out.function(wasm.FuncType{Params: number}, w))
}

// file returns the description and the data.
func (l *library) file() []byte {
	var data []byte
	for _, s := range l.Data {
		a, ok := l.evaluate(expression(s.Offset))
		if !ok || a.base != memoryBase || uint64(a.offset)+uint64(len(s.Bytes)) > uint64(l.size) {
			refuse("it has data outside its part of the memory")
		}
		l.description.Data = append(l.description.Data, [2]uint32{a.offset, uint32(len(s.Bytes))})
		data = append(data, s.Bytes...)
	}
	text, err := json.Marshal(&l.description)
	if err != nil {
		panic(err) // it has only texts and numbers
	}
	return slices.Concat(text, []byte{'\n'}, data)
}
