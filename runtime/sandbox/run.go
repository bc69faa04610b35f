package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/sys"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/module"
)

// runner runs attempts in sequence, each in its own instance. Everything in the
// runner that an instance uses is reset before the next attempt.
type runner struct {
	engine  *engine
	reactor bool
	script  bool // the module is a language runtime
	starts  bool // it has a start function; to look for a missing one takes 3% of a small attempt
	resumes bool // it exports windrow_resume
	page    *frame.StatusPage
	in      *parentReader // nil if nothing replies to host calls
	out     *parentWriter

	ctx         context.Context // passes the memory to wazero
	config      wazero.ModuleConfig
	first       wazero.ModuleConfig // configuration for a task's first attempt
	args        []byte              // arguments in both configurations, as in frame.Attempt.Args
	memory      memory
	image       image
	files       *files
	descriptors descriptors
	stdin       input
	stdout      output
	log         log

	attempt      *frame.Attempt
	stop         stopper
	garbage      garbage
	began        time.Time
	cpu          int64 // value of threadCPU at the end of the previous attempt or at the start of the batch
	host         hostState
	continuation continuation
	streams      streams
	entries      entries
	threads      threads
	linked       libraries
	component    *componentGuest // nil for a core module
	text         []byte          // buffer for envelope
}

// Environment variables of the guest.
const (
	envTask    = "WINDROW_TASK_ID"
	envAttempt = "WINDROW_ATTEMPT"
)

// newRunner links the module's imports and prepares the linear memory.
// With pages, a reactor's instances can be reused.
func newRunner(ctx context.Context, e *engine, load *frame.Load, page *frame.StatusPage, out *parentWriter, pages *pages) (*runner, error) {
	r := &runner{engine: e, reactor: load.Reactor, script: load.Script, page: page, out: out, image: image{pages: pages}}
	r.starts = e.exports(module.StartExport)
	r.resumes = e.exports(resumeExport)
	r.memory.tell = page.SetMemory
	r.garbage.whenIdle = func() { r.image.trim(&r.memory) }
	r.files = newFiles(&r.memory)
	r.descriptors.files = r.files
	r.continuation.r, r.files.log, r.log.muted = r, &r.continuation.log, r.continuation.repeats
	r.continuation.stack.entries = &r.entries
	if slices.Contains(os.Args, NameUnsaved) {
		r.continuation.stack.unsaved, r.continuation.stack.imported = &r.log, uint32(len(e.mod.ImportedFunctions()))
	}
	r.ctx = experimental.WithMemoryAllocator(ctx, &r.memory)
	// Each change copies the configuration, which takes 10% of a small attempt.
	// So r.first already has the most common attempt number. It is created
	// separately, because copies share their environment. A reactor has no
	// environment: it would be part of the image.
	r.config, r.first = e.base(r), e.base(r)
	if !r.reactor {
		r.config = r.config.WithEnv(envTask, "").WithEnv(envAttempt, "")
		r.first = r.first.WithEnv(envTask, "").WithEnv(envAttempt, "1")
	}
	if err := e.link(ctx, r); err != nil {
		return nil, err
	}
	if err := r.memory.region.reserve(load.Memory); err != nil {
		return nil, err
	}
	if e.guarded {
		if err := r.memory.region.guard(); err != nil {
			return nil, err
		}
	}
	if r.script {
		pages.useStored(&r.memory.region)
	}
	return r, nil
}

// batch starts a sequence of attempts on this thread.
func (r *runner) batch() {
	r.cpu = threadCPU()
	r.stop.thread = threadID()
	if r.image.pages != nil {
		r.image.pages.begin()
	}
}

// endBatch ends the sequence. The next one can run on another thread.
func (r *runner) endBatch() {
	if r.image.pages != nil {
		r.image.pages.end()
	}
}

// collect frees memory between two attempts if there is much garbage.
func (r *runner) collect(now time.Time) {
	if r.garbage.look(now) {
		r.cpu = threadCPU()
	}
}

