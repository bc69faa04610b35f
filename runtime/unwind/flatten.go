package unwind

import (
	"math/big"
	"slices"
)

// function is a listed function. Its steps do the same as its code, but only locals carry values from one to the next.
// So a jump can lead to each of them.
type function struct {
	signature
	m                        *program
	index, twinIndex, number int
	locals                   []byte // types of the parameters, of its own locals and of added ones
	code                     []instruction
	steps                    []*step
	sites                    []*step     // the calls in which it can wait
	slots                    map[int]int // of the locals that a site needs
}

// instruction is a part of the original code.
type instruction struct {
	raw []byte
	// operands has a local for each value on the stack of the current block: before an inner block, or after a call.
	operands []int
	call     *step
}

// step reads locals, runs at most one instruction, and writes locals.
type step struct {
	// op is an opcode or opCopy. opBlock is a label, opLoop and opEnd enclose a loop, and opIf jumps if it reads zero.
	op            byte
	raw           decoder
	reads, writes []int
	targets       []*step
	site          int     // number of a site, from 1
	live          big.Int // the locals that are needed after a label, at the start of a loop, or during a site
}

const opCopy = 0xff

// block is an open block of the original code.
type block struct {
	label     *step
	otherwise *step // of an if, until its else
	height    int   // of the stack outside
	results   []int // locals
}

// flattener is the state while code becomes steps.
type flattener struct {
	*function
	stack   []int          // the local that holds each operand
	holders map[[2]int]int // by position on the stack and type
	blocks  []block
	dead    int // 1 in code that cannot be reached, and one more in each of its blocks
}

func flatten(m *program, index int) (_ *function, err error) {
	defer recoverInvalid(&err)
	f := flattener{function: &function{m: m, index: index, signature: m.functions[index]}, holders: map[[2]int]int{}}
	r := decoder(m.bodies[index-m.imported])
	f.locals = append([]byte(f.params), r.locals()...)
	results := f.open(opBlock, f.results).results
	for len(r) > 0 {
		f.code = append(f.code, instruction{raw: r.instruction()})
		f.instruction(&f.code[len(f.code)-1])
	}
	f.add(&step{op: opReturn, raw: []byte{opReturn}, reads: results})
	if len(results) > 1 || slices.ContainsFunc(f.locals, func(t byte) bool { return t < f64 }) {
		refuse("it has several results, or values that are not numbers")
	}
	return f.function, nil
}

func (f *flattener) add(s *step)         { f.steps = append(f.steps, s) }
func (f *flattener) copy(from, to []int) { f.add(&step{op: opCopy, reads: from, writes: to}) }
func (f *flattener) top(n int) []int     { return slices.Clone(f.stack[len(f.stack)-n:]) }
func (f *flattener) at(depth int) *block { return &f.blocks[len(f.blocks)-1-depth] }
func (f *flattener) operands() []int     { return slices.Clone(f.stack[f.at(0).height:]) }

func (f *flattener) newLocal(t byte) int {
	f.locals = append(f.locals, t)
	return len(f.locals) - 1
}

func (f *flattener) pop(n int) []int {
	locals := f.top(n)
	f.stack = f.stack[:len(f.stack)-n]
	return locals
}

func (f *flattener) push(types ...byte) []int {
	for _, t := range types {
		key := [2]int{len(f.stack), int(t)}
		if _, ok := f.holders[key]; !ok {
			f.holders[key] = f.newLocal(t)
		}
		f.stack = append(f.stack, f.holders[key])
	}
	return f.top(len(types))
}

// compute adds an instruction that is no branch.
func (f *flattener) compute(raw []byte, operands int, results ...byte) *step {
	s := &step{op: raw[0], raw: raw, reads: f.pop(operands), writes: f.push(results...)}
	f.add(s)
	return s
}

