package wasm

import (
	"math"
	"slices"
)

// validator checks the indexes and the types in the code of functions, with the algorithm in the appendix of the
// specification. The engine's compiler relies on them for memory safety. It reuses its memory for each function.
type validator struct {
	*decoder
	at int // offset of the current instruction

	params     string
	localEnds  []int  // for each group of locals, the index after its last one
	localTypes []byte // of each group
	locals     int    // number of them, with the parameters

	stack  []byte // types of the operands
	blocks []block
}

// block is an open block. The outermost one is the function.
type block struct {
	FuncType
	op     Opcode // that began its current part
	height int    // of the stack outside
	// unreachable is set after an unconditional branch. Missing operands then have whatever type is needed.
	unreachable bool
}

// anyType is the type of a missing operand in unreachable code. It gets on the stack only as the result of a select
// between two such operands, so it can only be the lowest operand of its block.
const anyType = 0

// maxOperands bounds the memory for the stack. A call of two bytes can add a thousand operands.
const maxOperands = 1 << 20

func (v *validator) validate(r *Reader, t FuncType) {
	v.readLocals(r, t.Params)
	v.stack = v.stack[:0]
	v.blocks = append(v.blocks[:0], block{FuncType: FuncType{Results: t.Results}, op: OpBlock})
	var in Instruction
	for len(v.blocks) > 0 {
		v.at = r.pos
		spec := r.instruction(&in)
		if len(v.m.Memories) == 0 && usesMemory(spec.Immediates) {
			invalid(v.at, "the code uses memory, but the module has none")
		}
		if spec.Extension != 0 {
			v.use(v.at, spec.Extension)
		}
		switch {
		case spec.Fixed:
			v.apply(spec.Type)
		case spec.Extension != 0:
			v.exception(&in)
		case in.Op <= OpCallIndirect:
			v.control(&in)
		case in.Op <= OpGlobalSet:
			v.variable(&in)
		default:
			v.reference(&in)
		}
		if len(v.stack) > maxOperands {
			fail(CodeLimit, v.at, "the function has more than %s values on its stack: split it", Thousands(maxOperands))
		}
	}
	if r.More() {
		invalid(r.pos, "there is code after the end of the function")
	}
}

func usesMemory(i Immediates) bool {
	return i == ImmAccess || i == ImmAccessLane || i == ImmMemory || i == ImmTwoMemories || i == ImmDataMemory
}

func (v *validator) readLocals(r *Reader, params string) {
	at := r.pos
	v.params, v.locals = params, len(params)
	v.localEnds, v.localTypes = v.localEnds[:0], v.localTypes[:0]
	for range v.countMore(r, "groups of locals in one function", 0, v.Locals, 2) {
		v.locals += int(r.U32())
		v.localEnds = append(v.localEnds, v.locals)
		v.localTypes = append(v.localTypes, r.valueType())
	}
	if exceeds(v.locals, v.Locals) {
		fail(CodeLimit, at, "the function has %s locals including parameters; the limit is %s. Split it, or keep its variables in memory%s",
			Thousands(v.locals), Thousands(v.Locals), v.LimitAdvice)
	}
	if v.locals > math.MaxUint32 {
		invalid(at, "the number of locals has more than 32 bits")
	}
}

func (v *validator) innermost() *block { return &v.blocks[len(v.blocks)-1] }

func (v *validator) push(t byte) { v.stack = append(v.stack, t) }

// peek checks the types of the top operands, and returns how many of them are on the stack. It compares them
// all at once, because a br_table can ask for a thousand with each of its bytes.
func (v *validator) peek(want string) int {
	b := v.innermost()
	n := min(len(want), len(v.stack)-b.height)
	have := v.stack[len(v.stack)-n:]
	if n > 0 && have[0] == anyType {
		have = have[1:]
	}
	missing := n < len(want) && !b.unreachable
	if missing || string(have) != want[len(want)-len(have):] {
		invalid(v.at, "type mismatch: the instruction needs %s, but the stack has %s. Build the module again", formatTypes(want), formatTypes(string(have)))
	}
	return n
}

func (v *validator) popAll(want string) {
	rest := len(v.stack) - len(want)
	// Nearly all instructions have at most two operands, and find them.
	short := len(want) <= 2 && rest >= v.innermost().height
	switch {
	case want == "":
	case short && v.stack[rest] == want[0] && v.stack[len(v.stack)-1] == want[len(want)-1]:
		v.stack = v.stack[:rest]
	default:
		v.stack = v.stack[:len(v.stack)-v.peek(want)]
	}
}

func (v *validator) pop(want ...byte) { v.popAll(string(want)) }

func (v *validator) popAny() byte {
	b := v.innermost()
	if len(v.stack) == b.height {
		if !b.unreachable {
			invalid(v.at, "type mismatch: the instruction needs an operand, but the stack is empty. Build the module again")
		}
		return anyType
	}
	t := v.stack[len(v.stack)-1]
	v.stack = v.stack[:len(v.stack)-1]
	return t
}

