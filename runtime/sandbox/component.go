package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/sys"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/component"
	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// componentGuest connects a component.Runner to the sandbox. It implements component.Sandbox with the same recorded operations
// that core modules get.
type componentGuest struct {
	*component.Runner
	r   *runner
	mod api.Module
	// functions has the exports that this attempt has called. None is ever entered twice at once, because realloc cannot call the host.
	functions map[string]api.Function
}

// fuseComponent returns the core module for a component, and writes its frame.ComponentFile.
func fuseComponent(input []byte, dir string) ([]byte, error) {
	built, err := component.Build(input, module.Defaults().Times(int(limitTimes(os.Args))))
	if err != nil {
		return nil, err
	}
	program, err := json.Marshal(&built.Program)
	if err != nil {
		return nil, err
	}
	return built.Module, os.WriteFile(filepath.Join(dir, frame.ComponentFile), program, 0o600)
}

// loadProgram reads the frame.ComponentFile in a directory, if there is one.
func (e *engine) loadProgram(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, frame.ComponentFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(text, &e.program)
}

// linkComponent provides the imports of a fused module.
func (e *engine) linkComponent(ctx context.Context, r *runner) error {
	g := &componentGuest{r: r, functions: map[string]api.Function{}}
	g.Runner = component.NewRunner(e.program, g, componentFiles{r.files})
	r.component = g
	imports, err := g.Imports()
	if err != nil {
		return err
	}
	b := e.rt.NewHostModuleBuilder(canon.ImportModule)
	for _, f := range e.mod.ImportedFunctions() {
		_, name, _ := f.Import()
		serve := imports[name]
		if serve == nil {
			return fmt.Errorf("the component has no binding for its import %s", name)
		}
		call := func(_ context.Context, stack []uint64) {
			serve(stack)
			r.garbage.call()
		}
		b.NewFunctionBuilder().WithGoFunction(api.GoFunc(call), f.ParamTypes(), f.ResultTypes()).Export(name)
	}
	_, err = b.Instantiate(ctx)
	return err
}

// asGuest returns what ends the guest as an error, as the engine does for a core module.
func asGuest(run func() error) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case error:
			err = p
		default:
			panic(p)
		}
	}()
	return run()
}

// begin must be called before any code of an attempt runs.
func (g *componentGuest) begin(mod api.Module) error {
	g.mod = mod
	clear(g.functions) // see entries: a function keeps the stack of its deepest recursion
	return asGuest(func() error {
		g.Reset(g.r.image.mod == mod)
		return nil
	})
}

// runMain stands for _start.
func (g *componentGuest) runMain() error {
	return asGuest(func() error {
		a := g.r.attempt
		g.RunMain(component.TaskInfo{ID: queue.ID(a.ID).String(), Name: queue.MainTask, Attempt: uint32(a.Number)})
		return nil
	})
}

// errInvalidOutput reports a result or a manifest that cannot be written.
type errInvalidOutput struct{ error }

// enter stands for windrow_describe and windrow_run.
func (g *componentGuest) enter() error {
	return asGuest(func() (err error) {
		switch r := g.r; {
		case r.attempt.Describe:
			err = g.Describe()
		case r.continuation.log.Number(record.Choice, component.ReplayVersion) != component.ReplayVersion:
			return record.Diverged("it was started by a release of Windrow that runs components differently")
		default:
			err = g.RunTask(r.host.waiting)
		}
		if err != nil {
			return errInvalidOutput{err}
		}
		return nil
	})
}

func (g *componentGuest) Memory() []byte { return g.r.memory.region.bytes[:g.r.memory.size] }

func (g *componentGuest) Invoke(name string, stack []uint64) {
	if g.functions[name] == nil {
		g.functions[name] = g.mod.ExportedFunction(name)
	}
	if err := g.functions[name].CallWithStack(g.r.ctx, stack); err != nil {
		panic(err)
	}
	g.r.garbage.call()
}

// maxHeld limits the bytes that a component can make the sandbox hold in its Go heap, whatever its memory limit.
const maxHeld = 128 << 20

const limitHeld fileLimit = "the component exceeded the fixed limit of 128 MiB for handles and buffers: drop resources, and stream large bodies"

func (g *componentGuest) Charge(size int64) {
	if !g.r.memory.hold(size) {
		panic(errNoRoom)
	}
	if g.r.memory.held > maxHeld {
		g.r.files.exceeded = limitHeld
		panic(errNoRoom)
	}
}

func (g *componentGuest) AppendOutput(piece []byte) {
	g.r.stop.check()
	g.r.stdout.add(piece)
}

func (g *componentGuest) Call(op int32, arg []byte) ([]byte, int64) {
	r := g.r
	r.stop.check() // one call of the guest can make any number of these
	r.garbage.call()
	r.image.foreign = r.image.foreign || !r.image.begun
	r.host.waiting = nil
	earlier := r.host.refusal
	code := int64(r.continuation.call(op, arg))
	if r.host.refusal != earlier && (op == abi.OpConnect || op == abi.OpResolve) { // the node's advice is for the SDKs
		r.host.refusal.Message += ". A component declares its access with windrow push --connection NAME or --network HOST"
	}
	return r.host.waiting, code
}

func (g *componentGuest) Random(into []byte) { _, _ = g.r.continuation.Read(into) } // it never fails

func (g *componentGuest) WallClock() int64 { return g.r.continuation.wallClock() }

func (g *componentGuest) MonotonicClock() int64 { return g.r.continuation.monotonicClock() }

func (g *componentGuest) Sleep(nanoseconds int64) { g.r.sleep(nanoseconds) }

func (g *componentGuest) Arguments() []string { return splitAtNUL(g.r.attempt.Args) }

// Environment is empty for a reactor, because it could become part of the image.
func (g *componentGuest) Environment() (list [][2]string) {
	if g.r.reactor {
		return nil
	}
	a := g.r.attempt
	for _, variable := range splitAtNUL(a.Env) {
		if name, value, ok := strings.Cut(variable, "="); ok && name != envTask && name != envAttempt {
			list = append(list, [2]string{name, value})
		}
	}
	return append(list, [2]string{envTask, queue.ID(a.ID).String()}, [2]string{envAttempt, strconv.FormatInt(a.Number, 10)})
}

func (g *componentGuest) Stdio() (stdin io.Reader, stdout, stderr io.Writer) {
	return &g.r.stdin, &g.r.stdout, &g.r.log
}

func (g *componentGuest) Exit(code uint32) {
	if code == 0 && g.r.reactor { // it would succeed with null, whatever its result type
		canon.Trapf("the function has exited instead of returning its result")
	}
	panic(sys.NewExitError(code))
}
