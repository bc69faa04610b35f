package unwind

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// saveIfUnwinding follows the call of a site. It branches to the code that saves the frame if StateExport is set.
func (w *writer) saveIfUnwinding(s *step) {
	w.Op(wasm.OpGlobalGet, w.m.state)
	w.branch(wasm.OpBrIf, label{saving, s})
}

// withSaving returns a function body in which code is followed by the code that saves its frame. A branch in Wasm leads to
// the end of a block, so each site has a block around all of code, which must not fall through. With two sites:
//
//	block saving
//	  block saving 2
//	    block saving 1
//	      code
//	    end; store the live locals and the number of site 1; br saving
//	  end; store the live locals and the number of site 2; br saving
//	end; store the function's number; call SaveImport; return zero
func (f *function) withSaving(locals []byte, code func(*writer)) []byte {
	w := newWriter(f.m, locals)
	w.begin(wasm.OpBlock, label{role: saving})
	for _, s := range slices.Backward(f.sites) {
		w.begin(wasm.OpBlock, label{saving, s})
	}
	code(w)
	for _, s := range f.sites {
		w.end()
		for _, local := range s.liveLocals() {
			w.store(f.slots[local], f.locals[local], func() { w.Op(wasm.OpLocalGet, uint32(local)) })
		}
		w.store(siteSlot, wasm.I32, func() { w.Const(uint32(s.site)) })
		w.branch(wasm.OpBr, label{role: saving})
	}
	w.end()
	w.store(functionSlot, wasm.I32, func() { w.Const(uint32(f.number)) })
	w.Const(uint32(f.frameSize()))
	w.Op(wasm.OpCall, f.m.save)
	for _, t := range []byte(f.Results) {
		w.Put(wasm.OpI64Const, 0)
		w.Put(fromBits[t]...)
	}
	return append(w.Writer, wasm.OpEnd)
}

// original returns the function's own code with checks. The copies of operands cost nothing in machine code.
func (f *function) original() []byte {
	return f.withSaving(f.locals[len(f.Params):], func(w *writer) {
		// This block replaces the implicit one of the body, so the original branches keep their depths.
		blockType := byte(wasm.Void)
		if f.Results != "" {
			blockType = f.Results[0]
		}
		w.Put(wasm.OpBlock, blockType)
		w.depth++
		for _, in := range f.code {
			switch in.op {
			case wasm.OpBlock, wasm.OpLoop, wasm.OpIf:
				// A site inside the block cannot reach the operands outside it, so copy them to their locals now.
				w.set(in.operands)
				w.get(in.operands)
				w.depth++
			case wasm.OpEnd:
				w.depth--
			}
			w.Put(in.raw...)
			if in.call != nil && in.call.isSite() {
				w.set(in.operands)
				w.saveIfUnwinding(in.call)
				w.get(in.operands)
			}
		}
		w.Put(wasm.OpReturn)
	})
}
