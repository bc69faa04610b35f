package link

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Prefixes of names in the system library.
const (
	// replacePrefix marks a function that replaces an import or a function of the core.
	replacePrefix = "system_"
	// originalPrefix marks an import that means the core's own function, also if it is replaced.
	originalPrefix = "core_"
	// entryPrefix marks a function that the host calls. Its export has the rest of its name.
	entryPrefix = "export_"
)

// linkerSize is the size of struct linker in the system library, in bytes.
const linkerSize = 5*4 + maxSlots

// merger is the state while the core and the system library become one module.
type merger struct {
	out                   *builder
	core, system          *unit
	inCore, inSystem      map[string]uint32 // indexes of the exported functions
	originals             []uint32          // new indexes of the core's functions before some are replaced
	memoryBase, tableBase uint32            // of the system library
	symbols               symbols
	texts                 []byte // they follow the system library and linkerSymbol in the memory
}

// Runtime combines Pyodide's core with our system library, which does what the core expects of JavaScript.
// Both are trusted. The module is in the form that module.Prepare returns for others. The symbols are for Library.
func Runtime(core, system []byte) (_ *wasm.Module, runtimeSymbols []byte, err error) {
	defer recoverInvalid(&err)
	out := newBuilder()
	m := &merger{out: out, core: newUnit(parse(core), out), system: newUnit(parse(system), out), symbols: symbols{}}
	out.stop, out.tag, out.value = out.global(wasm.I32, zero), out.variable(wasm.I32, zero), out.variable(wasm.I32, zero)
	m.findThrows()
	m.defineSymbols()
	m.bindFunctions()
	m.bindGlobals()
	for i, f := range m.core.functions {
		if m.core.uses[i].tables { // only the tables for objects of JavaScript are changed
			w := wasm.Writer{0}
			w.Zeros(f.Results)
			out.define(m.originals[i], append(w, wasm.OpEnd))
		} else if f.body != nil {
			out.define(m.originals[i], m.core.lower(i))
		}
	}
	for i, f := range m.system.functions {
		if f.body != nil {
			out.define(m.system.indexes[i], m.system.lower(i))
		}
	}
	runtimeSymbols = m.layOut()
	return &out.Module, runtimeSymbols, nil
}

// findThrows lets exceptions pass through the core's C++ library: functions with its names or with handlers,
// and those without a name that they call. CPython itself could not clean up after one.
func (m *merger) findThrows() {
	u := m.core
	inC, inCxx := map[uint32]bool{}, map[uint32]bool{}
	for _, e := range u.Exports {
		if cxx := strings.HasPrefix(e.Name, "_Z") || strings.HasPrefix(e.Name, "__cxa_"); e.Kind == wasm.KindFunction {
			inC[e.Index], inCxx[e.Index] = inC[e.Index] || !cxx, inCxx[e.Index] || cxx
		}
	}
	var mark func(f uint32)
	mark = func(f uint32) {
		u.unwinds[f] = true
		for _, callee := range u.uses[f].calls {
			if !u.unwinds[callee] && !inC[callee] {
				mark(callee)
			}
		}
	}
	for i, f := range u.uses {
		if inCxx[uint32(i)] && !inC[uint32(i)] || f.catch || f.throw {
			mark(uint32(i))
		}
	}
	u.propagateThrows()
}

// defineSymbols places the system library after the core. Its symbols hide those of the core.
func (m *merger) defineSymbols() {
	var variables map[string]uint32
	m.inCore, variables = m.core.definitions()
	m.memoryBase, m.tableBase = (variables["__heap_base"]+0xfff)&^0xfff, m.core.first+uint32(len(m.core.table))
	m.addSymbols(m.core, m.inCore, variables, 0, 0)
	m.inSystem, variables = m.system.definitions()
	m.addSymbols(m.system, m.inSystem, variables, m.memoryBase, m.tableBase)
	m.symbols[linkerSymbol] = symbol{value: (m.memoryBase + m.system.size + 3) &^ 3}
	m.core.compute = m.address
	m.system.compute = m.address
}

