package unwind

import "slices"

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

// writer writes the code of a function.
type writer struct {
	encoder
	m      *program
	open   int // number of blocks
	levels map[label]int
}

func newWriter(m *program, locals []byte) *writer {
	w := &writer{m: m, levels: map[label]int{}}
	w.locals(locals)
	return w
}

func (w *writer) begin(op byte, l label) {
	w.put(op, void)
	w.open++
	w.levels[l] = w.open
}

func (w *writer) end() { w.put(opEnd); w.open-- }

func (w *writer) branch(op byte, to ...label) {
	if w.put(op); op == opBrTable {
		w.number(len(to) - 1)
	}
	for _, l := range to {
		w.number(w.open - w.levels[l])
	}
}

func (w *writer) get(locals []int) {
	for _, local := range locals {
		w.op(opLocalGet, local)
	}
}

func (w *writer) set(locals []int) {
	for _, local := range slices.Backward(locals) {
		w.op(opLocalSet, local)
	}
}

func (w *writer) load(slot int, t byte) {
	w.constant(slot)
	w.op(opCall, w.m.load)
	w.put(fromBits[t]...)
}

// store writes the value of an instruction to a slot.
func (w *writer) store(slot int, t byte, value func()) {
	w.constant(0)
	value()
	w.put(opStore+i32-t, 0)
	w.number(8 * slot)
}

// check follows the call of a site.
func (w *writer) check(s *step) {
	w.op(opGlobalGet, w.m.state)
	w.branch(opBrIf, label{saving, s})
}

// withSaving returns a function whose code is followed by the code that saves its frame.
func (f *function) withSaving(locals []byte, code func(*writer)) []byte {
	w := newWriter(f.m, locals)
	w.begin(opBlock, label{role: saving})
	for _, s := range slices.Backward(f.sites) {
		w.begin(opBlock, label{saving, s})
	}
	code(w)
	for _, s := range f.sites {
		w.end()
		for _, local := range s.needs() {
			w.store(f.slots[local], f.locals[local], func() { w.op(opLocalGet, local) })
		}
		w.store(siteSlot, i32, func() { w.constant(s.site) })
		w.branch(opBr, label{role: saving})
	}
	w.end()
	w.store(functionSlot, i32, func() { w.constant(f.number) })
	w.constant(f.size())
	w.op(opCall, f.m.save)
	for _, t := range []byte(f.results) {
		w.put(opConst+i32-i64, 0)
		w.put(fromBits[t]...)
	}
	return append(w.encoder, opEnd)
}

// original returns the function's own code with checks. The copies of operands cost nothing in machine code.
func (f *function) original() []byte {
	return f.withSaving(f.locals[len(f.params):], func(w *writer) {
		w.put(opBlock, append([]byte(f.results), void)[0])
		w.open++
		for _, in := range f.code {
			switch in.raw[0] {
			case opBlock, opLoop, opIf:
				w.set(in.operands)
				w.get(in.operands)
				w.open++
			case opEnd:
				w.open--
			}
			if w.put(in.raw...); in.call != nil && in.call.site != 0 {
				w.set(in.operands)
				w.check(in.call)
				w.get(in.operands)
			}
		}
		w.put(opReturn)
	})
}

// twin returns a function that continues a frame. On the way to its site, the state is the site's number.
func (f *function) twin() []byte {
	return f.withSaving(f.locals, func(w *writer) {
		w.load(siteSlot, i32)
		w.op(opGlobalSet, f.m.state)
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
		case opEnd:
			return r
		case opBlock:
			r.ends = append(r.ends, label{target, s})
		case opLoop:
			inner := cutRegion(s, rest)
			r.loops[s], sites, last = inner, len(inner.entries), inner.last
		}
		if r.steps = append(r.steps, s); sites > 0 {
			r.ends = append(r.ends, label{loading, s}, label{loaded, s})
			r.entries, r.last = append(r.entries, slices.Repeat([]label{{loading, s}}, sites)...), last
		}
	}
	return r
}

func (f *function) writeRegion(w *writer, r *region) {
	for _, l := range slices.Backward(r.ends) {
		w.begin(opBlock, l)
	}
	if inLoop := r.head.op == opLoop; len(r.entries) > 0 || !inLoop {
		w.begin(opBlock, label{role: loaded})
		w.begin(opBlock, label{role: loading})
		if inLoop {
			w.op(opGlobalGet, f.m.state)
			w.put(opEqz)
			w.branch(opBrIf, label{role: loaded})
		}
		w.op(opGlobalGet, f.m.state)
		w.constant(r.last + 1 - len(r.entries))
		w.put(opSub)
		w.branch(opBrTable, append(r.entries, label{role: loading})...)
		w.end()
		w.put(opUnreachable)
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
	switch w.get(s.reads); s.op {
	case opBlock:
		w.end()
	case opLoop:
		if len(r.loops[s].entries) > 0 {
			f.writeEntry(w, r, s)
		}
		w.begin(opLoop, label{target, s})
		f.writeRegion(w, r.loops[s])
		w.end()
	case opIf: // the engine would not combine a negation with the comparison before it
		w.begin(opIf, label{})
		w.put(opElse)
		w.branch(opBr, targets...)
		w.end()
	case opBr, opBrIf, opBrTable:
		w.branch(s.op, targets...)
	default:
		w.put(s.raw...)
		if w.set(s.writes); s.site != 0 {
			w.check(s)
			f.writeEntry(w, r, s)
		}
	}
}

// writeEntry loads what a site or a loop needs, unless the loop around it has needed that too. So no local lives longer than in
// the original, and one that a loop does not change is loaded before it.
func (f *function) writeEntry(w *writer, r *region, s *step) {
	w.branch(opBr, label{loaded, s})
	w.end()
	for _, local := range s.needs() {
		if r.head.live.Bit(local) == 0 {
			w.load(f.slots[local], f.locals[local]) // if it has no slot, any value will do
			w.op(opLocalSet, local)
		}
	}
	for _, local := range s.writes {
		w.load(ResultSlot, f.locals[local])
		w.op(opLocalSet, local)
	}
	if s.site != 0 {
		w.constant(0)
		w.op(opGlobalSet, f.m.state)
	}
	w.end()
}

// resumer returns the code of ResumeExport.
func resumer(m *program, functions []*function) []byte {
	w := newWriter(m, nil)
	for range len(functions) + 1 {
		w.put(opBlock, void)
	}
	w.load(functionSlot, i32)
	w.op(opBrTable, len(functions))
	for depth := range len(functions) + 1 {
		w.number(depth)
	}
	for _, f := range functions {
		w.put(opEnd, opConst+i32-i64, 0) // for a function without a result
		w.op(opCall, f.twinIndex)
		for _, t := range []byte(f.results) {
			w.put(toBits[t]...)
		}
		w.put(opReturn)
	}
	return append(w.encoder, opEnd, opUnreachable, opEnd)
}