func (v *validator) apply(t FuncType) {
	v.popAll(t.Params)
	if len(t.Results) == 1 {
		v.push(t.Results[0])
	} else {
		v.stack = append(v.stack, t.Results...)
	}
}

// jump ends the reachable code of a block with an instruction that takes the given operands.
func (v *validator) jump(operands string) {
	v.peek(operands)
	b := v.innermost()
	b.unreachable = true
	v.stack = v.stack[:b.height]
}

func (v *validator) open(in *Instruction) {
	if in.Type == 0 {
		checkIndex(v.at, "type", in.Index, len(v.m.Types))
	}
	if exceeds(len(v.blocks), v.Depth) {
		fail(CodeLimit, v.at, "blocks are nested more than %s levels deep: simplify the function or split it", Thousands(v.Depth))
	}
	t := v.m.BlockType(in)
	v.apply(FuncType{t.Params, t.Params})
	v.blocks = append(v.blocks, block{FuncType: t, op: in.Op, height: len(v.stack) - len(t.Params)})
}

// nextPart ends the current part of a block, such as the first arm of an if. The next one begins with the given operands.
func (v *validator) nextPart(op Opcode, operands string) {
	b := v.innermost()
	v.popAll(b.Results)
	if extra := len(v.stack) - b.height; extra > 0 {
		invalid(v.at, "type mismatch: a block ends with %d values more than its results. Build the module again", extra)
	}
	b.op, b.unreachable = op, false
	v.stack = append(v.stack, operands...)
}

func (v *validator) end() {
	b := v.innermost()
	if b.op == OpIf { // it has an empty else
		v.nextPart(OpElse, b.Params)
	}
	v.nextPart(OpEnd, b.Results)
	v.blocks = v.blocks[:len(v.blocks)-1]
}

func (v *validator) target(depth uint32) *block {
	if int(depth) >= len(v.blocks) {
		invalid(v.at, "a branch leaves %d blocks, but only %d are open", depth, len(v.blocks))
	}
	return &v.blocks[len(v.blocks)-1-int(depth)]
}

// label returns the types that a branch passes.
func (v *validator) label(depth uint32) string {
	b := v.target(depth)
	if b.op == OpLoop {
		return b.Params
	}
	return b.Results
}

func (v *validator) control(in *Instruction) {
	switch in.Op {
	case OpUnreachable:
		v.jump("")
	case OpBlock, OpLoop:
		v.open(in)
	case OpIf:
		v.pop(I32)
		v.open(in)
	case OpElse:
		if v.innermost().op != OpIf {
			invalid(v.at, "an else without an if")
		}
		v.nextPart(OpElse, v.innermost().Params)
	case OpEnd:
		v.end()
	case OpBr:
		v.jump(v.label(in.Index))
	case OpBrIf:
		types := v.label(in.Index)
		v.pop(I32)
		v.apply(FuncType{types, types})
	case OpBrTable:
		v.branchTable(in.Labels)
	case OpReturn:
		v.jump(v.blocks[0].Results)
	case OpCall:
		checkIndex(v.at, "function", in.Index, len(v.m.Functions))
		v.apply(v.m.TypeOf(in.Index))
	case OpCallIndirect:
		checkIndex(v.at, "type", in.Index, len(v.m.Types))
		checkElementType(v.at, FuncRef, v.table(in.Table))
		v.pop(I32)
		v.apply(v.m.Types[in.Index])
	default:
		v.noRule(in)
	}
}

// noRule refuses an instruction that was added to the list, but not to the validator.
func (v *validator) noRule(in *Instruction) {
	fail(CodeUnsupported, v.at, "the instruction 0x%02x is not supported", in.Op)
}

func (v *validator) branchTable(labels []uint32) {
	v.checkLimit(v.at, "targets in one br_table", len(labels)-1, v.BranchTargets)
	arity := len(v.label(labels[len(labels)-1]))
	v.pop(I32)
	for _, depth := range labels {
		types := v.label(depth)
		if len(types) != arity {
			invalid(v.at, "type mismatch: the targets of a br_table take %d and %d values. Build the module again", len(types), arity)
		}
		v.peek(types)
	}
	v.jump("")
}

func (v *validator) exception(in *Instruction) {
	within := func(b *block, parts ...Opcode) {
		if !slices.Contains(parts, b.op) {
			invalid(v.at, "the instruction 0x%02x is outside its try", in.Op)
		}
	}
	switch in.Op {
	case OpTryTable:
		for _, c := range in.Catches {
			v.catchClause(c)
		}
		v.open(in)
	case OpThrowRef:
		v.jump(Types(ExnRef))
	case OpTry:
		v.open(in)
	case OpCatch:
		within(v.innermost(), OpTry, OpCatch)
		v.nextPart(OpCatch, v.tag(in.Index))
	case OpCatchAll:
		within(v.innermost(), OpTry, OpCatch)
		v.nextPart(OpCatchAll, "")
	case OpDelegate:
		within(v.innermost(), OpTry)
		v.end()
		v.target(in.Index)
	case OpThrow:
		v.jump(v.tag(in.Index))
	case OpRethrow:
		within(v.target(in.Index), OpCatch, OpCatchAll)
		v.jump("")
	default:
		v.noRule(in)
	}
}

