package link

import "bytes"

// signature is the type of a function. Each byte is the type of a value.
type signature struct{ params, results string }

// object is a module as a compiler has written it: the interpreter or a library. Imports come first
// in the lists of functions, globals and tags.
type object struct {
	types     []signature
	functions []function
	globals   []global
	tags      []string // names
	exports   []export
	start     []uint32 // the start function, if there is one
	elements  []elements
	data      []segment
	pages     uint32 // initial size of its own memory; 0 if it imports one

	// These come from the section dylink.0.
	dynamic         bool
	size, alignment uint32   // of its part of the memory, in bytes
	needed, paths   []string // other libraries, and folders to find them in
	weak            map[string]bool
}

type function struct {
	signature
	from, name string // of an import
	body       []byte // nil for an import
}

type global struct {
	from, name string // of an import
	kind       byte
	mutable    bool
	value      []instruction // nil for an import
}

type export struct {
	name  string
	kind  byte
	index uint32
}

type elements struct {
	offset    []instruction
	functions []uint32
}

type segment struct {
	offset []instruction
	bytes  []byte
}

// parse reads a module. It checks only what this package relies on. The engine validates the output.
func parse(b []byte) *object {
	rest, ok := bytes.CutPrefix(b, []byte(header))
	if !ok {
		refuse("it is not a WebAssembly module")
	}
	o := &object{weak: map[string]bool{}}
	var bodies [][]byte
	for all := (reader{rest}); all.more(); {
		id, r := all.u8(), &reader{all.bytes()}
		switch id {
		case sectionCustom:
			if r.name() == "dylink.0" {
				o.readDylink(r)
			}
		case sectionStart:
			o.start = []uint32{r.u32()}
		case sectionDataCount:
		case sectionCode:
			for range r.u32() {
				bodies = append(bodies, r.bytes())
			}
		default:
			for range r.u32() {
				o.readEntry(id, r)
			}
		}
	}
	for i := range o.functions {
		if f := &o.functions[i]; f.body != nil {
			f.body, bodies = at(bodies, uint32(0), "the code of function"), bodies[min(1, len(bodies)):]
		}
	}
	return o
}

func (o *object) readEntry(section byte, r *reader) {
	switch section {
	case sectionType:
		if r.u8() != 0x60 {
			refuse("it has a type that is not a function")
		}
		o.types = append(o.types, signature{readTypes(r), readTypes(r)})
	case sectionImport:
		o.readImport(r)
	case sectionFunction:
		o.functions = append(o.functions, function{signature: at(o.types, r.u32(), "type"), body: []byte{}})
	case sectionTable:
		r.u8()
		readLimits(r)
	case sectionMemory:
		o.pages = readLimits(r)
	case sectionGlobal:
		g := global{kind: r.u8(), mutable: r.u8() != 0, value: r.expression()}
		if g.value == nil {
			refuse("a global has no value")
		}
		o.globals = append(o.globals, g)
	case sectionExport:
		o.exports = append(o.exports, export{r.name(), r.u8(), r.u32()})
	case sectionElement:
		o.readElements(r)
	case sectionData:
		if r.u32() != 0 {
			refuse("it has passive data: build it without -pthread")
		}
		o.data = append(o.data, segment{r.expression(), r.bytes()})
	case sectionTag:
		o.readTag(r, "")
	default:
		refuse("it has the unknown section %d", section)
	}
}

// maxValues limits the parameters and the results of a function.
const maxValues = 255

func readTypes(r *reader) string {
	types := r.bytes()
	if len(types) > maxValues {
		refuse("a function has more than %d parameters or results", maxValues)
	}
	for _, t := range types {
		if (t < v128 || t > i32) && t != funcref && t != externref {
			refuse("it uses the unknown type %#x", t)
		}
	}
	return string(types)
}

// readLimits returns the initial size of a memory or a table.
func readLimits(r *reader) uint32 {
	flags, initial := r.u8(), r.u32()
	if flags > 1 {
		refuse("its memory is shared or has 64 bits: build it for wasm32 and without -pthread")
	}
	if flags == 1 {
		r.u32()
	}
	return initial
}

func (o *object) readImport(r *reader) {
	from, name := r.name(), r.name()
	switch kind := r.u8(); kind {
	case kindFunction:
		o.functions = append(o.functions, function{signature: at(o.types, r.u32(), "type"), from: from, name: name})
	case kindTable:
		r.u8()
		readLimits(r)
	case kindMemory:
		readLimits(r)
	case kindGlobal:
		o.globals = append(o.globals, global{from: from, name: name, kind: r.u8(), mutable: r.u8() != 0})
	case kindTag:
		o.readTag(r, name)
	default:
		refuse("it has an import of the unknown kind %d", kind)
	}
}

func (o *object) readTag(r *reader, name string) {
	r.u8()
	if at(o.types, r.u32(), "type") != (signature{params: string([]byte{i32})}) {
		refuse("it has exceptions that do not consist of one pointer")
	}
	o.tags = append(o.tags, name)
}

func (o *object) readElements(r *reader) {
	form := r.u32()
	if form != 0 && (form != 2 || r.u32() != 0) {
		refuse("it has elements that are not for the table of functions")
	}
	e := elements{offset: r.expression()}
	if form == 2 {
		r.u8()
	}
	for range r.u32() {
		e.functions = append(e.functions, r.u32())
	}
	o.elements = append(o.elements, e)
}

func (o *object) readDylink(all *reader) {
	const memory, needed, imports, paths = 1, 2, 4, 5
	o.dynamic = true
	for all.more() {
		switch id, r := all.u8(), (&reader{all.bytes()}); id {
		case memory:
			o.size, o.alignment = r.u32(), 1<<min(r.u32(), 16)
		case needed:
			for range r.u32() {
				o.needed = append(o.needed, r.name())
			}
		case imports:
			for range r.u32() {
				r.name()
				name := r.name()
				o.weak[name] = r.u32()&1 != 0
			}
		case paths:
			for range r.u32() {
				o.paths = append(o.paths, r.name())
			}
		}
	}
}

// instructions returns a reader at the first instruction of a function, and the number of its locals
// without the parameters.
func (f *function) instructions() (r *reader, locals uint32) {
	const maxLocals = 50_000
	r = &reader{f.body}
	for range r.u32() {
		if locals += min(r.u32(), maxLocals+1); locals > maxLocals {
			refuse("a function has more than %d locals", maxLocals)
		}
		r.u8()
	}
	return r, locals
}
