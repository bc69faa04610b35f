package wasm

import (
	"iter"
	"strings"
)

// Opcode identifies an instruction. If that has a prefix, it is the high byte.
type Opcode uint16

const (
	prefixMisc   = 0xfc
	prefixVector = 0xfd
	prefixAtomic = 0xfe
)

// The opcodes that code refers to by name. They have no type, so that those without a prefix can be written as bytes.
const (
	OpUnreachable  = 0x00
	OpNop          = 0x01
	OpBlock        = 0x02
	OpLoop         = 0x03
	OpIf           = 0x04
	OpElse         = 0x05
	OpTry          = 0x06
	OpCatch        = 0x07
	OpThrow        = 0x08
	OpRethrow      = 0x09
	OpThrowRef     = 0x0a
	OpEnd          = 0x0b
	OpBr           = 0x0c
	OpBrIf         = 0x0d
	OpBrTable      = 0x0e
	OpReturn       = 0x0f
	OpCall         = 0x10
	OpCallIndirect = 0x11
	OpDelegate     = 0x18
	OpCatchAll     = 0x19
	OpDrop         = 0x1a
	OpSelect       = 0x1b
	OpSelectTyped  = 0x1c
	OpTryTable     = 0x1f
	OpLocalGet     = 0x20
	OpLocalSet     = 0x21
	OpLocalTee     = 0x22
	OpGlobalGet    = 0x23
	OpGlobalSet    = 0x24
	OpTableGet     = 0x25
	OpTableSet     = 0x26
	OpI32Load      = 0x28
	OpI32Store     = 0x36
	OpMemorySize   = 0x3f
	OpMemoryGrow   = 0x40
	OpI32Const     = 0x41
	OpI64Const     = 0x42
	OpF32Const     = 0x43
	OpF64Const     = 0x44
	OpI32Eqz       = 0x45
	OpI32Eq        = 0x46
	OpI32Ne        = 0x47
	OpI64Eq        = 0x51
	OpI32Add       = 0x6a
	OpI32Sub       = 0x6b
	OpI32Mul       = 0x6c
	OpI32And       = 0x71
	OpI32Or        = 0x72
	OpI32Xor       = 0x73
	OpI64Add       = 0x7c
	OpI64Sub       = 0x7d
	OpI64Mul       = 0x7e
	OpI64And       = 0x83
	OpI64Or        = 0x84
	OpI64Xor       = 0x85
	OpI64Shl       = 0x86
	OpI64ShrU      = 0x88
	OpI32Wrap      = 0xa7
	OpI64ExtendU   = 0xad
	OpRefNull      = 0xd0
	OpRefIsNull    = 0xd1
	OpRefFunc      = 0xd2
	OpMemoryInit   = 0xfc08
	OpDataDrop     = 0xfc09
	OpMemoryCopy   = 0xfc0a
	OpMemoryFill   = 0xfc0b
	OpTableInit    = 0xfc0c
	OpElemDrop     = 0xfc0d
	OpTableCopy    = 0xfc0e
	OpTableGrow    = 0xfc0f
	OpTableSize    = 0xfc10
	OpTableFill    = 0xfc11
	OpV128Const    = 0xfd0c
	OpShuffle      = 0xfd0d
	OpAtomicNotify = 0xfe00
	OpAtomicWait32 = 0xfe01
	OpAtomicWait64 = 0xfe02
	OpAtomicFence  = 0xfe03
)

// Immediates says what follows an opcode, and in which fields of an Instruction it is.
type Immediates uint8

// The forms of immediates.
const (
	notSupported Immediates = iota
	ImmNone
	ImmBlock       // Type, or Index if that is 0
	ImmTryTable    // the same, and Catches
	ImmIndex       // Index
	ImmTwoIndexes  // Index and Table
	ImmLabels      // Labels
	ImmSelect      // Type, as a list of one
	ImmReference   // Type
	ImmAccess      // Align and Offset
	ImmAccessLane  // Align, Offset and Lane
	ImmLane        // Lane
	ImmMemory      // the index of the only memory
	ImmTwoMemories // the same twice
	ImmDataMemory  // Index, and the index of the only memory
	ImmI32         // Value
	ImmI64         // Value
	ImmBytes       // Bytes
)