func (v *validator) catchClause(c Catch) {
	var values string
	if !c.All {
		values = v.tag(c.Tag)
	}
	if c.Ref {
		values += Types(ExnRef)
	}
	if want := v.label(c.Label); values != want {
		invalid(v.at, "type mismatch: a catch passes %s, but its label needs %s. Build the module again", formatTypes(values), formatTypes(want))
	}
}

// variable checks the instructions for locals and globals, and those that take operands of any type.
func (v *validator) variable(in *Instruction) {
	switch in.Op {
	case OpDrop:
		v.popAny()
	case OpSelect:
		v.pop(I32)
		second, first := v.popAny(), v.popAny()
		differ := first != second && first != anyType
		if differ || IsReference(second) {
			invalid(v.at, "type mismatch: select needs two numbers or vectors of the same type. Build the module again")
		}
		v.push(second)
	case OpSelectTyped:
		v.pop(in.Type, in.Type, I32)
		v.push(in.Type)
	case OpLocalGet:
		v.push(v.local(in.Index))
	case OpLocalSet:
		v.pop(v.local(in.Index))
	case OpLocalTee:
		t := v.local(in.Index)
		v.pop(t)
		v.push(t)
	case OpGlobalGet:
		v.push(v.global(in.Index).Type)
	case OpGlobalSet:
		g := v.global(in.Index)
		if !g.Mutable {
			invalid(v.at, "global.set of global %d, which is constant", in.Index)
		}
		v.pop(g.Type)
	default:
		v.noRule(in)
	}
}

// reference checks the instructions for references, tables and segments.
func (v *validator) reference(in *Instruction) {
	switch in.Op {
	case OpRefNull:
		v.push(in.Type)
	case OpRefIsNull:
		t := v.popAny()
		if t == ExnRef { // package lower does not track the types of operands
			fail(CodeUnsupported, v.at, "ref.is_null of an exception is not supported: keep a flag beside the exnref")
		}
		if t != anyType && !IsReference(t) {
			invalid(v.at, "type mismatch: ref.is_null needs a reference, but the stack has %s. Build the module again", typeNames[t])
		}
		v.push(I32)
	case OpRefFunc:
		checkIndex(v.at, "function", in.Index, len(v.m.Functions))
		if !v.referenced[in.Index] {
			invalid(v.at, "ref.func of function %d, which no element segment declares", in.Index)
		}
		v.push(FuncRef)
	case OpTableGet:
		t := v.table(in.Index)
		v.pop(I32)
		v.push(t)
	case OpTableSet:
		v.pop(I32, v.table(in.Index))
	case OpTableGrow:
		v.pop(v.table(in.Index), I32)
		v.push(I32)
	case OpTableSize:
		v.table(in.Index)
		v.push(I32)
	case OpTableFill:
		v.pop(I32, v.table(in.Index), I32)
	case OpTableCopy:
		checkElementType(v.at, v.table(in.Table), v.table(in.Index))
		v.pop(I32, I32, I32)
	case OpTableInit:
		checkElementType(v.at, v.elementSegment(in.Index), v.table(in.Table))
		v.pop(I32, I32, I32)
	case OpElemDrop:
		v.elementSegment(in.Index)
	case OpMemoryInit:
		v.dataSegment(in.Index)
		v.pop(I32, I32, I32)
	case OpDataDrop:
		v.dataSegment(in.Index)
	default:
		v.noRule(in)
	}
}

// The remaining methods check an index, and return the type of its entry.

func (v *validator) local(index uint32) byte {
	if int(index) < len(v.params) {
		return v.params[index]
	}
	checkIndex(v.at, "local", index, v.locals)
	group, _ := slices.BinarySearch(v.localEnds, int(index)+1)
	return v.localTypes[group]
}

func (v *validator) global(index uint32) *Global {
	checkIndex(v.at, "global", index, len(v.m.Globals))
	return &v.m.Globals[index]
}

func (v *validator) table(index uint32) byte {
	checkIndex(v.at, "table", index, len(v.m.Tables))
	return v.m.Tables[index].Type
}

func (v *validator) tag(index uint32) string {
	checkIndex(v.at, "tag", index, len(v.m.Tags))
	return v.m.Types[v.m.Tags[index]].Params
}

func (v *validator) elementSegment(index uint32) byte {
	checkIndex(v.at, "element segment", index, len(v.m.Elements))
	return v.m.Elements[index].Type
}

func (v *validator) dataSegment(index uint32) {
	if !v.m.DataCount {
		invalid(v.at, "the code uses a data segment, but the module has no data count section")
	}
	checkIndex(v.at, "data segment", index, v.dataCount)
}
