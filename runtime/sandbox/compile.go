package sandbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/tetratelabs/wazero/experimental"

	"github.com/windrow-dev/windrow/runtime/durable/unwind"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/link"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// CompileMain is the main function of a compile child. It compiles one module
// into an empty directory, reports the outcome and returns the exit code. No
// guest code runs here. But compiling a small module can take gigabytes of
// memory and minutes. So the process has hard limits, and its parent a time
// limit.
func CompileMain(skip ...string) int {
	guarded := canGuard(skip)
	hardenCompilerBeforeLoad(skip, frame.FDCompileEnd)
	answers := newParentWriter(os.NewFile(frame.FDFromChild, "answers"))
	if err := compile(skip, guarded); err != nil {
		_ = answers.say(frame.KindFailed, func(b []byte) []byte { return frame.AppendFailed(b, readable(err)) })
		return blame(err)
	}
	var ready frame.Ready
	if answers.say(frame.KindReady, ready.Append) != nil {
		return 1
	}
	return 0
}

// isRuntimeCode reports whether a compile child's arguments are those for a language runtime or one of its libraries.
func isRuntimeCode(args []string) bool {
	return slices.Contains(args, frame.ArgLanguage) || slices.Contains(args, frame.ArgLibrary)
}

// maxCompileWorkers limits the threads that compile. More gain little, because decoding and linking use only one.
const maxCompileWorkers = 8

// compileWorkers returns the number of threads that compile functions. Their low priority leaves busy cores to the node.
func compileWorkers(args []string) int {
	if slices.Contains(args, frame.ArgOneThread) {
		return 1
	}
	return min(runtime.NumCPU(), maxCompileWorkers)
}

// limitTimes returns the factor for the limits from frame.ArgLimits. The
// default is 1.
func limitTimes(args []string) uint64 {
	for _, a := range args {
		if text, ok := strings.CutPrefix(a, frame.ArgLimits); ok {
			if n, err := strconv.ParseUint(text, 10, 8); err == nil && n > 0 {
				return n
			}
		}
	}
	return 1
}

// blame returns the exit code of a failed compilation. If the operating system
// refused something, such as disk space or a missing file, another node may
// succeed. If the compiled code exceeds its size limit, the module is at fault.
func blame(err error) int {
	var errno syscall.Errno
	if errors.As(err, &errno) && errno != syscall.EFBIG {
		return frame.ExitNodeFault
	}
	return 1
}

func compile(skip []string, guarded bool) error {
	input, err := readAll(os.NewFile(frame.FDCompileModule, "module"))
	if err != nil {
		return err
	}
	hardenCompilerAfterLoad(skip)
	dir := directoryPath(frame.FDCompileOut)
	workers := compileWorkers(os.Args)
	runtime.GOMAXPROCS(max(workers, runtime.GOMAXPROCS(0)))
	ctx := experimental.WithCompilationWorkers(context.Background(), workers)
	if slices.Contains(os.Args, frame.ArgRewritten) {
		return compileWithOutline(ctx, input, dir, guarded)
	}
	m, err := rewriteInput(input, dir)
	if err != nil {
		return err
	}
	if slices.Contains(os.Args, frame.ArgLanguage) {
		if err := takeData(m, filepath.Join(dir, frame.InitialFile)); err != nil {
			return err
		}
	}
	if slices.Contains(os.Args, frame.ArgRewrite) {
		return os.WriteFile(filepath.Join(dir, frame.WasmFile), m.Encode(), 0o600)
	}
	return compileWithOutline(ctx, m.Encode(), dir, guarded)
}

// rewriteInput returns the module to compile, and writes the files that belong to it. A language runtime that can have
// libraries is a pair of its core and its system library.
func rewriteInput(input []byte, dir string) (*wasm.Module, error) {
	first, second, isPair := frame.CutPair(input)
	isLanguage := slices.Contains(os.Args, frame.ArgLanguage)
	switch {
	case isPair && slices.Contains(os.Args, frame.ArgLibrary):
		m, file, err := link.Library(second, first)
		if err != nil {
			return nil, err
		}
		return m, os.WriteFile(filepath.Join(dir, frame.LibraryFile), file, 0o600)
	case isPair && isLanguage:
		m, symbols, err := link.Runtime(first, second)
		if err != nil {
			return nil, err
		}
		return m, errors.Join(unwind.Rewrite(m, second), os.WriteFile(filepath.Join(dir, frame.SymbolsFile), symbols, 0o600))
	case module.IsComponent(input):
		fused, err := fuseComponent(input, dir)
		if err != nil {
			return nil, err
		}
		return module.Prepare(fused)
	}
	m, err := module.Prepare(input)
	if err == nil && isLanguage {
		err = unwind.Rewrite(m, input)
	}
	return m, err
}

// compileWithOutline compiles a module, and stores the code as that of its
// outline. So run children need not read and validate the original code, which
// would take most of their start. It trusts neither our rewriters nor saved code.
func compileWithOutline(ctx context.Context, rewritten []byte, dir string, guarded bool) error {
	whole, outline, err := wasm.Normalize(rewritten)
	if err != nil {
		return err
	}
	options := engineOptions{cacheDir: dir, guarded: guarded}
	if _, err := newEngine(ctx, outline, options); err != nil {
		return err
	}
	name, err := codeFile(dir)
	if err != nil {
		return err
	}
	if err := os.Remove(name); err != nil {
		return err
	}
	e, err := newEngine(ctx, whole, options)
	if err != nil {
		return err
	}
	if err := e.loadProgram(dir); err != nil {
		return err
	}
	if !slices.Contains(os.Args, frame.ArgLibrary) { // it imports only from its runtime
		if err := e.link(ctx, &runner{engine: e, script: slices.Contains(os.Args, frame.ArgLanguage)}); err != nil {
			return err
		}
	}
	code, err := codeFile(dir)
	if err != nil {
		return err
	}
	if err := os.Rename(code, name); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, frame.ModuleFile), outline.Bytes(), 0o600)
}

func codeFiles(dir string) ([]string, error) { return filepath.Glob(filepath.Join(dir, "*", "*")) }

// codeFile returns the only file with compiled code in a cache directory.
func codeFile(dir string) (string, error) {
	files, err := codeFiles(dir)
	if err == nil && len(files) != 1 {
		err = fmt.Errorf("there are %d files with compiled code instead of one", len(files))
	}
	if err != nil {
		return "", err
	}
	return files[0], nil
}

// takeData moves the data of a module to a file with its initial memory.
// Otherwise each instance would copy megabytes.
func takeData(m *wasm.Module, file string) error {
	memory, err := module.TakeData(m)
	if err != nil {
		return err
	}
	return os.WriteFile(file, memory, 0o600)
}
