package unwind

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// label names a block of the new code: by what follows its end, or as the start of a loop.
type label struct {
	role role
	step *step
}

type role uint8

const (
	target  role = iota // of the function's own branches
	saving              // stores the locals of a site; without a step, passes the frame to the host
	loading             // loads the locals of a site or a loop; without a step, traps
	loaded              // follows that; without a step, the code of a region
)

// Instructions that convert a value of each type to the bits in a slot, and back.
var (
	toBits   = map[byte][]byte{wasm.I32: {0xad}, wasm.F32: {0xbc, 0xad}, wasm.F64: {0xbd}}
	fromBits = map[byte][]byte{wasm.I32: {0xa7}, wasm.F32: {0xa7, 0xbe}, wasm.F64: {0xbf}}
)

// writer writes the code of a function.
type writer struct {
	wasm.Writer
	m      *program
	open   int // number of blocks
	levels map[label]int
}

func newWriter(m *program, locals []byte) *writer {
	w := &writer{m: m, levels: map[label]int{}}
	groups := make([]wasm.Locals, len(locals))
	for i, t := range locals {
		groups[i] = wasm.Locals{Count: 1, Type: t}
	}
	w.Locals(groups)
	return w
}

func (w *writer) begin(op wasm.Opcode, l label) {
	w.Instruction(&wasm.Instruction{Op: op, Type: wasm.Void})
	w.open++
	w.levels[l] = w.open
}

func (w *writer) end() {
	w.Put(wasm.OpEnd)
	w.open--
}

func (w *writer) branch(op wasm.Opcode, to ...label) {
	w.Op(op)
	if op == wasm.OpBrTable {
		w.U32(uint32(len(to) - 1))
	}
	for _, l := range to {
		w.U32(uint32(w.open - w.levels[l]))
	}
}

func (w *writer) get(locals []int) {
	for _, local := range locals {
		w.Op(wasm.OpLocalGet, uint32(local))
	}
}

func (w *writer) set(locals []int) {
	for _, local := range slices.Backward(locals) {
		w.Op(wasm.OpLocalSet, uint32(local))
	}
}

func (w *writer) load(slot int, t byte) {
	w.Const(uint32(slot))
	w.Op(wasm.OpCall, w.m.load)
	w.Put(fromBits[t]...)
}

// store writes the value of an instruction to a slot.
func (w *writer) store(slot int, t byte, value func()) {
	w.Const(0)
	value()
	w.Put(wasm.OpI32Store+wasm.I32-t, 0)
	w.U32(uint32(8 * slot))
}

// check follows the call of a site.
func (w *writer) check(s *step) {
	w.Op(wasm.OpGlobalGet, w.m.state)
	w.branch(wasm.OpBrIf, label{saving, s})
}

// withSaving returns a function whose code is followed by the code that saves its frame.
func (f *function) withSaving(locals []byte, code func(*writer)) []byte {
	w := newWriter(f.m, locals)
	w.begin(wasm.OpBlock, label{role: saving})
	for _, s := range slices.Backward(f.sites) {
		w.begin(wasm.OpBlock, label{saving, s})
	}
	code(w)
	for _, s := range f.sites {
		w.end()
		for _, local := range s.needs() {
			w.store(f.slots[local], f.locals[local], func() { w.Op(wasm.OpLocalGet, uint32(local)) })
		}
		w.store(siteSlot, wasm.I32, func() { w.Const(uint32(s.site)) })
		w.branch(wasm.OpBr, label{role: saving})
	}
	w.end()
	w.store(functionSlot, wasm.I32, func() { w.Const(uint32(f.number)) })
	w.Const(uint32(f.size()))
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
		w.Put(wasm.OpBlock, append([]byte(f.Results), wasm.Void)[0])
		w.open++
		for _, in := range f.code {
			switch in.op {
			case wasm.OpBlock, wasm.OpLoop, wasm.OpIf:
				w.set(in.operands)
				w.get(in.operands)
				w.open++
			case wasm.OpEnd:
				w.open--
			}
			w.Put(in.raw...)
			if in.call != nil && in.call.site != 0 {
				w.set(in.operands)
				w.check(in.call)
				w.get(in.operands)
			}
		}
		w.Put(wasm.OpReturn)
	})
}

// twin returns a function that continues a frame. On the way to its site, the state is the site's number.
func (f *function) twin() []byte {
	return f.withSaving(f.locals, func(w *writer) {
		w.load(siteSlot, wasm.I32)
		w.Op(wasm.OpGlobalSet, f.m.state)
		steps := f.steps
		f.writeRegion(w, cutRegion(&step{}, &steps))
	})
}

// region is the body of a function or of a loop. All its blocks are opened at its start, so one branch reaches each place in it.
type region struct {
	head    *step
	steps   []*step           // without those of inner loops
	loops   map[*step]*region // by their heads
	ends    []label           // of its blocks, in order
	entries []label           // for each site, also in inner loops
	last    int               // number of the last of these
}

