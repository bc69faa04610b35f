// Package unwind rewrites some functions of a language runtime, so that their frames can be saved as numbers, and continued in
// another process. It runs in the compile process. DESIGN.md explains the result.
package unwind

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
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

// Rewrite returns a module in which windrow.call and the listed functions can be saved. The module is trusted, and comes from
// module.Prepare or link.Runtime. The list is the last one in source, the module from which it was made. Without one, nothing changes.
func Rewrite(wasm, source []byte) (out []byte, err error) {
	defer recoverInvalid(&err)
	list, ok := readList(source)
	if !ok {
		return wasm, nil
	}
	m := parse(wasm)
	list = slices.DeleteFunc(list, func(position int) bool { return position >= len(m.bodies) })
	m.addImports()
	var functions []*function
	callees, types := map[int]bool{m.hostCall: true}, map[signature]bool{}
	for _, position := range append(list, len(m.bodies)-1) {
		// A list that is out of date can name any function. It is always safe to leave one as it is.
		if f, err := flatten(m, m.imported+position); err == nil {
			functions, callees[f.index], types[f.signature] = append(functions, f), true, true
		}
	}
	m.state = m.addGlobal(StateExport, true, 0)
	var layout []byte
	for number, f := range functions {
		f.number = number
		f.findSites(callees, types)
		f.findLive()
		layout = f.assignSlots(layout)
		m.bodies[f.index-m.imported] = f.original()
		f.twinIndex = m.addFunction(signature{results: f.results}, f.twin())
		m.export(SavesPrefix+strconv.Itoa(f.index), kindFunction, f.index)
		m.export(SavesPrefix+strconv.Itoa(f.twinIndex), kindFunction, f.twinIndex)
	}
	m.addGlobal(LayoutExport, false, int(crc32.ChecksumIEEE(layout)>>1))
	m.export(ResumeExport, kindFunction, m.addFunction(signature{results: string(rune(i64))}, resumer(m, functions)))
	return m.encode(), nil
}

func readList(wasm []byte) (list []int, found bool) {
	for id, r := range sections(wasm) {
		if id != sectionCustom || string(r.bytes()) != listSection {
			continue
		}
		list, found = nil, true
		for word := range bytes.FieldsSeq(*r) {
			position, err := strconv.ParseUint(string(word), 10, 31)
			if err != nil {
				refuse("the list of functions contains %q", word)
			}
			list = append(list, int(position))
		}
	}
	slices.Sort(list)
	return slices.Compact(list), found
}

// AppendList adds a list of functions to a module. So it reaches the compile process with its runtime.
func AppendList(wasm, list []byte) []byte {
	var w encoder
	w.bytes([]byte(listSection))
	w.put(list...)
	return append(binary.AppendUvarint(append(wasm, sectionCustom), uint64(len(w))), w...)
}
