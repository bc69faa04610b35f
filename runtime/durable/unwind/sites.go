package unwind

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// findSites numbers all calls that can lead directly to a function that saves its frame.
func (f *function) findSites(callees map[uint32]bool, types map[wasm.FuncType]bool) {
	for _, s := range f.steps {
		if s.op == wasm.OpCall && callees[s.callee] || s.op == wasm.OpCallIndirect && types[f.m.Types[s.callee]] {
			f.sites = append(f.sites, s)
			s.site = len(f.sites)
		}
	}
}

// findLive goes backwards through the steps until it knows where each local is needed.
func (f *function) findLive() {
	for changed := true; changed; {
		changed = false
		live := new(big.Int)
		for _, s := range slices.Backward(f.steps) {
			if s.op == wasm.OpBr || s.op == wasm.OpBrTable || s.op == wasm.OpReturn || s.op == wasm.OpUnreachable {
				live.SetInt64(0)
			}
			for _, target := range s.targets {
				live.Or(live, &target.live)
			}
			for _, local := range s.writes {
				live.SetBit(live, local, 0)
			}
			if s.op == wasm.OpBlock || s.op == wasm.OpLoop || s.site != 0 {
				changed = changed || s.op == wasm.OpLoop && s.live.Cmp(live) != 0
				s.live.Set(live)
			}
			for _, local := range s.reads {
				live.SetBit(live, local, 1)
			}
		}
	}
}

// needs lists the live locals.
func (s *step) needs() (locals []int) {
	for local := range s.live.BitLen() {
		if s.live.Bit(local) != 0 {
			locals = append(locals, local)
		}
	}
	return locals
}

// assignSlots gives a local the same slot at all sites. It appends a description of the function's frames.
func (f *function) assignSlots(layout []byte) []byte {
	f.slots = map[int]int{}
	for _, s := range f.sites {
		for _, local := range s.needs() {
			if f.slots[local] == 0 {
				f.slots[local] = f.size()
			}
			layout = fmt.Append(layout, local, f.slots[local], ",")
		}
		layout = fmt.Appendln(layout, f.index, f.number, s.site)
	}
	if f.size() > MaxSlots {
		refuse("function %d has too many locals to wait", f.index-f.m.imported)
	}
	return layout
}

// size returns the number of slots of a frame.
func (f *function) size() int { return ResultSlot + 1 + len(f.slots) }