func cutRegion(head *step, rest *[]*step) *region {
	r := &region{head: head, loops: map[*step]*region{}}
	for len(*rest) > 0 {
		s := (*rest)[0]
		*rest = (*rest)[1:]
		sites, last := min(s.site, 1), s.site
		switch s.op {
		case wasm.OpEnd:
			return r
		case wasm.OpBlock:
			r.ends = append(r.ends, label{target, s})
		case wasm.OpLoop:
			inner := cutRegion(s, rest)
			r.loops[s], sites, last = inner, len(inner.entries), inner.last
		}
		r.steps = append(r.steps, s)
		if sites > 0 {
			r.ends = append(r.ends, label{loading, s}, label{loaded, s})
			r.entries, r.last = append(r.entries, slices.Repeat([]label{{loading, s}}, sites)...), last
		}
	}
	return r
}

func (f *function) writeRegion(w *writer, r *region) {
	for _, l := range slices.Backward(r.ends) {
		w.begin(wasm.OpBlock, l)
	}
	if inLoop := r.head.op == wasm.OpLoop; len(r.entries) > 0 || !inLoop {
		w.begin(wasm.OpBlock, label{role: loaded})
		w.begin(wasm.OpBlock, label{role: loading})
		if inLoop {
			w.Op(wasm.OpGlobalGet, f.m.state)
			w.Put(wasm.OpI32Eqz)
			w.branch(wasm.OpBrIf, label{role: loaded})
		}
		w.Op(wasm.OpGlobalGet, f.m.state)
		w.Const(uint32(r.last + 1 - len(r.entries)))
		w.Put(wasm.OpI32Sub)
		w.branch(wasm.OpBrTable, append(r.entries, label{role: loading})...)
		w.end()
		w.Put(wasm.OpUnreachable)
		w.end()
	}
	for _, s := range r.steps {
		f.writeStep(w, r, s)
	}
}

func (f *function) writeStep(w *writer, r *region, s *step) {
	var targets []label
	for _, t := range s.targets {
		targets = append(targets, label{target, t})
	}
	w.get(s.reads)
	switch s.op {
	case wasm.OpBlock:
		w.end()
	case wasm.OpLoop:
		if len(r.loops[s].entries) > 0 {
			f.writeEntry(w, r, s)
		}
		w.begin(wasm.OpLoop, label{target, s})
		f.writeRegion(w, r.loops[s])
		w.end()
	case wasm.OpIf: // the engine would not combine a negation with the comparison before it
		w.begin(wasm.OpIf, label{})
		w.Put(wasm.OpElse)
		w.branch(wasm.OpBr, targets...)
		w.end()
	case wasm.OpBr, wasm.OpBrIf, wasm.OpBrTable:
		w.branch(s.op, targets...)
	default:
		w.Put(s.raw...)
		w.set(s.writes)
		if s.site != 0 {
			w.check(s)
			f.writeEntry(w, r, s)
		}
	}
}

// writeEntry loads what a site or a loop needs, unless the loop around it has needed that too. So no local lives longer than in
// the original, and one that a loop does not change is loaded before it.
func (f *function) writeEntry(w *writer, r *region, s *step) {
	w.branch(wasm.OpBr, label{loaded, s})
	w.end()
	for _, local := range s.needs() {
		if r.head.live.Bit(local) == 0 {
			w.load(f.slots[local], f.locals[local]) // if it has no slot, any value will do
			w.Op(wasm.OpLocalSet, uint32(local))
		}
	}
	for _, local := range s.writes {
		w.load(ResultSlot, f.locals[local])
		w.Op(wasm.OpLocalSet, uint32(local))
	}
	if s.site != 0 {
		w.Const(0)
		w.Op(wasm.OpGlobalSet, f.m.state)
	}
	w.end()
}

// resumer returns the code of ResumeExport.
func resumer(m *program, functions []*function) []byte {
	w := newWriter(m, nil)
	for range len(functions) + 1 {
		w.Put(wasm.OpBlock, wasm.Void)
	}
	w.load(functionSlot, wasm.I32)
	w.Op(wasm.OpBrTable, uint32(len(functions)))
	for depth := range len(functions) + 1 {
		w.U32(uint32(depth))
	}
	for _, f := range functions {
		w.Put(wasm.OpEnd, wasm.OpI64Const, 0) // for a function without a result
		w.Op(wasm.OpCall, f.twinIndex)
		for _, t := range []byte(f.Results) {
			w.Put(toBits[t]...)
		}
		w.Put(wasm.OpReturn)
	}
	return append(w.Writer, wasm.OpEnd, wasm.OpUnreachable, wasm.OpEnd)
}
