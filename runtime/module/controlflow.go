package module

import (
	"math"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// flow tracks the control flow of one function, as far as the engine's
// expensive passes depend on it. It only counts, in a single pass. CompileCost
// explains the sums.
type flow struct {
	dead  bool // the current code is unreachable, so the engine skips it
	block int  // number of the basic block
	chain int  // blocks since the last merge, which is how far a read of a local may have to search
	loops int  // number of loops around the current code
	known int  // addresses whose bounds were checked on every path to the current code
	w     *CompileCost

	locals []localSeen // shared by all functions; stamp tells which function an entry belongs to
	stamp  uint32
}

// localSeen records the last access of a function to a local.
type localSeen struct {
	stamp  uint32
	block  uint32
	across bool // it is already counted in CrossLocals
}

// frame is an open block.
type frame struct {
	op    wasm.Opcode // block, loop, if or else
	dead  bool        // the block is in unreachable code
	arity int         // number of values that a branch to the block passes
	ends  int         // number of results
	ways  int         // number of branches to its end
	walk  int         // sum of chain over these branches
	chain int         // value at the start of the block
	known int         // value at the start of the block
	least int         // smallest value of known over the branches to its end
}

// begin starts a function with the given number of locals. The table of locals
// is at most as long as the body, so that memory stays proportional to the
// input. A longer table is useless, because the body cannot mention all locals.
// local counts every access to those outside the table.
func (f *flow) begin(w *CompileCost, locals, size int) {
	*f = flow{w: w, locals: f.locals, stamp: f.stamp + 1, block: 1}
	if n := min(locals, size); n > len(f.locals) {
		f.locals = append(f.locals, make([]localSeen, n-len(f.locals))...)
	}
	w.Blocks, w.Joints = 1, 1
}

// next starts a basic block whose only predecessor is the current one.
func (f *flow) next() {
	if f.dead {
		return
	}
	f.block++
	f.chain++
	f.w.Blocks++
	f.w.Joints++
	f.w.KnownCopies += f.known
	f.w.LoopDepths += f.loops
}

// leave records that control does not reach the next instruction.
func (f *flow) leave() { f.dead = true }

// local records a read or a write of a local.
func (f *flow) local(i uint32, read bool) {
	if f.dead {
		return
	}
	if read {
		f.w.LookBack += f.chain
	}
	if int64(i) >= int64(len(f.locals)) {
		f.w.CrossLocals++
		return
	}
	l := &f.locals[i]
	if l.stamp != f.stamp {
		*l = localSeen{stamp: f.stamp}
	}
	// The initial value of a local belongs to block 0.
	if read && l.block != uint32(f.block) && !l.across {
		l.across = true
		f.w.CrossLocals++
	}
	l.block = uint32(f.block)
}

// access records a memory access. The engine remembers checked addresses and
// copies the list into every block.
func (f *flow) access() {
	if !f.dead {
		f.known++
		f.w.Accesses++
	}
}

// open enters a block, a loop or an if.
func (f *flow) open(fr *frame) {
	fr.dead = f.dead
	fr.chain = f.chain
	fr.known = f.known
	fr.least = math.MaxInt
	switch {
	case f.dead:
	case fr.op == wasm.OpLoop:
		f.loops++
		f.next()
		f.chain = 0
		f.w.Merges++
		f.w.Edges++
		f.w.LoopDepth = max(f.w.LoopDepth, f.loops)
	case fr.op == wasm.OpIf:
		f.next()
	}
}

// branch records a branch to the end of an open block, or to the start of a
// loop.
func (f *flow) branch(to *frame) {
	if f.dead {
		return
	}
	if to.op == wasm.OpLoop {
		f.w.Edges++
		f.w.Walks += f.chain
		return
	}
	to.ways++
	to.walk += f.chain
	to.least = min(to.least, f.known)
}

// orElse moves from the first arm of an if to the second.
func (f *flow) orElse(fr *frame) {
	f.branch(fr)
	f.dead, f.chain, f.known = fr.dead, fr.chain, fr.known
	f.next()
}

// close leaves an open block. The engine starts a new basic block there, even
// if no branch leads to it.
func (f *flow) close(fr *frame) {
	switch {
	case fr.op == wasm.OpLoop:
		if !fr.dead {
			f.loops--
		}
		f.next()
		return
	case fr.op == wasm.OpIf && !fr.dead: // without an else, a false condition also leads here
		f.w.Blocks++
		fr.ways++
		fr.walk += fr.chain + 1
		fr.least = min(fr.least, fr.known)
	case fr.ways == 0:
		f.next()
		return
	}
	f.branch(fr)
	if fr.ways == 0 {
		return // an if in unreachable code
	}
	f.dead, f.known, f.chain = false, fr.least, fr.walk
	f.next()
	if fr.ways > 1 {
		f.chain = 0
		f.w.Merges++
		f.w.Edges += fr.ways
		f.w.Walks += fr.walk
	}
}
