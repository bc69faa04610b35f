package module

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// features lists the proposals beyond Wasm 1.0 that a module uses.
type features struct {
	simd, references, multiValue, bulkMemory, signExtension, saturating bool

	extensions wasm.Extension
}

// declaredFeatures returns the features that a module uses outside its code.
func declaredFeatures(m *wasm.Module) *features {
	f := &features{references: len(m.Tables) > 0, extensions: m.Extensions}
	for _, t := range m.Types {
		f.multiValue = f.multiValue || len(t.Results) > 1
		for _, value := range []byte(t.Params + t.Results) {
			f.addType(value)
		}
	}
	for _, g := range m.Globals {
		f.addType(g.Type)
	}
	f.bulkMemory = slices.ContainsFunc(m.Elements, func(e wasm.Element) bool { return e.Offset == nil }) ||
		slices.ContainsFunc(m.Data, func(d wasm.Data) bool { return d.Offset == nil })
	return f
}

func (f *features) addType(t byte) {
	f.simd = f.simd || t == wasm.V128
	f.references = f.references || wasm.IsReference(t)
}

func (f *features) addInstruction(in *wasm.Instruction) {
	const firstSignExtension = 0xc0
	switch op := in.Op; {
	case op >= wasm.OpBlock && op <= wasm.OpIf:
		f.multiValue = f.multiValue || in.Type == 0
		f.addType(in.Type)
	case op == wasm.OpSelectTyped:
		f.references = true
	case op < firstSignExtension, op.Spec().Extension != 0:
	case op < wasm.OpRefNull:
		f.signExtension = true
	case op <= wasm.OpRefFunc:
		f.references = true
	case op.IsBulk():
		f.bulkMemory = true
	case op.IsVector():
		f.simd = true
	default:
		f.saturating = true
	}
}

func (f *features) names() []string {
	var names []string
	for _, x := range []struct {
		used bool
		name string
	}{
		{f.extensions&wasm.Atomics != 0, "atomics"},
		{f.bulkMemory, "bulk-memory"},
		{f.extensions&(wasm.Exceptions|wasm.ExceptionRefs) != 0, "exception-handling"},
		{f.extensions&wasm.ExtendedConstants != 0, "extended-const"},
		{f.multiValue, "multi-value"},
		{f.saturating, "nontrapping-fptoint"},
		{f.references, "reference-types"},
		{f.signExtension, "sign-ext"},
		{f.simd, "simd128"},
	} {
		if x.used {
			names = append(names, x.name)
		}
	}
	return names
}
