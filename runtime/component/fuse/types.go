package fuse

import (
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// resource is a resource type.
type resource struct {
	name       string // empty if it is only declared
	ofGuest    bool
	destructor *entity // optional
}

// instanceType is the type of an instance or a component.
type instanceType struct {
	closure
	exports instance // the type of each
}

// The bytes that begin a type other than a value type.
const (
	formResource = 0x3f + iota
	formFunc
	formComponent
	formInstance
	formAsyncFunc
)

func (s *scope) defineType() {
	switch form := s.r.Byte(); form {
	case formResource:
		s.add(sortType, s.guestResource())
	case formFunc, formAsyncFunc: // the canonical options decide how it is called
		s.add(sortType, s.funcType())
	case formComponent, formInstance:
		t := &instanceType{closure: closure{*s.r, s}}
		inner := s.enter(t.closure, nil)
		t.exports = inner.declarations(func(_ string, k sort, declared any) any {
			if k == sortInstance { // later aliases can refer to its types
				return as[*instanceType](inner, declared).exports
			}
			return declared
		})
		*s.r = *inner.r
		s.add(sortType, t)
	default:
		s.add(sortType, s.checked(s.constructedType(wit.Kind(form))))
	}
}

func (s *scope) guestResource() *resource {
	if s.r.Byte() != wasm.I32 {
		s.unsupported("has a resource that is not represented by an i32: build it for wasm32")
	}
	s.resources++
	r := &resource{name: fmt.Sprintf("the component's resource %d", s.resources), ofGuest: true}
	if s.flag() {
		r.destructor = s.coreFunction()
		s.checkSignature(r.destructor, takesI32, "a destructor")
	}
	return r
}

func (s *scope) funcType() wit.Func {
	f := wit.Func{Params: s.checked(wit.New(wit.Record, s.fields(wit.Record)...))}
	if noResult := s.flag(); noResult {
		s.choice(1)
	} else {
		f.Result = s.valueType()
	}
	return f
}

// declarations reads the body of an instance type. resolve returns the item for each of its imports and exports.
func (s *scope) declarations(resolve func(name string, k sort, declared any) any) instance {
	const coreType, newType, alias, imported, exported = 0, 1, 2, 3, 4
	exports := instance{}
	for range s.r.U32() {
		switch form := s.choice(5); form {
		case coreType:
			s.unsupported("passes core modules through an interface, which is not supported: link them into one component")
		case newType:
			s.defineType()
		case alias:
			s.alias()
		case imported, exported:
			name := s.externName()
			k, declared := s.externType()
			item := resolve(name, k, declared)
			s.add(k, item)
			if form == exported {
				s.define(exports, name, item)
			}
		}
	}
	return exports
}

// externType reads the type of an import or an export.
func (s *scope) externType() (sort, any) {
	switch k := s.sort(); {
	case k == sortCoreModule:
		return k, s.item(s, sortCoreType)
	case k == sortType && s.flag(): // any resource, rather than a given type
		return k, &resource{}
	default:
		return k, s.item(s, sortType)
	}
}

func (s *scope) checked(t *wit.Type) *wit.Type {
	s.checkDepth(t.Depth)
	if t.Weight > maxWeight {
		s.r.Fail(wasm.CodeLimit, "a type of the component has too many parts: simplify it")
	}
	return t
}

func (s *scope) constructedType(kind wit.Kind) *wit.Type {
	const maxFlags = 32
	switch kind {
	case wit.Record, wit.Variant, wit.Tuple, wit.Flags, wit.Enum:
		fields := s.fields(kind)
		if len(fields) == 0 || kind == wit.Flags && len(fields) > maxFlags {
			s.invalid("a type has %d fields, cases or flags", len(fields))
		}
		return wit.New(kind, fields...)
	case wit.List:
		return wit.ListOf(s.valueType())
	case wit.Option:
		return wit.OptionOf(s.valueType())
	case wit.Result:
		return wit.ResultOf(s.optionalType(), s.optionalType())
	case wit.Stream, wit.Future:
		return wit.New(kind, wit.Field{Type: s.optionalType()})
	case wit.Own, wit.Borrow:
		return wit.HandleOf(kind, read[*resource](s, sortType).name)
	default:
		return s.primitive(kind)
	}
}

func (s *scope) primitive(kind wit.Kind) *wit.Type {
	if kind < wit.String || kind > wit.Bool {
		s.unsupported("uses the type 0x%02x, which is not part of WASI 0.2: replace maps and fixed-length lists with ordinary lists", kind)
	}
	return wit.New(kind)
}

// valueType reads a signed number: a negative one is a primitive, and any other is an index.
func (s *scope) valueType() *wit.Type {
	s.spend(itemCost)
	if ahead := *s.r; ahead.Byte()&0xc0 == 0x40 {
		return s.primitive(wit.Kind(s.r.Byte()))
	}
	return read[*wit.Type](s, sortType)
}

func (s *scope) optionalType() *wit.Type {
	if !s.flag() {
		return nil
	}
	return s.valueType()
}

func (s *scope) fields(of wit.Kind) (list []wit.Field) {
	seen := instance{}
	for range s.r.U32() {
		var f wit.Field
		if of != wit.Tuple {
			f.Name = s.label()
			s.define(seen, strings.ToLower(f.Name), true)
		}
		switch of {
		case wit.Record, wit.Tuple:
			f.Type = s.valueType()
		case wit.Variant:
			f.Type = s.optionalType()
			s.choice(1)
		default:
		}
		list = append(list, f)
	}
	return list
}

// label reads the name of a field. Package witjson relies on its characters.
func (s *scope) label() string {
	name := s.name()
	if name == "" || strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-") != "" {
		s.invalid("%.100q is not in kebab case", name)
	}
	return name
}
