package fuse

import (
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// sort identifies an index space. Those from 0 to 4 are a wasm.Kind, and contain *entity.
type sort int

// The sorts, and the Go types of their items.
const (
	sortCoreFunc     sort = 0x00
	sortCoreMemory   sort = 0x02
	sortCoreType     sort = 0x10  // not tracked: only the types of imported modules refer to them
	sortCoreModule   sort = 0x11  // coreModule
	sortCoreInstance sort = 0x12  // instance
	sortFunc         sort = 0x101 // hostFunction or *canon.Export
	sortType         sort = 0x103 // *wit.Type, wit.Func, *resource or *instanceType
	sortComponent    sort = 0x104 // closure
	sortInstance     sort = 0x105 // instance
)

// instance has the exports of an instance, or its arguments, by name.
type instance map[string]any

// closure is a nested definition, which is read again for each instance.
type closure struct {
	body  wasm.Reader
	outer *scope
}

// scope evaluates the definitions of one component instance or one instance type, in order. Each appends an item to an index space.
type scope struct {
	*fuser
	r       *wasm.Reader
	outer   *scope
	depth   int
	spaces  map[sort][]any
	args    instance // nil at the top, where the host provides the imports
	exports instance
}

func (s *scope) invalid(format string, args ...any) {
	s.r.Fail(wasm.CodeInvalid, "the component is not valid: "+format+". Check it with wasm-tools validate", args...)
}

func (s *scope) unsupported(format string, args ...any) {
	s.r.Fail(wasm.CodeUnsupported, "the component "+format, args...)
}

func (s *scope) spend(cost int) {
	s.budget -= cost
	if s.budget < 0 {
		s.r.Fail(wasm.CodeLimit, "the component is too large after linking: create fewer instances, or use smaller types")
	}
}

// spendOn must precede any walk over a function's type.
func (s *scope) spendOn(f wit.Func) {
	s.spend(f.Params.Weight)
	if f.Result != nil {
		s.spend(f.Result.Weight)
	}
}

func (s *scope) checkDepth(depth int) {
	if depth > maxDepth {
		s.r.Fail(wasm.CodeLimit, "the component nests its instances or types more than %d levels deep: flatten them", maxDepth)
	}
}

// enter returns the scope for a nested definition.
func (s *scope) enter(c closure, args instance) *scope {
	s.checkDepth(s.depth + 1)
	s.spend(8 * itemCost)
	return &scope{fuser: s.fuser, r: &c.body, outer: c.outer, depth: s.depth + 1, args: args}
}

func (s *scope) add(k sort, item any) {
	s.spend(itemCost)
	if s.spaces == nil {
		s.spaces = map[sort][]any{}
	}
	s.spaces[k] = append(s.spaces[k], item)
}

// item reads an index, and returns that item of a scope.
func (s *scope) item(of *scope, k sort) any {
	index := int(s.r.U32())
	if k == sortCoreType {
		return struct{}{}
	}
	if index >= len(of.spaces[k]) {
		s.invalid("index %d is out of range", index)
	}
	return of.spaces[k][index]
}

// read reads the index of an item that must be a T.
func read[T any](s *scope, k sort) T { return as[T](s, s.item(s, k)) }

func as[T any](s *scope, item any) T {
	v, ok := item.(T)
	if !ok {
		s.invalid("it refers to the wrong kind of item")
	}
	return v
}

func (s *scope) member(of instance, name string) any {
	if of[name] == nil {
		s.invalid("an instance lacks %.100q", name)
	}
	return of[name]
}

func (s *scope) define(in instance, name string, item any) {
	if in[name] != nil {
		s.invalid("the name %.100q is used twice", name)
	}
	in[name] = item
}

// choice reads a byte that selects one of n forms.
func (s *scope) choice(n byte) byte {
	b := s.r.Byte()
	if b >= n {
		s.invalid("unexpected byte 0x%02x", b)
	}
	return b
}

func (s *scope) flag() bool { return s.choice(2) == 1 }

func (s *scope) coreSort() sort { return sort(s.r.Byte()) }

func (s *scope) sort() sort {
	if b := s.choice(6); b != 0 {
		return 0x100 | sort(b)
	}
	return s.coreSort()
}

func (s *scope) name() string {
	name := s.r.Name("a name")
	s.spend(itemCost + len(name))
	return name
}

func (s *scope) externName() string {
	name := module.ReadExternName(s.r)
	if len(name) > maxName {
		s.r.Fail(wasm.CodeLimit, "the name %.100q has more than %d bytes: shorten it", name, maxName)
	}
	s.spend(itemCost + len(name))
	return name
}

// Ids of the sections.
const (
	sectionCustom = iota
	sectionCoreModule
	sectionCoreInstance
	sectionCoreType
	sectionComponent
	sectionInstance
	sectionAlias
	sectionType
	sectionCanon
	_ // start
	sectionImport
	sectionExport
)

// evaluate instantiates a component, and returns its exports.
func (s *scope) evaluate() instance {
	for _, b := range []byte(module.ComponentHeader) {
		if s.r.Byte() != b {
			s.invalid("its header is wrong")
		}
	}
	s.exports = instance{}
	for all := s.r; all.More(); {
		id := all.Byte()
		s.r = all.Part("a section")
		s.spend(itemCost)
		s.section(id)
	}
	return s.exports
}

func (s *scope) section(id byte) {
	switch id {
	case sectionCustom, sectionCoreType:
	case sectionCoreModule:
		s.add(sortCoreModule, coreModule{offset: s.r.Pos(), code: s.r.Rest()})
	case sectionComponent:
		s.add(sortComponent, closure{*s.r, s})
	case sectionCoreInstance:
		s.list(s.coreInstance)
	case sectionInstance:
		s.list(s.instance)
	case sectionAlias:
		s.list(s.alias)
	case sectionType:
		s.list(s.defineType)
	case sectionCanon:
		s.list(s.canonical)
	case sectionImport:
		s.list(s.importItem)
	case sectionExport:
		s.list(s.exportItem)
	default:
		s.unsupported("has a section with the id %d, which is not supported: build it for WASI 0.2", id)
	}
}

func (s *scope) list(definition func()) {
	for range s.r.U32() {
		definition()
	}
	if s.r.More() {
		s.invalid("there are extra bytes at the end of a section")
	}
}

// namedItems reads a list of arguments or exports.
func (s *scope) namedItems(readName func() string, readSort func() sort) instance {
	items := instance{}
	for range s.r.U32() {
		s.define(items, readName(), s.item(s, readSort()))
	}
	return items
}

func (s *scope) instance() {
	if fromExports := s.flag(); fromExports {
		s.add(sortInstance, s.namedItems(s.externName, s.sort))
		return
	}
	definition := read[closure](s, sortComponent)
	s.add(sortInstance, s.enter(definition, s.namedItems(s.name, s.sort)).evaluate())
}

func (s *scope) alias() {
	const ofInstance, ofCoreInstance, ofOuter = 0, 1, 2
	switch k := s.sort(); s.choice(3) {
	case ofInstance:
		s.add(k, s.member(read[instance](s, sortInstance), s.name()))
	case ofCoreInstance:
		s.add(k, s.member(read[instance](s, sortCoreInstance), s.name()))
	case ofOuter:
		from := s
		for range s.r.U32() {
			if from.outer == nil {
				s.invalid("an alias refers to something outside of it")
			}
			from = from.outer
		}
		s.add(k, s.item(from, k))
	}
}

func (s *scope) importItem() {
	name := s.externName()
	k, declared := s.externType()
	if s.args == nil {
		s.add(k, s.hostItem(name, k, declared))
	} else {
		s.add(k, s.member(s.args, name))
	}
}

func (s *scope) exportItem() {
	name, k := s.externName(), s.sort()
	item := s.item(s, k)
	if hasType := s.flag(); hasType {
		_, declared := s.externType()
		item = s.narrow(item, declared, 0)
	}
	s.define(s.exports, name, item)
	s.add(k, item)
}

// narrow hides the members of an instance that its declared type omits. They must not become tasks.
func (s *scope) narrow(item, declared any, depth int) any {
	whole, isInstance := item.(instance)
	if !isInstance {
		return item
	}
	s.checkDepth(depth)
	wanted, ok := declared.(instance)
	if !ok {
		wanted = as[*instanceType](s, declared).exports
	}
	visible := instance{}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		s.spend(itemCost)
		visible[name] = s.narrow(s.member(whole, name), wanted[name], depth+1)
	}
	return visible
}
