package wasm

// Extension is a set of proposals beyond Wasm 2.0 that Options.Extended allows. The engine never sees them.
type Extension uint8

// The extensions.
const (
	Exceptions        Extension = 1 << iota // tags, throw, and the legacy try
	ExceptionRefs                           // try_table, throw_ref and the type exnref
	Atomics                                 // atomic instructions, but no shared memory
	ExtendedConstants                       // arithmetic in constant expressions
)

func (d *decoder) use(at int, e Extension) {
	if !d.Extended {
		fail(CodeUnsupported, at, "exceptions, atomics and extended constants are not part of Wasm core 2.0, and must be rewritten first")
	}
	d.m.Extensions |= e
}

// Catch is a clause of a try_table.
type Catch struct {
	All   bool // it matches each tag, and passes no values
	Ref   bool // it also passes the exception as an exnref
	Tag   uint32
	Label uint32 // relative to the block around the try_table
}

// Bits of the byte that begins a Catch.
const (
	catchRef = 1 << iota
	catchAll
)

// maxCatches is the limit of browsers.
const maxCatches = 10_000

func (r *Reader) catches(in *Instruction) {
	n := int(r.U32())
	if n > maxCatches {
		fail(CodeLimit, r.pos, "%s clauses in one try_table are too many: use fewer tags", Thousands(n))
	}
	in.Catches = in.Catches[:0]
	for range n {
		kind := r.Byte()
		if kind > catchAll|catchRef {
			invalid(r.pos-1, "0x%02x is not a valid kind of catch", kind)
		}
		c := Catch{All: kind&catchAll != 0, Ref: kind&catchRef != 0}
		if !c.All {
			c.Tag = r.U32()
		}
		c.Label = r.U32()
		in.Catches = append(in.Catches, c)
	}
}

func (w *Writer) catches(list []Catch) {
	w.U32(uint32(len(list)))
	for _, c := range list {
		var kind byte
		if c.Ref {
			kind = catchRef
		}
		if c.All {
			w.Put(kind | catchAll)
		} else {
			w.Put(kind)
			w.U32(c.Tag)
		}
		w.U32(c.Label)
	}
}

// AtomicOperation says what an atomic memory access does.
type AtomicOperation uint8

// The operations, in the order of their opcodes.
const (
	AtomicLoad AtomicOperation = iota
	AtomicStore
	AtomicAdd
	AtomicSub
	AtomicAnd
	AtomicOr
	AtomicXor
	AtomicExchange
	AtomicCompareExchange
)

// From firstAtomicAccess on, each operation has one opcode for each of atomicShapes.
const firstAtomicAccess, lastAtomicAccess = 0xfe10, 0xfe4e

// atomicShapes lists the plain instructions for i32, i64, 8 and 16 bits of i32, and 8, 16 and 32 bits of i64.
var atomicShapes = [...]struct{ load, store Opcode }{{0x28, 0x36}, {0x29, 0x37}, {0x2d, 0x3a}, {0x2f, 0x3b}, {0x31, 0x3c}, {0x33, 0x3d}, {0x35, 0x3e}}

// AtomicAccess describes an atomic instruction other than notify, wait and fence. load and store are the plain
// instructions with its type and width.
func (op Opcode) AtomicAccess() (operation AtomicOperation, load, store Opcode) {
	n := int(op - firstAtomicAccess)
	shape := atomicShapes[n%len(atomicShapes)]
	return AtomicOperation(n / len(atomicShapes)), shape.load, shape.store
}

func (t *specTable) addAtomic() {
	t.add(ImmAccess, 4, "ii>i", OpAtomicNotify)
	t.add(ImmAccess, 4, "iil>i", OpAtomicWait32)
	t.add(ImmAccess, 8, "ill>i", OpAtomicWait64)
	t.add(ImmMemory, 0, ">", OpAtomicFence)
	for _, op := range span(firstAtomicAccess, lastAtomicAccess) {
		operation, load, store := op.AtomicAccess()
		spec := t[load]
		switch value := spec.Type.Results; operation {
		case AtomicLoad:
		case AtomicStore:
			spec = t[store]
		case AtomicCompareExchange:
			spec.Type.Params += value + value
		default:
			spec.Type.Params += value
		}
		t[op.slot()] = spec
	}
	for _, op := range span(OpAtomicNotify, lastAtomicAccess) {
		t[op.slot()].Extension = Atomics
	}
}
