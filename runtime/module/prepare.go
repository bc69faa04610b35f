package module

import (
	"strconv"

	"github.com/windrow-dev/windrow/runtime/lower"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Revision changes whenever Prepare or the packages wasm, lower, link and unwind return something else for the same module.
// It belongs into the key of stored results, such as compiled code.
const Revision = 5

// reservedPrefix begins the names of the exports that Prepare adds. Read refuses
// modules that use it.
const reservedPrefix = "windrow "

// StartExport is the name under which Prepare exports the start function. The
// engine would run it while it creates the instance, when the host cannot stop it
// yet. So the host must call it first.
const StartExport = reservedPrefix + "start"

// GlobalExport returns the name under which Prepare exports a mutable global. They
// are numbered from 0. So the host can set the globals back when it reuses an
// instance.
func GlobalExport(i int) string { return reservedPrefix + "global " + strconv.Itoa(i) }

// StopExport is the name under which Prepare exports the stop variable. The host
// sets it to 1 to end the guest, which then fails with "unreachable".
//
// The guest's code reads the variable wherever it could otherwise run without end:
// in each iteration of a loop, and at the start of each function that calls others
// or is long. The guest cannot change it, because its own code cannot refer to it.
const StopExport = reservedPrefix + "stop"

// Prepare returns a module in the form in which the host runs it:
//   - It needs only Wasm 2.0 (see lower.Module).
//   - It has few data segments (see joinData).
//   - Each mutable global of a number type is exported (see GlobalExport).
//   - The guest can be stopped (see StopExport).
//   - The start function is exported (see StartExport).
//
// It validates the module, but leaves the limits to Read.
func Prepare(b []byte) (*wasm.Module, error) {
	m, err := wasm.Decode(b, wasm.Options{Extended: true})
	if err != nil {
		return nil, err
	}
	lower.Module(m)
	joinData(m)
	exported := 0
	for i, g := range m.Globals {
		if g.Mutable && wasm.IsNumber(g.Type) {
			m.AddExport(GlobalExport(exported), wasm.KindGlobal, uint32(i))
			exported++
		}
	}
	if m.Start != nil {
		m.AddExport(StartExport, wasm.KindFunction, *m.Start)
		m.Start = nil
	}
	stop := m.AddGlobal(wasm.Global{Type: wasm.I32, Mutable: true, Value: wasm.Const(0)})
	m.AddExport(StopExport, wasm.KindGlobal, stop)
	for i := m.Imported(wasm.KindFunction); i < len(m.Functions); i++ {
		addStopChecks(m, &m.Functions[i], stop)
	}
	return m, nil
}

// shortFunction is the length in bytes up to which a function without calls is not
// checked at its start. So a guest executes at most some hundred million
// instructions between two checks, even if it consists only of calls of such
// functions.
const shortFunction = 256

// addStopChecks adds the code that reads the stop variable, if a function needs it.
//
// A function with checks becomes
//
//	block            ;; stop
//	  block results
//	    …            ;; its code, with checks: global.get STOP, br_if to the end of stop
//	  end
//	  return
//	end
//	unreachable
//
// Branches are cheaper than an if with its own unreachable: they keep the rest of
// the loop together.
func addStopChecks(m *wasm.Module, f *wasm.Function, stop uint32) {
	locals, code := wasm.SplitBody(f.Body)
	atStart, inLoops := len(f.Body) > shortFunction, false
	for in := range wasm.Instructions(code) {
		atStart = atStart || in.Op == wasm.OpCall || in.Op == wasm.OpCallIndirect
		inLoops = inLoops || in.Op == wasm.OpLoop
	}
	if !atStart && !inLoops {
		return
	}
	w := make(wasm.Writer, 0, len(f.Body)+len(f.Body)/8+16)
	w.Locals(locals)
	w.Put(wasm.OpBlock, wasm.Void)
	w.Instruction(blockWithResults(m, m.Types[f.Type].Results))
	depth := uint32(1) // of the block stop
	check := func() {
		w.Op(wasm.OpGlobalGet, stop)
		w.Op(wasm.OpBrIf, depth)
	}
	if atStart {
		check()
	}
	for in := range wasm.Instructions(code) {
		w.Put(in.Raw...)
		switch in.Op {
		case wasm.OpBlock, wasm.OpIf:
			depth++
		case wasm.OpLoop:
			depth++
			check()
		case wasm.OpEnd:
			depth--
		}
	}
	w.Put(wasm.OpReturn, wasm.OpEnd, wasm.OpUnreachable, wasm.OpEnd)
	f.Body = w
}

func blockWithResults(m *wasm.Module, results string) *wasm.Instruction {
	switch len(results) {
	case 0:
		return &wasm.Instruction{Op: wasm.OpBlock, Type: wasm.Void}
	case 1:
		return &wasm.Instruction{Op: wasm.OpBlock, Type: results[0]}
	}
	return &wasm.Instruction{Op: wasm.OpBlock, Index: m.AddType(wasm.FuncType{Results: results})}
}