// Spec describes a supported instruction.
type Spec struct {
	Immediates Immediates
	Width      uint8     // bytes of a memory access, a lane or a constant
	Fixed      bool      // Type is valid: it depends neither on immediates nor on the operands
	Extension  Extension // 0 for Wasm 2.0
	Type       FuncType
}

// Spec describes an opcode that is supported. Do not change the result.
func (op Opcode) Spec() *Spec { return &specs[op.slot()] }

// IsVector reports whether an opcode belongs to SIMD.
func (op Opcode) IsVector() bool { return op>>8 == prefixVector }

// IsBulk reports whether an opcode is one of those from memory.init to table.fill.
func (op Opcode) IsBulk() bool { return op >= OpMemoryInit && op <= OpTableFill }

// CanTrap reports whether an opcode is arithmetic that can trap: an integer division or remainder, or the
// truncation of a float.
func (op Opcode) CanTrap() bool {
	switch op {
	case 0x6d, 0x6e, 0x6f, 0x70, 0x7f, 0x80, 0x81, 0x82, 0xa8, 0xa9, 0xaa, 0xab, 0xae, 0xaf, 0xb0, 0xb1:
		return true
	}
	return false
}

func (op Opcode) slot() int {
	if op <= 0xff {
		return int(op)
	}
	return int(op) - prefixMisc<<8 + 0x100
}

// Opcodes lists all supported opcodes.
func Opcodes() iter.Seq[Opcode] {
	return func(yield func(Opcode) bool) {
		for _, prefix := range []Opcode{0, prefixMisc << 8, prefixVector << 8, prefixAtomic << 8} {
			for op := prefix; op <= prefix+0xff; op++ {
				if op.Spec().Immediates != notSupported && !yield(op) {
					return
				}
			}
		}
	}
}

// specTable has 256 slots for the opcodes without a prefix, and for those of each prefix.
type specTable [4 * 256]Spec

// specs is the list of supported instructions. Whatever it lacks is refused.
var specs = newSpecTable()

func newSpecTable() *specTable {
	t := new(specTable)
	t.addControl()
	t.addMemory()
	t.addNumeric()
	t.addVector()
	t.addAtomic()
	return t
}

// add lists instructions. A type such as "il>f" has a letter for each operand and result: i32, i64 (l), f32, f64 (d)
// or v128. It is empty if the validator has a rule for the instruction.
func (t *specTable) add(immediates Immediates, width uint8, letters string, ops ...Opcode) {
	params, results, fixed := strings.Cut(letters, ">")
	toType := func(letter rune) rune { return I32 - rune(strings.IndexRune("ilfdv", letter)) }
	spec := Spec{Immediates: immediates, Width: width, Fixed: fixed, Type: FuncType{strings.Map(toType, params), strings.Map(toType, results)}}
	for _, op := range ops {
		t[op.slot()] = spec
	}
}

func (t *specTable) plain(letters string, ops ...Opcode) { t.add(ImmNone, 0, letters, ops...) }

// span returns the opcodes from first to last.
func span(first, last Opcode) (ops []Opcode) {
	for op := first; op <= last; op++ {
		ops = append(ops, op)
	}
	return ops
}

func (t *specTable) addControl() {
	t.plain(">", OpNop)
	t.plain("", OpUnreachable, OpElse, OpEnd, OpReturn, OpDrop, OpSelect, OpRefIsNull, OpCatchAll)
	t.add(ImmBlock, 0, "", OpBlock, OpLoop, OpIf, OpTry)
	t.add(ImmIndex, 0, "", OpBr, OpBrIf, OpCall, OpRefFunc, OpCatch, OpThrow, OpRethrow, OpDelegate)
	t.add(ImmIndex, 0, "", OpLocalGet, OpLocalSet, OpLocalTee, OpGlobalGet, OpGlobalSet)
	t.add(ImmIndex, 0, "", OpTableGet, OpTableSet, OpTableGrow, OpTableSize, OpTableFill, OpElemDrop)
	t.add(ImmTwoIndexes, 0, "", OpCallIndirect, OpTableInit, OpTableCopy)
	t.add(ImmLabels, 0, "", OpBrTable)
	t.add(ImmSelect, 0, "", OpSelectTyped)
	t.add(ImmReference, 0, "", OpRefNull)
	for _, op := range []Opcode{OpTry, OpCatch, OpCatchAll, OpThrow, OpRethrow, OpDelegate} {
		t[op].Extension = Exceptions
	}
	t[OpTryTable] = Spec{Immediates: ImmTryTable, Extension: ExceptionRefs}
	t[OpThrowRef] = Spec{Immediates: ImmNone, Extension: ExceptionRefs}
}

