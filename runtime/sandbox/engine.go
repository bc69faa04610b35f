package sandbox

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	wasi "github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"github.com/windrow-dev/windrow/runtime/component"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// engine is a configured wazero runtime with one compiled module. Some settings
// are part of wazero's cache key. They must be the same for compiling and
// running, so both use this type.
type engine struct {
	rt    wazero.Runtime
	cache wazero.CompilationCache
	mod   wazero.CompiledModule
	// guarded is true if the code has no bounds checks, so that it needs a memory with guard pages.
	guarded bool
	// libraries contains those of a language runtime, by number.
	libraries []wazero.CompiledModule
	// program is set if the module is a fused component.
	program *component.Program
}

// patchedConfig is the configuration of wazero with the patches in runtime/engine.
type patchedConfig interface {
	WithGuardedMemory() wazero.RuntimeConfig
	WithCachedCodeOnly() wazero.RuntimeConfig
}

// patchedModule is a compiled module of wazero with these patches.
type patchedModule interface{ ExportsFunction(name string) bool }

// Patched reports whether the program was built with our patches for wazero.
func Patched() bool {
	_, ok := wazero.NewRuntimeConfigCompiler().(patchedConfig)
	return ok
}

// engineOptions says how an engine gets its code.
type engineOptions struct {
	cacheDir string // for compiled code; empty for none
	guarded  bool   // see engine.guarded
	// cachedOnly lets the patched engine skip the validation of a module. It then accepts only modules whose exact
	// bytes a compile child has validated before, because their digest is the name of their code in cacheDir.
	cachedOnly bool
}

// newEngine compiles a module, or loads the code from
// the cache directory. It does not enable wazero's own time limit, because a check
// in every loop can slow a guest down by a factor of 19. The stopper is cheaper.
func newEngine(ctx context.Context, code wasm.Binary, options engineOptions) (*engine, error) {
	cfg := wazero.NewRuntimeConfigCompiler().
		WithCoreFeatures(api.CoreFeaturesV2).
		WithCloseOnContextDone(false).
		WithDebugInfoEnabled(false)
	e := &engine{guarded: options.guarded}
	if options.guarded {
		cfg = cfg.(patchedConfig).WithGuardedMemory() //nolint:forcetypeassert // see canGuard
	}
	if patched, ok := cfg.(patchedConfig); ok && options.cachedOnly {
		cfg = patched.WithCachedCodeOnly()
	}
	if options.cacheDir != "" {
		cache, err := wazero.NewCompilationCacheWithDir(options.cacheDir)
		if err != nil {
			return nil, fmt.Errorf("open the compiled code: %w", err)
		}
		e.cache = cache
		cfg = cfg.WithCompilationCache(cache)
	}
	e.rt = wazero.NewRuntimeWithConfig(ctx, cfg)
	mod, err := e.compile(ctx, code)
	if err != nil {
		return nil, fmt.Errorf("compile: %w", err)
	}
	e.mod = mod
	return e, nil
}

// exports reports whether the module exports a function.
func (e *engine) exports(name string) bool {
	if patched, ok := e.mod.(patchedModule); ok {
		return patched.ExportsFunction(name)
	}
	return e.mod.ExportedFunctions()[name] != nil
}

// compile is the only place where Wasm reaches wazero. Its parameter's type ensures that we have validated and
// encoded it. TestEngine_getsOnlyNormalizedWasm keeps it the only one.
func (e *engine) compile(ctx context.Context, code wasm.Binary) (wazero.CompiledModule, error) {
	return e.rt.CompileModule(ctx, code.Bytes())
}

// hostModule is the name of the module that provides Windrow's host functions.
const hostModule = "windrow"

