package wasm

import "encoding/binary"

// Writer writes the values and the instructions of the binary format, each in its shortest form.
type Writer []byte

// Put writes bytes as they are.
func (w *Writer) Put(b ...byte) { *w = append(*w, b...) }

// U32 writes an unsigned number.
func (w *Writer) U32(v uint32) { *w = binary.AppendUvarint(*w, uint64(v)) }

func (w *Writer) signed(v int64) {
	for ; v < -64 || v > 63; v >>= 7 {
		w.Put(byte(v) | 0x80)
	}
	w.Put(byte(v) & 0x7f)
}

func (w *Writer) sized(b []byte) {
	w.U32(uint32(len(b)))
	w.Put(b...)
}

func (w *Writer) name(s string) { w.sized([]byte(s)) }

// Locals begins the body of a function.
func (w *Writer) Locals(locals []Locals) {
	w.U32(uint32(len(locals)))
	for _, l := range locals {
		w.U32(l.Count)
		w.Put(l.Type)
	}
}

// Op writes an instruction whose immediates are unsigned numbers.
func (w *Writer) Op(op Opcode, immediates ...uint32) {
	if op > 0xff {
		w.Put(byte(op >> 8))
		w.U32(uint32(op & 0xff))
	} else {
		w.Put(byte(op))
	}
	for _, v := range immediates {
		w.U32(v)
	}
}

// Const writes an i32.const.
func (w *Writer) Const(v uint32) {
	w.Put(OpI32Const)
	w.signed(int64(int32(v)))
}

// Const returns an i32.const.
func Const(v uint32) []byte {
	var w Writer
	w.Const(v)
	return w
}

// Zeros writes instructions that return a zero of each type.
func (w *Writer) Zeros(types string) {
	var zeros [16]byte
	for _, t := range []byte(types) {
		in := Instruction{Op: OpRefNull, Type: t}
		switch {
		case IsNumber(t):
			in.Op = Opcode(OpI32Const + I32 - t)
		case t == V128:
			in.Op = OpV128Const
		}
		in.Bytes = zeros[:in.Op.Spec().Width]
		w.Instruction(&in)
	}
}

// Instruction writes an instruction from its fields. It does not use Raw.
func (w *Writer) Instruction(in *Instruction) {
	w.Op(in.Op)
	switch in.Op.Spec().Immediates {
	case ImmNone, notSupported:
	case ImmBlock, ImmTryTable:
		if in.Type == 0 {
			w.signed(int64(in.Index))
		} else {
			w.Put(in.Type)
		}
		if in.Op == OpTryTable {
			w.catches(in.Catches)
		}
	case ImmIndex:
		w.U32(in.Index)
	case ImmTwoIndexes:
		w.U32(in.Index)
		w.U32(in.Table)
	case ImmLabels:
		w.U32(uint32(len(in.Labels) - 1))
		for _, label := range in.Labels {
			w.U32(label)
		}
	case ImmSelect:
		w.Put(1, in.Type)
	case ImmReference:
		w.Put(in.Type)
	case ImmAccess:
		w.U32(in.Align)
		w.U32(in.Offset)
	case ImmAccessLane:
		w.U32(in.Align)
		w.U32(in.Offset)
		w.Put(in.Lane)
	case ImmLane:
		w.Put(in.Lane)
	case ImmMemory:
		w.Put(0)
	case ImmTwoMemories:
		w.Put(0, 0)
	case ImmDataMemory:
		w.U32(in.Index)
		w.Put(0)
	case ImmI32, ImmI64:
		w.signed(in.Value)
	case ImmBytes:
		w.Put(in.Bytes...)
	}
}
