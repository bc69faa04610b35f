package sandbox

import (
	"encoding/binary"
	"slices"
)

// program writes a random but valid module. Its decisions come from a list of
// bytes. Each loop and each function uses up a part of a budget, so that the
// program ends.
type program struct {
	choices []byte
	code    []byte
	labels  []bool // of the open blocks: whether a branch passes a value
}

const (
	programFunctions = 4
	programBudget    = 3000
)

// Function types of a program.
const (
	typeMain = iota // (i32) -> i32
	typePair        // (i32) -> (i32, i32)
	typeNone        // () -> ()
)

func leb(n int) []byte { return binary.AppendUvarint(nil, uint64(n)) }

func section(id byte, entries ...[]byte) []byte {
	body := append(leb(len(entries)), slices.Concat(entries...)...)
	return slices.Concat([]byte{id}, leb(len(body)), body)
}

// newProgram returns a module that exports memory and "run", of type (i32) -> i32.
func newProgram(choices []byte) []byte {
	p := &program{choices: choices}
	var functions, bodies [][]byte
	for i := range programFunctions {
		t := []int{typeMain, typeMain, typePair, typeNone}[i]
		functions = append(functions, leb(t))
		bodies = append(bodies, p.function(t))
	}
	return slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		section(1, []byte{0x60, 1, 0x7f, 1, 0x7f}, []byte{0x60, 1, 0x7f, 2, 0x7f, 0x7f}, []byte{0x60, 0, 0}),
		section(3, functions...),
		section(4, []byte{0x70, 0, programFunctions}),
		section(5, []byte{0, 1}),
		section(6, slices.Concat([]byte{0x7f, 1, 0x41}, []byte{0xb8, 0x17}, []byte{0x0b})), // the budget, 3,000
		section(7, []byte("\x03run\x00\x00"), []byte("\x06memory\x02\x00")),
		section(9, []byte{0, 0x41, 0, 0x0b, programFunctions, 0, 1, 2, 3}),
		section(10, bodies...))
}

// function returns a body. Local 0 is the parameter, or an ordinary local.
func (p *program) function(t int) []byte {
	p.code, p.labels = []byte{1, 2, 0x7f}, []bool{false}
	p.spend()
	p.statements(4)
	for range []int{1, 2, 0}[t] {
		p.value(4)
	}
	return append(leb(len(p.code)+1), append(p.code, 0x0b)...)
}

// next returns a number below n.
func (p *program) next(n int) int {
	if len(p.choices) == 0 {
		return 0
	}
	c := int(p.choices[0])
	p.choices = p.choices[1:]
	return c % n
}

func (p *program) emit(code ...byte) { p.code = append(p.code, code...) }

// spend traps if the budget is used up.
func (p *program) spend() {
	p.emit(0x23, 0, 0x45, 0x04, 0x40, 0x00, 0x0b) // global.get, i32.eqz, if, unreachable, end
	p.emit(0x23, 0, 0x41, 1, 0x6b, 0x24, 0)       // global.get, i32.const, i32.sub, global.set
}

func (p *program) block(op, result byte, branch bool, body func()) {
	p.emit(op, result)
	p.labels = append(p.labels, branch)
	body()
	p.labels = p.labels[:len(p.labels)-1]
	p.emit(0x0b)
}

// label returns the depth of an open block, except that of the function, and
// whether a branch to it passes a value.
func (p *program) label() (depth int, value, ok bool) {
	if len(p.labels) < 2 {
		return 0, false, false
	}
	depth = p.next(len(p.labels) - 1)
	return depth, p.labels[len(p.labels)-1-depth], true
}

func (p *program) statements(depth int) {
	for range p.next(4) {
		p.statement(depth - 1)
	}
}

func (p *program) statement(depth int) {
	if depth <= 0 {
		return
	}
	switch p.next(8) {
	case 0: // local.set
		p.value(depth)
		p.emit(0x21, byte(p.next(2)))
	case 1: // i32.store
		p.address(depth)
		p.value(depth)
		p.emit(0x36, 2, 0)
	case 2:
		p.block(0x02, 0x40, false, func() { p.statements(depth) })
	case 3:
		p.block(0x03, 0x40, false, func() { p.spend(); p.statements(depth) })
	case 4:
		p.value(depth)
		p.block(0x04, 0x40, false, func() { p.statements(depth); p.emit(0x05); p.statements(depth) })
	case 5: // br_if, or br_table to the same label
		if at, value, ok := p.label(); ok && !value {
			p.value(depth)
			if p.next(2) == 0 {
				p.emit(0x0d, byte(at))
			} else {
				p.emit(0x0e, 1, byte(at), byte(at))
			}
		}
	case 6:
		p.emit(0x10, 3)
	case 7: // memory.fill of up to 255 bytes
		p.address(depth)
		p.value(depth)
		p.emit(0x41, 0xff, 1, 0x41, byte(p.next(64)), 0x71, 0xfc, 11, 0)
	}
}

// address writes the address of four bytes in the first half of the memory.
func (p *program) address(depth int) {
	p.value(depth)
	p.emit(0x41, 0xfc, 0xff, 1, 0x71) // i32.const 32764, i32.and
}

// value writes code that leaves an i32 on the stack.
func (p *program) value(depth int) {
	if depth <= 0 {
		p.emit(0x20, byte(p.next(2))) // local.get
		return
	}
	depth--
	switch p.next(10) {
	case 0:
		p.emit(0x41, byte(p.next(64))) // i32.const
	case 1:
		p.value(depth)
		p.value(depth)
		p.emit([]byte{0x6a, 0x6b, 0x6c, 0x6e, 0x71, 0x73, 0x74, 0x46}[p.next(8)]) // among them a division
	case 2:
		p.address(depth)
		p.emit(0x28, 2, 0)
	case 3:
		p.block(0x02, 0x7f, true, func() { p.statements(depth); p.value(depth) })
	case 4: // a loop that takes a value: its type is that of a function
		p.value(depth)
		p.block(0x03, typeMain, true, func() { p.spend(); p.emit(0x21, 1); p.statements(depth); p.value(depth) })
	case 5:
		p.value(depth)
		p.block(0x04, 0x7f, true, func() { p.value(depth); p.emit(0x05); p.value(depth) })
	case 6: // br_if with a value
		at, value, ok := p.label()
		p.value(depth)
		if ok && value {
			p.value(depth)
			p.emit(0x0d, byte(at))
		}
	case 7:
		p.value(depth)
		p.emit(0x10, byte(p.next(2)))
	case 8: // call_indirect of the function with two results
		p.value(depth)
		p.emit(0x41, 2, 0x11, typePair, 0, 0x6a)
	case 9:
		p.value(depth)
		p.emit(0x10, 2, 0x73)
	}
}