// link provides the imports: Windrow's functions, and WASI. Of wazero's WASI,
// only the arguments, the environment, the clocks, random_get and proc_exit remain.
func (e *engine) link(ctx context.Context, r *runner) error {
	if e.program != nil {
		return e.linkComponent(ctx, r)
	}
	b := e.rt.NewHostModuleBuilder(wasi.ModuleName)
	wasi.NewFunctionExporter().ExportFunctions(b)
	b.NewFunctionBuilder().
		WithGoModuleFunction(api.GoModuleFunc(r.pollOneoff), repeat(api.ValueTypeI32, 4), repeat(api.ValueTypeI32, 1)).
		Export("poll_oneoff")
	r.exportDescriptors(b)
	if _, err := b.Instantiate(ctx); err != nil {
		return fmt.Errorf("set up WASI: %w", err)
	}
	w := e.rt.NewHostModuleBuilder(hostModule)
	w.NewFunctionBuilder().
		WithGoModuleFunction(api.GoModuleFunc(r.hostCall), repeat(api.ValueTypeI32, 3), repeat(api.ValueTypeI64, 1)).
		Export("call")
	w.NewFunctionBuilder().
		WithGoModuleFunction(api.GoModuleFunc(r.hostRead), repeat(api.ValueTypeI32, 2), repeat(api.ValueTypeI32, 1)).
		Export("read")
	if r.script {
		w.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(r.threads.hostSwitch), repeat(api.ValueTypeI32, 1), nil).Export("switch")
		if err := r.continuation.stack.link(ctx, e.rt); err != nil {
			return fmt.Errorf("set up the functions that save the stack: %w", err)
		}
	}
	if _, err := w.Instantiate(ctx); err != nil {
		return fmt.Errorf("set up the windrow functions: %w", err)
	}
	return e.checkImports()
}

func repeat(t api.ValueType, n int) []api.ValueType {
	ts := make([]api.ValueType, n)
	for i := range ts {
		ts[i] = t
	}
	return ts
}

// checkImports returns an error for an import that does not exist, before an
// attempt fails because of it.
func (e *engine) checkImports() error {
	if len(e.mod.ImportedMemories()) > 0 {
		return errors.New("the module imports a memory: it must define and export its own")
	}
	provided := map[string]map[string]api.FunctionDefinition{} // by module
	for _, f := range e.mod.ImportedFunctions() {
		from, name, _ := f.Import()
		host := e.rt.Module(from)
		if host == nil {
			return fmt.Errorf("the module imports %s.%s, but only %s and %s are available (build for wasm32-wasip1)", from, name, wasi.ModuleName, hostModule)
		}
		if provided[from] == nil {
			provided[from] = host.ExportedFunctionDefinitions()
		}
		have, ok := provided[from][name]
		if !ok {
			return fmt.Errorf("the module imports %s.%s, which does not exist", from, name)
		}
		if string(have.ParamTypes()) != string(f.ParamTypes()) || string(have.ResultTypes()) != string(f.ResultTypes()) {
			return fmt.Errorf("the module imports %s.%s with the wrong signature", from, name)
		}
	}
	return nil
}

// base returns the configuration of every instance. Attempts differ only in
// their environment, for which newRunner copies this configuration. Everything
// else reaches the instance through the runner.
func (e *engine) base(r *runner) wazero.ModuleConfig {
	return wazero.NewModuleConfig().
		WithName("").
		WithStartFunctions().
		// wazero's default source seeds a generator for every instance, which
		// would take half of a child's time.
		WithRandSource(&r.continuation).
		WithWalltime(func() (seconds int64, nanoseconds int32) {
			now := r.continuation.wallClock()
			return now / 1e9, int32(now % 1e9)
		}, 1000).
		WithNanotime(r.continuation.monotonicClock, 1).
		WithNanosleep(r.sleep).
		WithOsyield(func() {})
}

// readable shortens an error of the engine for the person who uploaded the
// module.
func readable(err error) string {
	msg := err.Error()
	if i := strings.Index(msg, "\nwasm stack trace:"); i >= 0 {
		msg = msg[:i]
	}
	for _, prefix := range []string{"compile: ", "wasm error: ", "section "} {
		msg = strings.TrimPrefix(msg, prefix)
	}
	return msg
}
