package unwind

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// twin returns a function that continues a frame after the call at which it was saved.
// The call is not repeated: the host resumes the innermost frame first, and passes each result outward in ResultSlot.
//
// Wasm can only enter a loop at its start. So the twin reaches a site in stages: the body jumps to the outermost loop around
// the site, that loop jumps to the next one, and the innermost jumps to the site.
//
// Invariant: on that way, StateExport holds the site's number. The site resets it to 0, so later iterations of the loops
// start at their first step.
func (f *function) twin() []byte {
	return f.withSaving(f.locals, func(w *writer) {
		w.load(siteSlot, wasm.I32)
		w.Op(wasm.OpGlobalSet, f.m.state)
		body, _ := cutRegion(&step{}, f.steps)
		f.writeRegion(w, body)
	})
}

// region is the body of a function or of a loop. All its blocks are opened at its start, so one branch reaches each place in it.
type region struct {
	head     *step
	steps    []*step           // without those of inner loops
	loops    map[*step]*region // by their heads
	ends     []label           // of its blocks, in order
	entries  []label           // for each site, also in inner loops
	lastSite int               // number of the last of these
}

// cutRegion returns the region at the start of steps, and the steps after its end.
func cutRegion(head *step, steps []*step) (r *region, rest []*step) {
	r = &region{head: head, loops: map[*step]*region{}}
	for len(steps) > 0 {
		s := steps[0]
		steps = steps[1:]
		switch {
		case s.op == wasm.OpEnd:
			return r, steps
		case s.op == wasm.OpBlock:
			r.ends = append(r.ends, label{target, s})
		case s.op == wasm.OpLoop:
			var loop *region
			loop, steps = cutRegion(s, steps)
			r.loops[s] = loop
			if len(loop.entries) > 0 {
				r.addEntry(s, len(loop.entries), loop.lastSite)
			}
		case s.isSite():
			r.addEntry(s, 1, s.site)
		}
		r.steps = append(r.steps, s)
	}
	return r, nil
}

// addEntry makes s, a site or a loop, the way to a number of consecutive sites.
// The label loading comes before the code that loads its locals, and loaded comes after that code.
func (r *region) addEntry(s *step, sites, lastSite int) {
	r.ends = append(r.ends, label{loading, s}, label{loaded, s})
	for range sites {
		r.entries = append(r.entries, label{loading, s})
	}
	r.lastSite = lastSite
}

func (r *region) isLoop() bool { return r.head.op == wasm.OpLoop }

func (f *function) writeRegion(w *writer, r *region) {
	for _, l := range slices.Backward(r.ends) {
		w.begin(wasm.OpBlock, l)
	}
	if len(r.entries) > 0 || !r.isLoop() {
		f.writeDispatch(w, r)
	}
	for _, s := range r.steps {
		f.writeStep(w, r, s)
	}
}

// writeDispatch jumps to the entry for the site in StateExport. It traps if the region has no such site.
func (f *function) writeDispatch(w *writer, r *region) {
	firstStep := label{role: loaded}
	trap := label{role: loading}
	w.begin(wasm.OpBlock, firstStep)
	w.begin(wasm.OpBlock, trap)
	if r.isLoop() { // in an ordinary iteration, the state is 0
		w.Op(wasm.OpGlobalGet, f.m.state)
		w.Put(wasm.OpI32Eqz)
		w.branch(wasm.OpBrIf, firstStep)
	}
	firstSite := r.lastSite + 1 - len(r.entries)
	w.Op(wasm.OpGlobalGet, f.m.state)
	w.Const(uint32(firstSite))
	w.Put(wasm.OpI32Sub)
	w.branch(wasm.OpBrTable, append(r.entries, trap)...)
	w.end()
	w.Put(wasm.OpUnreachable)
	w.end()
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
		if s.isSite() {
			w.saveIfUnwinding(s)
			f.writeEntry(w, r, s)
		}
	}
}

// writeEntry loads what a site or a loop needs, unless the loop around it has needed that too. So no local lives longer than in
// the original, and one that a loop does not change is loaded before it.
func (f *function) writeEntry(w *writer, r *region, s *step) {
	w.branch(wasm.OpBr, label{loaded, s}) // ordinary execution skips the loading
	w.end()                               // writeDispatch jumps here
	for _, local := range s.liveLocals() {
		if r.head.live.Bit(local) == 0 {
			w.load(f.slots[local], f.locals[local]) // if it has no slot, any value will do
			w.Op(wasm.OpLocalSet, uint32(local))
		}
	}
	for _, local := range s.writes {
		w.load(ResultSlot, f.locals[local])
		w.Op(wasm.OpLocalSet, uint32(local))
	}
	if s.isSite() {
		w.Const(0)
		w.Op(wasm.OpGlobalSet, f.m.state)
	}
	w.end()
}

// resumer returns the code of ResumeExport: a switch on functionSlot that calls a twin, and traps for an unknown number.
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
