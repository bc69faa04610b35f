// Package link turns Python's interpreter and the libraries of Wasm wheels (PEP 783) into modules that
// need only Wasm 2.0 and no JavaScript. It runs in the compile process. DESIGN.md explains the result.
//
// The input follows the conventions for dynamic linking of LLVM and Emscripten:
// https://github.com/WebAssembly/tool-conventions/blob/main/DynamicLinking.md
package link

import "fmt"

// Limits of all libraries of an instance together. The system library has the same numbers.
const (
	// MaxLibraries is the number of libraries.
	MaxLibraries = 512
	// maxSlots is the size of the table of functions.
	maxSlots = 1 << 19
)

// RuntimeModule is the name of the module from which a library imports everything.
const RuntimeModule = "runtime"

// AttachExport names the only function that a library exports. The host calls it once for each new
// instance, with the number of the library. It adds the library's functions to the table, and
// runs none of them.
const AttachExport = "attach"

// Further exports of the runtime that libraries import.
const (
	memoryExport = "memory"
	tableExport  = "table"
	stackExport  = "stack pointer"
	tagExport    = "exception tag"
	valueExport  = "exception value"
)

// invalid is the error for input that cannot be linked. Within the package, it is passed as a panic.
type invalid string

func (e invalid) Error() string { return string(e) }

func refuse(format string, args ...any) { panic(invalid(fmt.Sprintf(format, args...))) }

// recoverInvalid turns a refusal into an error.
func recoverInvalid(err *error) {
	switch p := recover().(type) {
	case nil:
	case invalid:
		*err = p
	default:
		panic(p)
	}
}
