package sandbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/link"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// librariesError reports that a language runtime could be loaded, but some of its libraries could not.
type librariesError struct {
	numbers []int
	first   error
}

func (e *librariesError) Error() string {
	return fmt.Sprintf("load library %d: %v", e.numbers[0], e.first)
}

// failedLibraries returns the numbers in a librariesError, or nil for another error.
func failedLibraries(err error) []int {
	if e, ok := errors.AsType[*librariesError](err); ok {
		return e.numbers
	}
	return nil
}

// loadLibraries loads the compiled code of the libraries in a directory. The process cannot add
// code later.
func (e *engine) loadLibraries(ctx context.Context, dir string) error {
	var failed librariesError
	for number := range link.MaxLibraries {
		outline, err := os.ReadFile(filepath.Join(dir, frame.LibraryModuleFile(number)))
		if errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err != nil {
			return err
		}
		library, err := e.compile(ctx, wasm.StoredOutline(outline))
		switch {
		case isShortage(err):
			return err
		case err != nil:
			failed.numbers, failed.first = append(failed.numbers, number), cmp.Or(failed.first, err)
		default:
			e.libraries = append(e.libraries, library)
		}
	}
	if failed.first != nil {
		return &failed
	}
	return nil
}

// libraries contains the instances of the libraries that belong to the instance of a language runtime.
type libraries []api.Module

// attach creates them. That runs none of their code and writes nothing to the memory, so the table is
// the same for the import and for each attempt.
func (l *libraries) attach(r *runner, runtime api.Module) error {
	ctx := experimental.WithImportResolver(r.ctx, func(name string) api.Module {
		if name == link.RuntimeModule {
			return runtime
		}
		return nil
	})
	config := wazero.NewModuleConfig().WithName("").WithStartFunctions().WithRandSource(&r.continuation)
	for number, code := range r.engine.libraries {
		mod, err := r.engine.rt.InstantiateModule(ctx, code, config)
		if err != nil {
			return fmt.Errorf("link library %d: %w", number, err)
		}
		*l = append(*l, mod)
		if _, err := mod.ExportedFunction(link.AttachExport).Call(ctx, uint64(number)); err != nil {
			return errors.New("the libraries of the module have too many functions")
		}
	}
	return nil
}

// globals returns the mutable globals of the runtime, and those of the libraries after them.
func (l *libraries) globals(runtime api.Module) []global {
	list := mutableGlobals(runtime)
	for _, mod := range *l {
		list = append(list, mutableGlobals(mod)...)
	}
	return list
}

func (l *libraries) close(ctx context.Context) {
	for _, mod := range slices.Backward(*l) {
		_ = mod.Close(ctx) // it has no files
	}
	*l = nil
}
