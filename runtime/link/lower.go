package link

import (
	"github.com/windrow-dev/windrow/runtime/lower"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// tagNumbers contains the values of the tag global. It is 0 while nothing is thrown.
var tagNumbers = map[string]uint32{"__cpp_exception": 1, "__c_longjmp": 2}

// shortFunction is the length in bytes up to which a function without calls does not look at the
// stop variable when it starts, as in module.Prepare.
const shortFunction = 256

// lower returns the new code of a function: with the indexes of the new module, with stop checks, and without exceptions.
func (u *unit) lower(index int) []byte {
	f := &u.functions[index]
	locals, code := wasm.SplitBody(f.body)
	target := lower.Target{Source: u.Module, TagGlobal: u.out.tag, ValueGlobal: u.out.value, TypeIndex: u.out.typeOf, TagNumber: u.tagNumber}
	body := target.NewBody(f.FuncType, locals)
	if uses := u.uses[index]; len(uses.calls) > 0 || uses.indirect || len(f.body) > shortFunction {
		body.TrapIf(u.out.stop)
	}
	for in := range wasm.Instructions(code) {
		switch in.Op {
		case wasm.OpLoop:
			body.Add(in)
			body.TrapIf(u.out.stop)
		case wasm.OpCall:
			body.Code.Op(wasm.OpCall, u.indexes[in.Index])
			if u.throws[in.Index] {
				body.Propagate()
			}
		case wasm.OpCallIndirect:
			body.Code.Op(wasm.OpCallIndirect, u.out.typeOf(u.Types[in.Index]), 0) // the only table
			if u.unwinds[index] {
				body.Propagate()
			} else {
				body.TrapIf(u.out.tag) // the code would continue as if the call had returned zero
			}
		case wasm.OpGlobalGet:
			body.Code.Put(u.accesses[in.Index].read...)
		case wasm.OpGlobalSet:
			if a := u.accesses[in.Index]; a.variable {
				body.Code.Op(wasm.OpGlobalSet, a.index)
			} else {
				body.Code.Put(wasm.OpDrop) // readers have the value as a constant
			}
		default:
			body.Add(in)
		}
	}
	return body.Finish()
}

func (u *unit) tagNumber(tag uint32) uint32 {
	number, ok := tagNumbers[u.tags[tag]]
	if !ok {
		refuse("it has exceptions that are not those of C++ or longjmp")
	}
	return number
}
