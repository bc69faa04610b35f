package link

import (
	"encoding/binary"

	"github.com/windrow-dev/windrow/runtime/module"
)

const header = "\x00asm\x01\x00\x00\x00"

// Ids of sections.
const (
	sectionCustom, sectionType, sectionImport, sectionFunction, sectionTable  = 0, 1, 2, 3, 4
	sectionMemory, sectionGlobal, sectionExport, sectionStart, sectionElement = 5, 6, 7, 8, 9
	sectionCode, sectionData, sectionDataCount, sectionTag                    = 10, 11, 12, 13
)

// Kinds of imports and exports.
const kindFunction, kindTable, kindMemory, kindGlobal, kindTag = 0, 1, 2, 3, 4

// Types of values, and the type of a block without any.
const i32, i64, f32, f64, v128, funcref, externref, void = 0x7f, 0x7e, 0x7d, 0x7c, 0x7b, 0x70, 0x6f, 0x40

// Opcodes. Those from opTry to opRethrow, opDelegate and opCatchAll belong to the first proposal for exceptions.
const (
	opUnreachable, opBlock, opLoop, opIf, opElse           = 0x00, 0x02, 0x03, 0x04, 0x05
	opTry, opCatch, opThrow, opRethrow, opEnd              = 0x06, 0x07, 0x08, 0x09, 0x0b
	opBr, opBrIf, opBrTable, opReturn                      = 0x0c, 0x0d, 0x0e, 0x0f
	opCall, opCallIndirect, opDelegate, opCatchAll, opDrop = 0x10, 0x11, 0x18, 0x19, 0x1a
	opLocalGet, opLocalSet                                 = 0x20, 0x21
	opGlobalGet, opGlobalSet, opTableGet, opTableSet       = 0x23, 0x24, 0x25, 0x26
	opLoad, opStore, opConst, opEqz, opNe, opAdd           = 0x28, 0x36, 0x41, 0x45, 0x47, 0x6a
	opRefNull, opRefFunc, opPrefix                         = 0xd0, 0xd2, 0xfc
	opMemoryInit, opMemoryCopy, opMemoryFill, opTableInit  = 8, 10, 11, 12 // after opPrefix
	opTableGrow                                            = 15
)

// reader reads the binary format.
type reader struct {
	b []byte
}

func (r *reader) more() bool { return len(r.b) > 0 }

func (r *reader) take(n uint32) []byte {
	if uint64(n) > uint64(len(r.b)) {
		refuse("a section ends in the middle of an entry")
	}
	b := r.b[:n:n]
	r.b = r.b[n:]
	return b
}

func (r *reader) u8() byte      { return r.take(1)[0] }
func (r *reader) bytes() []byte { return r.take(r.u32()) }
func (r *reader) name() string  { return string(r.bytes()) }

func (r *reader) u32() uint32 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 || n > 5 || v >= 1<<32 {
		refuse("a number is malformed")
	}
	r.b = r.b[n:]
	return uint32(v)
}

// signed reads a signed number of at most 35 bits.
func (r *reader) signed() (v int64) {
	for shift := 7; shift <= 35; shift += 7 {
		b := r.u8()
		if v |= int64(b&0x7f) << (shift - 7); b < 0x80 {
			return v << (64 - shift) >> (64 - shift)
		}
	}
	refuse("a number is malformed")
	return 0
}

// instruction is an opcode with its immediates.
type instruction struct {
	op  byte
	arg int64  // first immediate, if the opcode is one that this package changes or evaluates
	raw []byte // all its bytes
}

func (r *reader) instruction() instruction {
	from := r.b
	in := instruction{op: r.u8()}
	switch in.op {
	case opCatchAll:
	case opBlock, opLoop, opIf, opTry, opConst:
		in.arg = r.signed()
	case opCatch, opThrow, opRethrow, opDelegate, opBr, opBrIf, opCall, opGlobalGet, opGlobalSet:
		in.arg = int64(r.u32())
	case opCallIndirect, opPrefix:
		in.arg = int64(r.u32())
		fallthrough
	default:
		n, err := module.InstructionLength(from)
		if err != nil {
			refuse("%v", err)
		}
		r.b = from[n:]
	}
	in.raw = from[:len(from)-len(r.b)]
	return in
}

// usesTable reports whether an instruction reads or changes a table or a segment. A reset restores neither.
func (in *instruction) usesTable() bool {
	if in.op == opPrefix {
		return in.arg >= opMemoryInit && in.arg != opMemoryCopy && in.arg != opMemoryFill
	}
	return in.op == opTableGet || in.op == opTableSet || in.op == opRefFunc
}

// expression reads a constant expression, and returns it without its end.
func (r *reader) expression() (list []instruction) {
	for in := r.instruction(); in.op != opEnd; in = r.instruction() {
		if list = append(list, in); len(list) > 3 {
			refuse("a constant expression has more than three instructions")
		}
	}
	return list
}

// writer writes the binary format.
type writer []byte

func (w *writer) put(b ...byte)        { *w = append(*w, b...) }
func (w *writer) u32(v uint32)         { *w = binary.AppendUvarint(*w, uint64(v)) }
func (w *writer) op(op byte, v uint32) { w.put(op); w.u32(v) }
func (w *writer) bytes(b []byte)       { w.u32(uint32(len(b))); w.put(b...) }
func (w *writer) name(s string)        { w.bytes([]byte(s)) }
func (w *writer) constant(v uint32)    { w.put(opConst); w.signed(int64(int32(v))) }

func (w *writer) signed(v int64) {
	for ; v < -64 || v > 63; v >>= 7 {
		w.put(byte(v) | 0x80)
	}
	w.put(byte(v) & 0x7f)
}

// zeros writes instructions that return a zero of each type.
func (w *writer) zeros(types string) {
	for _, t := range []byte(types) {
		switch t {
		case i32, i64:
			w.put(opConst+i32-t, 0)
		case f32:
			w.put(0x43, 0, 0, 0, 0)
		case f64:
			w.put(0x44, 0, 0, 0, 0, 0, 0, 0, 0)
		case v128:
			w.put(0xfd, 12)
			w.put(make([]byte, 16)...)
		default:
			w.put(opRefNull, t)
		}
	}
}