func (m *merger) addSymbols(u *unit, functions, variables map[string]uint32, memory, table uint32) {
	for name, f := range functions { // order: each name has its own entry
		if u == m.core || !strings.HasPrefix(name, "__wasm_") {
			m.symbols[strings.TrimPrefix(name, replacePrefix)] = symbol{table + u.slot(f), signature(u.functions[f].FuncType), u.throws[f]}
		}
	}
	for name, offset := range variables { // order: the same
		m.symbols[name] = symbol{value: memory + offset}
	}
}

// address returns code for an address of the system library, or an absolute one.
func (m *merger) address(a address) []byte {
	return wasm.Const([...]uint32{absolute: 0, memoryBase: m.memoryBase, tableBase: m.tableBase}[a.base] + a.offset)
}

// text adds a string for C to the memory, and returns its address.
func (m *merger) text(s string) uint32 {
	at := m.symbols[linkerSymbol].value + linkerSize + uint32(len(m.texts))
	m.texts = append(append(m.texts, s...), 0)
	return at
}

func (m *merger) bindFunctions() {
	core, system := m.core, m.system
	for i, f := range system.functions {
		if f.body == nil && f.from != "env" {
			system.indexes[i] = m.out.importFunction(f.from, f.name, f.FuncType)
		}
	}
	core.declareFunctions()
	system.declareFunctions()
	known := maps.Clone(m.inCore)
	for i, f := range core.functions {
		if f.body == nil {
			known[f.name], core.indexes[i] = uint32(i), m.withoutJavaScript(&f)
		}
	}
	m.originals = slices.Clone(core.indexes)
	for _, e := range system.Exports {
		if name, ok := strings.CutPrefix(e.Name, replacePrefix); ok {
			core.indexes[m.find(known, name, system.functions[e.Index].FuncType)] = system.indexes[e.Index]
		}
	}
	for i, f := range system.functions {
		if name, original := strings.CutPrefix(f.name, originalPrefix); original {
			system.indexes[i] = m.originals[m.find(known, name, f.FuncType)]
		} else if f.from == "env" {
			system.indexes[i] = core.indexes[m.find(known, name, f.FuncType)]
		}
	}
}

// find returns the index of a function in the core.
func (m *merger) find(known map[string]uint32, name string, s wasm.FuncType) uint32 {
	f, ok := known[name]
	if !ok || m.core.functions[f].FuncType != s {
		refuse("the core has no function %s of the type %s, which the system library expects", name, s)
	}
	return f
}

// withoutJavaScript returns a function for an import of the core, unless the system library has one. Instead of
// an object of JavaScript, it returns null. All others end the attempt.
func (m *merger) withoutJavaScript(f *function) uint32 {
	var w wasm.Writer
	if f.Results != wasm.Types(wasm.ExternRef) {
		w.Const(m.text(f.name))
		w.Op(wasm.OpCall, m.system.indexes[m.inSystem[unresolvedSymbol]])
	}
	w.Zeros(f.Results)
	return m.out.function(f.FuncType, w)
}

func (m *merger) bindGlobals() {
	m.core.mapGlobals(func(*global) access { return access{read: zero} }) // functions for graphics in browsers
	var stack access
	for _, e := range m.core.Exports {
		if e.Name == "__stack_pointer" {
			stack = m.core.accesses[e.Index]
		}
	}
	m.system.mapGlobals(func(g *global) access {
		s, ok := m.symbols[strings.TrimPrefix(g.name, replacePrefix)]
		if g.name == "__stack_pointer" {
			return stack
		} else if !ok {
			refuse("the core has no symbol %s, which the system library expects", g.name)
		}
		return access{read: m.address(address{offset: s.value})}
	})
	m.out.AddExport(stackExport, wasm.KindGlobal, stack.index)
	m.out.AddExport(module.StopExport, wasm.KindGlobal, m.out.stop)
	m.out.AddExport(tagExport, wasm.KindGlobal, m.out.tag)
	m.out.AddExport(valueExport, wasm.KindGlobal, m.out.value)
}

