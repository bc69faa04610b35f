package module

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/runtime/lower"
	"github.com/windrow-dev/windrow/runtime/wasm"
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
	// Component reports that the file is a component. Read then leaves out all fields that depend on its code.
	Component bool
	// HasMain reports that a component exports a command, which is its task main. It is a reactor if it exports more.
	HasMain bool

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

// String returns the full name. An interface that a component imports has only a Module.
func (i Import) String() string { return strings.TrimSuffix(i.Module+"."+i.Name, ".") }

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
// error is a *wasm.Error. Read does not retain b.
func Read(b []byte, lim Limits) (*Info, error) {
	lim = lim.filled()
	info, err := read(b, &lim)
	if e, ok := errors.AsType[*wasm.Error](err); ok && e.Function >= 0 {
		e.FunctionName = quote(wasm.FunctionName(b, e.Function))
	}
	return info, err
}

func read(b []byte, lim *Limits) (*Info, error) {
	if len(b) > lim.ModuleBytes {
		return nil, refuse(CodeTooLarge, "", lim.ModuleBytes, "the module is too large: %s bytes, the limit is %s. Strip its debug information (wasm-strip, "+
			"-ldflags=\"-s -w\", strip = true), or pass its data to the task as input", wasm.Thousands(len(b)), wasm.Thousands(lim.ModuleBytes))
	}
	if IsComponent(b) {
		return readComponent(b, lim)
	}
	m, err := decode(b, lim)
	if err != nil {
		return nil, err
	}
	info, err := measure(m, lim)
	if err != nil {
		return nil, err
	}
	info.Size = len(b)
	entries, err := findEntries(m)
	if err != nil {
		return nil, err
	}
	info.addProducers(b)
	info.Kind, err = entries.kind(info.Producers, len(b))
	if err != nil {
		return nil, err
	}
	info.Initialize = info.Kind == Reactor && entries.initialize != nil
	info.addDeclarations(m)
	return info, nil
}

// measure applies the limits for memory, code and tables.
func measure(m *wasm.Module, lim *Limits) (*Info, error) {
	lower.Constants(m)
	if err := checkMemory(m, lim); err != nil {
		return nil, err
	}
	used := declaredFeatures(m)
	code, err := measureCode(m, lim, used)
	if err != nil {
		return nil, err
	}
	info := &Info{Features: used.names(), Mutates: code.mutates, CompileTime: code.work, Costliest: code.costliest}
	info.TableElements, err = checkTables(m, code.grown, lim)
	if err != nil {
		return nil, err
	}
	return info, nil
}

// decode returns a valid module whose imports the host provides.
func decode(b []byte, lim *Limits) (*wasm.Module, error) {
	if err := sniff(b); err != nil {
		return nil, err
	}
	m, err := wasm.Decode(b, lim.DecodeOptions())
	// A module that was built for something else has many faults. Report the one that says best how to build it.
	if e, ok := errors.AsType[*wasm.Error](err); ok && e.Section == "import" && e.Code == wasm.CodeUnsupported {
		return nil, cmp.Or(checkHost(m), err)
	}
	return m, cmp.Or(checkHost(m), checkImports(m, lim), err)
}

// addDeclarations describes the sections of an accepted module.
func (info *Info) addDeclarations(m *wasm.Module) {
	for _, i := range m.Imports {
		info.Imports = append(info.Imports, Import{Module: i.Module, Name: i.Name, Type: m.TypeOf(i.Index).String()})
	}
	for _, e := range m.Exports {
		export := Export{Name: e.Name, Kind: e.Kind.String()}
		if e.Kind == wasm.KindFunction {
			export.Type = m.TypeOf(e.Index).String()
		}
		info.Exports = append(info.Exports, export)
	}
	for _, e := range m.Elements {
		info.Elements += len(e.Functions)
	}
	for _, d := range m.Data {
		info.DataBytes += len(d.Bytes)
	}
	memory := m.Memories[0]
	info.MemoryMin, info.MemoryMax, info.MemoryBounded = memory.Min, memory.Max, memory.Bounded
	info.Start = m.Start != nil
	info.Types = len(m.Types)
	info.Functions = len(m.Functions) - len(m.Imports)
	info.Globals = len(m.Globals)
	info.Tables = len(m.Tables)
	info.DataSegments = len(m.Data)
	info.CodeBytes = m.CodeBytes
}

// addProducers reads the names of the tools that created the module.
func (info *Info) addProducers(b []byte) {
	const maxProducers, maxBytes = 64, 200
	section, _ := wasm.Custom(b, "producers")
	_ = wasm.Parse(section, func(r *wasm.Reader) { // they are informational, so the rest of an invalid section is ignored
		for range min(r.U32(), maxProducers) {
			field := r.Name("a field")
			for range r.U32() {
				p := Producer{field, r.Name("a producer"), r.Name("a version")}
				if len(info.Producers) == maxProducers || max(len(p.Field), len(p.Name), len(p.Version)) > maxBytes {
					return
				}
				info.Producers = append(info.Producers, p)
			}
		}
	})
	for _, p := range info.Producers {
		switch {
		case p.Field == "language" && info.Language == "":
			info.Language = p.Name
		case p.Field == "processed-by" && info.Toolchain == "":
			info.Toolchain = strings.TrimSpace(p.Name + " " + p.Version)
		}
	}
}

// Codes of a wasm.Error, beside those of its own package. They are stable, so that clients can compare them.
const (
	CodeEmpty          = "module_empty"           // no bytes
	CodeNotWasm        = "not_wasm"               // another kind of file
	CodeJavaScriptHost = "module_javascript_host" // the module needs a JavaScript host
	CodeNoEntry        = "module_no_entry"        // neither a command nor a reactor
	CodeBadEntry       = "module_bad_entry"       // an entry point has the wrong type
	CodeNoMemory       = "module_no_memory"       // the memory is not exported as "memory"
	CodeUnknownImport  = "module_unknown_import"  // the host does not provide an import
	CodeImportType     = "module_import_type"     // an import has another type than the host's function
	CodeTooLarge       = "module_too_large"       // the module exceeds Limits.ModuleBytes
)

// limitAdvice ends the message for a limit that Limits.Times raises.
const limitAdvice = ". An administrator can raise this limit with windrowd --module-limits"

// refuse returns the error for an offset in a section. The section is empty for the file as a whole.
func refuse(code, section string, at int, format string, args ...any) error {
	return &wasm.Error{Code: code, Message: fmt.Sprintf(format, args...), Offset: int64(at), Section: section, Function: -1}
}
