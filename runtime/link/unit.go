package link

import (
	"strings"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// unit is an object whose code is copied to a builder. It says what each of its indexes means there.
type unit struct {
	*object
	out *builder

	uses    []uses   // of each function
	indexes []uint32 // of each function in out
	throws  []bool   // a call of the function can end with an exception
	unwinds []bool   // exceptions from the function's indirect calls pass through it

	addresses map[uint32]address // of the globals that always have the same one
	sets      map[uint32]int     // number of instructions that set each global
	accesses  []access           // to each global

	table   []uint32          // its functions in the table, as indexes of the object
	slots   map[uint32]uint32 // position in table of each function
	first   uint32            // position of table[0] relative to the base
	compute func(address) []byte
}

// uses describes the code of a function.
type uses struct {
	calls                          []uint32
	indirect, catch, throw, tables bool
}

// address is a position in the memory or in the table.
type address struct {
	base   base
	offset uint32
}

// base is what an address is relative to.
type base uint8

const (
	absolute base = iota
	memoryBase
	tableBase
)

// access says how to use a global of the object.
type access struct {
	read     []byte // instructions that return its value
	variable bool   // setting it has an effect
	index    uint32 // of the variable in out
}

func variableAccess(index uint32) access {
	var w wasm.Writer
	w.Op(wasm.OpGlobalGet, index)
	return access{w, true, index}
}

func newUnit(o *object, out *builder) *unit {
	n := len(o.functions)
	u := &unit{
		object: o, out: out, uses: make([]uses, n), indexes: make([]uint32, n), throws: make([]bool, n), unwinds: make([]bool, n),
		addresses: map[uint32]address{}, sets: map[uint32]int{}, slots: map[uint32]uint32{},
	}
	u.study()
	u.readTable()
	return u
}

// evaluate returns the address that an expression computes, if it has one of the forms that linkers write.
func (u *unit) evaluate(list []wasm.Instruction) (sum address, ok bool) {
	if len(list) == 3 && list[2].Op == wasm.OpI32Add {
		list = list[:2]
	} else if len(list) != 1 {
		return sum, false
	}
	for _, in := range list {
		a, known := u.addresses[in.Index]
		switch {
		case in.Op == wasm.OpI32Const:
			sum.offset += uint32(in.Value)
		case in.Op == wasm.OpGlobalGet && known && !u.globals[in.Index].mutable && (sum.base == absolute || a.base == absolute):
			sum = address{sum.base | a.base, sum.offset + a.offset}
		default:
			return sum, false
		}
	}
	return sum, true
}

// study finds what the functions use, and which globals are addresses. A library sets such a global
// once, at its start. Reading a constant instead makes it four times as fast to compile.
func (u *unit) study() {
	for i, g := range u.globals {
		a, ok := u.evaluate(g.value)
		switch {
		case g.name == "__memory_base":
			u.addresses[uint32(i)] = address{base: memoryBase}
		case g.name == "__table_base":
			u.addresses[uint32(i)] = address{base: tableBase}
		case ok && !g.mutable:
			u.addresses[uint32(i)] = a
		}
	}
	assigned := map[uint32]address{}
	for i := range u.functions {
		if u.functions[i].body != nil {
			u.studyFunction(i, assigned)
		}
	}
	for i, g := range u.globals {
		a, ok := assigned[uint32(i)]
		if u.sets[uint32(i)] == 0 {
			a, ok = u.evaluate(g.value)
		}
		if ok && g.mutable && g.value != nil && u.sets[uint32(i)] <= 1 {
			u.addresses[uint32(i)] = a
		}
	}
}

func (u *unit) studyFunction(index int, assigned map[uint32]address) {
	f := &u.uses[index]
	var last [3]wasm.Instruction
	_, code := wasm.SplitBody(u.functions[index].body)
	for in := range wasm.Instructions(code) {
		switch in.Op {
		case wasm.OpCall:
			f.calls = append(f.calls, in.Index)
		case wasm.OpCallIndirect:
			f.indirect = true
		case wasm.OpTry, wasm.OpTryTable:
			f.catch = true
		case wasm.OpThrow, wasm.OpRethrow, wasm.OpThrowRef:
			f.throw = true
		case wasm.OpGlobalSet:
			u.sets[in.Index]++
			if a, ok := u.evaluate(last[:]); ok && a.base != absolute {
				assigned[in.Index] = a
			}
		default:
			f.tables = f.tables || usesTable(in.Op)
		}
		last = [3]wasm.Instruction{last[1], last[2], *in}
	}
}

func (u *unit) readTable() {
	for i, e := range u.Elements {
		a, ok := u.evaluate(expression(e.Offset))
		if i == 0 {
			u.first = a.offset
		}
		if !ok || a.offset != u.first+uint32(len(u.table)) || a.base != absolute && u.first != 0 {
			refuse("its part of the table has gaps")
		}
		for _, f := range e.Functions {
			if _, ok := u.slots[f]; !ok {
				u.slots[f] = u.first + uint32(len(u.table))
			}
			u.table = append(u.table, f)
		}
	}
}

// slot returns the position of a function in the table, and adds it if needed.
func (u *unit) slot(function uint32) uint32 {
	slot, ok := u.slots[function]
	if !ok {
		slot = u.first + uint32(len(u.table))
		u.slots[function], u.table = slot, append(u.table, function)
	}
	return slot
}

// definitions returns the functions and the variables that the object defines and exports. All these functions
// get a place in the table, which must not change when one of them is looked up.
func (u *unit) definitions() (functions, variables map[string]uint32) {
	functions, variables = map[string]uint32{}, map[string]uint32{}
	for _, e := range u.Exports {
		switch e.Kind {
		case wasm.KindFunction:
			if u.functions[e.Index].body != nil {
				functions[e.Name] = e.Index
				u.slot(e.Index)
			}
		case wasm.KindGlobal:
			if a, ok := u.addresses[e.Index]; ok && a.base != tableBase && u.globals[e.Index].value != nil {
				variables[e.Name] = a.offset
			}
		default:
		}
	}
	return functions, variables
}

// maxVariables limits the globals that an object changes. Compilers for C, C++ and Rust need at most four.
const maxVariables = 6

// mapGlobals decides how each global is used. imported does that for the addresses of symbols and for the stack pointer.
func (u *unit) mapGlobals(imported func(g *global) access) {
	variables := 0
	for i := range u.globals {
		g := &u.globals[i]
		a, known := u.addresses[uint32(i)]
		switch {
		case known:
			u.accesses = append(u.accesses, access{read: u.compute(a)})
		case g.value == nil:
			u.accesses = append(u.accesses, imported(g))
		case !wasm.IsNumber(g.kind) || len(g.value) != 1 || g.value[0].Op == wasm.OpGlobalGet:
			refuse("global %d does not start as a number", i)
		case u.sets[uint32(i)] == 0:
			u.accesses = append(u.accesses, access{read: g.value[0].Raw})
		case variables == maxVariables:
			refuse("it changes more than %d globals", maxVariables)
		default:
			variables++
			u.accesses = append(u.accesses, variableAccess(u.out.variable(g.kind, g.value[0].Raw)))
		}
	}
}

// isSymbol reports whether an imported global is the address of a variable or a function.
func (g *global) isSymbol() bool { return strings.HasPrefix(g.from, "GOT.") }

// propagateThrows finds the functions that can throw. The caller has set unwinds, and throws for the imports.
func (u *unit) propagateThrows() {
	callers := make([][]uint32, len(u.uses))
	var found []uint32
	for i, f := range u.uses {
		for _, callee := range f.calls {
			callers[callee] = append(callers[callee], uint32(i))
		}
		u.throws[i] = u.throws[i] || f.throw || f.indirect && u.unwinds[i]
		if u.throws[i] {
			found = append(found, uint32(i))
		}
	}
	for ; len(found) > 0; found = found[1:] {
		for _, caller := range callers[found[0]] {
			if !u.throws[caller] {
				u.throws[caller], found = true, append(found, caller)
			}
		}
	}
}

// declareFunctions gives each function with code its index in the new module.
func (u *unit) declareFunctions() {
	for i, f := range u.functions {
		if f.body != nil {
			u.indexes[i] = u.out.declare(f.FuncType)
		}
	}
}

// relocate returns code that calls the functions that complete the object's data.
func (u *unit) relocate(functions map[string]uint32) (w wasm.Writer) {
	if u.Start != nil {
		w.Op(wasm.OpCall, u.indexes[*u.Start])
	}
	if f, ok := functions["__wasm_apply_data_relocs"]; ok {
		w.Op(wasm.OpCall, u.indexes[f])
	}
	return w
}

// tableEntries returns the new indexes of the functions in the table, and the number of parameters of each.
func (u *unit) tableEntries() (indexes []uint32, arities []byte) {
	for _, f := range u.table {
		indexes, arities = append(indexes, u.indexes[f]), append(arities, byte(len(u.functions[f].Params)))
	}
	return indexes, arities
}
