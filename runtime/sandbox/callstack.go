package sandbox

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/durable/unwind"
)

// NameUnsaved is an argument for tests. If a stack cannot be saved, the attempt's log names the functions that are not listed.
const NameUnsaved = "name-unsaved"

// callStack saves the Wasm stack of a language runtime at a wait, and continues it. See runtime/durable/unwind/DESIGN.md.
// A saved stack consists of varints: the layout, and for each frame from the innermost the number of its slots and their values.
type callStack struct {
	entries  *entries
	unsaved  io.Writer // for NameUnsaved
	imported uint32    // number of the runtime's imports

	state    api.MutableGlobal         // nil unless the guest is leaving
	window   []byte                    // the part of its memory through which it passes frames
	hidden   [8 * unwind.MaxSlots]byte // what that has contained
	frames   []byte                    // those that it has left
	complete bool                      // they are all
	outer    []byte                    // frames that resume has not continued yet
	slots    [unwind.MaxSlots]uint64   // of the frame that it continues
}

// link provides the imports of a rewritten runtime. SaveImport is a listener, because only those can see their callers.
func (c *callStack) link(ctx context.Context, rt wazero.Runtime) error {
	b, i32 := rt.NewHostModuleBuilder(unwind.HostModule), repeat(api.ValueTypeI32, 1)
	b.NewFunctionBuilder().WithGoFunction(api.GoFunc(func(context.Context, []uint64) {}), i32, nil).Export(unwind.SaveImport)
	b.NewFunctionBuilder().WithGoFunction(api.GoFunc(c.load), i32, repeat(api.ValueTypeI64, 1)).Export(unwind.LoadImport)
	_, err := b.Instantiate(experimental.WithFunctionListenerFactory(ctx, c))
	return err
}

// NewFunctionListener implements experimental.FunctionListenerFactory.
func (c *callStack) NewFunctionListener(f api.FunctionDefinition) experimental.FunctionListener {
	if !exportedAs(f, unwind.SaveImport) {
		return nil
	}
	return experimental.FunctionListenerFunc(c.save)
}

func exportedAs(f api.FunctionDefinition, prefix string) bool {
	return slices.ContainsFunc(f.ExportNames(), func(name string) bool { return strings.HasPrefix(name, prefix) })
}

// leave makes the guest save its stack when windrow.call returns. It reports whether the runtime can try that.
func (c *callStack) leave(mod api.Module) (ok bool) {
	c.state, ok = mod.ExportedGlobal(unwind.StateExport).(api.MutableGlobal)
	if ok {
		c.state.Set(1)
		c.window, _ = mod.Memory().Read(0, uint32(len(c.hidden))) // less than one page
		copy(c.hidden[:], c.window)
		clear(c.window)
		c.frames, c.complete = binary.AppendUvarint(nil, mod.ExportedGlobal(unwind.LayoutExport).Get()), false
	}
	return ok
}

// save receives a frame. It ends the guest unless the function returns to one that saves its frame too, or to the host.
func (c *callStack) save(_ context.Context, _ api.Module, _ api.FunctionDefinition, size []uint64, stack experimental.StackIterator) {
	frame := c.window[:8*uint32(size[0])]
	c.frames = binary.AppendUvarint(c.frames, uint64(len(frame)/8))
	for slot := range slices.Chunk(frame, 8) {
		c.frames = binary.AppendUvarint(c.frames, binary.LittleEndian.Uint64(slot))
	}
	clear(frame)
	is := func(name string) bool { return exportedAs(stack.Function().Definition(), name) }
	stack.Next() // the import itself
	switch outermost := stack.Next() && is("windrow_run"); {
	case !stack.Next():
		c.complete = outermost
	case is(unwind.SavesPrefix):
		return
	default:
		c.complete = is(unwind.ResumeExport)
	}
	if c.complete {
		c.frames = append(c.frames, c.outer...)
		return
	}
	for more := c.unsaved != nil; more; more = stack.Next() {
		if !is(unwind.SavesPrefix) && !is(unwind.ResumeExport) {
			_, _ = fmt.Fprintln(c.unsaved, NameUnsaved, stack.Function().Definition().Index()-c.imported) // never fails
		}
	}
	c.saved()
	panic(errWaits)
}

// saved returns the stack that the guest has left. The instance is then as it was before leave.
func (c *callStack) saved() (frames []byte, ok bool) {
	if c.state == nil {
		return nil, false
	}
	c.state.Set(0)
	copy(c.window, c.hidden[:])
	c.state, c.window = nil, nil
	return c.frames, c.complete
}

func (c *callStack) load(_ context.Context, stack []uint64) { stack[0] = c.slots[uint32(stack[0])] }

// resume lets windrow.call return a result to a saved stack. It returns when the entry point does, or when the guest has left again.
func (c *callStack) resume(ctx context.Context, mod api.Module, frames []byte, result uint64) (code int32, err error) {
	c.state, c.outer = nil, frames
	defer func() { c.outer = nil }()
	next := func() uint64 {
		v, n := binary.Uvarint(c.outer)
		c.outer = c.outer[max(n, 0):]
		if n <= 0 {
			err = record.ErrDamaged
		}
		return v
	}
	if layout := mod.ExportedGlobal(unwind.LayoutExport); layout == nil || layout.Get() != next() {
		return 0, record.Diverged("its stack was saved in a form that this runtime does not have")
	}
	fn, err := c.entries.find(mod, unwind.ResumeExport)
	defer c.entries.returned()
	for stack := []uint64{result}; err == nil; {
		size := next()
		for i := range min(size, unwind.MaxSlots) {
			c.slots[i] = next()
		}
		if err != nil || size <= unwind.ResultSlot || size > unwind.MaxSlots {
			return 0, record.ErrDamaged
		}
		clear(c.slots[size:]) // they can be from another task
		c.slots[unwind.ResultSlot] = stack[0]
		if err = fn.CallWithStack(ctx, stack); len(c.outer) == 0 || c.state != nil {
			return int32(stack[0]), err
		}
	}
	return 0, err
}
