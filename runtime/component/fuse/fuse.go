// Package fuse turns a component into one core module. A component's linking is static, so Fuse evaluates it once and
// joins the core instances that it creates. The binary format is defined in
// https://github.com/WebAssembly/component-model/blob/main/design/mvp/Binary.md
//
// Fuse is not a complete validator of components. It checks what the host relies on, and its result is as untrusted as its input.
package fuse

import (
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Limits that keep the work in proportion to the input. A few bytes can ask for 2^30 instances, or for a type of that size.
const (
	maxDepth   = 100     // of components, instances and types
	maxWeight  = 1 << 20 // of one type
	maxImports = 5000    // of the fused module
	maxName    = 1000    // in bytes

	// The budget is measured in bytes that are read or created.
	baseBudget    = 16 << 20
	budgetPerByte = 4
	itemCost      = 128
)

// fuser holds what all scopes of a component share.
type fuser struct {
	host     map[string]wit.Func
	options  wasm.Options
	core     linker
	bindings canon.Bindings

	budget      int
	resources   int    // number of the guest's own resource types
	handleOwner *scope // the only component instance that has handles
}

// Fuse links a component with the functions of the host, which are named as in canon.Functions. options applies to each core
// module. The error is a *wasm.Error.
func Fuse(b []byte, host map[string]wit.Func, options wasm.Options) (*wasm.Module, canon.Bindings, error) {
	f := &fuser{host: host, options: options, budget: baseBudget + budgetPerByte*len(b)}
	err := wasm.Parse(b, func(r *wasm.Reader) {
		top := &scope{fuser: f, r: r}
		top.bindExports(nil, top.evaluate())
	})
	if err != nil {
		return nil, canon.Bindings{}, err
	}
	return f.core.finish(), f.bindings, nil
}

// bindExports adds the functions of an exported instance to the bindings.
func (s *scope) bindExports(path []string, exports instance) {
	s.checkDepth(len(path))
	for _, name := range slices.Sorted(maps.Keys(exports)) {
		inner := append(slices.Clip(path), name)
		s.spend(itemCost*len(inner) + len(strings.Join(inner, "")))
		switch v := exports[name].(type) {
		case *canon.Export:
			s.spendOn(v.Type)
			e := *v
			e.Path = inner
			s.bindings.Exports = append(s.bindings.Exports, e)
		case hostFunction:
			s.unsupported("exports the host's function %s: export only functions that it implements", v)
		case instance:
			s.bindExports(inner, v)
		}
	}
}
