package lower

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// An exception has at most one i32. So an exnref becomes an i64, with that value in the high half and the number of the
// tag in the low half. No tag has the number 0.
var nullException = []byte{wasm.OpI64Const, 0}

func plainType(t byte) byte {
	if t == wasm.ExnRef {
		return wasm.I64
	}
	return t
}

func (b *Body) exception(in *wasm.Instruction) {
	w, t := &b.Code, b.target
	switch in.Op {
	case wasm.OpTry, wasm.OpTryTable:
		b.beginTry(in)
	case wasm.OpCatch, wasm.OpCatchAll:
		b.beginHandler(in)
	case wasm.OpDelegate:
		b.endTry(b.label(in.Index + 1).handler)
	case wasm.OpThrow:
		if b.hasValue(in.Index) {
			w.Op(wasm.OpGlobalSet, t.ValueGlobal)
		}
		b.setTag(t.TagNumber(in.Index))
		b.branch(wasm.OpBr, b.label(0).handler)
	case wasm.OpRethrow:
		b.push(b.label(in.Index).savedTag)
		w.Op(wasm.OpGlobalSet, t.TagGlobal)
		b.push(b.label(in.Index).savedValue)
		w.Op(wasm.OpGlobalSet, t.ValueGlobal)
		b.branch(wasm.OpBr, b.label(0).handler)
	case wasm.OpThrowRef:
		reference := b.pop(wasm.I64, "operand")
		b.push(reference, reference)
		w.Put(wasm.OpI32Wrap)
		w.Op(wasm.OpGlobalSet, t.TagGlobal)
		w.Put(wasm.OpI64Const, 32, wasm.OpI64ShrU, wasm.OpI32Wrap)
		w.Op(wasm.OpGlobalSet, t.ValueGlobal)
		b.Propagate()
		w.Put(wasm.OpUnreachable) // the reference is null
	}
}

func (b *Body) hasValue(tag uint32) bool {
	m := b.target.Source
	return m.Types[m.Tags[tag]].Params != ""
}

func (b *Body) setTag(number uint32) {
	b.Code.Const(number)
	b.Code.Op(wasm.OpGlobalSet, b.target.TagGlobal)
}

// skipUnless leaves the innermost block if the exception has another tag.
func (b *Body) skipUnless(tag uint32) {
	b.Code.Op(wasm.OpGlobalGet, b.target.TagGlobal)
	b.Code.Const(b.target.TagNumber(tag))
	b.Code.Put(wasm.OpI32Ne, wasm.OpBrIf, 0)
}

// beginTry opens the first two blocks of a try, in either encoding:
//
//	block $try
//	  block             ;; an exception in the body branches to its end
//	    body
//	    br $try
//	  end
//	  block             ;; one for each handler or clause
//	    br_if 0         ;; if the tag differs
//	    …               ;; a handler ends with br $try, and a clause with a branch to its label
//	  end
//	  br $outerHandler
//	end
func (b *Body) beginTry(in *wasm.Instruction) {
	try := label{level: b.open, handler: b.open + 1, try: true}
	if in.Op == wasm.OpTryTable {
		try.clauses = slices.Clone(in.Catches)
	}
	b.labels = append(b.labels, try)
	b.begin(wasm.OpBlock, in)
	inner := wasm.Instruction{Op: wasm.OpBlock, Type: wasm.Void}
	if params := b.target.Source.BlockType(in).Params; params != "" {
		inner.Type, inner.Index = 0, b.target.TypeIndex(wasm.FuncType{Params: params})
	}
	b.Code.Instruction(&inner)
	b.open++
}

// beginHandler ends the body of a legacy try or its previous handler, and begins the next handler.
func (b *Body) beginHandler(in *wasm.Instruction) {
	w, try := &b.Code, b.label(0)
	b.branch(wasm.OpBr, try.level)
	b.end()
	if !try.catching {
		try.catching, try.handler = true, b.label(1).handler
		try.savedTag, try.savedValue = b.local(wasm.I32, "tag", b.caught), b.local(wasm.I32, "value", b.caught)
		b.caught++
	}
	b.block()
	if in.Op == wasm.OpCatch {
		b.skipUnless(in.Index)
	}
	w.Op(wasm.OpGlobalGet, b.target.TagGlobal)
	w.Op(wasm.OpLocalSet, try.savedTag)
	w.Op(wasm.OpGlobalGet, b.target.ValueGlobal)
	w.Op(wasm.OpLocalSet, try.savedValue)
	b.setTag(0)
	if in.Op == wasm.OpCatch && b.hasValue(in.Index) {
		b.push(try.savedValue)
	}
}

// endTry ends a try. An exception that it has not caught goes to the given level.
func (b *Body) endTry(outer uint32) {
	try := *b.label(0)
	b.labels = b.labels[:len(b.labels)-1]
	if try.catching {
		b.caught--
	}
	b.branch(wasm.OpBr, try.level)
	b.end()
	for _, c := range try.clauses {
		b.clause(c)
	}
	b.branch(wasm.OpBr, outer)
	b.end()
}

func (b *Body) clause(c wasm.Catch) {
	w, t := &b.Code, b.target
	b.block()
	if !c.All {
		b.skipUnless(c.Tag)
		if b.hasValue(c.Tag) {
			w.Op(wasm.OpGlobalGet, t.ValueGlobal)
		}
	}
	if c.Ref {
		w.Op(wasm.OpGlobalGet, t.ValueGlobal)
		w.Put(wasm.OpI64ExtendU, wasm.OpI64Const, 32, wasm.OpI64Shl)
		w.Op(wasm.OpGlobalGet, t.TagGlobal)
		w.Put(wasm.OpI64ExtendU, wasm.OpI64Or)
	}
	b.setTag(0)
	b.branch(wasm.OpBr, b.label(c.Label).level)
	b.end()
}
