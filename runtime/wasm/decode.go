package wasm

import (
	"bytes"
	"slices"
)

// Ids of the sections.
const (
	sectionCustom = iota
	sectionType
	sectionImport
	sectionFunction
	sectionTable
	sectionMemory
	sectionGlobal
	sectionExport
	sectionStart
	sectionElement
	sectionCode
	sectionData
	sectionDataCount
	sectionTag
)

// sections is the list of supported sections. Two were added to the format later, so ids are not in order.
var sections = [...]struct {
	name   string
	order  int
	decode func(*decoder)
}{
	sectionCustom:    {"custom", 0, (*decoder).customSection},
	sectionType:      {"type", 1, (*decoder).typeSection},
	sectionImport:    {"import", 2, (*decoder).importSection},
	sectionFunction:  {"function", 3, (*decoder).functionSection},
	sectionTable:     {"table", 4, (*decoder).tableSection},
	sectionMemory:    {"memory", 5, (*decoder).memorySection},
	sectionTag:       {"tag", 6, (*decoder).tagSection},
	sectionGlobal:    {"global", 7, (*decoder).globalSection},
	sectionExport:    {"export", 8, (*decoder).exportSection},
	sectionStart:     {"start", 9, (*decoder).startSection},
	sectionElement:   {"element", 10, (*decoder).elementSection},
	sectionDataCount: {"data count", 11, (*decoder).dataCountSection},
	sectionCode:      {"code", 12, (*decoder).codeSection},
	sectionData:      {"data", 13, (*decoder).dataSection},
}

// Options says what Decode accepts. The zero value stands for Wasm 2.0 without limits.
type Options struct {
	// Extended also allows the proposals that Extension lists. Package lower replaces them.
	Extended bool
	Limits
	// LimitAdvice ends the message for an exceeded limit, except NameBytes and Depth.
	LimitAdvice string
}

// Limits bounds the parts of a module. Decode checks each limit before it allocates memory. 0 means no limit.
type Limits struct {
	NameBytes       int // of one import, export or debug name
	Types           int // function types
	Params          int // of one type
	Results         int // of one type
	Functions       int // including imported ones
	Exports         int
	Globals         int
	Tables          int
	ElementSegments int
	Elements        int // in all element segments together
	DataSegments    int
	DebugNames      int // of functions in the name section

	// Of one function:
	BodyBytes     int
	Locals        int // including parameters
	Depth         int // nesting of blocks
	BranchTargets int // of one br_table
}

// maxImports is the limit of browsers.
const maxImports = 100_000

func exceeds(n, limit int) bool { return limit != 0 && n > limit }

// Decode reads and validates a module. The error is an *Error.
//
// With an error, the module has the entries before it. They often explain the error: the imports of a module show
// for which host it was built.
func Decode(b []byte, options Options) (*Module, error) {
	d := &decoder{Reader: Reader{b: b}, Options: options, m: &Module{}, function: -1}
	d.onExtension = d.use
	if err := catch(d.module); err != nil {
		err.Section, err.Function = d.section, d.function
		return d.m, err
	}
	return d.m, nil
}

// decoder reads the sections of a module, and checks each against the earlier ones.
type decoder struct {
	Reader
	Options
	m *Module

	section  string // the current one, for errors
	function int    // the same, or -1

	bodies     int    // number of functions with code
	dataCount  int    // content of that section
	elements   int    // in all segments so far
	referenced []bool // for each function, whether code may take a reference to it
}

