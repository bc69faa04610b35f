package wasm

import (
	"iter"
	"slices"
)

// Instruction is an opcode with its immediates. Only the fields that Spec.Immediates names are valid.
type Instruction struct {
	Op            Opcode
	Type, Lane    byte
	Index, Table  uint32 // table.copy has its destination in Index
	Align, Offset uint32 // Align is an exponent of 2
	Value         int64
	Labels        []uint32 // the last one is the default
	Bytes         []byte
	Catches       []Catch
	// Raw is the instruction as it was read. Rewriters can copy it, because Module.Encode writes all code anew.
	Raw []byte
}

// Instructions lists the instructions in code that Decode has accepted or a Writer has written.
// Each step overwrites the Instruction, its Labels and its Catches.
func Instructions(code []byte) iter.Seq[*Instruction] {
	return func(yield func(*Instruction) bool) {
		var in Instruction
		for r := (Reader{b: code}); r.More(); {
			r.instruction(&in)
			if !yield(&in) {
				return
			}
		}
	}
}

// Locals declares locals of one type.
type Locals struct {
	Count uint32
	Type  byte
}

// SplitBody returns the parts of a function that Decode has accepted or a Writer has written.
func SplitBody(body []byte) (locals []Locals, code []byte) {
	r := Reader{b: body}
	for range r.U32() {
		locals = append(locals, Locals{r.U32(), r.valueType()})
	}
	return locals, body[r.pos:]
}

// instruction reads the next instruction, and checks all that does not depend on the rest of the module.
func (r *Reader) instruction(in *Instruction) *Spec {
	at := r.pos
	in.Op = Opcode(r.Byte())
	if specs[in.Op].Immediates == notSupported {
		in.Op = r.prefixedOpcode(byte(in.Op))
	}
	spec := in.Op.Spec()
	switch spec.Immediates {
	case ImmNone, notSupported:
	case ImmBlock:
		r.blockType(in)
	case ImmTryTable:
		r.blockType(in)
		r.catches(in)
	case ImmIndex:
		in.Index = r.U32()
	case ImmTwoIndexes:
		in.Index = r.U32()
		in.Table = r.U32()
	case ImmLabels:
		r.labels(in)
	case ImmSelect:
		if n := r.U32(); n != 1 {
			invalid(at, "select has %d results instead of one", n)
		}
		in.Type = r.valueType()
	case ImmReference:
		in.Type = r.referenceType()
	case ImmAccess:
		r.access(in, spec.Width)
	case ImmAccessLane:
		r.access(in, spec.Width)
		in.Lane = checkLane(at, r.Byte(), 16/spec.Width)
	case ImmLane:
		in.Lane = checkLane(at, r.Byte(), 16/spec.Width)
	case ImmMemory:
		r.memoryIndex()
	case ImmTwoMemories:
		r.memoryIndex()
		r.memoryIndex()
	case ImmDataMemory:
		in.Index = r.U32()
		r.memoryIndex()
	case ImmI32:
		in.Value = r.signed(32)
	case ImmI64:
		in.Value = r.signed(64)
	case ImmBytes:
		in.Bytes = r.take(int(spec.Width))
		if in.Op == OpShuffle {
			checkLane(at, slices.Max(in.Bytes), 32)
		}
	}
	in.Raw = r.since(at)
	return spec
}

// prefixedOpcode reads the rest of an opcode whose first byte is not an instruction by itself.
func (r *Reader) prefixedOpcode(first byte) Opcode {
	at := r.pos - 1
	if first < prefixMisc || first > prefixAtomic {
		if p, ok := reservedBy(0, uint32(first)); ok {
			unsupported(at, p)
		}
		invalid(at, "0x%02x is not an instruction of Wasm core 2.0", first)
	}
	number := r.U32()
	op := Opcode(first)<<8 | Opcode(number)
	if number > 0xff || op.Spec().Immediates == notSupported {
		if p, ok := reservedBy(first, number); ok {
			unsupported(at, p)
		}
		invalid(at, "0x%02x %d is not an instruction of Wasm core 2.0", first, number)
	}
	return op
}

func (r *Reader) blockType(in *Instruction) {
	at := r.pos
	switch v := r.signed(33); {
	case v >= 0:
		in.Type, in.Index = 0, uint32(v)
	case r.pos > at+1: // only an index is a number, and can have a long form
		invalid(at, "%d in %d bytes is not a block type", v, r.pos-at)
	case r.b[at] == Void:
		in.Type = Void
	default:
		r.pos = at
		in.Type = r.valueType()
	}
}

// maxLabels bounds the memory for one br_table. No engine compiles nearly as many.
const maxLabels = 1 << 20

func (r *Reader) labels(in *Instruction) {
	at := r.pos
	n := int(r.U32())
	if n > maxLabels {
		fail(CodeLimit, at, "%s targets in one br_table are too many: turn the switch into a lookup in memory", Thousands(n))
	}
	in.Labels = slices.Grow(in.Labels[:0], min(n+1, r.left()))
	for range n + 1 {
		in.Labels = append(in.Labels, r.U32())
	}
}

func (r *Reader) access(in *Instruction, width uint8) {
	at := r.pos
	in.Align = r.U32()
	if in.Align>>6 == 1 {
		unsupported(at, multiMemory)
	}
	if width>>in.Align == 0 {
		invalid(at, "an alignment of 2^%d is larger than the access of %d bytes", in.Align, width)
	}
	if in.Op>>8 == prefixAtomic && width>>in.Align != 1 {
		invalid(at, "an atomic access of %d bytes has an alignment of 2^%d", width, in.Align)
	}
	if r.left() >= 5 && r.b[r.pos] >= 0x80 && slices.Min(r.b[r.pos:r.pos+5]) >= 0x80 { // an offset of more than 32 bits
		unsupported(at, memory64)
	}
	in.Offset = r.U32()
}

// memoryIndex reads the index of a memory. In Wasm 2.0 it is the byte 0, and not a number.
func (r *Reader) memoryIndex() {
	if r.Byte() != 0 {
		unsupported(r.pos-1, multiMemory)
	}
}

func checkLane(at int, lane, lanes byte) byte {
	if lane >= lanes {
		invalid(at, "lane %d does not exist; there are %d", lane, lanes)
	}
	return lane
}
