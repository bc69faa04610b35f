package wasm

import "fmt"

// Codes of an Error. They are stable, so that clients can compare them. Package module has more.
const (
	CodeTruncated   = "module_truncated"           // the end of the module is missing
	CodeLimit       = "module_limit"               // the module exceeds a limit
	CodeInvalid     = "module_invalid"             // the module is malformed, or its types do not match
	CodeUnsupported = "module_unsupported_feature" // the module uses a proposal beyond Wasm 2.0
)

// Error reports why a module is refused. Message is for the person who uploaded
// it. It explains the problem and how to fix it.
type Error struct {
	Code    string
	Message string
	Offset  int64  // position in the module where the error was detected, in bytes
	Section string // such as "code"; empty outside a section
	// Function is the index of the invalid function, including imports, as in a
	// disassembly. It is -1 if no function is at fault.
	Function int
	// FunctionName is the name of that function, if the module contains names.
	FunctionName string
}

// Error returns the message with the position.
func (e *Error) Error() string {
	place := fmt.Sprintf("byte %d", e.Offset)
	if e.Section != "" {
		place = e.Section + " section, " + place
	}
	if e.Function >= 0 {
		place = fmt.Sprintf("function %d, %s", e.Function, place)
		if e.FunctionName != "" {
			place = fmt.Sprintf("%q, %s", e.FunctionName, place)
		}
	}
	return e.Code + ": " + e.Message + " (" + place + ")"
}

// Thousands formats a number for a message, with separators: 1,234,567.
func Thousands(n int) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// proposal is an extension beyond Wasm 2.0, with advice on how to build without
// it.
type proposal struct {
	name, without string
}

var (
	threads            = proposal{"threads (shared memory)", "build for wasm32-wasip1 or wasm32-wasip2, not wasm32-wasip1-threads, and without -pthread"}
	tailCalls          = proposal{"tail calls", "build without -mtail-call (Rust: -C target-feature=-tail-call; binaryen: --disable-tail-call)"}
	functionReferences = proposal{"typed function references", "build for core 2.0 (binaryen: wasm-opt --disable-gc; wasm-tools: without function-references)"}
	garbageCollection  = proposal{"garbage collection",
		"this compiler needs a GC engine, like those for Kotlin/Wasm, Dart and Java: use a compiler for plain wasm32-wasip1 (binaryen: wasm-opt --disable-gc)"}
	memory64       = proposal{"memory64", "build for wasm32, not wasm64 (without -m64 and -sMEMORY64)"}
	multiMemory    = proposal{"multiple memories", "link into one memory (binaryen: wasm-opt --multi-memory-lowering)"}
	customPages    = proposal{"custom page sizes", "build with the default page size of 64 KiB (LLVM: without -Wl,--page-size)"}
	relaxedSIMD    = proposal{"relaxed SIMD", "build without -mrelaxed-simd (Rust: -C target-feature=-relaxed-simd; plain -msimd128 is fine)"}
	wideArithmetic = proposal{"wide arithmetic", "build without -mwide-arithmetic (Rust: -C target-feature=-wide-arithmetic)"}
	stackSwitching = proposal{"stack switching", "build without it: the engine has no continuations"}
)

// reservedBy returns the proposal that defines an opcode outside Wasm 2.0. prefix is 0 if it has none.
func reservedBy(prefix byte, op uint32) (proposal, bool) {
	switch {
	case prefix == prefixMisc:
		return wideArithmetic, op <= 22
	case prefix == prefixVector:
		return relaxedSIMD, op >= 0x100 && op < 0x140
	case prefix == prefixAtomic:
		return threads, true
	case op == 0x12, op == 0x13:
		return tailCalls, true
	case op == 0x14, op >= 0xd4 && op <= 0xd6:
		return functionReferences, true
	case op == 0x15:
		return tailCalls, true
	case op == 0xd3, op == 0xfb:
		return garbageCollection, true
	case op >= 0xe0 && op <= 0xe6:
		return stackSwitching, true
	}
	return proposal{}, false
}