func (d *decoder) module() {
	if !bytes.HasPrefix(d.b, []byte(Header)) {
		invalid(0, "it is not a WebAssembly module")
	}
	d.take(len(Header))
	file, last := d.b, 0
	for d.More() {
		at := d.pos
		id := int(d.Byte())
		switch {
		case id == sectionCustom:
		case id >= len(sections):
			invalid(at, "section id %d is not part of Wasm core 2.0: build the module again for wasm32-wasip1", id)
		case sections[id].order == last:
			invalid(at, "the module has two %s sections", sections[id].name)
		case sections[id].order < last:
			invalid(at, "the %s section is in the wrong order", sections[id].name)
		default:
			last = sections[id].order
		}
		d.section = sections[id].name
		d.b = file[:d.sectionEnd(at)]
		sections[id].decode(d)
		if d.More() {
			invalid(d.pos, "%s extra bytes at the end of the section: build the module again", Thousands(d.left()))
		}
		d.section, d.b = "", file
	}
	d.checkBodies(d.pos)
	if d.m.DataCount && d.dataCount != len(d.m.Data) {
		invalid(d.pos, "the data count section declares %s data segments, but there are %s", Thousands(d.dataCount), Thousands(len(d.m.Data)))
	}
}

// sectionEnd reads the length of a section, and reports a truncated file.
func (d *decoder) sectionEnd(at int) int {
	endsInLength := !d.More() || d.left() < 5 && slices.Min(d.b[d.pos:]) >= 0x80
	if endsInLength {
		fail(CodeTruncated, at, "the file ends in the middle of a section: it is incomplete, so send it again")
	}
	size := int(d.U32())
	if size > d.left() {
		fail(CodeTruncated, at, "the %s section of %s bytes starts here, but the file ends after %s: it is incomplete, so send it again",
			d.section, Thousands(size), Thousands(d.left()))
	}
	return d.pos + size
}

func (d *decoder) checkLimit(at int, what string, n, limit int) {
	if exceeds(n, limit) {
		fail(CodeLimit, at, "%s %s; the limit is %s%s", Thousands(n), what, Thousands(limit), d.LimitAdvice)
	}
}

// count reads the length of a list whose entries have at least size bytes each. It refuses a list that does not
// fit into its section.
func (d *decoder) count(what string, limit, size int) int {
	return d.countMore(&d.Reader, what, 0, limit, size)
}

// countMore is like count for a list that shares its limit with earlier entries.
func (d *decoder) countMore(r *Reader, what string, earlier, limit, size int) int {
	at := r.pos
	n := int(r.U32())
	d.checkLimit(at, what, earlier+n, limit)
	if n*size > r.left() {
		invalid(at, "it claims %s %s, but only %s bytes are left in it", Thousands(n), what, Thousands(r.left()))
	}
	return n
}

func (d *decoder) name(r *Reader, what string) []byte {
	at := r.pos
	name := r.text(what)
	if exceeds(len(name), d.NameBytes) {
		fail(CodeLimit, at, "%s is too long: %s bytes, the limit is %s", what, Thousands(len(name)), Thousands(d.NameBytes))
	}
	return name
}

func checkIndex(at int, what string, index uint32, count int) {
	if int(index) >= count {
		noSuchIndex(at, what, index, count)
	}
}

// noSuchIndex is a function of its own, so that checkIndex is inlined.
func noSuchIndex(at int, what string, index uint32, count int) {
	invalid(at, "%s %d does not exist; there are %s", what, index, Thousands(count))
}

func (d *decoder) index(what string, count int) uint32 {
	at := d.pos
	index := d.U32()
	checkIndex(at, what, index, count)
	return index
}

// formFunction begins a function type.
const formFunction = 0x60

func (d *decoder) typeSection() {
	for range d.count("function types", d.Types, 3) {
		switch form := d.Byte(); form {
		case formFunction:
		case 0x4e, 0x4f, 0x50, 0x5e, 0x5f:
			unsupported(d.pos-1, garbageCollection)
		default:
			invalid(d.pos-1, "0x%02x is not a function type", form)
		}
		params := d.typeList("parameters in one function type", d.Params)
		results := d.typeList("results in one function type", d.Results)
		d.m.Types = append(d.m.Types, FuncType{params, results})
	}
}

func (d *decoder) typeList(what string, limit int) string {
	n := d.count(what, limit, 1)
	for range n {
		d.valueType()
	}
	return string(d.since(d.pos - n))
}

func (d *decoder) kind(of string) Kind {
	at := d.pos
	kind := d.Byte()
	switch {
	case Kind(kind) == KindTag:
		d.use(at, Exceptions)
	case Kind(kind) > KindTag:
		invalid(at, "0x%02x is not a valid kind of %s", kind, of)
	}
	return Kind(kind)
}

