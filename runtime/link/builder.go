package link

import "github.com/windrow-dev/windrow/runtime/module"

// builder collects the sections of a new module. Imports must be added before functions and globals
// of their kind are defined.
type builder struct {
	sections  [sectionData + 1]list
	types     map[signature]uint32
	functions uint32   // number of them, with imports
	imported  uint32   // number of imported ones
	bodies    [][]byte // of the others
	globals   uint32   // number of them, with imports
	variables int      // number of globals that a reset restores

	// The globals that all code uses.
	stop, tag, value uint32
}

// list is a section with its number of entries.
type list struct {
	entries uint32
	writer
}

// add begins an entry of a section.
func (b *builder) add(section int) *writer {
	b.sections[section].entries++
	return &b.sections[section].writer
}

func (b *builder) typeOf(s signature) uint32 {
	index, ok := b.types[s]
	if !ok {
		if b.types == nil {
			b.types = map[signature]uint32{}
		}
		index = uint32(len(b.types))
		b.types[s] = index
		w := b.add(sectionType)
		w.put(0x60)
		w.name(s.params)
		w.name(s.results)
	}
	return index
}

func (b *builder) addImport(from, name string, description ...byte) *writer {
	w := b.add(sectionImport)
	w.name(from)
	w.name(name)
	w.put(description...)
	return w
}

func (b *builder) importFunction(from, name string, s signature) uint32 {
	b.addImport(from, name, kindFunction).u32(b.typeOf(s))
	b.imported++
	b.functions++
	return b.functions - 1
}

// importVariable imports a mutable i32 from the runtime.
func (b *builder) importVariable(name string) uint32 {
	b.addImport(RuntimeModule, name, kindGlobal, i32, 1)
	b.globals++
	return b.globals - 1
}

// declare adds a function whose body define sets later.
func (b *builder) declare(s signature) uint32 {
	b.add(sectionFunction).u32(b.typeOf(s))
	b.bodies = append(b.bodies, nil)
	b.functions++
	return b.functions - 1
}

func (b *builder) define(function uint32, body []byte) { b.bodies[function-b.imported] = body }

// function adds a function without locals. Its code has no end yet.
func (b *builder) function(s signature, code []byte) uint32 {
	f := b.declare(s)
	b.define(f, append(append([]byte{0}, code...), opEnd))
	return f
}

// global adds a mutable global with the instruction that gives its first value.
func (b *builder) global(kind byte, value []byte) uint32 {
	w := b.add(sectionGlobal)
	w.put(kind, 1)
	w.put(value...)
	w.put(opEnd)
	b.globals++
	return b.globals - 1
}

// zero is the instruction for an i32 that is 0.
var zero = []byte{opConst, 0}

// variable adds a mutable global that is part of an image.
func (b *builder) variable(kind byte, value []byte) uint32 {
	g := b.global(kind, value)
	b.export(module.GlobalExport(b.variables), kindGlobal, g)
	b.variables++
	return g
}

func (b *builder) export(name string, kind byte, index uint32) {
	w := b.add(sectionExport)
	w.name(name)
	w.op(kind, index)
}

// elements adds a segment of functions. form is the part before their number.
func (b *builder) elements(form []byte, functions []uint32) {
	w := b.add(sectionElement)
	w.put(form...)
	w.u32(uint32(len(functions)))
	for _, f := range functions {
		w.u32(f)
	}
}

func (b *builder) data(address uint32, content []byte) {
	w := b.add(sectionData)
	w.put(0)
	w.constant(address)
	w.put(opEnd)
	w.bytes(content)
}

func (b *builder) encode() writer {
	for _, body := range b.bodies {
		b.add(sectionCode).bytes(body)
	}
	out := writer(header)
	for id, s := range b.sections {
		if s.entries > 0 {
			var count writer
			count.u32(s.entries)
			out.op(byte(id), uint32(len(count)+len(s.writer)))
			out.put(count...)
			out.put(s.writer...)
		}
	}
	return out
}
