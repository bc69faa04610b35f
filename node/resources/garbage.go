package resources

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// maxGarbage limits the garbage on the heap, in bytes. By default, Go allows as much
// garbage as there is live memory, which doubles the memory of a million waiting tasks.
const maxGarbage = 256 << 20

// largeHeap is the size from which the node starts collections itself. Go starts them
// shortly before the heap reaches its limit. If it reaches the limit before the end,
// every goroutine that allocates must help, and all requests wait [up to 600 ms of CPU
// time for a collection beside a large map or purge]. So Go gets a limit of twice as
// much garbage, which the heap normally never reaches.
const largeHeap = 64 << 20

// garbageCheckEvery is the time between two looks at the garbage.
const garbageCheckEvery = 50 * time.Millisecond

// CollectGarbage keeps the garbage of a large heap within garbagePercent, until ctx ends. It
// affects the whole process, unless GOGC and GOMEMLIMIT are set.
func CollectGarbage(ctx context.Context) {
	if total := TotalMemory(os.DirFS("/")); total > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(total / 4 * 3) // near this limit, Go also returns free pages at once
	}
	if os.Getenv("GOGC") != "" {
		return
	}
	tick := time.NewTicker(garbageCheckEvery)
	defer tick.Stop()
	var g garbage
	goes := 100 // Go's own percentage
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		g.read()
		if g.due() {
			runtime.GC()
			g.read()
		}
		if p := g.limitOfGo(); p != goes { // to set it stops the program for a moment
			debug.SetGCPercent(p)
			goes = p
		}
	}
}

// garbage counts what was allocated since the last collection.
type garbage struct {
	live      uint64 // bytes in use after the last collection
	cycles    uint64 // number of collections
	allocated uint64 // bytes since the start of the program
	before    uint64 // allocated at the last collection
}

func (g *garbage) read() {
	s := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/cycles/total:gc-cycles"}, {Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(s)
	g.update(s[0].Value.Uint64(), s[1].Value.Uint64(), s[2].Value.Uint64())
}

func (g *garbage) update(live, cycles, allocated uint64) {
	if cycles != g.cycles {
		g.before = allocated
	}
	g.live, g.cycles, g.allocated = live, cycles, allocated
}

// due reports whether a large heap has nearly as much garbage as it may hold. The last
// eighth is for what is allocated until the end of the collection.
func (g *garbage) due() bool {
	return g.live >= largeHeap && g.allocated-g.before >= g.live/100*garbagePercent(g.live)/8*7
}

// limitOfGo returns the percentage at which Go collects garbage itself. It changes in
// steps, so that it need not be set often.
func (g *garbage) limitOfGo() int {
	if g.live < largeHeap {
		return 100
	}
	return int(2*garbagePercent(g.live)+24) / 25 * 25
}

// garbagePercent returns how much garbage a heap can hold, in percent of its live size.
// Less than a quarter would take too much CPU time.
func garbagePercent(live uint64) uint64 {
	return min(max(maxGarbage*100/max(live, 1), 25), 100)
}

// worthFreeing is the garbage that an idle node keeps, in bytes. Collecting it takes
// about ten milliseconds of CPU time.
const worthFreeing = 32 << 20

// FreeGarbage returns memory to the system if the heap has grown since the last call. It
// returns the size of the heap.
func FreeGarbage(least uint64) uint64 {
	if size := heapSize(); size < least+worthFreeing {
		return min(size, least)
	}
	debug.FreeOSMemory()
	return heapSize()
}

// heapSize returns the memory of the heap including garbage, in bytes.
func heapSize() (size uint64) {
	parts := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/unused:bytes"}, {Name: "/memory/classes/heap/free:bytes"}}
	metrics.Read(parts)
	for _, p := range parts {
		size += p.Value.Uint64()
	}
	return size
}