func (d *decoder) importSection() {
	n := d.count("imports", 0, 4)
	if n > maxImports {
		fail(CodeLimit, d.pos, "%s imports are too many: import each only once", Thousands(n))
	}
	d.m.Imports = make([]Import, 0, n)
	for range n {
		i := Import{Pos: d.pos}
		i.Module = string(d.name(&d.Reader, "an import's module"))
		i.Name = string(d.name(&d.Reader, "an import's name"))
		i.Kind = d.kind("import")
		i.Index = uint32(d.m.count(i.Kind))
		switch i.Kind {
		case KindFunction:
			d.declareFunction()
		case KindTable:
			d.declareTable()
		case KindMemory:
			d.declareMemory()
		case KindGlobal:
			d.m.AddGlobal(d.globalType())
		case KindTag:
			d.declareTag()
		}
		d.m.Imports = append(d.m.Imports, i)
	}
}

func (d *decoder) functionSection() {
	n := d.countMore(&d.Reader, "functions", len(d.m.Functions), d.Functions, 1)
	d.m.Functions = slices.Grow(d.m.Functions, n)
	for range n {
		d.declareFunction()
	}
}

func (d *decoder) declareFunction() {
	d.m.Functions = append(d.m.Functions, Function{Type: d.index("type", len(d.m.Types))})
	d.referenced = append(d.referenced, false)
}

func (d *decoder) tableSection() {
	for range d.count("tables", d.Tables, 3) {
		d.declareTable()
	}
}

func (d *decoder) declareTable() {
	d.m.Tables = append(d.m.Tables, Table{d.elementType(), d.size("table")})
}

func (d *decoder) elementType() byte {
	t := d.referenceType()
	if t == ExnRef {
		fail(CodeUnsupported, d.pos-1, "tables of exceptions are not supported: keep an exnref in a local or a global")
	}
	return t
}

func (d *decoder) memorySection() {
	for range d.U32() {
		d.declareMemory()
	}
}

func (d *decoder) declareMemory() {
	if len(d.m.Memories) > 0 {
		unsupported(d.pos, multiMemory)
	}
	size := d.size("memory")
	if max(size.Min, size.Max) > 1<<16 {
		invalid(size.Pos, "a memory can have at most 65,536 pages (4 GiB)")
	}
	d.m.Memories = append(d.m.Memories, size)
}

func (d *decoder) size(of string) Size {
	s := Size{Pos: d.pos}
	switch flags := d.Byte(); {
	case flags < 2:
		s.Bounded = flags == 1
	case flags < 4:
		unsupported(s.Pos, threads)
	case flags < 8:
		unsupported(s.Pos, memory64)
	case flags < 16:
		unsupported(s.Pos, customPages)
	default:
		invalid(s.Pos, "0x%02x is not a valid flag for the limits of a %s", flags, of)
	}
	s.Min = d.U32()
	if s.Bounded {
		s.Max = d.U32()
		if s.Max < s.Min {
			invalid(s.Pos, "a %s's minimum, %s, is greater than its maximum, %s", of, Thousands(int(s.Min)), Thousands(int(s.Max)))
		}
	}
	return s
}

func (d *decoder) tagSection() {
	d.use(d.pos, Exceptions)
	for range d.U32() {
		d.declareTag()
	}
}

func (d *decoder) declareTag() {
	at := d.pos
	attribute := d.Byte()
	index := d.index("type", len(d.m.Types))
	if attribute != 0 || d.m.Types[index].Results != "" {
		invalid(at, "a tag does not describe an exception")
	}
	if values := d.m.Types[index].Params; values != "" && values != Types(I32) {
		fail(CodeUnsupported, at, "an exception has the values %s, but only one pointer is supported: throw an i32, as C, C++ and Rust do", formatTypes(values))
	}
	d.m.Tags = append(d.m.Tags, index)
}

