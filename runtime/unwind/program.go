package unwind

import "slices"

// signature is the type of a function. Each byte is the type of a value.
type signature struct{ params, results string }

// program is a module that is being rewritten.
type program struct {
	sections  [sectionDataCount + 1]section
	types     []signature
	functions []signature // imports come first
	imported  int
	bodies    [][]byte
	globals   []byte // their types

	hostCall, save, load int // imported functions
	state                int // the global StateExport
}

type section struct {
	entries int
	encoder
}

func parse(wasm []byte) *program {
	m := &program{hostCall: -1}
	for id, r := range sections(wasm) {
		if id == sectionCustom {
			continue
		}
		n := r.number()
		m.sections[id] = section{n, encoder(*r)}
		for range n {
			m.readEntry(id, r)
		}
	}
	if m.hostCall < 0 {
		refuse("the runtime does not import windrow.call")
	}
	return m
}

func (m *program) readEntry(id int, r *decoder) {
	switch id {
	case sectionType:
		r.take(1)
		m.types = append(m.types, signature{string(r.bytes()), string(r.bytes())})
	case sectionImport:
		if from, name := string(r.bytes()), string(r.bytes()); from == "windrow" && name == "call" {
			m.hostCall = m.imported
		}
		if r.number() != kindFunction {
			refuse("the runtime imports more than functions")
		}
		m.imported++
		fallthrough
	case sectionFunction:
		m.functions = append(m.functions, m.types[r.number()])
	case sectionGlobal:
		m.globals = append(m.globals, r.take(2)[0])
		if r.instruction()[0] == opRefFunc || r.number() != opEnd {
			refuse("a global does not start as a number")
		}
	case sectionCode:
		m.bodies = append(m.bodies, r.bytes())
	}
}

// add begins an entry of a section.
func (m *program) add(id int) *encoder {
	m.sections[id].entries++
	return &m.sections[id].encoder
}

// remove empties a section, and returns its entries.
func (m *program) remove(id int) decoder {
	old := m.sections[id]
	m.sections[id] = section{}
	return decoder(old.encoder)
}

func (m *program) typeOf(s signature) int {
	if !slices.Contains(m.types, s) {
		m.types = append(m.types, s)
		w := m.add(sectionType)
		w.put(0x60)
		w.bytes([]byte(s.params))
		w.bytes([]byte(s.results))
	}
	return slices.Index(m.types, s)
}

func (m *program) addFunction(s signature, body []byte) int {
	m.add(sectionFunction).number(m.typeOf(s))
	m.functions, m.bodies = append(m.functions, s), append(m.bodies, body)
	return len(m.functions) - 1
}

func (m *program) addGlobal(name string, mutable bool, value int) int {
	w := m.add(sectionGlobal)
	if mutable {
		w.put(i32, 1)
	} else {
		w.put(i32, 0)
	}
	w.constant(value)
	w.put(opEnd)
	m.globals = append(m.globals, i32)
	m.export(name, kindGlobal, len(m.globals)-1)
	return len(m.globals) - 1
}

func (m *program) export(name string, kind byte, index int) {
	w := m.add(sectionExport)
	w.bytes([]byte(name))
	w.op(kind, index)
}

func (m *program) addImport(name string, s signature) int {
	w := m.add(sectionImport)
	w.bytes([]byte(HostModule))
	w.bytes([]byte(name))
	w.op(kindFunction, m.typeOf(s))
	m.functions = slices.Insert(m.functions, m.imported, s)
	m.imported++
	return m.imported - 1
}

// addImports adds the host's functions. A new last function becomes the only caller of windrow.call, so the innermost frame
// can always be saved.
func (m *program) addImports() {
	m.save = m.addImport(SaveImport, signature{params: string(rune(i32))})
	m.load = m.addImport(LoadImport, signature{string(rune(i32)), string(rune(i64))})
	m.renumber(func(index int) int {
		switch {
		case index == m.hostCall:
			return len(m.functions)
		case index >= m.save:
			return index + m.imported - m.save
		}
		return index
	})
	w := encoder{0, opLocalGet, 0, opLocalGet, 1, opLocalGet, 2}
	w.op(opCall, m.hostCall)
	m.addFunction(m.functions[m.hostCall], append(w, opEnd))
}

// renumber changes each reference to a function.
func (m *program) renumber(to func(int) int) {
	for r := m.remove(sectionExport); len(r) > 0; {
		name, kind, index := r.bytes(), r.number(), r.number()
		if kind == kindFunction {
			index = to(index)
		}
		m.export(string(name), byte(kind), index)
	}
	for r := m.remove(sectionElement); len(r) > 0; {
		if r[0] != 0 {
			refuse("the runtime has elements that are not for the table of functions")
		}
		w := m.add(sectionElement)
		w.put(slices.Concat(r.take(1), r.instruction(), r.take(1))...)
		n := r.number()
		for w.number(n); n > 0; n-- {
			w.number(to(r.number()))
		}
	}
	for i, body := range m.bodies {
		r, w := decoder(body), make(encoder, 0, len(body))
		r.locals()
		for w.put(body[:len(body)-len(r)]...); len(r) > 0; {
			if r[0] == opCall || r[0] == opRefFunc {
				op := r.take(1)[0]
				w.op(op, to(r.number()))
			} else {
				w.put(r.instruction()...)
			}
		}
		m.bodies[i] = w
	}
}

func (m *program) encode() []byte {
	m.remove(sectionCode)
	for _, body := range m.bodies {
		m.add(sectionCode).bytes(body)
	}
	out := encoder(header)
	for _, id := range []byte{
		sectionType, sectionImport, sectionFunction, sectionTable, sectionMemory, sectionGlobal, sectionExport, sectionElement,
		sectionDataCount, sectionCode, sectionData,
	} {
		if s := m.sections[id]; s.entries > 0 {
			var count encoder
			count.number(s.entries)
			out.put(id)
			out.bytes(append(count, s.encoder...))
		}
	}
	return out
}
