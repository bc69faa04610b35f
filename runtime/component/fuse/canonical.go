package fuse

import (
	"fmt"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

var (
	takesI32    = wasm.FuncType{Params: wasm.Types(wasm.I32)}
	mapsI32     = wasm.FuncType{Params: wasm.Types(wasm.I32), Results: wasm.Types(wasm.I32)}
	reallocType = wasm.FuncType{Params: wasm.Types(wasm.I32, wasm.I32, wasm.I32, wasm.I32), Results: wasm.Types(wasm.I32)}
)

const (
	usesAsync  = "uses async functions or threads of WASI 0.3, which are not supported: build it for WASI 0.2 (wasm32-wasip2)"
	isComposed = "is composed of several components, which is not supported: build them as one, or upload each as a module and connect them in a workflow"
)

// canonical reads the definition of a function that crosses the border of a core instance.
func (s *scope) canonical() {
	const lift, lower, resourceNew, resourceDrop, resourceRep = 0, 1, 2, 3, 4
	switch s.r.Byte() {
	case lift:
		s.add(sortFunc, s.lift())
	case lower:
		s.add(sortCoreFunc, s.lower())
	case resourceNew:
		s.add(sortCoreFunc, s.guestBuiltin(canon.NewGuest, s.usedResource()))
	case resourceRep:
		s.add(sortCoreFunc, s.guestBuiltin(canon.ReadGuest, s.usedResource()))
	case resourceDrop:
		s.add(sortCoreFunc, s.drop(s.usedResource()))
	default:
		s.unsupported(usesAsync)
	}
}

func (s *scope) lift() *canon.Export {
	s.choice(1)
	core, options := s.coreFunction(), s.canonicalOptions()
	t := read[wit.Func](s, sortType)
	s.spendOn(t)
	s.checkOptions(options, t, t.ParamsInMemory() || t.Params.Contains(isAllocated))
	return &canon.Export{
		Type:       t,
		Core:       s.expose(core, t.Exported(), "an exported function"),
		Realloc:    s.expose(options.realloc, reallocType, "realloc"),
		PostReturn: s.expose(options.postReturn, wasm.FuncType{Params: t.Exported().Results}, "post-return"),
	}
}

func (s *scope) lower() *entity {
	s.choice(1)
	name, ok := s.item(s, sortFunc).(hostFunction)
	if !ok {
		s.unsupported(isComposed)
	}
	options, t := s.canonicalOptions(), s.host[string(name)]
	s.checkOptions(options, t, t.Result.Contains(isAllocated))
	realloc := s.expose(options.realloc, reallocType, "realloc")
	return s.coreImport(canon.Import{Operation: canon.CallHost, Name: string(name), Realloc: realloc}, t.Imported())
}

// usedResource reads the operand of a built-in. Each component instance would need its own table of handles, so only one can have any.
func (s *scope) usedResource() *resource {
	if s.handleOwner != nil && s.handleOwner != s {
		s.unsupported(isComposed)
	}
	s.handleOwner = s
	return read[*resource](s, sortType)
}

func (s *scope) guestBuiltin(operation canon.Operation, r *resource) *entity {
	if !r.ofGuest {
		s.invalid("it treats the imported resource %s as its own", r.name)
	}
	return s.coreImport(canon.Import{Operation: operation, Name: r.name}, mapsI32)
}

// drop returns resource.drop. A destructor is called from Wasm, so the guest cannot recurse through the host's stack.
func (s *scope) drop(r *resource) *entity {
	if !r.ofGuest {
		return s.coreImport(canon.Import{Operation: canon.DropHost, Name: r.name}, takesI32)
	}
	imports, consume := []*entity{s.guestBuiltin(canon.DropGuest, r)}, []byte{wasm.OpDrop}
	if r.destructor != nil {
		imports, consume = append(imports, r.destructor), []byte{wasm.OpCall, 1}
	}
	return s.core.addFunction(takesI32, imports, append([]byte{wasm.OpLocalGet, 0, wasm.OpCall, 0}, consume...))
}

func (s *scope) coreImport(i canon.Import, t wasm.FuncType) *entity {
	if len(s.bindings.Imports) == maxImports {
		s.r.Fail(wasm.CodeLimit, "the component has more than %s imports: import each function only once", wasm.Thousands(maxImports))
	}
	i.Core = fmt.Sprintf("%d %s", len(s.bindings.Imports), i.Name)
	s.bindings.Imports = append(s.bindings.Imports, i)
	return s.core.addImport(i.Core, t)
}

func (s *scope) coreFunction() *entity {
	e := read[*entity](s, sortCoreFunc)
	if e.kind != wasm.KindFunction {
		s.invalid("it uses a %s as a function", e.kind)
	}
	return e
}

func (s *scope) checkSignature(function *entity, want wasm.FuncType, what string) {
	if function.signature != want {
		s.invalid("%s has the core type %s instead of %s", what, function.signature, want)
	}
}

// expose returns the name under which the host can call an optional core function.
func (s *scope) expose(function *entity, want wasm.FuncType, what string) string {
	if function == nil {
		return ""
	}
	s.checkSignature(function, want, what)
	return s.core.export(function)
}

type canonicalOptions struct {
	hasMemory           bool
	realloc, postReturn *entity
}

func (s *scope) canonicalOptions() (o canonicalOptions) {
	const encodingUTF8, encodingUTF16, encodingLatin1, memory, realloc, postReturn, async, callback = 0, 1, 2, 3, 4, 5, 6, 7
	for range s.r.U32() {
		s.spend(itemCost)
		switch option := s.r.Byte(); option {
		case encodingUTF8:
		case encodingUTF16, encodingLatin1:
			s.unsupported("passes strings as UTF-16, which is not supported: generate its bindings for UTF-8")
		case memory:
			o.hasMemory = read[*entity](s, sortCoreMemory).kind == wasm.KindMemory // there is only one
		case realloc:
			o.realloc = s.coreFunction()
		case postReturn:
			o.postReturn = s.coreFunction()
		case async, callback:
			s.unsupported(usesAsync)
		default:
			s.unsupported("uses the canonical option %d, which is not supported: build it for WASI 0.2, without garbage collection", option)
		}
	}
	return o
}

func isAllocated(t *wit.Type) bool { return t.Kind == wit.String || t.Kind == wit.List }

func (s *scope) checkOptions(o canonicalOptions, t wit.Func, hostAllocates bool) {
	if !o.hasMemory && (t.ParamsInMemory() || t.ResultInMemory() || t.Contains(isAllocated)) {
		s.invalid("a function lacks the option memory")
	}
	if hostAllocates && o.realloc == nil {
		s.invalid("a function lacks the option realloc")
	}
}