// run runs one attempt. The slices in the result are valid until the next call.
func (r *runner) run(a *frame.Attempt) (res frame.Result, ended time.Time) {
	r.began = time.Now()
	res = frame.Result{Seq: a.Seq, Started: r.began.UnixNano()}
	if !r.page.Begin(a.Seq, frame.At(r.began)) {
		res.Exit = frame.ExitSkipped
		return res, r.began
	}
	r.begin(a)
	r.stop.begin(r.began, time.Duration(a.Timeout), a.CPU, r.cpu)
	r.make(&res)
	r.streams.closeAll()
	r.stop.end()
	r.log.finish()
	ended = time.Now()
	res.Wall = int64(ended.Sub(r.began))
	cpu := threadCPU()
	res.CPU, r.cpu = max(0, cpu-r.cpu), cpu
	r.garbage.waits = time.Duration(res.Wall-res.CPU) > longWait
	r.image.cpu = time.Duration(res.CPU)
	res.Tail, res.LogLen = r.log.last(), r.log.total
	return res, ended
}

// begin resets everything that the previous attempt may have changed.
func (r *runner) begin(a *frame.Attempt) {
	r.attempt = a
	r.stdin = input{}
	var to logTarget
	if a.StreamLog {
		to = r
	}
	r.log.reset(a.MaxLog, to)
	r.host = hostState{cancellation: newCancellation(r.page, a, r.began)}
	r.files.reset(r.began)
	r.descriptors.reset(&r.stdin, &r.stdout, &r.log)
	if r.reactor || a.Describe {
		r.stdout.reset(a.MaxOutput, &r.log)
		return
	}
	r.stdout.reset(a.MaxOutput, nil)
	r.stdin.b = a.Input
}

// chunk implements logged.
func (r *runner) chunk(p []byte) { r.out.chunk(r.attempt.Seq, p) }

// keep implements logged.
func (r *runner) keep(p []byte) { r.page.AppendLog(p) }

// cut implements logged.
func (r *runner) cut() { r.out.logEnd(&frame.LogEnd{Seq: r.attempt.Seq}) }

// end implements logged.
func (r *runner) end(kept, missing int64) {
	_, end := r.page.LogEnd()
	end = end[int64(len(end))-min(kept, int64(len(end))):]
	r.page.ClearLog() // the log must not mix with that of the next attempt
	r.out.logEnd(&frame.LogEnd{Seq: r.attempt.Seq, Missing: missing, Data: end})
}

// make runs the guest and adds the outcome to the result.
func (r *runner) make(res *frame.Result) {
	if err := r.continuation.begin(r.attempt); err != nil {
		r.classifyExit(res, err)
		return
	}
	mod, err := r.instance()
	if errors.Is(err, errRegion) {
		res.Exit, res.Message = frame.ExitMemory, []byte(err.Error())
		return
	}
	if err == nil {
		r.stop.use(mod)
		if err = r.call(mod); errors.Is(err, errWaits) || errors.Is(err, errStopped) {
			err = nil
		}
		if m := mod.Memory(); m != nil { // also if the instance has already ended
			res.Memory = int64(m.Size()) - r.memory.initial + r.memory.blocks.peak()
		}
		if !r.image.reusable(err) {
			if cerr := r.close(mod); err == nil {
				err = cerr
			}
		}
	}
	r.classifyExit(res, err)
	if !r.reactor && res.Exit != frame.ExitOK && res.Exit != frame.ExitOutput { // a failed command keeps its stdout
		res.Output = r.stdout.b
	}
	if r.host.cancellation.timedOut(res) && !r.continuation.ends {
		res.Exit, res.Output, res.Message = frame.ExitTimeout, nil, nil
	}
	r.continuation.finish(res)
	r.host.requests.addTo(res, r.host.cancellation.acknowledged)
}

// errRegion is the error of an attempt whose memory cannot be reserved.
var errRegion = errors.New("no memory")

