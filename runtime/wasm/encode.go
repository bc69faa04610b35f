package wasm

import "slices"

// Encode returns the module with each number and instruction in its shortest form. The only custom section is
// that with the names of the module and its functions. Encode does not validate; Normalize does.
func (m *Module) Encode() []byte {
	w := Writer(Header)
	defined := m.Functions[m.Imported(KindFunction):]
	writeList(&w, sectionType, m.Types, (*Writer).funcType)
	writeList(&w, sectionImport, m.Imports, m.writeImport)
	writeList(&w, sectionFunction, defined, func(w *Writer, f Function) { w.U32(f.Type) })
	writeList(&w, sectionTable, m.Tables[m.Imported(KindTable):], (*Writer).table)
	writeList(&w, sectionMemory, m.Memories[m.Imported(KindMemory):], (*Writer).size)
	writeList(&w, sectionTag, m.Tags[m.Imported(KindTag):], (*Writer).tag)
	writeList(&w, sectionGlobal, m.Globals[m.Imported(KindGlobal):], (*Writer).global)
	writeList(&w, sectionExport, m.Exports, (*Writer).export)
	if m.Start != nil {
		w.section(sectionStart, func() { w.U32(*m.Start) })
	}
	writeList(&w, sectionElement, m.Elements, (*Writer).element)
	if m.DataCount {
		w.section(sectionDataCount, func() { w.U32(uint32(len(m.Data))) })
	}
	writeList(&w, sectionCode, defined, (*Writer).body)
	writeList(&w, sectionData, m.Data, (*Writer).data)
	if names := encodeNames(m.Names); len(names) > 0 {
		return AppendCustom(w, nameSection, names)
	}
	return w
}

// part calls write, and inserts the length of what that has written before it.
func (w *Writer) part(write func()) {
	start := len(*w)
	write()
	var length Writer
	length.U32(uint32(len(*w) - start))
	*w = slices.Insert(*w, start, length...)
}

func (w *Writer) section(id byte, write func()) {
	w.Put(id)
	w.part(write)
}

// writeList writes a section that is a list, unless that is empty.
func writeList[T any](w *Writer, id byte, list []T, write func(*Writer, T)) {
	if len(list) == 0 {
		return
	}
	w.section(id, func() {
		w.U32(uint32(len(list)))
		for _, entry := range list {
			write(w, entry)
		}
	})
}

func (w *Writer) flag(set bool) {
	if set {
		w.Put(1)
	} else {
		w.Put(0)
	}
}

func (w *Writer) funcType(t FuncType) {
	w.Put(formFunction)
	w.name(t.Params)
	w.name(t.Results)
}

func (m *Module) writeImport(w *Writer, i Import) {
	w.name(i.Module)
	w.name(i.Name)
	w.Put(byte(i.Kind))
	switch i.Kind {
	case KindFunction:
		w.U32(m.Functions[i.Index].Type)
	case KindTable:
		w.table(m.Tables[i.Index])
	case KindMemory:
		w.size(m.Memories[i.Index])
	case KindGlobal:
		w.global(m.Globals[i.Index])
	case KindTag:
		w.tag(m.Tags[i.Index])
	}
}

func (w *Writer) size(s Size) {
	w.flag(s.Bounded)
	w.U32(s.Min)
	if s.Bounded {
		w.U32(s.Max)
	}
}

func (w *Writer) table(t Table) {
	w.Put(t.Type)
	w.size(t.Size)
}

func (w *Writer) tag(typeIndex uint32) {
	w.Put(0)
	w.U32(typeIndex)
}

func (w *Writer) global(g Global) {
	w.Put(g.Type)
	w.flag(g.Mutable)
	w.expression(g.Value)
}

func (w *Writer) export(e Export) {
	w.name(e.Name)
	w.Put(byte(e.Kind))
	w.U32(e.Index)
}

func (w *Writer) element(e Element) {
	var flags byte
	switch {
	case e.Declarative:
		flags = elementInactive | elementExplicit
	case e.Offset == nil:
		flags = elementInactive
	case e.Table != 0 || e.Type != FuncRef:
		flags = elementExplicit
	}
	expressions := e.Type != FuncRef || slices.Contains(e.Functions, Null)
	kind := byte(KindFunction)
	if expressions {
		w.Put(flags | elementExpressions)
		kind = e.Type
	} else {
		w.Put(flags)
	}
	if flags == elementExplicit {
		w.U32(e.Table)
	}
	w.expression(e.Offset)
	if flags != 0 {
		w.Put(kind)
	}
	w.U32(uint32(len(e.Functions)))
	for _, f := range e.Functions {
		switch {
		case f == Null:
			w.Put(OpRefNull, e.Type, OpEnd)
		case expressions:
			w.Op(OpRefFunc, f)
			w.Put(OpEnd)
		default:
			w.U32(f)
		}
	}
}

func (w *Writer) data(d Data) {
	w.flag(d.Offset == nil)
	w.expression(d.Offset)
	w.sized(d.Bytes)
}

func (w *Writer) body(f Function) {
	w.part(func() {
		locals, code := SplitBody(f.Body)
		w.Locals(locals)
		w.code(code)
	})
}

// expression writes a constant expression, if there is one.
func (w *Writer) expression(code []byte) {
	if code != nil {
		w.code(code)
		w.Put(OpEnd)
	}
}

func (w *Writer) code(code []byte) {
	for in := range Instructions(code) {
		w.Instruction(in)
	}
}
