package unwind

import (
	"bytes"
	"math/big"
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// function is a Wasm function that can be on the stack during a wait, according to its runtime's waits.txt.
// Its steps do the same as its code, but only locals carry values from one to the next. So a jump can lead to each of them.
type function struct {
	wasm.FuncType
	m                *program
	index, twinIndex uint32 // in the module; the twin is the copy that resumes a saved frame
	number           int    // identifies the function in a saved frame
	locals           []byte // types of the parameters, of its own locals and of added ones
	code             []instruction
	steps            []*step
	sites            []*step     // the calls in which it can wait
	slots            map[int]int // position in a saved frame, for each local that a site needs
}

// instruction holds an instruction of the original code, with the details that function.original needs to add its checks.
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

// opCopy marks a step that only copies locals. Wasm has no such opcode.
const opCopy = 0xff

// block is an open block of the original code.
type block struct {
	label     *step
	elseLabel *step // of an if, until its else
	height    int   // of the stack outside
	results   []int // locals
}

// flattener is the state while code becomes steps.
type flattener struct {
	*function
	stack            []int // the local that holds each operand
	stackLocals      map[stackPosition]int
	blocks           []block
	unreachableDepth int // 1 in code that cannot be reached, and one more in each of its blocks
}

// stackPosition identifies the local for an operand. Operands with the same height and type share one.
type stackPosition struct {
	height    int
	valueType byte
}

// flatten turns the code of a function into steps. Wasm cannot jump to the middle of an expression, because the operands
// on its stack would be missing. So each operand gets a local, here s0 and s1:
//
//	local.get x    s0 = x
//	call g         s1 = g()
//	i32.add        s0 = s0 + s1
//
// To continue after the call, it is now enough to set s0 and s1, and to jump to the third step.
//
// Invariant: Wasm's operand stack is empty between steps. flattener.stack names the locals that hold what the original code
// would have on it.
func flatten(m *program, index uint32) (_ *function, err error) {
	defer recoverInvalid(&err)
	f := flattener{function: &function{m: m, index: index, FuncType: m.TypeOf(index)}, stackLocals: map[stackPosition]int{}}
	locals, code := wasm.SplitBody(m.Functions[index].Body)
	f.locals = []byte(f.Params)
	for _, group := range locals {
		f.locals = append(f.locals, bytes.Repeat([]byte{group.Type}, int(group.Count))...)
	}
	// The body is an implicit block, which its last instruction ends.
	results := f.openBlock(wasm.OpBlock, f.Results).results
	for in := range wasm.Instructions(code) {
		f.code = append(f.code, f.instruction(in))
	}
	f.add(&step{op: wasm.OpReturn, raw: []byte{wasm.OpReturn}, reads: results})
	if len(results) > 1 || slices.ContainsFunc(f.locals, func(t byte) bool { return !wasm.IsNumber(t) }) {
		refuse("it has several results, or values that are not numbers")
	}
	return f.function, nil
}

func (f *flattener) add(s *step)                { f.steps = append(f.steps, s) }
func (f *flattener) addCopy(from, to []int)     { f.add(&step{op: opCopy, reads: from, writes: to}) }
func (f *flattener) top(n int) []int            { return slices.Clone(f.stack[len(f.stack)-n:]) }
func (f *flattener) enclosing(depth int) *block { return &f.blocks[len(f.blocks)-1-depth] }
func (f *flattener) operands() []int            { return slices.Clone(f.stack[f.enclosing(0).height:]) }

func (f *flattener) newLocal(t byte) int {
	f.locals = append(f.locals, t)
	return len(f.locals) - 1
}

func (f *flattener) pop(n int) []int {
	locals := f.top(n)
	f.stack = f.stack[:len(f.stack)-n]
	return locals
}

// push adds operands of these types to the stack, and returns their locals.
func (f *flattener) push(types ...byte) []int {
	for _, t := range types {
		key := stackPosition{height: len(f.stack), valueType: t}
		if _, ok := f.stackLocals[key]; !ok {
			f.stackLocals[key] = f.newLocal(t)
		}
		f.stack = append(f.stack, f.stackLocals[key])
	}
	return f.top(len(types))
}

// compute adds an instruction that is no branch.
func (f *flattener) compute(in *wasm.Instruction, operands int, results ...byte) *step {
	s := &step{op: in.Op, raw: in.Raw}
	s.reads = f.pop(operands)
	s.writes = f.push(results...)
	f.add(s)
	return s
}

// instruction adds the steps for an instruction, and returns what function.original needs to know about it.
func (f *flattener) instruction(in *wasm.Instruction) instruction {
	op := in.Op
	out := instruction{op: op, raw: in.Raw}
	if f.unreachableDepth > 0 {
		f.skipUnreachable(op)
		return out
	}
	switch op {
	case wasm.OpEnd, wasm.OpElse:
		f.closeBlock(op)
	case wasm.OpBlock, wasm.OpLoop, wasm.OpIf:
		t := f.m.BlockType(in)
		if t.Params != "" {
			refuse("a block has parameters")
		}
		out.operands = f.operands()
		f.openBlock(op, t.Results)
	case wasm.OpUnreachable:
		f.compute(in, 0)
		f.unreachableDepth = 1
	case wasm.OpReturn:
		f.compute(in, len(f.Results))
		f.unreachableDepth = 1
	case wasm.OpBr, wasm.OpBrIf:
		f.branch(op, in.Index)
	case wasm.OpBrTable:
		f.branch(op, in.Labels...)
	case wasm.OpCall, wasm.OpCallIndirect:
		out.call = f.call(in)
		out.operands = f.operands()
	default:
		f.plain(in)
	}
	return out
}

// skipUnreachable skips the code after an unconditional branch, up to the else or end of the branch's block.
// Such code can pop operands that were never pushed, so it must not touch the stack.
func (f *flattener) skipUnreachable(op wasm.Opcode) {
	inSkippedBlock := f.unreachableDepth > 1
	switch {
	case op == wasm.OpBlock, op == wasm.OpLoop, op == wasm.OpIf:
		f.unreachableDepth++
	case inSkippedBlock && op == wasm.OpEnd:
		f.unreachableDepth--
	case !inSkippedBlock && (op == wasm.OpEnd || op == wasm.OpElse):
		f.closeBlock(op)
	}
}

func (f *flattener) call(in *wasm.Instruction) *step {
	var t wasm.FuncType
	if in.Op == wasm.OpCall {
		t = f.m.TypeOf(in.Index)
	} else {
		t = f.m.Types[in.Index]
		t.Params += wasm.Types(wasm.I32) // the index in the table
	}
	s := f.compute(in, len(t.Params), []byte(t.Results)...)
	s.callee = in.Index
	return s
}

// plain adds an instruction that does not affect the control flow.
func (f *flattener) plain(in *wasm.Instruction) {
	switch in.Op {
	case wasm.OpLocalGet:
		f.addCopy([]int{int(in.Index)}, f.push(f.locals[in.Index]))
	case wasm.OpLocalSet:
		f.addCopy(f.pop(1), []int{int(in.Index)})
	case wasm.OpLocalTee:
		f.addCopy(f.top(1), []int{int(in.Index)})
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

// openBlock handles a block, loop or if. The label of a loop is at its start. closeBlock adds the other labels.
// For example, "if A else B end" becomes:
//
//	jump to elseLabel if the condition is zero
//	A
//	jump to label
//	elseLabel: B
//	label:
func (f *flattener) openBlock(op wasm.Opcode, results string) block {
	b := block{label: &step{op: wasm.OpBlock}}
	switch op {
	case wasm.OpLoop:
		b.label.op = wasm.OpLoop
		f.add(b.label)
	case wasm.OpIf:
		b.elseLabel = &step{op: wasm.OpBlock}
		f.add(&step{op: wasm.OpIf, reads: f.pop(1), targets: []*step{b.elseLabel}})
	}
	for _, t := range []byte(results) {
		b.results = append(b.results, f.newLocal(t))
	}
	b.height = len(f.stack)
	f.blocks = append(f.blocks, b)
	return b
}

// closeBlock handles an else or an end. Every path to the end of a block copies its results to block.results,
// from where they are pushed after the label.
func (f *flattener) closeBlock(op wasm.Opcode) {
	b := f.enclosing(0)
	if f.unreachableDepth == 0 {
		f.addCopy(f.pop(len(b.results)), b.results)
	}
	f.stack = f.stack[:b.height]
	f.unreachableDepth = 0
	if op == wasm.OpElse {
		f.add(&step{op: wasm.OpBr, targets: []*step{b.label}})
	}
	if b.elseLabel != nil {
		f.add(b.elseLabel)
		b.elseLabel = nil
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
		f.addCopy([]int{local}, f.push(f.locals[local]))
	}
	f.blocks = f.blocks[:len(f.blocks)-1]
}

// branch handles br, br_if and br_table. A depth of 0 is the innermost block.
func (f *flattener) branch(op wasm.Opcode, depths ...uint32) {
	s := &step{op: op}
	if op != wasm.OpBr {
		s.reads = f.pop(1)
	}
	for _, depth := range depths {
		b := f.enclosing(int(depth))
		s.targets = append(s.targets, b.label)
		if b.label.op != wasm.OpLoop && len(b.results) > 0 {
			f.addCopy(f.top(len(b.results)), b.results) // harmless if the branch is not taken
		}
	}
	f.add(s)
	if op != wasm.OpBrIf {
		f.unreachableDepth = 1
	}
}
