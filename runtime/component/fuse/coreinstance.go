package fuse

import (
	"errors"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// coreModule is an encoded module within the component.
type coreModule struct {
	offset int
	code   []byte
}

func (s *scope) coreInstance() {
	if fromExports := s.flag(); fromExports {
		s.add(sortCoreInstance, s.namedItems(s.name, s.coreSort))
		return
	}
	m := s.decode(read[coreModule](s, sortCoreModule))
	args := s.namedItems(s.name, s.coreSort)
	var imports []*entity
	for _, i := range m.Imports {
		e := as[*entity](s, s.member(as[instance](s, s.member(args, i.Module)), i.Name))
		if !s.core.satisfies(e, m, i) {
			s.invalid("the core import %.100q has the wrong type", i.Module+"."+i.Name)
		}
		imports = append(imports, e)
	}
	p := s.core.instantiate(m, imports)
	if len(s.core.out.Memories) > 1 {
		s.unsupported("has several memories, which is not supported: link its code into one module. Composed components have a memory each")
	}
	exports := instance{}
	for _, e := range m.Exports {
		exports[e.Name] = p.spaces[e.Kind][e.Index]
	}
	s.add(sortCoreInstance, exports)
}

// decode returns a new copy of a module, which the linker can change.
func (s *scope) decode(c coreModule) *wasm.Module {
	s.spend(8*itemCost + len(c.code))
	m, err := wasm.Decode(c.code, s.options)
	if e, ok := errors.AsType[*wasm.Error](err); ok {
		e.Offset += int64(c.offset)
		panic(e) // like Reader.Fail, but it keeps the section and the function
	}
	s.spend(itemCost * (len(m.Functions) + len(m.Globals) + len(m.Tables) + len(m.Tags) + len(m.Elements) + len(m.Data)))
	return m
}
