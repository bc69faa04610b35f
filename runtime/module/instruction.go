package module

import (
	"errors"
	"fmt"
)

// InstructionLength returns the length in bytes of the first instruction in code. The error says why it is not one of
// Wasm 2.0.
func InstructionLength(code []byte) (int, error) {
	c := cursor{b: code, end: len(code), function: -1}
	op := c.u8()
	if p, ok := reservedBy(op); ok {
		return 0, fmt.Errorf("it uses the instruction 0x%02x of the proposal for %s, which is not supported", op, p.name)
	}
	if c.immediate(op); c.err != nil {
		return 0, errors.New(c.err.Message)
	}
	return c.pos, nil
}

// immediate skips the data after an opcode. The code must have passed Read.
func (c *cursor) immediate(op byte) {
	switch immediates[op] {
	case plain, trapping:
	case aLocal, aGlobal, aTable:
		c.u32()
	case aMemoryAccess:
		c.u32()
		c.u32()
	case aMemory:
		c.skip(1)
	case anI32:
		c.signed(32)
	case anI64:
		c.signed(64)
	case fourBytes:
		c.skip(4)
	case eightBytes:
		c.skip(8)
	case special:
		c.specialImmediate(op)
	default:
		c.invalid(c.pos, "0x%02x is not an instruction of Wasm core 2.0", op)
	}
}

func (c *cursor) specialImmediate(op byte) {
	switch op {
	case 0x02, 0x03, 0x04: // block, loop, if
		c.signed(33)
	case 0x0c, 0x0d, 0x10, 0xd2: // br, br_if, call, ref.func
		c.u32()
	case 0x11: // call_indirect
		c.u32()
		c.u32()
	case 0x0e: // br_table
		for n := int(c.u32()); n >= 0 && c.err == nil; n-- {
			c.u32()
		}
	case 0x1c: // select with types
		c.selectType()
	case 0xd0: // ref.null
		c.skip(1)
	case 0xfc:
		c.miscImmediate(c.u32())
	case 0xfd:
		c.vectorImmediate(c.shortestU32())
	}
}

// selectType skips the result type of a select.
func (c *cursor) selectType() {
	at := c.pos
	count, t := c.shortestU32(), c.u8()
	supported := t >= typeV128 && t <= typeI32 || t == typeFuncref || t == typeExternref
	if count != 1 || !supported {
		c.invalid(at, "the type of a select is not a value type of Wasm core 2.0")
	}
}

// shortestU32 reads a number that must not be padded.
func (c *cursor) shortestU32() uint32 {
	at := c.pos
	v := c.u32()
	if c.err == nil && c.pos-at > 1 && c.b[c.pos-1] == 0 {
		c.invalid(at, "an instruction is not in its shortest form: rewrite the module with wasm-opt")
	}
	return v
}

// miscImmediate skips the data of an instruction with the prefix 0xfc.
func (c *cursor) miscImmediate(sub uint32) {
	switch sub {
	case 8, 10, 12, 14: // memory.init, memory.copy, table.init, table.copy
		c.u32()
		c.u32()
	case 9, 11, 13, 15, 16, 17:
		c.u32()
	}
}

// vectorImmediate skips the data of an instruction with the prefix 0xfd.
func (c *cursor) vectorImmediate(sub uint32) {
	if sub >= uint32(len(vectorImmediates)) {
		c.invalid(c.pos, "0xfd %d is not an instruction of Wasm core 2.0", sub)
		return
	}
	switch vectorImmediates[sub] {
	case vectorMemory, vectorMemoryLane:
		c.u32()
		c.u32()
		if vectorImmediates[sub] == vectorMemoryLane {
			c.skip(1)
		}
	case vectorLane:
		c.skip(1)
	case vectorConst, vectorShuffle:
		c.skip(16)
	case vectorPlain, vectorReserved: // no data
	}
}
