package frame

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"
	"time"
)

// CompileCPU limits the processor time of a compile child. ArgLimits multiplies it.
const CompileCPU = time.Minute

// CompileCPUTimes returns how many times the usual processor time a compile child with
// these arguments gets. A language runtime can need more than a minute on slow machines.
func CompileCPUTimes(args []string) int {
	if slices.Contains(args, ArgLanguage) {
		return 10
	}
	return 1
}

// ArgLimits is the prefix of the argument with the factor for a compile child's
// time and memory limits. The child has no environment that could contain it.
const ArgLimits = "limits="

// ArgOneThread tells a compile child to compile one function at a time, which needs the least memory.
const ArgOneThread = "one-thread"

// ArgLayer is the prefix of an argument that names a protection layer without which a child must not go on.
const ArgLayer = "layer="

// MissingLayer begins the stderr of a child that has exited for that reason.
const MissingLayer = "cannot create the protection layer "

// ArgLanguage tells a compile child that the module is a language runtime. The
// child then also writes the file InitialFile.
const ArgLanguage = "language"

// ArgLibrary tells a compile child that its input is a pair of a language runtime's SymbolsFile and
// a library for it. The child then also writes the file LibraryFile.
const ArgLibrary = "library"

// ArgRewrite tells a compile child to write WasmFile instead of compiling it. With ArgRewritten, its input is
// such a file, perhaps of an earlier release, which it compiles unchanged.
const ArgRewrite, ArgRewritten = "rewrite", "rewritten"

// pairMark begins a pair of files.
const pairMark = "pair"

// BeginPair returns the start of an input for a compile child that consists of two files. The second one follows it.
func BeginPair(first []byte) []byte {
	return append(binary.LittleEndian.AppendUint32([]byte(pairMark), uint32(len(first))), first...)
}

// CutPair returns the files of a pair.
func CutPair(b []byte) (first, second []byte, ok bool) {
	b, ok = bytes.CutPrefix(b, []byte(pairMark))
	if !ok || len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4) {
		return nil, nil, false
	}
	n := 4 + int(binary.LittleEndian.Uint32(b))
	return b[4:n], b[n:], true
}

// LibraryModuleFile returns the name that ModuleFile of a library has in the directory of a run child.
// Libraries are numbered from 0.
func LibraryModuleFile(number int) string { return strconv.Itoa(number) + "." + ModuleFile }

// Files that a compile child writes beside the compiled code.
const (
	// ModuleFile contains the module without code. A run child loads it instead of
	// the original, together with the compiled code.
	ModuleFile = "module.wasm"
	// WasmFile contains a language runtime or a library exactly as the engine gets it.
	WasmFile = "rewritten.wasm"
	// InitialFile contains the initial memory of a language runtime. The module in
	// ModuleFile has no data.
	InitialFile = "initial"
	// SymbolsFile lists what a language runtime offers to libraries, if it can have some.
	SymbolsFile = "symbols"
	// ComponentFile describes the imports and the tasks of a component, whose fused module is in ModuleFile.
	ComponentFile = "component.json"
	// LibraryFile contains what the guest reads instead of a library's own file.
	LibraryFile = "library"
)

// File descriptors of a run child.
const (
	FDToChild    = 0 // pipe for frames from the parent
	FDFromChild  = 1 // pipe for frames to the parent
	FDErrors     = 2 // pipe for the messages of the Go runtime when it fails
	FDStatusPage = 3 // status page
	FDModule     = 4 // the module, read-only
	FDCache      = 5 // directory with the compiled code, read-only
	// FDPassed is a socket over which the parent passes further descriptors: the files
	// of images, and the streams of attempts.
	FDPassed = 6
	// FDRunEnd is the first descriptor that a run child must not have.
	FDRunEnd = 7
)

// File descriptors of a compile child. 1 and 2 are the same as for a run child.
const (
	FDCompileModule = 3 // the module, read-only
	FDCompileOut    = 4 // empty directory for the compiled code
	FDCompileEnd    = 5
)

// ExitNodeFault is the exit code of a compile child that failed because of the
// node, for example because the disk is full. The module is not at fault.
const ExitNodeFault = 2