// layOut adds the table, the memory and the exports. It returns the list of symbols.
func (m *merger) layOut() []byte {
	out := m.out
	functions, arities := m.core.tableEntries()
	more, moreArities := m.system.tableEntries()
	functions, arities = append(functions, more...), append(arities, moreArities...)
	callers := m.core.first + uint32(len(functions))
	more, signatures := m.addCallers()
	functions = append(functions, more...)
	directory := m.core.first + uint32(len(functions))
	m.symbols[directorySymbol] = symbol{value: directory}

	out.elements(wasm.Const(m.core.first), functions)
	out.Tables = []wasm.Table{{Type: wasm.FuncRef, Size: wasm.Size{Min: directory + MaxLibraries, Max: maxSlots, Bounded: true}}}
	out.AddExport(tableExport, wasm.KindTable, 0)
	out.Memories = []wasm.Size{{Min: m.core.Memories[0].Min}}
	out.AddExport(memoryExport, wasm.KindMemory, 0)
	m.exportFunctions(functions)

	list := m.symbols.encode()
	var linker []byte // as struct linker in the system library
	for _, v := range [...]uint32{directory, callers, m.text(signatures), m.text(string(list)), m.text("")} {
		linker = binary.LittleEndian.AppendUint32(linker, v)
	}
	m.addData(m.core, 0)
	m.addData(m.system, m.memoryBase)
	out.data(m.symbols[linkerSymbol].value, slices.Concat(linker, make([]byte, m.core.first), arities))
	out.data(m.symbols[linkerSymbol].value+linkerSize, m.texts)
	return list
}

func (m *merger) addData(u *unit, base uint32) {
	for _, s := range u.Data {
		a, _ := u.evaluate(expression(s.Offset))
		m.out.data(base+a.offset, s.Bytes)
	}
}

// exportFunctions exports the functions for libraries, and the entry points for the host.
func (m *merger) exportFunctions(table []uint32) {
	exported := map[uint32]bool{}
	for _, name := range slices.Sorted(maps.Keys(m.symbols)) {
		s := m.symbols[name]
		if s.signature == "" || exported[s.value] {
			continue
		}
		exported[s.value] = true
		f := table[s.value-m.core.first]
		entry, ok := strings.CutPrefix(name, entryPrefix)
		if !ok {
			entry = s.export()
		} else if entry == "_initialize" {
			w := m.system.relocate(m.inSystem)
			w.Op(wasm.OpCall, f)
			f = m.out.function(wasm.FuncType{}, w)
		}
		m.out.AddExport(entry, wasm.KindFunction, f)
	}
}

// addCallers adds a function for each type with numbers, and returns them with a line for each type. libffi needs
// them, because Wasm code can only make calls whose type it knows. A caller receives a slot, and the address of
// values with 8 bytes each. It stores the result in place of the first one.
func (m *merger) addCallers() (functions []uint32, signatures string) {
	for _, s := range m.core.Types {
		if strings.Trim(signature(s), "ilfd") != ">" || len(s.Results) > 1 {
			continue
		}
		var w wasm.Writer
		w.Put(wasm.OpLocalGet, 1)
		for i, t := range []byte(s.Params) {
			w.Put(wasm.OpLocalGet, 1, wasm.OpI32Load+wasm.I32-t, 0)
			w.U32(8 * uint32(i))
		}
		w.Put(wasm.OpLocalGet, 0)
		w.Op(wasm.OpCallIndirect, m.out.typeOf(s), 0)
		if s.Results == "" {
			w.Put(wasm.OpDrop)
		} else {
			w.Put(wasm.OpI32Store+wasm.I32-s.Results[0], 0, 0)
		}
		functions = append(functions, m.out.function(wasm.FuncType{Params: wasm.Types(wasm.I32, wasm.I32)}, w))
		signatures += signature(s) + "\n"
	}
	return functions, signatures
}
