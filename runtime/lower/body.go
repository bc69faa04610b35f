package lower

import "github.com/windrow-dev/windrow/runtime/wasm"

// Target describes the module that rewritten functions become part of.
type Target struct {
	Source *wasm.Module // has the types and tags that the original code refers to
	// TagGlobal and ValueGlobal are mutable i32 globals that hold the exception in flight. The tag is 0 if there is none.
	TagGlobal, ValueGlobal uint32
	TypeIndex              func(wasm.FuncType) uint32
	TagNumber              func(tag uint32) uint32 // returns the value of TagGlobal for a tag of Source
}

// Body builds the new code of one function:
//
//	block        ;; trap
//	  block      ;; unwind: an exception leaves the function
//	    …
//	    return
//	  end
//	  zeros
//	  return
//	end
//	unreachable
//
// The new code has more blocks than the original. So a branch target is kept as a level, which counts the blocks of the
// new code from the outside. Level 0 is the function itself.
type Body struct {
	// Code is the code so far. The caller can append instructions that neither open blocks nor branch.
	Code wasm.Writer

	target  *Target
	results string
	labels  []label // the open blocks of the original code
	open    uint32  // number of open blocks in the new code
	caught  int     // number of legacy handlers that the code is in

	locals     []wasm.Locals
	localCount uint32 // including the parameters
	added      map[addedLocal]uint32
}

// Levels of the outer blocks.
const trapLevel, unwindLevel = 1, 2

// label is an open block of the original code.
type label struct {
	level   uint32 // target of branches
	handler uint32 // target of exceptions in the block
	try     bool
	clauses []wasm.Catch // of a try_table
	// catching is set within a handler of a legacy try. Two locals then keep its exception for rethrow.
	catching             bool
	savedTag, savedValue uint32
}

// addedLocal identifies a local that only the new code has. Code that uses the same purpose shares the local.
type addedLocal struct {
	valueType byte
	purpose   string
	depth     int
}

// NewBody begins a function. Pass all its instructions to Add, or write their replacements to Code.
func (t *Target) NewBody(signature wasm.FuncType, locals []wasm.Locals) *Body {
	b := &Body{
		target: t, results: signature.Results, labels: []label{{handler: unwindLevel}}, open: 1,
		localCount: uint32(len(signature.Params)), added: map[addedLocal]uint32{},
	}
	for _, group := range locals {
		b.locals = append(b.locals, wasm.Locals{Count: group.Count, Type: plainType(group.Type)})
		b.localCount += group.Count
	}
	b.locals = append(b.locals, wasm.Locals{Type: wasm.I32}) // the first group of added ones
	b.block()
	b.block()
	return b
}

// Add rewrites an instruction, which it may change.
func (b *Body) Add(in *wasm.Instruction) {
	switch in.Op {
	case wasm.OpBlock, wasm.OpLoop, wasm.OpIf:
		b.labels = append(b.labels, label{level: b.open, handler: b.label(0).handler})
		b.begin(in.Op, in)
	case wasm.OpEnd:
		b.endBlock()
	case wasm.OpBr, wasm.OpBrIf:
		b.branch(in.Op, b.label(in.Index).level)
	case wasm.OpBrTable:
		for i, depth := range in.Labels {
			in.Labels[i] = b.open - 1 - b.label(depth).level
		}
		b.Code.Instruction(in)
	case wasm.OpSelectTyped:
		in.Type = plainType(in.Type)
		b.Code.Instruction(in)
	case wasm.OpRefNull:
		b.Code.Zeros(wasm.Types(plainType(in.Type)))
	default:
		switch in.Op.Spec().Extension {
		case wasm.Exceptions, wasm.ExceptionRefs:
			b.exception(in)
		case wasm.Atomics:
			b.atomic(in)
		default:
			b.Code.Put(in.Raw...)
		}
	}
}

// Propagate branches to the nearest handler if an exception is in flight. It must follow each call that can throw.
func (b *Body) Propagate() {
	b.Code.Op(wasm.OpGlobalGet, b.target.TagGlobal)
	b.branch(wasm.OpBrIf, b.label(0).handler)
}

// TrapIf adds code that traps unless an i32 global is 0.
func (b *Body) TrapIf(global uint32) {
	b.Code.Op(wasm.OpGlobalGet, global)
	b.branch(wasm.OpBrIf, trapLevel)
}

// Finish returns the locals and the code.
func (b *Body) Finish() []byte {
	b.end()
	b.Code.Zeros(b.results)
	b.Code.Put(wasm.OpReturn, wasm.OpEnd, wasm.OpUnreachable, wasm.OpEnd)
	var out wasm.Writer
	out.Locals(b.locals)
	return append(out, b.Code...)
}

// local returns the index of an added local, and declares it at its first use.
func (b *Body) local(valueType byte, purpose string, depth int) uint32 {
	key := addedLocal{valueType, purpose, depth}
	if index, ok := b.added[key]; ok {
		return index
	}
	if b.locals[len(b.locals)-1].Type != valueType {
		b.locals = append(b.locals, wasm.Locals{Type: valueType})
	}
	b.locals[len(b.locals)-1].Count++
	b.added[key] = b.localCount
	b.localCount++
	return b.added[key]
}

// pop moves the top operand into an added local, and returns its index.
func (b *Body) pop(valueType byte, purpose string) uint32 {
	index := b.local(valueType, purpose, 0)
	b.Code.Op(wasm.OpLocalSet, index)
	return index
}

func (b *Body) push(locals ...uint32) {
	for _, index := range locals {
		b.Code.Op(wasm.OpLocalGet, index)
	}
}

func (b *Body) label(depth uint32) *label { return &b.labels[len(b.labels)-1-int(depth)] }

func (b *Body) branch(op wasm.Opcode, level uint32) { b.Code.Op(op, b.open-1-level) }

// begin opens a block that has the type of an original one.
func (b *Body) begin(op wasm.Opcode, original *wasm.Instruction) {
	in := wasm.Instruction{Op: op, Type: plainType(original.Type)}
	if in.Type == 0 {
		in.Index = b.target.TypeIndex(b.target.Source.Types[original.Index])
	}
	b.Code.Instruction(&in)
	b.open++
}

func (b *Body) block() {
	b.Code.Put(wasm.OpBlock, wasm.Void)
	b.open++
}

func (b *Body) end() {
	b.Code.Put(wasm.OpEnd)
	b.open--
}

func (b *Body) endBlock() {
	switch {
	case len(b.labels) == 1:
		b.Code.Put(wasm.OpReturn)
	case b.label(0).try:
		b.endTry(b.label(1).handler)
	default:
		b.end()
		b.labels = b.labels[:len(b.labels)-1]
	}
}
