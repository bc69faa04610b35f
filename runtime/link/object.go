package link

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/lower"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// object is a valid module as a compiler has written it: the interpreter or a library.
type object struct {
	*wasm.Module
	// These add names to the index spaces of the module.
	functions []function
	globals   []global
	tags      []string

	// These come from the section dylink.0.
	dynamic         bool
	size, alignment uint32   // of its part of the memory, in bytes
	needed, paths   []string // other libraries, and folders to find them in
	weak            map[string]bool
}

type function struct {
	wasm.FuncType
	from, name string // of an import
	body       []byte // nil for an import
}

type global struct {
	from, name string // of an import
	kind       byte
	mutable    bool
	value      []wasm.Instruction // nil for an import
}

// objectLimits bounds what the linker multiplies. The compile process limits the rest.
var objectLimits = wasm.Limits{Params: 255, Results: 255, Locals: 50_000}

// parse decodes and validates a module, and refuses declarations that cannot be linked.
func parse(b []byte) *object {
	m, err := wasm.Decode(b, wasm.Options{Extended: true, Limits: objectLimits})
	if err != nil {
		refuse("%v", err)
	}
	checkDeclarations(m)
	lower.Declarations(m)
	o := &object{Module: m, tags: make([]string, len(m.Tags)), weak: map[string]bool{}}
	for _, f := range m.Functions {
		o.functions = append(o.functions, function{FuncType: m.Types[f.Type], body: f.Body})
	}
	for _, g := range m.Globals {
		o.globals = append(o.globals, global{kind: g.Type, mutable: g.Mutable, value: expression(g.Value)})
	}
	o.addNames()
	if section, ok := wasm.Custom(b, "dylink.0"); ok {
		if err := wasm.Parse(section, o.readDylink); err != nil {
			refuse("its section dylink.0 is damaged: %v", err)
		}
	}
	return o
}

func checkDeclarations(m *wasm.Module) {
	for _, t := range m.Tags {
		if m.Types[t].Params != wasm.Types(wasm.I32) {
			refuse("it has exceptions that do not consist of one pointer")
		}
	}
	for _, e := range m.Elements {
		if e.Offset == nil || e.Table != 0 || slices.Contains(e.Functions, wasm.Null) {
			refuse("it has elements that are not for the table of functions")
		}
	}
	for _, d := range m.Data {
		if d.Offset == nil {
			refuse("it has passive data: build it without -pthread")
		}
	}
}

func (o *object) addNames() {
	for _, i := range o.Imports {
		switch i.Kind {
		case wasm.KindFunction:
			o.functions[i.Index].from, o.functions[i.Index].name = i.Module, i.Name
		case wasm.KindGlobal:
			o.globals[i.Index].from, o.globals[i.Index].name = i.Module, i.Name
		case wasm.KindTag:
			o.tags[i.Index] = i.Name
		case wasm.KindTable, wasm.KindMemory: // the runtime has one of each
		}
	}
	for _, e := range o.Exports {
		if e.Kind == wasm.KindTag && o.tags[e.Index] == "" {
			o.tags[e.Index] = e.Name
		}
	}
}

func (o *object) readDylink(all *wasm.Reader) {
	const memory, needed, imports, paths = 1, 2, 4, 5
	o.dynamic = true
	for all.More() {
		switch id, r := all.Byte(), all.Part("a part"); id {
		case memory:
			o.size = r.U32()
			o.alignment = 1 << min(r.U32(), 16)
		case needed:
			for range r.U32() {
				o.needed = append(o.needed, r.Name("a library's name"))
			}
		case imports:
			for range r.U32() {
				r.Name("an import's module")
				name := r.Name("an import's name")
				o.weak[name] = r.U32()&1 != 0
			}
		case paths:
			for range r.U32() {
				o.paths = append(o.paths, r.Name("a path"))
			}
		}
	}
}

// expression returns the instructions of a constant expression.
func expression(code []byte) (list []wasm.Instruction) {
	for in := range wasm.Instructions(code) {
		if len(list) == 3 {
			refuse("a constant expression has more than three instructions")
		}
		list = append(list, *in)
	}
	return list
}

// usesTable reports whether an instruction reads or changes a table or a segment. A reset restores neither.
func usesTable(op wasm.Opcode) bool {
	if op.IsBulk() {
		return op != wasm.OpMemoryCopy && op != wasm.OpMemoryFill
	}
	return op == wasm.OpTableGet || op == wasm.OpTableSet || op == wasm.OpRefFunc
}
