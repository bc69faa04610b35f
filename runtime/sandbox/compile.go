package sandbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/link"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/unwind"
)

// CompileMain is the main function of a compile child. It compiles one module
// into an empty directory, reports the outcome and returns the exit code. No
// guest code runs here. But compiling a small module can take gigabytes of
// memory and minutes. So the process has hard limits, and its parent a time
// limit.
func CompileMain(skip ...string) int {
	// Other modules keep their checks: many get a new instance for each attempt, which guard pages would make slower.
	guarded := (slices.Contains(os.Args, frame.ArgLanguage) || slices.Contains(os.Args, frame.ArgLibrary)) && canGuard(skip)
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
	wasm, err := readAll(os.NewFile(frame.FDCompileModule, "module"))
	if err != nil {
		return err
	}
	hardenCompilerAfterLoad(skip)
	dir := directoryPath(frame.FDCompileOut)
	if slices.Contains(os.Args, frame.ArgRewritten) {
		return compileWithOutline(context.Background(), wasm, module.Outline(wasm), dir, guarded)
	}
	if wasm, err = rewriteInput(wasm, dir); err != nil {
		return err
	}
	if slices.Contains(os.Args, frame.ArgLanguage) {
		if wasm, err = takeData(wasm, filepath.Join(dir, frame.InitialFile)); err != nil {
			return err
		}
	}
	if slices.Contains(os.Args, frame.ArgRewrite) {
		return os.WriteFile(filepath.Join(dir, frame.WasmFile), wasm, 0o600)
	}
	return compileWithOutline(context.Background(), wasm, module.Outline(wasm), dir, guarded)
}

// rewriteInput returns the module to compile, and writes the files that belong to it. A language runtime that can have
// libraries is a pair of its core and its system library.
func rewriteInput(input []byte, dir string) (wasm []byte, err error) {
	first, second, isPair := frame.CutPair(input)
	var name string
	var file []byte
	switch {
	case isPair && slices.Contains(os.Args, frame.ArgLibrary):
		name = frame.LibraryFile
		wasm, file, err = link.Library(second, first)
	case isPair && slices.Contains(os.Args, frame.ArgLanguage):
		name = frame.SymbolsFile
		if wasm, file, err = link.Runtime(first, second); err == nil {
			wasm, err = unwind.Rewrite(wasm, second)
		}
	case slices.Contains(os.Args, frame.ArgLanguage):
		return unwind.Rewrite(rewrite(input), input)
	default:
		return rewrite(input), nil
	}
	if err != nil {
		return nil, err
	}
	return wasm, os.WriteFile(filepath.Join(dir, name), file, 0o600)
}

// compileWithOutline compiles a module, and stores the code as that of its
// outline. So run children need not read and validate the original code, which
// would take most of their start.
func compileWithOutline(ctx context.Context, wasm, outline []byte, dir string, guarded bool) error {
	if _, err := newEngine(ctx, outline, dir, guarded); err != nil {
		return err
	}
	name, err := codeFile(dir)
	if err != nil {
		return err
	}
	if err := os.Remove(name); err != nil {
		return err
	}
	e, err := newEngine(ctx, wasm, dir, guarded)
	if err != nil {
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
	if err := storeCode(code, filepath.Join(dir, frame.CodeFile)); err != nil {
		return err
	}
	if err := os.Rename(code, name); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, frame.ModuleFile), outline, 0o600)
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

// takeData returns a module without its data, which it writes to a file as the
// initial memory. Otherwise each instance would copy megabytes.
func takeData(wasm []byte, file string) ([]byte, error) {
	code, memory, err := module.SplitData(wasm)
	if err != nil {
		return nil, err
	}
	return code, os.WriteFile(file, memory, 0o600)
}