func (d *decoder) globalSection() {
	for range d.count("globals", d.Globals, 4) {
		g := d.globalType()
		g.Value = d.constant("a global's initial value", g.Type)
		d.m.AddGlobal(g)
	}
}

func (d *decoder) globalType() Global {
	t := d.valueType()
	flags := d.Byte()
	switch {
	case flags&2 != 0:
		unsupported(d.pos-1, threads)
	case flags > 1:
		invalid(d.pos-1, "0x%02x must be 0 (constant) or 1 (mutable)", flags)
	}
	return Global{Type: t, Mutable: flags == 1}
}

func (d *decoder) exportSection() {
	n := d.count("exports", d.Exports, 3)
	seen := make(map[string]bool, n)
	for range n {
		e := Export{Pos: d.pos}
		e.Name = string(d.name(&d.Reader, "an export's name"))
		e.Kind = d.kind("export")
		e.Index = d.U32()
		switch {
		case seen[e.Name]:
			invalid(e.Pos, "two exports have the name %.80q", e.Name)
		case int(e.Index) >= d.m.count(e.Kind):
			invalid(e.Pos, "the export %.80q is %s %d, which does not exist", e.Name, e.Kind, e.Index)
		case e.Kind == KindFunction:
			d.referenced[e.Index] = true
		}
		seen[e.Name] = true
		d.m.Exports = append(d.m.Exports, e)
	}
}

func (d *decoder) startSection() {
	at := d.pos
	f := d.index("function", len(d.m.Functions))
	if t := d.m.TypeOf(f); t != (FuncType{}) {
		invalid(at, "the start function, %d, has the type %s; it must have no parameters and no results", f, t)
	}
	d.m.Start = &f
}

// Flags of an element segment.
const (
	elementInactive    = 1 << iota // passive or declarative
	elementExplicit                // with the index of a table if it is active, otherwise declarative
	elementExpressions             // constant expressions instead of indexes
)

func (d *decoder) elementSection() {
	n := d.count("element segments", d.ElementSegments, 3)
	d.m.Elements = make([]Element, 0, n)
	for range n {
		d.m.Elements = append(d.m.Elements, d.element())
	}
}

func (d *decoder) element() Element {
	e := Element{Type: FuncRef, Pos: d.pos}
	flags := d.U32()
	expressions := flags&elementExpressions != 0
	mode := flags &^ elementExpressions
	switch mode {
	case 0:
		if len(d.m.Tables) == 0 {
			invalid(e.Pos, "an element segment needs table 0, but there is no table")
		}
	case elementExplicit:
		e.Table = d.index("table", len(d.m.Tables))
	case elementInactive:
	case elementInactive | elementExplicit:
		e.Declarative = true
	default:
		invalid(e.Pos, "%d is not a valid kind of element segment", flags)
	}
	if mode&elementInactive == 0 {
		e.Offset = d.constant("an element segment's offset", I32)
	}
	switch {
	case mode == 0:
	case expressions:
		e.Type = d.elementType()
	default:
		if kind := d.Byte(); Kind(kind) != KindFunction {
			invalid(d.pos-1, "0x%02x is not a valid kind of element", kind)
		}
	}
	if e.Offset != nil {
		checkElementType(e.Pos, e.Type, d.m.Tables[e.Table].Type)
	}
	e.Functions = make([]uint32, d.countMore(&d.Reader, "elements in all segments", d.elements, d.Elements, 1))
	d.elements += len(e.Functions)
	for i := range e.Functions {
		if expressions {
			e.Functions[i] = d.elementExpression(e.Type)
		} else {
			e.Functions[i] = d.index("function", len(d.m.Functions))
			d.referenced[e.Functions[i]] = true
		}
	}
	return e
}

func checkElementType(at int, elements, table byte) {
	if elements != table {
		invalid(at, "a table of %s is used for elements of the type %s", typeNames[table], typeNames[elements])
	}
}

func (d *decoder) elementExpression(t byte) uint32 {
	at := d.pos
	var in Instruction
	r := Reader{b: d.constant("an element", t)}
	r.instruction(&in)
	switch in.Op {
	case OpRefNull:
		return Null
	case OpGlobalGet:
		fail(CodeUnsupported, at, "an element is the value of a global, which is not supported: name the function directly")
	}
	return in.Index
}

