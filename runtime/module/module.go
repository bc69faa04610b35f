package module

import (
	"crypto/sha256"
	"encoding/hex"
	"time"
)

// Kind is the way in which the host runs a guest.
type Kind string

const (
	// Command is a program that starts at _start, reads stdin and writes
	// stdout.
	Command Kind = "command"
	// Reactor is a module with several tasks. It exports windrow_describe and
	// windrow_run, and calls the host through the imports of windrow.
	Reactor Kind = "reactor"
)

// Info describes a module and its requirements. It does not refer to the
// module's bytes.
type Info struct {
	Kind Kind
	Size int

	Imports []Import
	Exports []Export
	// Initialize reports whether a reactor exports _initialize, which the host
	// must call first.
	Initialize bool
	// Start reports whether the module has a start function, which runs during
	// instantiation.
	Start bool

	MemoryMin uint32 // in pages of 64 KiB
	MemoryMax uint32 // in pages; only valid with MemoryBounded
	// MemoryBounded reports whether the module declares a maximum.
	MemoryBounded bool

	Types, Functions int // Functions excludes imports
	Globals          int
	Tables           int
	TableElements    int // possible size of all tables together
	Elements         int // entries in all element segments
	DataSegments     int
	DataBytes        int
	CodeBytes        int // length of the code section

	// Features lists the proposals beyond Wasm 1.0 that the code uses.
	Features []string
	// Mutates reports changes that survive a reset of memory and globals. An
	// instance with such changes must not be reused.
	Mutates Mutations

	Producers []Producer
	Language  string // such as "Go", from the producers section; empty if unknown
	Toolchain string // such as "Go cmd/compile go1.26.8"; empty if unknown

	// CompileTime is the maximum time that the engine needs to compile the
	// module on one core, as estimated by CompileCost.Work.
	CompileTime time.Duration
	// Costliest describes the function that is most expensive to compile.
	Costliest CompileCost
}

// Mutations lists state of an instance other than its memory and its simple
// globals.
type Mutations struct {
	Tables      bool // the code contains table.set, grow, copy, init or fill
	Segments    bool // the code contains data.drop or elem.drop
	WideGlobals bool // a mutable global has the type v128 or a reference type
}

// Import is a function that the module needs from its host.
type Import struct {
	Module, Name string
	Type         string // such as "(i32, i32) -> i64"
}

// Export is an export of the module.
type Export struct {
	Name string
	Kind string // "function", "table", "memory" or "global"
	Type string // type of a function, such as "() -> i32"
}

// Producer is an entry of the producers section: a tool and its version.
type Producer struct {
	Field, Name, Version string
}

// Digest returns the SHA-256 digest of b in the form "sha256:…".
func Digest(b []byte) string {
	sum := sha256.Sum256(b)
	return "sha256:" + hex.EncodeToString(sum[:])
}

// Read returns a description of the module in b. If the module is refused, the
// error is an *Error. Read does not retain b.
func Read(b []byte, lim Limits) (*Info, error) {
	r := &reader{lim: lim.filled()}
	r.c = cursor{b: b, end: len(b), function: -1}
	r.info.Size = len(b)
	if len(b) > r.lim.ModuleBytes {
		r.c.fail(CodeTooLarge, r.lim.ModuleBytes, "the module is too large: %s bytes, the limit is %s. Strip its debug information (wasm-strip, "+
			"-ldflags=\"-s -w\", strip = true), or pass its data to the task as input", thousands(len(b)), thousands(r.lim.ModuleBytes))
		return nil, r.c.err
	}
	r.header()
	r.sections()
	r.entry()
	if r.c.err != nil {
		r.nameFunction()
		return nil, r.c.err
	}
	r.finish()
	return &r.info, nil
}