func (t *specTable) addMemory() {
	for _, a := range []struct {
		letter string
		width  uint8
		store  Opcode
		loads  []Opcode
	}{
		{"i", 4, 0x36, []Opcode{0x28}},
		{"l", 8, 0x37, []Opcode{0x29}},
		{"f", 4, 0x38, []Opcode{0x2a}},
		{"d", 8, 0x39, []Opcode{0x2b}},
		{"i", 1, 0x3a, []Opcode{0x2c, 0x2d}},
		{"i", 2, 0x3b, []Opcode{0x2e, 0x2f}},
		{"l", 1, 0x3c, []Opcode{0x30, 0x31}},
		{"l", 2, 0x3d, []Opcode{0x32, 0x33}},
		{"l", 4, 0x3e, []Opcode{0x34, 0x35}},
		{"v", 16, 0xfd0b, []Opcode{0xfd00}},
	} {
		t.add(ImmAccess, a.width, "i>"+a.letter, a.loads...)
		t.add(ImmAccess, a.width, "i"+a.letter+">", a.store)
	}
	for i := range Opcode(4) {
		t.add(ImmAccess, 1<<i, "i>v", 0xfd07+i)      // load and splat
		t.add(ImmAccessLane, 1<<i, "iv>v", 0xfd54+i) // load a lane
		t.add(ImmAccessLane, 1<<i, "iv>", 0xfd58+i)  // store a lane
	}
	t.add(ImmAccess, 8, "i>v", span(0xfd01, 0xfd06)...) // load and extend
	t.add(ImmAccess, 4, "i>v", 0xfd5c)                  // load32_zero
	t.add(ImmAccess, 8, "i>v", 0xfd5d)                  // load64_zero
	t.add(ImmMemory, 0, ">i", OpMemorySize)
	t.add(ImmMemory, 0, "i>i", OpMemoryGrow)
	t.add(ImmMemory, 0, "iii>", OpMemoryFill)
	t.add(ImmTwoMemories, 0, "iii>", OpMemoryCopy)
	t.add(ImmDataMemory, 0, "", OpMemoryInit)
	t.add(ImmIndex, 0, "", OpDataDrop)
}

func (t *specTable) addNumeric() {
	t.add(ImmI32, 0, ">i", OpI32Const)
	t.add(ImmI64, 0, ">l", OpI64Const)
	t.add(ImmBytes, 4, ">f", OpF32Const)
	t.add(ImmBytes, 8, ">d", OpF64Const)

	// Comparisons.
	t.plain("i>i", OpI32Eqz)
	t.plain("ii>i", span(0x46, 0x4f)...)
	t.plain("l>i", 0x50)
	t.plain("ll>i", span(0x51, 0x5a)...)
	t.plain("ff>i", span(0x5b, 0x60)...)
	t.plain("dd>i", span(0x61, 0x66)...)

	// Arithmetic.
	t.plain("i>i", span(0x67, 0x69)...)
	t.plain("ii>i", span(0x6a, 0x78)...)
	t.plain("l>l", span(0x79, 0x7b)...)
	t.plain("ll>l", span(0x7c, 0x8a)...)
	t.plain("f>f", span(0x8b, 0x91)...)
	t.plain("ff>f", span(0x92, 0x98)...)
	t.plain("d>d", span(0x99, 0x9f)...)
	t.plain("dd>d", span(0xa0, 0xa6)...)

	// Conversions and sign extensions.
	t.plain("i>i", 0xc0, 0xc1)
	t.plain("l>i", 0xa7)
	t.plain("f>i", 0xa8, 0xa9, 0xbc, 0xfc00, 0xfc01)
	t.plain("d>i", 0xaa, 0xab, 0xfc02, 0xfc03)
	t.plain("i>l", 0xac, 0xad)
	t.plain("l>l", 0xc2, 0xc3, 0xc4)
	t.plain("f>l", 0xae, 0xaf, 0xfc04, 0xfc05)
	t.plain("d>l", 0xb0, 0xb1, 0xbd, 0xfc06, 0xfc07)
	t.plain("i>f", 0xb2, 0xb3, 0xbe)
	t.plain("l>f", 0xb4, 0xb5)
	t.plain("d>f", 0xb6)
	t.plain("i>d", 0xb7, 0xb8)
	t.plain("l>d", 0xb9, 0xba, 0xbf)
	t.plain("f>d", 0xbb)
}

