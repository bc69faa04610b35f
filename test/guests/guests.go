// Package guests contains small Wasm modules for end-to-end tests and
// benchmarks, one for each behaviour of a task. Each is a module for wasm32-wasi
// preview 1 that exports its memory. Add and AddRust are reactors, the others commands.
// The source of a guest in src/ begins with a comment that explains what it does with its
// input.
//
// A guest with a numeric input uses the first whole number on its stdin. So 3,
// [3] and {"args": [3], "kwargs": {}} have the same meaning.
//
// The modules are committed, so that tests need no compiler for C and Rust. `make guests`
// builds them again. A test of this package verifies that they match their
// sources.
package guests

import (
	"embed"
	"fmt"
	"slices"
)

//go:embed wasm/*.wasm
var files embed.FS

// Names of the guests. n is the number in the input, with its default in
// parentheses.
const (
	Add         = "add"       // a reactor with the task add, which adds its arguments
	AddRust     = "addrust"   // the same in Rust
	Echo        = "echo"      // copies stdin to stdout
	Copy        = "copy"      // appends files to others, as its arguments say, and exits with the code in the variable CODE
	Noop        = "noop"      // does nothing
	Fail        = "fail"      // writes a line to stderr and exits with code n (1)
	TempFail    = "tempfail"  // exits with code 75
	Flaky       = "flaky"     // exits with code 75 while WINDROW_ATTEMPT <= n (1), then prints the attempt
	Trap        = "trap"      // executes an unreachable instruction
	OutOfBounds = "oob"       // reads memory out of bounds
	DivZero     = "divzero"   // divides an integer by zero
	Spin        = "spin"      // loops forever without a host call
	Sleep       = "sleep"     // waits n milliseconds (100), then prints n
	Hog         = "hog"       // allocates n MiB of memory (all), prints n; traps if the memory is refused
	Recursion   = "recursion" // calls itself until the stack overflows
	BigOut      = "bigout"    // writes n bytes (1 MiB) of 'x' to stdout
	BadText     = "badtext"   // writes invalid UTF-8 to stdout
	Logger      = "logger"    // writes n lines (3) to stderr, "line 1" …, then prints n
	Counter     = "counter"   // prints [1,1]; higher numbers show that state has survived an attempt
	Environ     = "environ"   // prints argc=N, its arguments and the environment, one per line
	Files       = "files"     // prints the number of other attempts' files that it finds, also in /tmp: 0
	Syscalls    = "syscalls"  // makes the WASI calls that its input lists, and prints their answers
)

// Names returns the names of all guests, sorted.
func Names() []string {
	entries, err := files.ReadDir("wasm")
	if err != nil {
		panic(fmt.Errorf("read embedded guests: %w", err))
	}
	names := make([]string, 0, len(entries))
	for _, e := range entries {
		name := e.Name()
		names = append(names, name[:len(name)-len(".wasm")])
	}
	slices.Sort(names)
	return names
}

// Wasm returns the module of a guest. It panics if the guest does not exist,
// because only tests call it.
func Wasm(name string) []byte {
	b, err := files.ReadFile("wasm/" + name + ".wasm")
	if err != nil {
		panic(fmt.Errorf("no guest %q: have %v", name, Names()))
	}
	return b
}
