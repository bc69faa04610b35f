// Package canon implements the synchronous part of the component model's canonical ABI: it moves values and handles
// between the host and one guest. It trusts nothing that the guest passes, and reports a violation by panicking with a Trap.
package canon

import (
	"fmt"

	"github.com/windrow-dev/windrow/runtime/component/wit"
)

// ImportModule is the module from which a fused component imports all its functions.
const ImportModule = "component"

// Bindings says what the imports and exports of a fused module mean.
type Bindings struct {
	Imports []Import
	Exports []Export
}

// Operation says what an imported core function does.
type Operation byte

// The operations. All but the first take one i32.
const (
	CallHost  Operation = iota
	DropHost            // drops a handle of the host's resource
	NewGuest            // returns a handle for a number that represents the guest's own resource
	ReadGuest           // returns that number
	DropGuest           // returns that number, and drops the handle
)

// Import describes an imported core function.
type Import struct {
	Core      string // its name in ImportModule
	Operation Operation
	Name      string // of the host function or the resource, without a version: "wasi:io/poll#poll"
	Realloc   string // name of a core export, or empty
}

// Export describes a function that the component exports.
type Export struct {
	Path []string // its interface, if it has one, and its name: {"wasi:cli/run@0.2.0", "run"}
	Type wit.Func
	// These are names of core exports. The last two can be empty.
	Core, Realloc, PostReturn string
}

// Trap is the panic value for a guest that has broken a rule.
type Trap string

func (t Trap) Error() string { return string(t) }

// Trapf ends the guest.
func Trapf(format string, args ...any) { panic(Trap(fmt.Sprintf(format, args...))) }
