package fuse

import (
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/module"
)

// hostFunction is the name of an imported function in fuser.host.
type hostFunction string

// hostItem checks an import against the host, even if the component never uses it. name is that of an interface, or of a member,
// as in "wasi:io/poll@0.2.0#poll". An interface that only defines value types needs nothing from the host.
func (s *scope) hostItem(name string, k sort, declared any) any {
	s.spend(len(name))
	switch k {
	case sortInstance:
		inner := s.enter(as[*instanceType](s, declared).closure, nil)
		return inner.declarations(func(member string, k sort, declared any) any { return inner.hostItem(name+"#"+member, k, declared) })
	case sortType:
		if r, ok := declared.(*resource); !ok || r.name != "" {
			return declared
		}
		if s.hasResource(hostName(name)) {
			return &resource{name: hostName(name)}
		}
	case sortFunc:
		if provided, ok := s.host[hostName(name)]; ok {
			if !provided.Matches(as[wit.Func](s, declared)) {
				s.r.Fail(module.CodeImportType, "the import %s has another type than the host's function: generate the bindings from unchanged WIT files", name)
			}
			return hostFunction(hostName(name))
		}
	default:
	}
	s.r.Fail(module.CodeUnknownImport, "the host does not provide the import %.200q: components can import WASI 0.2 and windrow:task 0.1. "+
		"Build for wasm32-wasip2, without the library that needs it", name)
	return nil
}

func (s *scope) hasResource(name string) bool {
	s.spend(itemCost * len(s.host))
	for _, f := range s.host {
		if f.Contains(func(t *wit.Type) bool { return t.Resource == name }) {
			return name != ""
		}
	}
	return false
}

// hostName removes the version from the name of an import. It returns "" unless the host implements that version.
func hostName(name string) string {
	versioned, member, _ := strings.Cut(name, "#")
	if plain, ok := module.KnownInterface(versioned); ok {
		return plain + "#" + member
	}
	return ""
}
