package sandbox

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

// garbage runs Go's garbage collector between attempts and in host calls. The
// collector must not start by itself: it would stop all threads, and wait for a
// guest that computes. Until then, no other code of this process could run, not
// even the stopper.
type garbage struct {
	looked time.Time
	live   uint64 // size of the heap in bytes after the last collection; 0 before the first one
	sample [1]metrics.Sample
	calls  int  // number of host calls
	waits  bool // the last attempt has waited for long, so the node can have hundreds of such processes

	whenIdle func() // frees other memory while no guest runs; can be nil

	mu    sync.Mutex  // held while guests run, and while their memory is replaced
	timer *time.Timer // for the collection of an idle process; nil before the first one
	armed bool        // the timer is set
	rests time.Time   // since when no guest has run
}

const (
	// smallHeap is the size of the heap in bytes up to which garbage is kept.
	smallHeap = 24 << 20
	// waitingGarbage is the garbage in bytes that a process keeps instead, if its attempts wait.
	waitingGarbage = 512 << 10
	// longWait is the time for which such an attempt has at least waited.
	longWait = 100 * time.Millisecond
	// largestHeap is the size in bytes at which the collector starts by itself. It
	// has room for the largest input and output.
	largestHeap = 384 << 20
	// lookAtHeap is the minimum time between two looks at the size of the heap.
	lookAtHeap = time.Millisecond
	// callsPerLook is the number of host calls between two looks.
	callsPerLook = 32
	// idleAfter is the time after which an idle process returns its garbage to the
	// system.
	idleAfter = 5 * time.Second
)

// disableCollector disables the automatic collector. The caller must then call the
// methods of garbage.
func disableCollector() {
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(largestHeap)
}

// begin must be called before guests run.
func (g *garbage) begin() { g.mu.Lock() }

// end must be called after guests have run.
func (g *garbage) end(now time.Time) {
	g.rests = now
	if !g.armed {
		g.armed = true
		if g.timer == nil {
			g.timer = time.AfterFunc(idleAfter, g.idle)
		} else {
			g.timer.Reset(idleAfter)
		}
	}
	g.mu.Unlock()
}

// idle handles the timer.
func (g *garbage) idle() {
	if !g.mu.TryLock() {
		g.timer.Reset(idleAfter)
		return
	}
	defer g.mu.Unlock()
	if left := idleAfter - time.Since(g.rests); left > 0 {
		g.timer.Reset(left)
		return
	}
	g.armed = false
	debug.FreeOSMemory()
	g.live = g.heap()
	if g.whenIdle != nil {
		g.whenIdle()
	}
}

// look collects the garbage if there is much, and reports whether it did.
func (g *garbage) look(now time.Time) bool {
	if now.Sub(g.looked) < lookAtHeap {
		return false
	}
	g.looked = now
	if g.heap() < g.limit() {
		return false
	}
	runtime.GC()
	g.live = g.heap()
	return true
}

// call counts a host call, each of which can leave up to some hundred kilobytes
// of garbage. It sometimes looks at the heap.
func (g *garbage) call() {
	g.calls++
	if g.calls%callsPerLook == 0 {
		g.look(time.Now())
	}
}

// limit returns the size of the heap in bytes from which on it is collected.
func (g *garbage) limit() uint64 {
	if !g.waits {
		return max(2*g.live, smallHeap)
	}
	if g.live == 0 { // loading leaves little garbage, and a collection would slow down each wave of new sandboxes
		g.live = g.heap()
	}
	return g.live + max(g.live/8, waitingGarbage)
}

func (g *garbage) heap() uint64 {
	g.sample[0].Name = "/memory/classes/heap/objects:bytes"
	metrics.Read(g.sample[:])
	return g.sample[0].Value.Uint64()
}
