package sandbox

import (
	"errors"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/module"
)

// image lets one instance of a reactor run many attempts. It keeps the state of
// the instance after its initialization. Each attempt starts from that state,
// because the pages that the previous attempt wrote are copied back. For a guest
// in Go, this takes 20 µs, and a new instance 4 ms.
//
// The engine's own state cannot be copied back. So the instance is closed, and the next
// attempt initializes a new one, if the attempt ended with a trap or with proc_exit.
//
// Modules that can change tables or drop segments have no image at all.
type image struct {
	pages    *pages // nil if the module or the system does not allow images
	mod      api.Module
	size     int64 // of the memory, in bytes
	globals  []global
	random   goRandom
	origin   []byte // see record.Continuation
	taken    int64  // time of the guest's monotonic clock in the image
	behind   int64  // nanoseconds by which that clock is behind frame.Now
	unused   int    // consecutive images that only one attempt has used
	paused   int    // attempts since the last of them
	foreign  bool   // the initialization has made a host call, whose effect later attempts would lack
	restored bool   // the memory is already that of the image
	drawn    []byte // random bytes that the initialization has received
	begun    bool   // the initialization has ended

	cpu time.Duration // that the last attempt has used
}

// global is a mutable global of the instance, with its value in the image.
type global struct {
	api.MutableGlobal
	initial uint64
}

// After unusedImages consecutive images that only one attempt could use, the next
// pausedImages attempts get none, because creating an image takes time.
const (
	unusedImages = 4
	pausedImages = 100
)

// fits reports whether the next attempt can use the instance.
func (m *image) fits(limit int64, r *region) bool {
	return m.mod != nil && m.size <= limit && limit <= int64(len(r.bytes))
}

// start prepares for a new instance.
func (m *image) start() {
	m.foreign = false
	m.begun = false
	m.behind = 0
	m.drawn = m.drawn[:0]
	m.random = goRandom{}
}

// now returns the time of the guest's monotonic clock. It continues from the
// image. Otherwise the timers that the initialization has started would expire,
// and an attempt could see when another one began.
func (m *image) now() int64 { return frame.Now() - m.behind }

// continueClock lets the guest's monotonic clock continue from the image.
func (m *image) continueClock() { m.behind = frame.Now() - m.taken }

// capture stores the state of an instance whose initialization has ended. quiet
// reports whether the initialization has left no log, file or descriptor, which later
// attempts would lack.
func (m *image) capture(mod api.Module, memory *memory, quiet bool) {
	// An initialization that was refused memory may have continued without it.
	// Attempts with a higher limit must not start from there.
	if memory.refused {
		return
	}
	linear := mod.Memory()
	if linear == nil || m.foreign || !quiet || int64(linear.Size()) != memory.size {
		m.pages = nil // it will be the same next time
		return
	}
	bytes := memory.region.bytes[:memory.size]
	random, found := findGoRandom(bytes, m.drawn)
	if !found && len(m.drawn) > 0 {
		m.pages = nil // all attempts would draw the same numbers
		return
	}
	if m.pages.capture(bytes) != nil {
		m.pages = nil
		return
	}
	m.mod = mod
	m.size = memory.size
	m.random = random
	m.taken = m.now()
	m.globals = mutableGlobals(mod)
	m.unused++
}

// mutableGlobals returns the mutable globals of an instance.
func mutableGlobals(mod api.Module) (list []global) {
	for i := 0; ; i++ {
		g, ok := mod.ExportedGlobal(module.GlobalExport(i)).(api.MutableGlobal)
		if !ok {
			return list
		}
		list = append(list, global{g, g.Get()})
	}
}

// globalsOf returns the mutable globals of the attempt's instance, which may have no image.
func (m *image) globalsOf(mod api.Module) []global {
	if m.mod == mod {
		return m.globals
	}
	return mutableGlobals(mod)
}

// wanted reports whether to create an image for a new instance.
func (m *image) wanted() bool { return m.pages != nil && !m.pausing() }

// pausing reports whether the attempt gets no image, because the last ones were
// not useful.
func (m *image) pausing() bool {
	if m.unused < unusedImages {
		return false
	}
	m.paused++
	if m.paused < pausedImages {
		return true
	}
	m.unused, m.paused = unusedImages-1, 0
	return false
}

// restore brings the memory back to the image in advance, so that the next attempt
// does not wait for it.
func (m *image) restore(memory *memory) {
	if m.mod != nil && !m.restored {
		m.restored = memory.shrink(m.mod.Memory(), m.size) && m.pages.reset(memory.region.bytes[:m.size], m.cpu) == nil
	}
}

// trim returns the pages to the system that restore has kept for the next attempt, if there are many.
func (m *image) trim(memory *memory) {
	if m.mod != nil && m.restored {
		m.pages.trim(memory.region.bytes[:m.size])
	}
}

var errNotRestored = errors.New("the memory cannot be restored")

// reset brings the instance back to the image.
func (m *image) reset(memory *memory) error {
	m.unused = 0
	m.continueClock()
	m.restore(memory)
	if !m.restored {
		return errNotRestored
	}
	m.restored = false
	for _, g := range m.globals {
		g.Set(g.initial)
	}
	return nil
}

// reusable reports whether a reset is enough to make the instance new.
func (m *image) reusable(err error) bool {
	return m.mod != nil && !m.foreign && (err == nil || isReturned(err))
}

// drop forgets the image. The instance must then be closed.
func (m *image) drop(memory *memory) {
	if m.mod == nil {
		return
	}
	m.mod, m.restored = nil, false
	if err := m.pages.release(memory.region.bytes[:m.size]); err != nil {
		// The memory would not be zero for the next instance. The parent starts
		// another process.
		panic(err)
	}
}

// drew notes random bytes that the guest has received.
func (m *image) drew(p []byte) {
	if !m.begun && len(m.drawn) <= goSeed {
		m.drawn = append(m.drawn, p[:min(len(p), goSeed+1)]...)
	}
}
