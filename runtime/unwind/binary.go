package unwind

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/windrow-dev/windrow/runtime/module"
)

const header = "\x00asm\x01\x00\x00\x00"

// Ids of sections.
const (
	sectionCustom, sectionType, sectionImport, sectionFunction, sectionTable = 0, 1, 2, 3, 4
	sectionMemory, sectionGlobal, sectionExport, sectionElement              = 5, 6, 7, 9
	sectionCode, sectionData, sectionDataCount                               = 10, 11, 12
)

// Kinds of imports and exports.
const kindFunction, kindGlobal = 0, 3

// Types of values, and the type of a block without any.
const i32, i64, f32, f64, void = 0x7f, 0x7e, 0x7d, 0x7c, 0x40

// Opcodes.
const (
	opUnreachable, opBlock, opLoop, opIf, opElse, opEnd          = 0x00, 0x02, 0x03, 0x04, 0x05, 0x0b
	opBr, opBrIf, opBrTable, opReturn, opCall, opCallIndirect    = 0x0c, 0x0d, 0x0e, 0x0f, 0x10, 0x11
	opLocalGet, opLocalSet, opLocalTee, opGlobalGet, opGlobalSet = 0x20, 0x21, 0x22, 0x23, 0x24
	opSelect, opLoad, opStore, opConst, opEqz, opSub             = 0x1b, 0x28, 0x36, 0x41, 0x45, 0x6b
	opRefFunc, opPrefix                                          = 0xd2, 0xfc
)

// Instructions that convert a value of each type to the bits in a slot, and back.
var (
	toBits   = map[byte][]byte{i32: {0xad}, f32: {0xbc, 0xad}, f64: {0xbd}}
	fromBits = map[byte][]byte{i32: {0xa7}, f32: {0xa7, 0xbe}, f64: {0xbf}}
)

// effects lists ranges of opcodes with the number of their operands, and the type of their result if they have one.
var effects = []struct {
	from, to, operands int
	result             byte
}{
	{0x01, 0x01, 0, 0}, {0x1a, 0x1a, 1, 0}, {opGlobalSet, opGlobalSet, 1, 0}, // nop, drop
	// Memory.
	{0x28, 0x28, 1, i32}, {0x29, 0x29, 1, i64}, {0x2a, 0x2a, 1, f32}, {0x2b, 0x2b, 1, f64}, {0x2c, 0x2f, 1, i32}, {0x30, 0x35, 1, i64},
	{0x36, 0x3e, 2, 0}, {0x3f, 0x3f, 0, i32}, {0x40, 0x40, 1, i32}, {0xfc0a, 0xfc0b, 3, 0},
	// Constants and comparisons.
	{0x41, 0x41, 0, i32}, {0x42, 0x42, 0, i64}, {0x43, 0x43, 0, f32}, {0x44, 0x44, 0, f64},
	{0x45, 0x45, 1, i32}, {0x46, 0x4f, 2, i32}, {0x50, 0x50, 1, i32}, {0x51, 0x66, 2, i32},
	// Arithmetic.
	{0x67, 0x69, 1, i32}, {0x6a, 0x78, 2, i32}, {0x79, 0x7b, 1, i64}, {0x7c, 0x8a, 2, i64},
	{0x8b, 0x91, 1, f32}, {0x92, 0x98, 2, f32}, {0x99, 0x9f, 1, f64}, {0xa0, 0xa6, 2, f64},
	// Conversions.
	{0xa7, 0xab, 1, i32}, {0xac, 0xb1, 1, i64}, {0xb2, 0xb6, 1, f32}, {0xb7, 0xbb, 1, f64},
	{0xbc, 0xbc, 1, i32}, {0xbd, 0xbd, 1, i64}, {0xbe, 0xbe, 1, f32}, {0xbf, 0xbf, 1, f64},
	{0xc0, 0xc1, 1, i32}, {0xc2, 0xc4, 1, i64}, {0xfc00, 0xfc03, 1, i32}, {0xfc04, 0xfc07, 1, i64},
}

// decoder reads the binary format.
type decoder []byte

// sections returns the id and the content of each section of a module.
func sections(wasm []byte) iter.Seq2[int, *decoder] {
	return func(yield func(int, *decoder) bool) {
		for all := decoder(bytes.TrimPrefix(wasm, []byte(header))); len(all) > 0; {
			if id, r := all.number(), all.bytes(); !yield(id, &r) {
				return
			}
		}
	}
}

func (r *decoder) take(n int) decoder {
	if n > len(*r) {
		refuse("a section ends in the middle of an entry")
	}
	b := (*r)[:n:n]
	*r = (*r)[n:]
	return b
}

func (r *decoder) bytes() decoder { return r.take(r.number()) }

func (r *decoder) number() int {
	v, n := binary.Uvarint(*r)
	if n <= 0 || n > 5 {
		refuse("a number is malformed")
	}
	r.take(n)
	return int(v)
}

func (r *decoder) instruction() decoder {
	n, err := module.InstructionLength(*r)
	if err != nil {
		refuse("%v", err)
	}
	return r.take(n)
}

// locals reads the beginning of a function, and returns the type of each local.
func (r *decoder) locals() (types []byte) {
	for range r.number() {
		n := r.number()
		types = append(types, bytes.Repeat(r.take(1), n)...)
	}
	return types
}

// encoder writes the binary format.
type encoder []byte

func (w *encoder) put(b ...byte)     { *w = append(*w, b...) }
func (w *encoder) number(v int)      { *w = binary.AppendUvarint(*w, uint64(v)) }
func (w *encoder) op(op byte, v int) { w.put(op); w.number(v) }
func (w *encoder) bytes(b []byte)    { w.number(len(b)); w.put(b...) }

// constant writes an i32 that is not negative.
func (w *encoder) constant(v int) {
	for w.put(opConst); v > 63; v >>= 7 {
		w.put(byte(v) | 0x80)
	}
	w.put(byte(v))
}

func (w *encoder) locals(types []byte) {
	w.number(len(types))
	for _, t := range types {
		w.put(1, t)
	}
}
