// Package lower rewrites exceptions, atomic instructions and extended constants, so that an engine for Wasm 2.0 can
// run them. Its input must be valid. DESIGN.md explains the new code.
package lower

import (
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Module removes all extensions from a module that imports only functions. An exception that reaches the host is a trap.
func Module(m *wasm.Module) {
	if m.Extensions == 0 {
		return
	}
	Constants(m)
	Declarations(m)
	variable := wasm.Global{Type: wasm.I32, Mutable: true, Value: wasm.Const(0)}
	target := Target{
		Source: m, TagGlobal: m.AddGlobal(variable), ValueGlobal: m.AddGlobal(variable),
		TypeIndex: m.AddType, TagNumber: func(tag uint32) uint32 { return tag + 1 },
	}
	throws := throwingFunctions(m)
	for i := m.Imported(wasm.KindFunction); i < len(m.Functions); i++ {
		f := &m.Functions[i]
		locals, code := wasm.SplitBody(f.Body)
		body := target.NewBody(m.Types[f.Type], locals)
		for in := range wasm.Instructions(code) {
			body.Add(in)
			if in.Op == wasm.OpCall && throws[in.Index] || in.Op == wasm.OpCallIndirect && throws[i] {
				body.Propagate()
			}
		}
		f.Body = body.Finish()
	}
	trapUncaught(m, throws, target.TagGlobal)
	m.Exports = slices.DeleteFunc(m.Exports, func(e wasm.Export) bool { return e.Kind == wasm.KindTag })
	m.Tags, m.Extensions = nil, 0
}

// Declarations replaces exnref in the types and globals of a module. Call it before rewriting any function.
func Declarations(m *wasm.Module) {
	plain := func(types string) string {
		return strings.ReplaceAll(types, wasm.Types(wasm.ExnRef), wasm.Types(wasm.I64))
	}
	for i, t := range m.Types {
		m.Types[i] = wasm.FuncType{Params: plain(t.Params), Results: plain(t.Results)}
	}
	for i := range m.Globals {
		g := &m.Globals[i]
		if g.Type == wasm.ExnRef && g.Value != nil {
			g.Value = nullException // no other exnref is constant
		}
		g.Type = plainType(g.Type)
	}
}

// throwingFunctions reports for each function whether an exception may leave it. It assumes that any indirect call can throw.
func throwingFunctions(m *wasm.Module) []bool {
	throws := make([]bool, len(m.Functions))
	if len(m.Tags) == 0 {
		return throws
	}
	var found []int
	mark := func(function int) {
		if !throws[function] {
			throws[function] = true
			found = append(found, function)
		}
	}
	callers := make([][]int, len(m.Functions))
	for i := m.Imported(wasm.KindFunction); i < len(m.Functions); i++ {
		_, code := wasm.SplitBody(m.Functions[i].Body)
		for in := range wasm.Instructions(code) {
			switch in.Op {
			case wasm.OpCall:
				callers[in.Index] = append(callers[in.Index], i)
			case wasm.OpThrow, wasm.OpRethrow, wasm.OpThrowRef, wasm.OpCallIndirect:
				mark(i)
			}
		}
	}
	for ; len(found) > 0; found = found[1:] {
		for _, caller := range callers[found[0]] {
			mark(caller)
		}
	}
	return throws
}

// trapUncaught wraps the functions that the host calls. It would otherwise take the zeros of an exception for a result.
func trapUncaught(m *wasm.Module, throws []bool, tagGlobal uint32) {
	names := m.FunctionNames()
	trap := m.AddFunction(wasm.FuncType{}, []byte{0, wasm.OpUnreachable, wasm.OpEnd})
	names[trap] = "uncaught exception"
	declared := wasm.Element{Type: wasm.FuncRef, Declarative: true} // ref.func may rely on the export
	wrap := func(function uint32) uint32 {
		if !throws[function] {
			return function
		}
		declared.Functions = append(declared.Functions, function)
		var w wasm.Writer
		w.Locals(nil)
		for i := range len(m.TypeOf(function).Params) {
			w.Op(wasm.OpLocalGet, uint32(i))
		}
		w.Op(wasm.OpCall, function)
		w.Op(wasm.OpGlobalGet, tagGlobal)
		w.Put(wasm.OpIf, wasm.Void)
		w.Op(wasm.OpCall, trap)
		w.Put(wasm.OpEnd, wasm.OpEnd)
		return m.AddFunction(m.TypeOf(function), w)
	}
	for i, e := range m.Exports {
		if e.Kind == wasm.KindFunction {
			m.Exports[i].Index = wrap(e.Index)
		}
	}
	if m.Start != nil {
		*m.Start = wrap(*m.Start)
	}
	m.Elements = append(m.Elements, declared)
	m.SetFunctionNames(names)
}
