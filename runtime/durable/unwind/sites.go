package unwind

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// findSites numbers the sites: the calls whose callee may save its frame. callees and types describe the functions that do.
// The target of an indirect call is unknown, so its type decides.
func (f *function) findSites(callees map[uint32]bool, types map[wasm.FuncType]bool) {
	for _, s := range f.steps {
		isDirect := s.op == wasm.OpCall && callees[s.callee]
		isIndirect := s.op == wasm.OpCallIndirect && types[f.m.Types[s.callee]]
		if isDirect || isIndirect {
			f.sites = append(f.sites, s)
			s.site = len(f.sites)
		}
	}
}

// findLive is a liveness analysis. A local is live if some path reads it before writing it. A frame only has the locals
// that are live during its call:
//
//	a = g(b)    only c is live: b is not read again, and the call writes a
//	return a+c
//
// A backward pass sees the target of a branch before the branch, unless the target is the start of a loop. So passes are
// repeated until the sets of all loops stay the same. This ends, because sets only grow.
func (f *function) findLive() {
	for changed := true; changed; {
		changed = f.propagateLive()
	}
}

// propagateLive makes one backward pass, and reports whether the set of a loop has changed.
func (f *function) propagateLive() (changed bool) {
	live := new(big.Int) // a bit for each local
	for _, s := range slices.Backward(f.steps) {
		if !s.fallsThrough() {
			live.SetInt64(0)
		}
		for _, target := range s.targets {
			live.Or(live, &target.live)
		}
		for _, local := range s.writes {
			live.SetBit(live, local, 0)
		}
		if s.op == wasm.OpLoop && s.live.Cmp(live) != 0 {
			changed = true
		}
		if s.isLabel() || s.isSite() {
			s.live.Set(live)
		}
		for _, local := range s.reads {
			live.SetBit(live, local, 1)
		}
	}
	return changed
}

func (s *step) isSite() bool  { return s.site != 0 }
func (s *step) isLabel() bool { return s.op == wasm.OpBlock || s.op == wasm.OpLoop }

// fallsThrough reports whether a step can continue with the next one without a jump.
func (s *step) fallsThrough() bool {
	return s.op != wasm.OpBr && s.op != wasm.OpBrTable && s.op != wasm.OpReturn && s.op != wasm.OpUnreachable
}

// liveLocals lists the live locals in ascending order.
func (s *step) liveLocals() (locals []int) {
	for local := range s.live.BitLen() {
		if s.live.Bit(local) != 0 {
			locals = append(locals, local)
		}
	}
	return locals
}

// assignSlots gives a local the same slot at all sites. It appends a description of the function's frames to layout,
// whose checksum becomes LayoutExport.
func (f *function) assignSlots(layout []byte) []byte {
	f.slots = map[int]int{}
	for _, s := range f.sites {
		for _, local := range s.liveLocals() {
			if _, assigned := f.slots[local]; !assigned {
				f.slots[local] = f.frameSize()
			}
			layout = fmt.Append(layout, local, f.slots[local], ",")
		}
		layout = fmt.Appendln(layout, f.index, f.number, s.site)
	}
	if f.frameSize() > MaxSlots {
		refuse("function %d has too many locals to wait", f.index-f.m.imported)
	}
	return layout
}

// frameSize returns the number of slots of a frame.
func (f *function) frameSize() int { return ResultSlot + 1 + len(f.slots) }
