package link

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
	w             writer
	labels        []label
	open          uint32 // number of open blocks in the new code
	locals, added uint32 // of the original code, with parameters; and of the new code
	caught        uint32 // number of handlers that the code is in
	passes        bool   // exceptions from indirect calls pass through the function
}

// lower returns the new code of a function.
func (u *unit) lower(index int) []byte {
	f := &u.functions[index]
	r, locals := f.instructions()
	declarations := reader{f.body[:len(f.body)-len(r.b)]}
	l := lowering{unit: u, open: 1, locals: uint32(len(f.params)) + locals, labels: []label{{handler: unwindLevel}}, passes: u.unwinds[index]}
	l.block()
	l.block()
	if uses := u.uses[index]; len(uses.calls) > 0 || uses.indirect || len(f.body) > shortFunction {
		l.branchIf(u.out.stop, trapLevel)
	}
	for len(l.labels) > 0 {
		l.instruction(r.instruction())
	}
	l.end()
	l.w.zeros(f.results)
	l.w.put(opReturn, opEnd, opUnreachable, opEnd)

	out := make(writer, 0, len(declarations.b)+len(l.w)+8)
	out.u32(declarations.u32() + 1)
	out.put(declarations.b...)
	out.u32(l.added)
	out.put(i32)
	return append(out, l.w...)
}

func (l *lowering) block()                       { l.w.put(opBlock, void); l.open++ }
func (l *lowering) end()                         { l.w.put(opEnd); l.open-- }
func (l *lowering) branch(op byte, level uint32) { l.w.op(op, l.open-1-level) }

func (l *lowering) branchIf(global, level uint32) {
	l.w.op(opGlobalGet, global)
	l.branch(opBrIf, level)
}

func (l *lowering) label(depth int64) *label {
	at(l.labels, depth, "label")
	return &l.labels[len(l.labels)-1-int(depth)]
}

func (l *lowering) instruction(in instruction) {
	w := &l.w
	switch in.op {
	case opBlock, opLoop, opIf, opTry:
		l.begin(in)
	case opEnd:
		l.endBlock()
	case opCatch, opCatchAll, opDelegate, opThrow, opRethrow:
		l.exception(in)
	case opElse:
		if l.label(0).try {
			refuse("a try has an else")
		}
		w.put(opElse)
	case opBr, opBrIf:
		l.branch(in.op, l.label(in.arg).level)
	case opBrTable:
		r := reader{in.raw[1:]}
		for w.op(opBrTable, r.u32()); r.more(); {
			w.u32(l.open - 1 - l.label(int64(r.u32())).level)
		}
	case opCall:
		if w.op(opCall, l.indexes[in.arg]); l.throws[in.arg] {
			l.branchIf(l.out.tag, l.label(0).handler)
		}
	case opCallIndirect:
		w.op(opCallIndirect, l.out.typeOf(at(l.types, in.arg, "type")))
		w.put(0) // the only table
		if l.passes {
			l.branchIf(l.out.tag, l.label(0).handler)
		} else {
			l.branchIf(l.out.tag, trapLevel) // the code would continue as if the call had returned zero
		}
	case opGlobalGet:
		w.put(at(l.accesses, in.arg, "global").read...)
	case opGlobalSet:
		if a := at(l.accesses, in.arg, "global"); a.variable {
			w.op(opGlobalSet, a.index)
		} else {
			w.put(opDrop) // readers have the value as a constant
		}
	default:
		w.put(in.raw...)
	}
}

// begin opens a block. A try becomes two: its body is in the inner one, and its handlers follow that.
func (l *lowering) begin(in instruction) {
	opened := label{level: l.open, handler: l.label(0).handler, try: in.op == opTry}
	if opened.try {
		in.op, opened.handler = opBlock, l.open+1
	}
	if in.arg >= 0 {
		s := at(l.types, in.arg, "type")
		if opened.try && s.params != "" {
			refuse("a try has parameters")
		}
		in.arg = int64(l.out.typeOf(s))
	} else if t := byte(in.arg) & 0x7f; in.arg < -64 || t != void && t != funcref && t != externref && t < v128 {
		refuse("a block has an unknown type")
	}
	l.w.put(in.op)
	l.w.signed(in.arg)
	l.open++
	l.labels = append(l.labels, opened)
	switch {
	case opened.try:
		l.block()
	case in.op == opLoop:
		l.branchIf(l.out.stop, trapLevel)
	}
}

func (l *lowering) endBlock() {
	switch {
	case len(l.labels) == 1:
		l.w.put(opReturn)
		l.labels = nil
	case l.label(0).try:
		l.endTry(l.label(1).handler)
	default:
		l.end()
		l.labels = l.labels[:len(l.labels)-1]
	}
}

func (l *lowering) exception(in instruction) {
	w, inner := &l.w, l.label(0)
	switch {
	case in.op == opThrow:
		w.op(opGlobalSet, l.out.value)
		w.constant(l.tagNumber(in))
		w.op(opGlobalSet, l.out.tag)
		l.branch(opBr, inner.handler)
	case in.op == opRethrow && l.label(in.arg).catching:
		saved := l.label(in.arg).saved
		w.op(opLocalGet, saved)
		w.op(opGlobalSet, l.out.tag)
		w.op(opLocalGet, saved+1)
		w.op(opGlobalSet, l.out.value)
		l.branch(opBr, inner.handler)
	case in.op == opRethrow || !inner.try:
		refuse("the instruction %#x is outside its try", in.op)
	case in.op == opDelegate:
		l.endTry(l.label(in.arg + 1).handler)
	default:
		l.catch(in)
	}
}

func (l *lowering) tagNumber(in instruction) uint32 {
	number, ok := tagNumbers[at(l.tags, in.arg, "tag")]
	if !ok {
		refuse("it has exceptions that are not those of C++ or longjmp")
	}
	return number
}

// catch ends the body of a try or its previous handler, and begins a handler.
func (l *lowering) catch(in instruction) {
	w, try := &l.w, l.label(0)
	l.branch(opBr, try.level)
	l.end()
	if !try.catching {
		try.catching, try.handler, try.saved = true, l.label(1).handler, l.locals+2*l.caught
		l.caught++
		l.added = max(l.added, 2*l.caught)
	}
	l.block()
	if in.op == opCatch {
		w.op(opGlobalGet, l.out.tag)
		w.constant(l.tagNumber(in))
		w.put(opNe, opBrIf, 0) // to the next handler
	}
	w.op(opGlobalGet, l.out.tag)
	w.op(opLocalSet, try.saved)
	w.op(opGlobalGet, l.out.value)
	w.op(opLocalSet, try.saved+1)
	w.constant(0)
	w.op(opGlobalSet, l.out.tag)
	if in.op == opCatch {
		w.op(opLocalGet, try.saved+1)
	}
}

// endTry ends a try. An exception that none of its handlers has taken goes to the given level.
func (l *lowering) endTry(outer uint32) {
	try := l.label(0)
	l.branch(opBr, try.level)
	l.end()
	l.branch(opBr, outer)
	l.end()
	if try.catching {
		l.caught--
	}
	l.labels = l.labels[:len(l.labels)-1]
}
