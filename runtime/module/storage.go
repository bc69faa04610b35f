package module

import (
	"errors"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// checkMemory limits the initial memory, and refuses data that does not fit into it.
func checkMemory(m *wasm.Module, lim *Limits) error {
	if len(m.Memories) == 0 {
		return nil
	}
	pages := int(m.Memories[0].Min)
	if pages > lim.MemoryPages {
		return refuse(wasm.CodeLimit, "memory", m.Memories[0].Pos,
			"the initial memory is %s pages of 64 KiB (%s MiB); the limit is %s MiB. Lower the initial memory (LLVM: -Wl,--initial-memory=BYTES) "+
				"and grow it when needed", wasm.Thousands(pages), wasm.Thousands(pages/16), wasm.Thousands(lim.MemoryPages/16))
	}
	for i, d := range m.Data {
		start, active := segmentStart(d.Offset)
		if end := start + len(d.Bytes); active && end > pages*wasm.PageSize {
			return refuse(wasm.CodeInvalid, "data", d.Pos, "data segment %d ends at byte %s, beyond the memory's initial %s pages: the module would trap at the start",
				i, wasm.Thousands(end), wasm.Thousands(pages))
		}
	}
	return nil
}

// checkTables limits the possible size of all tables together, which it returns, and refuses elements that do not fit.
// A table only counts with its maximum size if some code grows it, because compilers often declare no maximum.
func checkTables(m *wasm.Module, grown []bool, lim *Limits) (int, error) {
	sum := 0
	for i, t := range m.Tables {
		switch {
		case !grown[i]:
			sum += int(t.Min)
		case t.Bounded:
			sum += int(t.Max)
		default:
			return 0, refuse(wasm.CodeLimit, "table", t.Pos,
				"table %d can grow but declares no maximum: declare a maximum of up to %s elements (for LLVM leave out --growable-table)"+limitAdvice,
				i, wasm.Thousands(lim.TableElements))
		}
		if sum > lim.TableElements {
			return 0, refuse(wasm.CodeLimit, "table", t.Pos,
				"the tables can have %s elements or more; the limit is %s. Declare a smaller minimum, and a smaller maximum if the code uses table.grow"+limitAdvice,
				wasm.Thousands(sum), wasm.Thousands(lim.TableElements))
		}
	}
	for _, e := range m.Elements {
		start, active := segmentStart(e.Offset)
		if end := start + len(e.Functions); active && end > int(m.Tables[e.Table].Min) {
			return 0, refuse(wasm.CodeInvalid, "element", e.Pos,
				"an element segment ends at %s, beyond table %d's initial %s elements: the module would trap at the start",
				wasm.Thousands(end), e.Table, wasm.Thousands(int(m.Tables[e.Table].Min)))
		}
	}
	return sum, nil
}

// segmentStart returns the offset of an active segment. It is a number, because a module imports no globals.
func segmentStart(offset []byte) (start int, active bool) {
	for in := range wasm.Instructions(offset) {
		return int(uint32(in.Value)), in.Op == wasm.OpI32Const
	}
	return 0, false
}

// TakeData removes the data segments of a module, and returns the initial memory that they describe, with its
// full size. All segments must be active, which is so for modules that use no threads.
func TakeData(m *wasm.Module) ([]byte, error) {
	var memory []byte
	if len(m.Memories) > 0 {
		memory = make([]byte, int(m.Memories[0].Min)*wasm.PageSize)
	}
	for _, d := range m.Data {
		start, active := segmentStart(d.Offset)
		if !active {
			return nil, errors.New("split the data off: a segment is passive")
		}
		if start+len(d.Bytes) > len(memory) {
			return nil, errors.New("split the data off: a segment is outside the memory")
		}
		copy(memory[start:], d.Bytes)
	}
	m.Data, m.DataCount = nil, false
	return memory, nil
}
