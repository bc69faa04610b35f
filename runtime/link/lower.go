package link

import "github.com/windrow-dev/windrow/runtime/wasm"

// This file rewrites the code of a function. Exceptions become ordinary branches: a throw stores its
// tag and its value in two globals, and branches to the nearest handler. A function without a handler
// returns zeros. After each call that can throw, the caller looks at the tag. The new code is
//
//	block        ;; trap
//	  block      ;; unwind
//	    …
//	    return
//	  end
//	  zeros
//	  return
//	end
//	unreachable

// Levels of the outer blocks. Level 0 is the function itself.
const trapLevel, unwindLevel = 1, 2

// tagNumbers contains the values of the tag global. It is 0 while nothing is thrown.
var tagNumbers = map[string]uint32{"__cpp_exception": 1, "__c_longjmp": 2}

// shortFunction is the length in bytes up to which a function without calls does not look at the
// stop variable when it starts, as in module.Prepare.
const shortFunction = 256

// label is an open block of the original code. Its levels count the open blocks of the new code.
type label struct {
	level    uint32 // target of branches
	handler  uint32 // target of exceptions in the block
	try      bool
	catching bool   // the code is in a handler of the try
	saved    uint32 // first of two locals with the caught tag and value
}

// lowering is the state while one function is rewritten.
type lowering struct {
	*unit
	w             wasm.Writer
	labels        []label
	open          uint32 // number of open blocks in the new code
	locals, added uint32 // of the original code, with parameters; and of the new code
	caught        uint32 // number of handlers that the code is in
	passes        bool   // exceptions from indirect calls pass through the function
}

// lower returns the new code of a function.
func (u *unit) lower(index int) []byte {
	f := &u.functions[index]
	locals, code := wasm.SplitBody(f.body)
	l := lowering{unit: u, open: 1, locals: uint32(len(f.Params)), labels: []label{{handler: unwindLevel}}, passes: u.unwinds[index]}
	for _, group := range locals {
		l.locals += group.Count
	}
	l.block()
	l.block()
	if uses := u.uses[index]; len(uses.calls) > 0 || uses.indirect || len(f.body) > shortFunction {
		l.branchIf(u.out.stop, trapLevel)
	}
	for in := range wasm.Instructions(code) {
		l.instruction(in)
	}
	l.end()
	l.w.Zeros(f.Results)
	l.w.Put(wasm.OpReturn, wasm.OpEnd, wasm.OpUnreachable, wasm.OpEnd)

	var out wasm.Writer
	out.Locals(append(locals, wasm.Locals{Count: l.added, Type: wasm.I32}))
	return append(out, l.w...)
}

func (l *lowering) block() {
	l.w.Put(wasm.OpBlock, wasm.Void)
	l.open++
}

func (l *lowering) end() {
	l.w.Put(wasm.OpEnd)
	l.open--
}

func (l *lowering) branch(op wasm.Opcode, level uint32) { l.w.Op(op, l.open-1-level) }

func (l *lowering) branchIf(global, level uint32) {
	l.w.Op(wasm.OpGlobalGet, global)
	l.branch(wasm.OpBrIf, level)
}

func (l *lowering) label(depth uint32) *label {
	return &l.labels[len(l.labels)-1-int(depth)]
}

func (l *lowering) instruction(in *wasm.Instruction) {
	w := &l.w
	switch in.Op {
	case wasm.OpBlock, wasm.OpLoop, wasm.OpIf, wasm.OpTry:
		l.begin(in)
	case wasm.OpEnd:
		l.endBlock()
	case wasm.OpCatch, wasm.OpCatchAll, wasm.OpDelegate, wasm.OpThrow, wasm.OpRethrow:
		l.exception(in)
	case wasm.OpBr, wasm.OpBrIf:
		l.branch(in.Op, l.label(in.Index).level)
	case wasm.OpBrTable:
		for i, depth := range in.Labels {
			in.Labels[i] = l.open - 1 - l.label(depth).level
		}
		w.Instruction(in)
	case wasm.OpCall:
		w.Op(wasm.OpCall, l.indexes[in.Index])
		if l.throws[in.Index] {
			l.branchIf(l.out.tag, l.label(0).handler)
		}
	case wasm.OpCallIndirect:
		w.Op(wasm.OpCallIndirect, l.out.typeOf(l.Types[in.Index]), 0) // the only table
		if l.passes {
			l.branchIf(l.out.tag, l.label(0).handler)
		} else {
			l.branchIf(l.out.tag, trapLevel) // the code would continue as if the call had returned zero
		}
	case wasm.OpGlobalGet:
		w.Put(l.accesses[in.Index].read...)
	case wasm.OpGlobalSet:
		if a := l.accesses[in.Index]; a.variable {
			w.Op(wasm.OpGlobalSet, a.index)
		} else {
			w.Put(wasm.OpDrop) // readers have the value as a constant
		}
	default:
		w.Put(in.Raw...)
	}
}

