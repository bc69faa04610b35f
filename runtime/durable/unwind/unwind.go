// Package unwind rewrites some functions of a language runtime, so that their frames can be saved as numbers, and continued in
// another process. It runs in the compile process. DESIGN.md explains the result.
package unwind

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// The functions that a rewritten module imports.
const (
	HostModule = "windrow stack"
	// SaveImport receives the number of slots of a frame, which are at address 0 of the memory. Those that are not needed stay unchanged.
	SaveImport = "save"
	// LoadImport returns a slot of the frame that is being continued.
	LoadImport = "load"
)

// The exports that Rewrite adds.
const (
	// StateExport is a global. If the host sets it to 1 in windrow.call, functions save their frames and return.
	StateExport = "windrow unwinding"
	// LayoutExport is a global with a checksum of what the slots mean.
	LayoutExport = "windrow layout"
	// ResumeExport continues one frame, and returns the bits of its function's result.
	ResumeExport = "windrow resume"
	// SavesPrefix begins a name of each function that saves its frame. No other may continue while StateExport is set.
	SavesPrefix = "windrow saves "
)

// A frame consists of slots with 8 bytes each. Its locals follow these.
const (
	functionSlot = iota // position in the list
	siteSlot            // number of the call in the function
	// ResultSlot is where the host puts the result of that call.
	ResultSlot
	// MaxSlots limits a frame.
	MaxSlots = 512
)

// listSection is the name of a custom section with the functions to rewrite. It has their positions in the code section as text.
const listSection = "windrow.waits"

// invalid is the error for code that cannot be rewritten. Within the package, it is passed as a panic.
type invalid string

func (e invalid) Error() string { return string(e) }

func refuse(format string, args ...any) { panic(invalid(fmt.Sprintf(format, args...))) }

func recoverInvalid(err *error) {
	switch p := recover().(type) {
	case nil:
	case invalid:
		*err = p
	default:
		panic(p)
	}
}

// Rewrite changes a module so that windrow.call and the listed functions can be saved. The module is trusted, and comes from
// module.Prepare or link.Runtime. The list is the last one in source, the module from which it was made. Without one, nothing changes.
func Rewrite(module *wasm.Module, source []byte) (err error) {
	defer recoverInvalid(&err)
	list, ok := readList(source)
	if !ok {
		return nil
	}
	m := newProgram(module)
	last := uint32(len(m.Functions)) - 1 - m.imported // the caller of windrow.call
	list = slices.DeleteFunc(list, func(position uint32) bool { return position >= last })
	var functions []*function
	callees, types := map[uint32]bool{m.hostCall: true}, map[wasm.FuncType]bool{}
	for _, position := range append(list, last) {
		// A list that is out of date can name any function. It is always safe to leave one as it is.
		if f, err := flatten(m, m.imported+position); err == nil {
			functions, callees[f.index], types[f.FuncType] = append(functions, f), true, true
		}
	}
	m.state = m.exportGlobal(StateExport, true, 0)
	var layout []byte
	for number, f := range functions {
		f.number = number
		f.findSites(callees, types)
		f.findLive()
		layout = f.assignSlots(layout)
		m.Functions[f.index].Body = f.original()
		f.twinIndex = m.AddFunction(wasm.FuncType{Results: f.Results}, f.twin())
		m.AddExport(SavesPrefix+strconv.Itoa(int(f.index)), wasm.KindFunction, f.index)
		m.AddExport(SavesPrefix+strconv.Itoa(int(f.twinIndex)), wasm.KindFunction, f.twinIndex)
	}
	m.exportGlobal(LayoutExport, false, crc32.ChecksumIEEE(layout)>>1)
	m.AddExport(ResumeExport, wasm.KindFunction, m.AddFunction(wasm.FuncType{Results: wasm.Types(wasm.I64)}, resumer(m, functions)))
	return nil
}

func readList(source []byte) (list []uint32, found bool) {
	text, found := wasm.Custom(source, listSection)
	for word := range bytes.FieldsSeq(text) {
		position, err := strconv.ParseUint(string(word), 10, 31)
		if err != nil {
			refuse("the list of functions contains %q", word)
		}
		list = append(list, uint32(position))
	}
	slices.Sort(list)
	return slices.Compact(list), found
}

// AppendList adds a list of functions to a module. So it reaches the compile process with its runtime.
func AppendList(module, list []byte) []byte { return wasm.AppendCustom(module, listSection, list) }