func (t *specTable) addVector() {
	t.add(ImmBytes, 16, ">v", OpV128Const)
	t.add(ImmBytes, 16, "vv>v", OpShuffle)
	for _, shape := range []struct {
		letter         string
		width          uint8
		splat, replace Opcode
		extract        []Opcode
	}{
		{"i", 1, 0xfd0f, 0xfd17, []Opcode{0xfd15, 0xfd16}},
		{"i", 2, 0xfd10, 0xfd1a, []Opcode{0xfd18, 0xfd19}},
		{"i", 4, 0xfd11, 0xfd1c, []Opcode{0xfd1b}},
		{"l", 8, 0xfd12, 0xfd1e, []Opcode{0xfd1d}},
		{"f", 4, 0xfd13, 0xfd20, []Opcode{0xfd1f}},
		{"d", 8, 0xfd14, 0xfd22, []Opcode{0xfd21}},
	} {
		t.plain(shape.letter+">v", shape.splat)
		t.add(ImmLane, shape.width, "v"+shape.letter+">v", shape.replace)
		t.add(ImmLane, shape.width, "v>"+shape.letter, shape.extract...)
	}

	t.plain("vv>v", 0xfd0e)                  // swizzle
	t.plain("vv>v", span(0xfd23, 0xfd4c)...) // comparisons
	t.plain("v>v", 0xfd4d)                   // not
	t.plain("vv>v", span(0xfd4e, 0xfd51)...) // and, andnot, or, xor
	t.plain("vvv>v", 0xfd52)                 // bitselect
	t.plain("v>i", 0xfd53)                   // any_true

	// The opcodes of i8x16, i16x8, i32x4 and i64x2 follow a pattern.
	for _, first := range []Opcode{0xfd60, 0xfd80, 0xfda0, 0xfdc0} {
		t.plain("v>v", first, first+1)               // abs, neg
		t.plain("v>i", first+3, first+4)             // all_true, bitmask
		t.plain("vi>v", span(first+11, first+13)...) // shifts
		t.plain("vv>v", first+14, first+17)          // add, sub
	}
	for _, first := range []Opcode{0xfd60, 0xfd80} {
		t.plain("vv>v", first+5, first+6, first+27)             // narrow, avgr
		t.plain("vv>v", first+15, first+16, first+18, first+19) // add_sat, sub_sat
	}
	for _, first := range []Opcode{0xfd60, 0xfd80, 0xfda0} {
		t.plain("vv>v", span(first+22, first+25)...) // min, max
	}
	for _, first := range []Opcode{0xfd80, 0xfda0, 0xfdc0} {
		t.plain("v>v", span(first+7, first+10)...)   // extend
		t.plain("vv>v", first+21)                    // mul
		t.plain("vv>v", span(first+28, first+31)...) // extmul
	}
	t.plain("v>v", 0xfd62)                   // popcnt
	t.plain("v>v", span(0xfd7c, 0xfd7f)...)  // extadd_pairwise
	t.plain("vv>v", 0xfd82, 0xfdba)          // q15mulr_sat, dot
	t.plain("vv>v", span(0xfdd6, 0xfddb)...) // comparisons of i64x2

	// So do those of f32x4 and f64x2.
	for _, first := range []Opcode{0xfde0, 0xfdec} {
		t.plain("v>v", first, first+1, first+3)     // abs, neg, sqrt
		t.plain("vv>v", span(first+4, first+11)...) // add to pmax
	}
	t.plain("v>v", span(0xfd67, 0xfd6a)...)        // rounding of f32x4
	t.plain("v>v", 0xfd74, 0xfd75, 0xfd7a, 0xfd94) // rounding of f64x2
	t.plain("v>v", 0xfd5e, 0xfd5f)                 // demote, promote
	t.plain("v>v", span(0xfdf8, 0xfdff)...)        // conversions from and to integers
}