// instance returns the instance for the attempt: the previous one with the
// memory of its image, or a new one.
func (r *runner) instance() (api.Module, error) {
	if mod := r.image.mod; mod != nil {
		same := r.script || !r.attempt.Describe && bytes.Equal(r.attempt.Args, r.args) && r.continuation.fits()
		if limit := r.limit(); same && r.image.fits(limit, &r.memory.region) {
			if r.image.reset(&r.memory) == nil {
				r.memory.again(limit)
				return mod, nil
			}
		}
		if !r.continuation.fits() {
			r.image.unused = 0 // the image was useful, but a durable function needs its own
		}
		_ = r.close(mod) // nothing of it is used again
	}
	if err := r.memory.begin(r.limit()); err != nil {
		return nil, fmt.Errorf("%w: %w", errRegion, err)
	}
	return r.instantiate()
}

// limit returns the memory limit of the attempt. The image of a script does not
// count, because it contains the language runtime and the imported modules.
func (r *runner) limit() int64 {
	if r.attempt.Load {
		return r.attempt.Memory
	}
	return r.attempt.Memory + r.memory.initial
}

// close closes an instance and forgets its image.
func (r *runner) close(mod api.Module) error {
	r.image.drop(&r.memory)
	r.linked.close(r.ctx)
	return mod.Close(r.ctx)
}

// instantiate creates a new instance. wazero panics if the module's initial
// memory is refused.
func (r *runner) instantiate() (mod api.Module, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("instantiate: %v", p)
		}
	}()
	r.image.start()
	r.setArgs(r.attempt.Args)
	cfg := r.first
	if !r.reactor {
		if r.attempt.Number != 1 {
			cfg = r.config.WithEnv(envAttempt, strconv.FormatInt(r.attempt.Number, 10))
		}
		if len(r.attempt.Env) > 0 {
			cfg = r.configWithEnv()
		}
		cfg = cfg.WithEnv(envTask, queue.ID(r.attempt.ID).String())
	}
	if mod, err = r.engine.rt.InstantiateModule(r.ctx, r.engine.mod, cfg); err != nil || !r.script {
		return mod, err
	}
	if err = r.linked.attach(r, mod); err == nil {
		err = r.image.resume(mod, r.linked.globals(mod), r.memory.region.current().Image)
	}
	if err != nil {
		_ = r.close(mod) // the first error is the cause
	}
	return mod, err
}

// configWithEnv returns a configuration with the variables of the call. It is a new one, because copies share their
// environment, so that a later attempt could see them.
func (r *runner) configWithEnv() wazero.ModuleConfig {
	cfg := r.engine.base(r).WithArgs(splitAtNUL(r.attempt.Args)...)
	for _, variable := range splitAtNUL(r.attempt.Env) {
		name, value, _ := strings.Cut(variable, "=")
		cfg = cfg.WithEnv(name, value)
	}
	return cfg.WithEnv(envAttempt, strconv.FormatInt(r.attempt.Number, 10))
}

func splitAtNUL(list []byte) []string {
	return strings.Split(strings.TrimSuffix(string(list), "\x00"), "\x00")
}

// setArgs sets the guest's arguments. It only changes the configurations if the
// arguments differ from the last attempt.
func (r *runner) setArgs(args []byte) {
	if bytes.Equal(args, r.args) {
		return
	}
	r.args = bytes.Clone(args)
	list := splitAtNUL(args)
	r.config, r.first = r.config.WithArgs(list...), r.first.WithArgs(list...)
}

// errMissing is the name of an export that the module's kind requires but that
// is missing.
type errMissing string

func (e errMissing) Error() string { return "the module does not export " + string(e) }

// call calls the entry point of the guest, after the start function of a new
// instance.
func (r *runner) call(mod api.Module) (err error) {
	defer func() { // outside of the guest, wazero does not recover what ends an attempt
		if p := recover(); p != nil {
			err, _ = p.(error)
			if !errors.Is(err, errDeadline) && !errors.Is(err, errCPU) && !errors.Is(err, errStopped) && divergence(err) == "" {
				panic(p)
			}
		}
	}()
	if r.component != nil {
		if err := r.component.begin(mod); err != nil {
			return err
		}
	}
	if r.image.mod != mod && r.starts {
		if _, err := mod.ExportedFunction(module.StartExport).Call(r.ctx); err != nil {
			return err
		}
	}
	switch {
	case r.attempt.Load:
		return r.load(mod)
	case r.attempt.Describe:
		return r.callReactor(mod, "windrow_describe")
	case r.reactor:
		return r.callReactor(mod, "windrow_run")
	case r.component != nil:
		return r.withFiles(func() error { return r.applyExitCodes(r.component.runMain()) })
	}
	start := mod.ExportedFunction("_start")
	if start == nil {
		return errMissing("_start")
	}
	return r.withFiles(func() error {
		_, err := start.Call(r.ctx)
		return r.applyExitCodes(err)
	})
}

