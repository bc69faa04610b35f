package wasm

import (
	"maps"
	"slices"
)

// Custom returns the content of the last custom section with a name. In a damaged module, it searches as far as it can.
func Custom(module []byte, name string) (content []byte, found bool) {
	_ = Parse(module, func(r *Reader) { // Decode reports the damage
		r.take(len(Header))
		for r.More() {
			id := r.Byte()
			section := Reader{b: r.sized("a section")}
			if id == sectionCustom && string(section.sized("its name")) == name {
				content, found = section.take(section.left()), true
			}
		}
	})
	return content, found
}

// AppendCustom adds a custom section to an encoded module.
func AppendCustom(module []byte, name string, content []byte) []byte {
	w := Writer(module)
	w.section(sectionCustom, func() {
		w.name(name)
		w.Put(content...)
	})
	return w
}

// nameSection is the only custom section that reaches the engine, which uses it for stack traces.
const nameSection = "name"

// Ids of the parts of the name section that are kept.
const (
	namesModule    = 0
	namesFunctions = 1
)

func (d *decoder) customSection() {
	if string(d.name(&d.Reader, "a custom section's name")) != nameSection {
		d.take(d.left())
		return
	}
	start := d.pos
	if d.m.Names != nil {
		invalid(start, "the module has two name sections: strip the module (wasm-strip)")
	}
	names := 0
	for d.More() {
		id := d.Byte()
		part := d.Part("a list of names")
		switch id {
		case namesModule:
			d.name(part, "the module's name")
		case namesFunctions:
			for range d.countMore(part, "debug names", names, d.DebugNames, 2) {
				part.U32()
				d.name(part, "a debug name")
				names++
			}
		default:
			continue
		}
		if part.More() {
			invalid(part.pos, "there are extra bytes in a list of names: strip the module (wasm-strip)")
		}
	}
	d.m.Names = d.since(start)
}

// namesPart returns the first part of a name section with an id, or nil.
func namesPart(section []byte, id byte) *Reader {
	for r := (Reader{b: section}); r.More(); {
		found := r.Byte() == id
		if part := r.sized("a list of names"); found {
			return &Reader{b: part}
		}
	}
	return nil
}

func encodeNames(section []byte) (w Writer) {
	if r := namesPart(section, namesModule); r != nil {
		w.section(namesModule, func() { w.sized(r.sized("a name")) })
	}
	if r := namesPart(section, namesFunctions); r != nil {
		w.section(namesFunctions, func() {
			w.U32(r.U32())
			for r.More() {
				w.U32(r.U32())
				w.sized(r.sized("a name"))
			}
		})
	}
	return w
}

// FunctionNames returns the names that stack traces show, by the index of the function.
func (m *Module) FunctionNames() map[uint32]string {
	names := map[uint32]string{}
	if r := namesPart(m.Names, namesFunctions); r != nil {
		for range r.U32() {
			if index, name := r.U32(), r.Name("a name"); int(index) < len(m.Functions) {
				names[index] = name
			}
		}
	}
	return names
}

// SetFunctionNames replaces the name section.
func (m *Module) SetFunctionNames(names map[uint32]string) {
	var w Writer
	w.section(namesFunctions, func() {
		w.U32(uint32(len(names)))
		for _, index := range slices.Sorted(maps.Keys(names)) {
			w.U32(index)
			w.name(names[index])
		}
	})
	m.Names = w
}

// FunctionName returns the name of a function for an error message, or "". The module can be invalid.
func FunctionName(module []byte, function int) (name string) {
	section, _ := Custom(module, nameSection)
	_ = catch(func() { // the message is useful without the name
		r := namesPart(section, namesFunctions)
		if r == nil {
			return
		}
		for range r.U32() {
			if index, text := r.U32(), r.text("a name"); int(index) == function {
				name = string(text)
				return
			}
		}
	})
	return name
}