// begin opens a block. A try becomes two: its body is in the inner one, and its handlers follow that.
func (l *lowering) begin(in *wasm.Instruction) {
	opened := label{level: l.open, handler: l.label(0).handler, try: in.Op == wasm.OpTry}
	if opened.try {
		in.Op, opened.handler = wasm.OpBlock, l.open+1
	}
	if in.Type == 0 {
		s := l.Types[in.Index]
		if opened.try && s.Params != "" {
			refuse("a try has parameters")
		}
		in.Index = l.out.typeOf(s)
	}
	l.w.Instruction(in)
	l.open++
	l.labels = append(l.labels, opened)
	switch {
	case opened.try:
		l.block()
	case in.Op == wasm.OpLoop:
		l.branchIf(l.out.stop, trapLevel)
	}
}

func (l *lowering) endBlock() {
	switch {
	case len(l.labels) == 1:
		l.w.Put(wasm.OpReturn)
		l.labels = nil
	case l.label(0).try:
		l.endTry(l.label(1).handler)
	default:
		l.end()
		l.labels = l.labels[:len(l.labels)-1]
	}
}

func (l *lowering) exception(in *wasm.Instruction) {
	w, inner := &l.w, l.label(0)
	switch in.Op {
	case wasm.OpThrow:
		w.Op(wasm.OpGlobalSet, l.out.value)
		w.Const(l.tagNumber(in))
		w.Op(wasm.OpGlobalSet, l.out.tag)
		l.branch(wasm.OpBr, inner.handler)
	case wasm.OpRethrow:
		saved := l.label(in.Index).saved
		w.Op(wasm.OpLocalGet, saved)
		w.Op(wasm.OpGlobalSet, l.out.tag)
		w.Op(wasm.OpLocalGet, saved+1)
		w.Op(wasm.OpGlobalSet, l.out.value)
		l.branch(wasm.OpBr, inner.handler)
	case wasm.OpDelegate:
		l.endTry(l.label(in.Index + 1).handler)
	default:
		l.catch(in)
	}
}

func (l *lowering) tagNumber(in *wasm.Instruction) uint32 {
	number, ok := tagNumbers[l.tags[in.Index]]
	if !ok {
		refuse("it has exceptions that are not those of C++ or longjmp")
	}
	return number
}

// catch ends the body of a try or its previous handler, and begins a handler.
func (l *lowering) catch(in *wasm.Instruction) {
	w, try := &l.w, l.label(0)
	l.branch(wasm.OpBr, try.level)
	l.end()
	if !try.catching {
		try.catching, try.handler, try.saved = true, l.label(1).handler, l.locals+2*l.caught
		l.caught++
		l.added = max(l.added, 2*l.caught)
	}
	l.block()
	if in.Op == wasm.OpCatch {
		w.Op(wasm.OpGlobalGet, l.out.tag)
		w.Const(l.tagNumber(in))
		w.Put(wasm.OpI32Ne, wasm.OpBrIf, 0) // to the next handler
	}
	w.Op(wasm.OpGlobalGet, l.out.tag)
	w.Op(wasm.OpLocalSet, try.saved)
	w.Op(wasm.OpGlobalGet, l.out.value)
	w.Op(wasm.OpLocalSet, try.saved+1)
	w.Const(0)
	w.Op(wasm.OpGlobalSet, l.out.tag)
	if in.Op == wasm.OpCatch {
		w.Op(wasm.OpLocalGet, try.saved+1)
	}
}

// endTry ends a try. An exception that none of its handlers has taken goes to the given level.
func (l *lowering) endTry(outer uint32) {
	try := l.label(0)
	l.branch(wasm.OpBr, try.level)
	l.end()
	l.branch(wasm.OpBr, outer)
	l.end()
	if try.catching {
		l.caught--
	}
	l.labels = l.labels[:len(l.labels)-1]
}