// applyExitCodes returns nil if a command has exited with a code that its call accepts.
func (r *runner) applyExitCodes(err error) error {
	if len(r.attempt.ExitCodes) == 0 {
		return err
	}
	var code uint32
	if exit, exited := errors.AsType[*sys.ExitError](err); exited {
		code = exit.ExitCode()
	} else if err != nil {
		return err
	}
	accepted := slices.ContainsFunc(r.attempt.ExitCodes, func(c byte) bool { return uint32(c) == code })
	if !accepted {
		return errReturned(code)
	}
	r.host.exitCode = int32(code)
	return nil
}

// callReactor initializes a new instance and calls one of its entry points.
func (r *runner) callReactor(mod api.Module, entry string) error {
	if r.image.mod != mod {
		if init := mod.ExportedFunction("_initialize"); init != nil {
			if _, err := init.Call(r.ctx); err != nil {
				return err
			}
		}
	}
	if r.attempt.Describe {
		return r.enter(mod, entry)
	}
	if r.image.mod == nil {
		if err := r.prepare(mod); err != nil {
			return err
		}
	}
	r.image.begun = true
	return r.continuation.run(mod)
}

// prepare takes the image of a new instance. Before that, the guest can do work, so that attempts do not repeat it.
func (r *runner) prepare(mod api.Module) error {
	const entry = "windrow_load"
	var wanted int64
	if r.image.wanted() {
		wanted = 1
	}
	wanted = r.continuation.log.Number(record.Choice, wanted)
	if wanted != 0 && mod.ExportedFunction(entry) != nil {
		if err := r.enter(mod, entry); err != nil {
			return err
		}
	}
	r.continuation.initialized()
	if wanted != 0 && r.image.pages != nil {
		quiet := !r.log.used && len(r.stdout.b) == 0 && r.descriptors.pristine()
		r.image.capture(mod, &r.memory, quiet && (r.component == nil || r.component.Capture()))
	}
	return nil
}

// enter calls a function of the guest that returns 0 on success.
func (r *runner) enter(mod api.Module, entry string) error {
	if r.component != nil {
		return r.component.enter()
	}
	fn, err := r.entries.find(mod, entry)
	if err != nil {
		return err
	}
	var stack [1]uint64
	err = fn.CallWithStack(r.ctx, stack[:])
	r.threads.end()
	r.entries.returned()
	if err != nil {
		return err
	}
	if code := int32(stack[0]); code != 0 {
		return errReturned(code)
	}
	return nil
}

// errReturned is a result other than 0 from a reactor's entry point, or an exit code that the call does not accept.
type errReturned int32

func (e errReturned) Error() string { return fmt.Sprintf("returned %d", int32(e)) }

func isReturned(err error) bool {
	_, ok := errors.AsType[errReturned](err)
	return ok
}

