package fuse

import (
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// entity is a function, table, memory, global or tag of the fused module.
type entity struct {
	kind wasm.Kind
	// index of a function with code is set by finish, because all imports must come first.
	index     uint32
	signature wasm.FuncType // of a function or a tag
	imported  bool          // from the host
	export    string        // its name, if the host calls it
}

// linker joins core instances into one module. An instance can only import from earlier ones, so one pass is enough.
type linker struct {
	out      wasm.Module
	types    map[wasm.FuncType]uint32
	parts    []*part
	exported []*entity
	names    map[uint32]string
	start    wasm.Writer // code that initializes the instances in order
}

func (l *linker) typeIndex(t wasm.FuncType) uint32 {
	if l.types == nil {
		l.types = map[wasm.FuncType]uint32{}
	}
	if _, ok := l.types[t]; !ok {
		l.types[t] = uint32(len(l.out.Types))
		l.out.Types = append(l.out.Types, t)
	}
	return l.types[t]
}

func (l *linker) addImport(name string, t wasm.FuncType) *entity {
	e := &entity{index: uint32(len(l.out.Functions)), signature: t, imported: true}
	l.out.Functions = append(l.out.Functions, wasm.Function{Type: l.typeIndex(t)})
	l.out.AddImport(canon.ImportModule, name, wasm.KindFunction, e.index)
	return e
}

// addFunction adds a function of our own. Its code calls others by their position in callees.
func (l *linker) addFunction(t wasm.FuncType, callees []*entity, code []byte) *entity {
	m := &wasm.Module{}
	for _, e := range callees {
		m.AddImport("", "", wasm.KindFunction, m.AddFunction(e.signature, nil))
	}
	index := m.AddFunction(t, bodyOf(code))
	return l.instantiate(m, callees).spaces[wasm.KindFunction][index]
}

func bodyOf(code []byte) []byte { return slices.Concat([]byte{0}, code, []byte{wasm.OpEnd}) }

// export exports a function, and returns its name.
func (l *linker) export(function *entity) string {
	switch {
	case function.export != "":
	case function.imported: // the engine can only enter guest code
		var w wasm.Writer
		for i := range len(function.signature.Params) {
			w.Op(wasm.OpLocalGet, uint32(i))
		}
		w.Op(wasm.OpCall, 0)
		function.export = l.export(l.addFunction(function.signature, []*entity{function}, w))
	default:
		function.export = "f" + strconv.Itoa(len(l.exported))
		l.exported = append(l.exported, function)
	}
	return function.export
}

// satisfies reports whether an entity has the type of a module's import.
func (l *linker) satisfies(e *entity, m *wasm.Module, i wasm.Import) bool {
	if e.kind != i.Kind {
		return false
	}
	switch i.Kind {
	case wasm.KindFunction:
		return e.signature == m.TypeOf(i.Index)
	case wasm.KindTag:
		return e.signature == m.Types[m.Tags[i.Index]]
	case wasm.KindGlobal:
		have, want := l.out.Globals[e.index], m.Globals[i.Index]
		return have.Type == want.Type && have.Mutable == want.Mutable
	case wasm.KindTable:
		have, want := l.out.Tables[e.index], m.Tables[i.Index]
		return have.Type == want.Type && fits(have.Size, want.Size)
	default:
		return fits(l.out.Memories[e.index], m.Memories[i.Index])
	}
}

func fits(have, want wasm.Size) bool {
	return have.Min >= want.Min && (!want.Bounded || have.Bounded && have.Max <= want.Max)
}

// instantiate adds the declarations of an instance. Its code and its segments follow in finish.
func (l *linker) instantiate(m *wasm.Module, imports []*entity) *part {
	p := &part{Module: m, to: l}
	for _, e := range imports {
		p.declare(e)
	}
	for _, f := range m.Functions[m.Imported(wasm.KindFunction):] {
		p.declare(&entity{signature: m.Types[f.Type]})
	}
	for _, t := range m.Tags[m.Imported(wasm.KindTag):] {
		p.declare(&entity{kind: wasm.KindTag, index: uint32(len(l.out.Tags)), signature: m.Types[t]})
		l.out.Tags = append(l.out.Tags, l.typeIndex(m.Types[t]))
	}
	l.out.Tables = appendDefined(l.out.Tables, p, wasm.KindTable, m.Tables)
	l.out.Memories = appendDefined(l.out.Memories, p, wasm.KindMemory, m.Memories)
	l.out.Globals = appendDefined(l.out.Globals, p, wasm.KindGlobal, m.Globals)
	l.parts = append(l.parts, p)
	return p
}

func appendDefined[T any](to []T, p *part, kind wasm.Kind, space []T) []T {
	for _, definition := range space[p.Imported(kind):] {
		p.declare(&entity{kind: kind, index: uint32(len(to))})
		to = append(to, definition)
	}
	return to
}

func (l *linker) finish() *wasm.Module {
	out := &l.out
	l.names = map[uint32]string{}
	for _, p := range l.parts {
		p.emit()
	}
	for _, e := range l.exported {
		out.AddExport(e.export, wasm.KindFunction, e.index)
	}
	if len(l.start) > 0 {
		out.Start = new(out.AddFunction(wasm.FuncType{}, bodyOf(l.start)))
	}
	if len(out.Memories) == 0 {
		out.Memories = []wasm.Size{{Min: 1}} // the sandbox expects one
	}
	out.AddExport("memory", wasm.KindMemory, 0)
	out.DataCount = true
	out.SetFunctionNames(l.names)
	return out
}