func (d *decoder) dataCountSection() {
	d.dataCount = d.count("data segments", d.DataSegments, 0)
	d.m.DataCount = true
}

func (d *decoder) dataSection() {
	const passive, explicit = 1, 2
	n := d.count("data segments", d.DataSegments, 2)
	d.m.Data = make([]Data, 0, n)
	for range n {
		s := Data{Pos: d.pos}
		switch mode := d.U32(); {
		case mode > explicit:
			invalid(s.Pos, "%d is not a valid kind of data segment", mode)
		case mode == passive:
		case mode == explicit && d.U32() != 0:
			unsupported(s.Pos, multiMemory)
		case len(d.m.Memories) == 0:
			invalid(s.Pos, "a data segment needs memory 0, but there is no memory")
		default:
			s.Offset = d.constant("a data segment's offset", I32)
		}
		s.Bytes = d.sized("a data segment")
		d.m.Data = append(d.m.Data, s)
	}
}

// constant reads a constant expression of a type, and returns it without its end.
func (d *decoder) constant(what string, want byte) []byte {
	start := d.pos
	stack := make([]byte, 0, 2)
	var in Instruction
	for {
		at := d.pos
		spec := d.instruction(&in)
		switch in.Op {
		case OpEnd:
			if len(stack) != 1 || stack[0] != want {
				invalid(start, "%s has the type %s; it must be one %s", what, formatTypes(string(stack)), typeNames[want])
			}
			return d.b[start:at:at]
		case OpI32Const, OpI64Const, OpF32Const, OpF64Const, OpV128Const:
			stack = append(stack, spec.Type.Results...)
		case OpRefNull:
			stack = append(stack, in.Type)
		case OpRefFunc:
			checkIndex(at, "function", in.Index, len(d.m.Functions))
			d.referenced[in.Index] = true
			stack = append(stack, FuncRef)
		case OpGlobalGet:
			imported := int(in.Index) < len(d.m.Globals) && d.m.Globals[in.Index].Value == nil
			if !imported || d.m.Globals[in.Index].Mutable {
				invalid(at, "%s reads a global that is not an imported constant", what)
			}
			stack = append(stack, d.m.Globals[in.Index].Type)
		case OpI32Add, OpI32Sub, OpI32Mul, OpI64Add, OpI64Sub, OpI64Mul:
			d.use(at, ExtendedConstants)
			if !bytes.HasSuffix(stack, []byte(spec.Type.Params)) {
				invalid(at, "%s lacks the operands %s", what, formatTypes(spec.Type.Params))
			}
			stack = stack[:len(stack)-1]
		default:
			invalid(at, "%s contains the instruction 0x%02x, which is not a constant", what, in.Op)
		}
		if len(stack) > 1 {
			d.use(at, ExtendedConstants)
		}
	}
}

func (d *decoder) checkBodies(at int) {
	if defined := len(d.m.Functions) - d.m.Imported(KindFunction); defined != d.bodies {
		invalid(at, "%s functions are declared, but %s have code: build the module again", Thousands(defined), Thousands(d.bodies))
	}
}

func (d *decoder) codeSection() {
	at := d.pos
	d.m.CodeBytes = d.left()
	d.bodies = d.count("functions with code", d.Functions, 2)
	d.checkBodies(at)
	v := validator{decoder: d}
	for i := len(d.m.Functions) - d.bodies; i < len(d.m.Functions); i++ {
		d.function = i
		f := &d.m.Functions[i]
		f.Pos = d.pos
		body := d.Part("the function")
		f.Body = d.since(body.pos)
		if exceeds(len(f.Body), d.BodyBytes) {
			fail(CodeLimit, f.Pos, "the function is too long: %s bytes, the limit is %s. Split it%s", Thousands(len(f.Body)), Thousands(d.BodyBytes), d.LimitAdvice)
		}
		v.validate(body, d.m.Types[f.Type])
	}
	d.function = -1
}
