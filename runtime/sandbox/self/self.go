// Package self lets a program start itself as a sandbox. A program that imports it
// becomes a sandbox if its first argument is one of the hidden ones here.
//
// This happens before main, and before Go initializes most other packages. They take
// half of the time that a sandbox needs to start, and it uses none of them.
package self

import (
	"os"

	"github.com/windrow-dev/windrow/runtime/sandbox"
)

// Hidden arguments of the program.
const (
	// RunArg starts a sandbox that runs attempts.
	RunArg = "__sandbox"
	// CompileArg starts a sandbox that compiles a module.
	CompileArg = "__compile"
)

func init() { //nolint:gochecknoinits // see the comment of the package
	if len(os.Args) < 2 {
		return
	}
	switch os.Args[1] {
	case RunArg:
		become(func() int { return sandbox.Main() })
	case CompileArg:
		become(func() int { return sandbox.CompileMain() })
	}
}

// Patched reports whether the program has our fixes for wazero's compiler.
func Patched() bool { return sandbox.Patched() }

// Engine describes the Wasm engine of the program's sandboxes.
func Engine() string {
	if sandbox.Patched() {
		return "wazero with Windrow's patches"
	}
	return "wazero without Windrow's patches, so its compiler can produce wrong results: build with make build"
}

// become runs a main function and exits. It needs another goroutine, because Go ties
// the first one to its thread until main starts.
func become(main func() int) {
	code := make(chan int)
	go func() { code <- main() }()
	os.Exit(<-code)
}
