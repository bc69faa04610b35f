package sandbox

import (
	"context"
	"errors"
	"strings"

	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/module"
)

// image lets one instance of a reactor run many attempts. It keeps the state of
// the instance after its initialization. Each attempt starts from that state,
// because the pages that the previous attempt wrote are copied back. For a guest
// in Go, this takes 20 µs, and a new instance 4 ms.
//
// State outside the linear memory cannot be copied back. So the instance is
// closed, and the next attempt initializes a new one, if the attempt
//   - ended with an error of the engine or with proc_exit
//   - left a file open, or changed a descriptor that every instance has
//
// Modules that can change tables or drop segments have no image at all.
type image struct {
	pages   *pages // nil if the module or the system does not allow images
	mod     api.Module
	size    int64 // of the memory, in bytes
	globals []global
	random  goRandom
	origin  []byte // see record.Continuation
	taken   int64  // time of the guest's monotonic clock in the image
	behind  int64  // nanoseconds by which that clock is behind frame.Now
	unused  int    // consecutive images that only one attempt has used
	paused  int    // attempts since the last of them
	// foreign reports whether the guest has changed state outside its memory
	// since its instance was created.
	foreign  bool
	open     int    // files that the attempt has opened and not closed
	restored bool   // the memory is already that of the image
	drawn    []byte // random bytes that the initialization has received
	begun    bool   // the initialization has ended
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
	m.open = 0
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
// reports whether the initialization has written no log and no files, which later
// attempts would lack.
func (m *image) capture(mod api.Module, memory *memory, quiet bool) {
	// An initialization that was refused memory may have continued without it.
	// Attempts with a higher limit must not start from there.
	if memory.refused {
		return
	}
	linear := mod.Memory()
	if linear == nil || m.foreign || m.open != 0 || !quiet || int64(linear.Size()) != memory.size {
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
		m.restored = memory.shrink(m.mod.Memory(), m.size) && m.pages.reset(memory.region.bytes[:m.size]) == nil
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
	return m.mod != nil && !m.foreign && m.open == 0 && (err == nil || isReturned(err))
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

// stateless lists the WASI functions that change nothing in the host which a
// later attempt could see.
var stateless = map[string]bool{
	"args_get": true, "args_sizes_get": true, "environ_get": true, "environ_sizes_get": true,
	"clock_res_get": true, "clock_time_get": true, "random_get": true, "sched_yield": true,
	"fd_fdstat_get": true, "fd_prestat_get": true, "fd_prestat_dir_name": true,
	"fd_read": true, "fd_write": true, "poll_oneoff": true, "proc_exit": true,
}

// NewFunctionListener implements experimental.FunctionListenerFactory for the
// functions of WASI.
func (m *image) NewFunctionListener(f api.FunctionDefinition) experimental.FunctionListener {
	if len(f.ExportNames()) == 1 && stateless[f.ExportNames()[0]] {
		return nil
	}
	return m
}

// lastDescriptor is the last descriptor that every instance has: the root
// directory. The others are stdin, stdout and stderr.
const lastDescriptor = 3

// Before implements experimental.FunctionListener. It finds calls that change a
// descriptor of the next attempt. Files themselves are deleted between attempts.
// Flags that the initialization sets are the same for all attempts. Go does so.
func (m *image) Before(_ context.Context, _ api.Module, f api.FunctionDefinition, params []uint64, _ experimental.StackIterator) {
	name := f.ExportNames()[0]
	switch {
	case !m.begun && name == "fd_fdstat_set_flags":
	case strings.HasPrefix(name, "path_"):
	case !strings.HasPrefix(name, "fd_"), name == "fd_renumber", uint32(params[0]) <= lastDescriptor:
		m.foreign = true
	}
}

// After implements experimental.FunctionListener. It counts open files.
func (m *image) After(_ context.Context, _ api.Module, f api.FunctionDefinition, results []uint64) {
	if len(results) == 0 || results[0] != 0 { // wazero also passes stale parameters
		return
	}
	switch f.ExportNames()[0] {
	case "path_open":
		m.open++
	case "fd_close":
		m.open--
	}
}

// Abort implements experimental.FunctionListener.
func (*image) Abort(context.Context, api.Module, api.FunctionDefinition, error) {}