// classifyExit determines the outcome of the attempt from the guest's error.
func (r *runner) classifyExit(res *frame.Result, err error) {
	var exit *sys.ExitError
	var returned errReturned
	var missing errMissing
	switch {
	case r.continuation.markers.outage != "":
		res.Exit, res.Message = frame.ExitOutage, []byte(r.continuation.markers.outage)
	case err == nil, errors.As(err, &exit) && exit.ExitCode() == 0:
		res.Exit, res.Code = frame.ExitOK, r.host.exitCode
	case divergence(err) != "":
		res.Exit, res.Message = frame.ExitDiverged, []byte(divergence(err))
	case errors.Is(err, errOutput):
		res.Exit = frame.ExitOutput
	case errors.As(err, new(errInvalidOutput)):
		res.Exit, res.Message = frame.ExitInvalidOutput, []byte(err.Error())
	case errors.As(err, &missing):
		res.Exit, res.Message = frame.ExitUnavailable, []byte(err.Error())
	case errors.As(err, &exit):
		res.Exit, res.Code = frame.ExitCode, int32(exit.ExitCode())
	case errors.As(err, &returned):
		res.Exit, res.Code = frame.ExitCode, int32(returned)
	case errors.Is(r.stop.reason, errDeadline):
		res.Exit = frame.ExitTimeout
	case errors.Is(r.stop.reason, errCPU):
		res.Exit = frame.ExitCPU
	default:
		r.trap(res, err)
	}
	switch {
	case r.host.refusal != nil && res.Exit == frame.ExitTimeout:
		res.Message = []byte(r.host.refusal.Message) // it stays a timeout, so that the callbacks for killed attempts run
	case r.host.refusal != nil:
		res.Exit, res.Message = frame.ExitFail, r.host.refusal.failure(r.host.failed)
	case r.host.failed != nil && (res.Exit == frame.ExitOK || res.Exit == frame.ExitCode):
		res.Exit, res.Message = frame.ExitFail, r.host.failed
	case r.ranOutOfMemory(res):
		res.Exit, res.Message = frame.ExitMemory, []byte(r.files.exceeded)
	case res.Exit == frame.ExitOK:
		if r.host.requests.wait == nil {
			res.Output = r.stdout.b
		}
	case r.host.toldSoft && (res.Exit == frame.ExitTrap || res.Exit == frame.ExitCode):
		res.Exit = frame.ExitSoft
	}
}

// ranOutOfMemory reports whether the attempt fails because it was refused memory or a file. A command fails even
// if it exits with 0: many programs ignore a failed write, or take a failed allocation for the end of their input.
// In the languages of reactors, these are errors that the task has handled if it succeeds.
func (r *runner) ranOutOfMemory(res *frame.Result) bool {
	if !r.memory.refused && r.files.exceeded == "" {
		return false
	}
	switch res.Exit { //nolint:exhaustive // the others name a limit of their own
	case frame.ExitOK:
		return !r.reactor
	case frame.ExitCode:
		return !r.reactor || res.Code != queue.ExitTempFail
	}
	return res.Exit == frame.ExitTrap
}

// divergence returns why a function cannot continue from its record, or "" for another error.
func divergence(err error) record.Diverged {
	d, _ := errors.AsType[record.Diverged](err)
	return d
}

// trap splits wazero's error into the message and the guest's stack.
func (r *runner) trap(res *frame.Result, err error) {
	msg, trace, _ := strings.Cut(err.Error(), "\nwasm stack trace:\n")
	// An error in wazero itself contains the stack of this process, which the
	// guest must not see.
	trace, _, _ = strings.Cut(trace, "\n\nGo runtime stack trace:")
	msg = strings.TrimPrefix(msg, "wasm error: ")
	if i := strings.Index(msg, "wasm error: "); i >= 0 {
		msg = msg[i+len("wasm error: "):] // an error in the start function has a prefix
	}
	msg = strings.TrimSuffix(msg, " (recovered by wazero)")
	res.Exit, res.Message = frame.ExitTrap, []byte(msg)
	res.Trace = []byte(strings.ReplaceAll(strings.TrimPrefix(trace, "\t"), "\n\t", "\n"))
	if strings.HasSuffix(msg, "stack overflow") || msg == "out of bounds memory access" && runaway(trace) {
		res.Exit = frame.ExitStack
	}
}

// runaway reports whether a guest's stack shows an endless recursion. C and
// Rust keep a part of their stack in linear memory. That part overflows first,
// so they fail with an access out of bounds.
func runaway(trace string) bool {
	frames := strings.Split(trace, "\n")
	if len(frames) <= deepTrace {
		return false // wazero limits the number of frames
	}
	slices.Sort(frames)
	return len(slices.Compact(frames)) <= fewFunctions
}

const (
	deepTrace    = 30
	fewFunctions = 6
)
