package unwind

import (
	"bytes"
	"math/big"
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// function is a listed function. Its steps do the same as its code, but only locals carry values from one to the next.
// So a jump can lead to each of them.
type function struct {
	wasm.FuncType
	m                *program
	index, twinIndex uint32
	number           int
	locals           []byte // types of the parameters, of its own locals and of added ones
	code             []instruction
	steps            []*step
	sites            []*step     // the calls in which it can wait
	slots            map[int]int // of the locals that a site needs
}

// instruction is a part of the original code.
type instruction struct {
	op  wasm.Opcode
	raw []byte
	// operands has a local for each value on the stack of the current block: before an inner block, or after a call.
	operands []int
	call     *step
}

// step reads locals, runs at most one instruction, and writes locals.
type step struct {
	// op is an opcode or opCopy. OpBlock is a label, OpLoop and OpEnd enclose a loop, and OpIf jumps if it reads zero.
	op            wasm.Opcode
	raw           []byte
	callee        uint32 // the function of a call, or the type of an indirect one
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

func flatten(m *program, index uint32) (_ *function, err error) {
	defer recoverInvalid(&err)
	f := flattener{function: &function{m: m, index: index, FuncType: m.TypeOf(index)}, holders: map[[2]int]int{}}
	locals, code := wasm.SplitBody(m.Functions[index].Body)
	f.locals = []byte(f.Params)
	for _, group := range locals {
		f.locals = append(f.locals, bytes.Repeat([]byte{group.Type}, int(group.Count))...)
	}
	results := f.open(wasm.OpBlock, f.Results).results
	for in := range wasm.Instructions(code) {
		f.code = append(f.code, f.instruction(in))
	}
	f.add(&step{op: wasm.OpReturn, raw: []byte{wasm.OpReturn}, reads: results})
	if len(results) > 1 || slices.ContainsFunc(f.locals, func(t byte) bool { return !wasm.IsNumber(t) }) {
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
func (f *flattener) compute(in *wasm.Instruction, operands int, results ...byte) *step {
	s := &step{op: in.Op, raw: in.Raw, reads: f.pop(operands), writes: f.push(results...)}
	f.add(s)
	return s
}

func (f *flattener) instruction(in *wasm.Instruction) instruction {
	op := in.Op
	out := instruction{op: op, raw: in.Raw}
	switch opens := op == wasm.OpBlock || op == wasm.OpLoop || op == wasm.OpIf; {
	case f.dead > 0 && opens:
		f.dead++
	case f.dead > 1 && op == wasm.OpEnd:
		f.dead--
	case f.dead <= 1 && (op == wasm.OpEnd || op == wasm.OpElse):
		f.close(op)
	case f.dead > 0:
	case opens:
		t := f.m.BlockType(in)
		if t.Params != "" {
			refuse("a block has parameters")
		}
		out.operands = f.operands()
		f.open(op, t.Results)
	case op == wasm.OpUnreachable:
		f.compute(in, 0)
		f.dead = 1
	case op == wasm.OpReturn:
		f.compute(in, len(f.Results))
		f.dead = 1
	case op == wasm.OpBr, op == wasm.OpBrIf:
		f.branch(op, in.Index)
	case op == wasm.OpBrTable:
		f.branch(op, in.Labels...)
	case op == wasm.OpCall, op == wasm.OpCallIndirect:
		out.call = f.call(in)
		out.operands = f.operands()
	default:
		f.plain(in)
	}
	return out
}

func (f *flattener) call(in *wasm.Instruction) *step {
	var t wasm.FuncType
	if in.Op == wasm.OpCall {
		t = f.m.TypeOf(in.Index)
	} else {
		t = f.m.Types[in.Index]
		t.Params += wasm.Types(wasm.I32) // the slot
	}
	s := f.compute(in, len(t.Params), []byte(t.Results)...)
	s.callee = in.Index
	return s
}

func (f *flattener) plain(in *wasm.Instruction) {
	switch in.Op {
	case wasm.OpLocalGet:
		f.copy([]int{int(in.Index)}, f.push(f.locals[in.Index]))
	case wasm.OpLocalSet:
		f.copy(f.pop(1), []int{int(in.Index)})
	case wasm.OpLocalTee:
		f.copy(f.top(1), []int{int(in.Index)})
	case wasm.OpGlobalGet:
		f.compute(in, 0, f.m.Globals[in.Index].Type)
	case wasm.OpGlobalSet, wasm.OpDrop:
		f.compute(in, 1)
	case wasm.OpSelect:
		f.compute(in, 3, f.locals[f.top(3)[0]])
	default:
		spec := in.Op.Spec()
		if !spec.Fixed {
			refuse("it has the instruction %#x", in.Op)
		}
		f.compute(in, len(spec.Type.Params), []byte(spec.Type.Results)...)
	}
}

func (f *flattener) open(op wasm.Opcode, results string) block {
	b := block{label: &step{op: wasm.OpBlock}}
	switch op {
	case wasm.OpLoop:
		b.label.op = wasm.OpLoop
		f.add(b.label)
	case wasm.OpIf:
		b.otherwise = &step{op: wasm.OpBlock}
		f.add(&step{op: wasm.OpIf, reads: f.pop(1), targets: []*step{b.otherwise}})
	}
	for _, t := range []byte(results) {
		b.results = append(b.results, f.newLocal(t))
	}
	b.height = len(f.stack)
	f.blocks = append(f.blocks, b)
	return b
}

// close handles an else or an end.
func (f *flattener) close(op wasm.Opcode) {
	b := f.at(0)
	if f.dead == 0 {
		f.copy(f.pop(len(b.results)), b.results)
	}
	f.stack, f.dead = f.stack[:b.height], 0
	if op == wasm.OpElse {
		f.add(&step{op: wasm.OpBr, targets: []*step{b.label}})
	}
	if b.otherwise != nil {
		f.add(b.otherwise)
		b.otherwise = nil
	}
	switch {
	case op == wasm.OpElse:
		return
	case b.label.op == wasm.OpLoop:
		f.add(&step{op: wasm.OpEnd})
	default:
		f.add(b.label)
	}
	for _, local := range b.results {
		f.copy([]int{local}, f.push(f.locals[local]))
	}
	f.blocks = f.blocks[:len(f.blocks)-1]
}

func (f *flattener) branch(op wasm.Opcode, depths ...uint32) {
	s := &step{op: op}
	if op != wasm.OpBr {
		s.reads = f.pop(1)
	}
	for _, depth := range depths {
		b := f.at(int(depth))
		s.targets = append(s.targets, b.label)
		if b.label.op != wasm.OpLoop && len(b.results) > 0 {
			f.copy(f.top(len(b.results)), b.results) // harmless if the branch is not taken
		}
	}
	f.add(s)
	if op != wasm.OpBrIf {
		f.dead = 1
	}
}