func (f *flattener) instruction(in *instruction) {
	op, r := in.raw[0], decoder(in.raw[1:])
	switch opens := op == opBlock || op == opLoop || op == opIf; {
	case f.dead > 0 && opens:
		f.dead++
	case f.dead > 1 && op == opEnd:
		f.dead--
	case f.dead <= 1 && (op == opEnd || op == opElse):
		f.close(op)
	case f.dead > 0:
	case opens:
		in.operands = f.operands()
		f.open(op, f.blockResults(r))
	case op == opUnreachable:
		f.compute(in.raw, 0)
		f.dead = 1
	case op == opReturn:
		f.compute(in.raw, len(f.results))
		f.dead = 1
	case op == opBr, op == opBrIf, op == opBrTable:
		f.branch(op, r)
	case op == opCall:
		s := f.m.functions[r.number()]
		in.call, in.operands = f.compute(in.raw, len(s.params), []byte(s.results)...), f.operands()
	case op == opCallIndirect:
		s := f.m.types[r.number()]
		in.call, in.operands = f.compute(in.raw, len(s.params)+1, []byte(s.results)...), f.operands()
	default:
		f.plain(in.raw)
	}
}

func (f *flattener) plain(raw []byte) {
	switch op, r := int(raw[0]), decoder(raw[1:]); op {
	case opLocalGet:
		local := r.number()
		f.copy([]int{local}, f.push(f.locals[local]))
	case opLocalSet:
		f.copy(f.pop(1), []int{r.number()})
	case opLocalTee:
		f.copy(f.top(1), []int{r.number()})
	case opGlobalGet:
		f.compute(raw, 0, f.m.globals[r.number()])
	case opSelect:
		f.compute(raw, 3, f.locals[f.top(3)[0]])
	case opPrefix:
		op = op<<8 | r.number()
		fallthrough
	default:
		for _, e := range effects {
			if e.from <= op && op <= e.to {
				f.compute(raw, e.operands, []byte{e.result}[:min(e.result, 1)]...)
				return
			}
		}
		refuse("it has the instruction %#x", op)
	}
}

func (f *flattener) blockResults(r decoder) string {
	if r[0] == void {
		return ""
	} else if len(r) == 1 && r[0] > void {
		return string(r)
	}
	s := f.m.types[r.number()]
	if s.params != "" {
		refuse("a block has parameters")
	}
	return s.results
}

func (f *flattener) open(op byte, results string) block {
	b := block{label: &step{op: opBlock}}
	switch op {
	case opLoop:
		b.label.op = opLoop
		f.add(b.label)
	case opIf:
		b.otherwise = &step{op: opBlock}
		f.add(&step{op: opIf, reads: f.pop(1), targets: []*step{b.otherwise}})
	}
	for _, t := range []byte(results) {
		b.results = append(b.results, f.newLocal(t))
	}
	b.height = len(f.stack)
	f.blocks = append(f.blocks, b)
	return b
}

// close handles an else or an end.
func (f *flattener) close(op byte) {
	b := f.at(0)
	if f.dead == 0 {
		f.copy(f.pop(len(b.results)), b.results)
	}
	f.stack, f.dead = f.stack[:b.height], 0
	if op == opElse {
		f.add(&step{op: opBr, targets: []*step{b.label}})
	}
	if b.otherwise != nil {
		f.add(b.otherwise)
		b.otherwise = nil
	}
	switch {
	case op == opElse:
		return
	case b.label.op == opLoop:
		f.add(&step{op: opEnd})
	default:
		f.add(b.label)
	}
	for _, local := range b.results {
		f.copy([]int{local}, f.push(f.locals[local]))
	}
	f.blocks = f.blocks[:len(f.blocks)-1]
}

func (f *flattener) branch(op byte, depths decoder) {
	s := &step{op: op}
	if op != opBr {
		s.reads = f.pop(1)
	}
	if op == opBrTable {
		depths.number()
	}
	for len(depths) > 0 {
		b := f.at(depths.number())
		if s.targets = append(s.targets, b.label); b.label.op != opLoop && len(b.results) > 0 {
			f.copy(f.top(len(b.results)), b.results) // harmless if the branch is not taken
		}
	}
	if f.add(s); op != opBrIf {
		f.dead = 1
	}
}
