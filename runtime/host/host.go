// Package host is the parent's side of the sandboxes. It starts child
// processes, sends them attempts, enforces deadlines and memory limits, and
// kills them. It does not know the task queue, the store or HTTP, and it never
// runs or compiles guest code in its own process.
//
// The host treats every message from a child as hostile, because a guest may
// have taken over the child.
package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	languages "github.com/windrow-dev/windrow/runtime/language"
)

// Default limits and maximum values.
const (
	DefaultTimeout     = 5 * time.Minute
	DefaultMemoryLimit = 64 << 20
	MaxMemoryLimit     = 2 << 30
	DefaultMemory      = 4 << 30
	DefaultMaxOutput   = 64 << 20
	MaxInput           = 64 << 20
	DefaultMaxLog      = 256 << 10
	DefaultOutputs     = 128 << 20
)

// Config configures a host. Executable, SandboxArgs, CompileArgs and CacheDir
// are required. The other fields have defaults.
type Config struct {
	// Executable is the program for child processes. With SandboxArgs it must
	// call sandbox.Main, and with CompileArgs sandbox.CompileMain, before it
	// does anything else.
	Executable               string
	SandboxArgs, CompileArgs []string
	// CacheDir contains the compiled code, with a directory for each module. It
	// is created with mode 0700, because anyone who can write there can run
	// code in a sandbox.
	CacheDir string
	// Concurrency is the maximum number of concurrent attempts, until
	// SetConcurrency changes it. The default is 4 for each core.
	Concurrency int
	// Memory limits the memory that all children use, in bytes. If they need more, an
	// attempt ends and starts again later. The default is 4 GiB. Imports of script
	// modules do not count, but together have the same limit. One import is always possible.
	Memory int64
	// Outputs limits the memory of this process for large results, in bytes.
	// Each result counts twice its length, until done returns or the function
	// from Hold is called. A result above the limit is only accepted alone. The
	// default is 128 MiB.
	Outputs int64
	// HandBack is the time after which a waiting attempt is handed back. It
	// applies if every running attempt has run for that long and there is no
	// room for another one. 0 disables it.
	HandBack time.Duration
	// CompileLimits multiplies the memory and time limits of a compilation,
	// including CompileTimeout. The default is 1, the maximum 100.
	CompileLimits int
	// CompileTimeout limits the duration of one compilation, which then fails with
	// ErrBusy. The default is 10 minutes. Its processor time is limited to
	// frame.CompileCPU.
	CompileTimeout time.Duration
	// CacheSize limits the disk space for images, compiled modules and compiled libraries in
	// CacheDir, in bytes. The default is 4 GiB.
	CacheSize int64
	// OwnBases gives each namespace its own base images of the language runtimes, for tenants
	// that do not trust each other. That of Python takes some seconds to create, and 30 MiB.
	OwnBases bool
	// CheckDisk returns an error while the disk with CacheDir is almost full. No
	// script module is then imported. By default, the disk is never full.
	CheckDisk func() error
	// Language returns the language runtime with a name, such as "python". The
	// default is that of package runtime/language.
	Language func(name string) (*languages.Runtime, error)
	// Precompiled is empty, or what Host.Precompile has written in a build of the same source. The host takes
	// the code of language runtimes from it, if that fits this machine.
	Precompiled []byte
	// FetchSDK returns the blob that Module.SDK names. It is required if modules set that field.
	FetchSDK func(ctx context.Context, digest string) ([]byte, error)
	Logger   *slog.Logger
	// ShareCode lets the hosts of tests share compiled code. Released programs never set it.
	ShareCode ShareCode

	// These override the constants of the same names in tests.
	patience, importWithin, stopWithin time.Duration
	// compileCPU is the processor time after which a compile child ends.
	compileCPU time.Duration
}

// ShareCode fills the empty directory dir with the code of a module, whose file is given. It either calls
// compile, or copies what that call has written for the same name in another host.
type ShareCode func(ctx context.Context, name, module, dir string, compile func() error) error

// Module is a module stored in a file.
type Module struct {
	Digest string // name of its compiled code
	Path   string
	// Parts contains the paths of the files that follow Path, if a source archive is stored in pieces.
	Parts []string
	Kind  string // KindCommand, KindReactor or KindScript
	// Language is the name of the language runtime of a script module, whose Path
	// is a source archive.
	Language string
	// SDK is the digest of the SDK with which a script module was uploaded. Empty means that of this program.
	SDK  string
	Name string // name of the program, which the guest receives as its first argument
	// Reusable reports whether resetting the memory makes an instance of a
	// reactor new. This is true if module.Info.Mutates is empty.
	Reusable bool
	// HasMain reports that the task main is a command. A component can have one beside the functions that make it a reactor.
	HasMain bool
	// Namespace, Name and Version identify the module in its cluster. A sandbox serves only one such
	// module, even if another has the same bytes, because secrets and connections are granted by name.
	// So a guest that breaks out of its engine finds only what its own code may have anyway.
	Namespace string
	Version   uint32 // 0 during the upload
	// NeedsEnv reports that the environment of a script module refers to secrets or variables. The
	// caller then sets Env, because the image depends on their values.
	NeedsEnv bool
	Env      *Environment

	saved      *savedCode // replaces the files and the environment of a script module; see CodeStore.Load
	skipImport bool       // see prepareDependencies
}

// sandboxKey is equal for two attempts only if one process may run both.
type sandboxKey struct {
	namespace, name string
	version         uint32
	code            string
}

func (m *Module) key() sandboxKey {
	if m.saved != nil {
		return m.keyWithCode(m.saved.ID)
	}
	return m.keyWithCode(m.contentKey())
}

func (m *Module) keyWithCode(code string) sandboxKey {
	return sandboxKey{namespace: m.Namespace, name: m.Name, version: m.Version, code: code}
}

// contentKey identifies everything from which the compiled code and the image of a module are made.
func (m *Module) contentKey() string {
	return m.Kind + ":" + m.Digest + m.SDK + ":" + m.Namespace + m.Env.identity()
}

// Kinds of modules.
const (
	KindCommand = "command"
	KindReactor = "reactor"
	KindScript  = "script"
)

// Formats of an attempt's output.
const (
	OutputAuto   = "auto" // JSON if the output is valid JSON, otherwise text
	OutputJSON   = "json"
	OutputText   = "text"
	OutputBase64 = "base64" // a string that encodes arbitrary bytes
	OutputFile   = "file"   // no result; only stdout is kept
)

// Attempt describes one attempt to run. Do not change it after Submit.
type Attempt struct {
	Module Module
	Task   string // name without the module
	ID     queue.ID
	Number int
	// Args contains the guest's arguments without the program name. They must
	// not contain NUL bytes.
	Args []string
	// Input is the stdin of a command. For a reactor, it is a JSON object with
	// the members args, kwargs and input of the call; the host adds the rest of
	// the envelope.
	Input []byte
	// Record is the decrypted record from which the function continues, or nil. Module must have the code that the record names.
	Record []byte
	// BegunBy is the failed task whose call this one resumes, or zero.
	BegunBy queue.ID
	// Inspect shows the function at the end of Record instead. For one that waits, the result is its stack. One that has
	// failed does so again, with its log, and opens its debugger if OnHostCall answers DEBUG. No other host call is made.
	Inspect bool
	// Timeout and SoftTimeout are counted from the start of the attempt, not
	// from its submission.
	Timeout, SoftTimeout time.Duration
	CPUTimeout           time.Duration // limit of the processor time; 0 for none
	// MemoryLimit is in bytes. The language runtime and the modules that a script
	// module imports do not count.
	MemoryLimit       int64
	Output            string
	MaxOutput, MaxLog int64
	// AtMostOnce prevents a second run of the attempt. Other attempts run again if their child
	// dies before it has sent their result, unless they may have had side effects.
	AtMostOnce bool
	// FailsIfLost reports that the task cannot start again after side effects, so the host evicts it last.
	FailsIfLost bool
	// Evictions describes earlier starts of this attempt on any node. The host reserves twice their memory.
	Evictions queue.Evictions
	// SharesFiles lets the attempt read and change the files of its run, with host calls.
	SharesFiles bool
	// UsesFiles lets it read the files of its call and offer its outputs, in the same way.
	UsesFiles bool
	// OwnDirectory is set for a guest that keeps its own working directory, such as the shell. For all others, the
	// sandbox leads relative paths to their files in /tmp.
	OwnDirectory bool
	// Env has the environment variables of a command, as queue.CheckEnv accepts them.
	Env map[string]string
	// ExitCodes lists the exit codes with which a command succeeds. Empty stands for 0.
	ExitCodes []byte
	// OnLog and OnProgress are called from the host's goroutine, before done.
	// They must not block, and can keep the slice.
	OnLog, OnProgress func([]byte)
	// OnBegin receives the start time of the attempt once the host has seen it
	// run. It is not called for an attempt that ends sooner. It is called like
	// OnLog, and again if the attempt runs again.
	OnBegin func(at time.Time)
	// OnCold reports that the attempt waits for code that is taking longer than ColdAfter to prepare, and later that the
	// code is ready. The preparation continues if the attempt is dropped. It is called like OnLog.
	OnCold func(code CodeName, cold bool)
	// OnRestart is called if the attempt has lost its sandbox, and starts from its beginning in another one. It must not block.
	OnRestart func()
	// OnHostCall handles host calls that need the cluster. The attempt waits
	// until reply is called. To refuse the call, pass a negative code and a
	// message. It is called like OnLog. If it is nil, all such calls are
	// refused.
	OnHostCall func(op int32, data []byte, reply func(code int64, data []byte))
	// OnCode receives the code on which a script runs, before a result with a record and before
	// frame.OpExtendRecord. It is called like OnLog, unless Module has saved code.
	OnCode func(*Code)
	// OnStream opens streams to external systems. It is called like OnHostCall, and
	// needs it. If it is nil, the attempt can open none.
	OnStream func(StreamRequest)
}

// Result is the outcome of an attempt. If the attempt did not start, Outcome
// has an error type only if it was killed while it waited.
type Result struct {
	Began bool
	// LocalFault reports that the attempt could not start, probably because of
	// this node. Another node can run it, or this one later.
	LocalFault bool
	Outcome    queue.Outcome

	claim *claim // memory of a large result
}

// IsLarge reports whether the result takes memory of Config.Outputs, for which those of other attempts may wait.
func (r *Result) IsLarge() bool { return r.claim != nil }

// Hold keeps the memory of a large result reserved in Config.Outputs until
// release is called. Only done can call Hold. Without Hold, a large result that
// is kept after done uses memory beyond the limit.
func (r *Result) Hold() (release func()) {
	if r.claim == nil {
		return func() {}
	}
	r.claim.held = true
	return r.claim.release
}

// Host runs attempts in child processes.
type Host struct {
	cfg      Config
	log      *slog.Logger
	spawner  *spawner
	compiler *compiler
	outputs  *budget
	layers   []string
	waiting  atomic.Int32
	warm     warmList

	wake chan struct{}
	mu   sync.Mutex
	in   inbox // guarded by mu

	stopped chan struct{} // closed when the loop has ended
	work    sync.WaitGroup
}

// inbox contains the events for the loop, in order. New jobs are events too.
type inbox struct {
	events  []event
	closed  bool
	closing *closing
}

// event is sent to the loop, which calls apply.
type event interface{ apply(*loop) }

// New starts a host. It kills children that a previous process of this node
// left. It then starts one child to test the sandbox and to find out which
// protection layers work.
func New(cfg Config) (*Host, error) {
	if err := cfg.complete(); err != nil {
		return nil, fmt.Errorf("sandbox host: %w", err)
	}
	h := &Host{cfg: cfg, log: cfg.Logger, wake: make(chan struct{}, 1), stopped: make(chan struct{}), outputs: newBudget(cfg.Outputs)}
	mark := ownerMark(cfg.CacheDir)
	if n := sweep(mark); n > 0 {
		h.log.Warn("killed sandboxes of an earlier process", "count", n)
	}
	if err := sweepCache(cfg.CacheDir); err != nil {
		return nil, fmt.Errorf("sandbox host: %w", err)
	}
	h.spawner = newSpawner(cfg.Executable, mark)
	layers, err := h.spawner.probe(cfg.SandboxArgs)
	if err != nil {
		h.spawner.close()
		return nil, fmt.Errorf("sandbox host: start a sandbox: %w", err)
	}
	h.layers = layers
	h.compiler = newCompiler(h)
	h.work.Go(func() { newLoop(h).run() })
	return h, nil
}

func (c *Config) complete() error {
	if c.Executable == "" || c.CacheDir == "" || len(c.SandboxArgs) == 0 || len(c.CompileArgs) == 0 {
		return errors.New("the configuration lacks Executable, SandboxArgs, CompileArgs or CacheDir")
	}
	dir, err := filepath.Abs(c.CacheDir)
	if err != nil {
		return err
	}
	c.CacheDir = dir
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		return err
	}
	c.Memory = or(c.Memory, DefaultMemory)
	c.Concurrency = or(c.Concurrency, 4*runtime.NumCPU())
	c.Outputs = or(c.Outputs, DefaultOutputs)
	c.CompileTimeout = or(c.CompileTimeout, compileWithin)
	c.compileCPU = cmp.Or(c.compileCPU, frame.CompileCPU*time.Duration(max(c.CompileLimits, 1)))
	if c.CompileLimits > 1 {
		c.CompileTimeout *= time.Duration(c.CompileLimits)
		c.CompileArgs = append(slices.Clone(c.CompileArgs), frame.ArgLimits+strconv.Itoa(c.CompileLimits))
	}
	c.patience, c.stopWithin = cmp.Or(c.patience, patience), cmp.Or(c.stopWithin, stopWithin)
	c.importWithin = cmp.Or(c.importWithin, importWithin)
	c.CacheSize = cmp.Or(c.CacheSize, defaultCacheSize)
	if c.CheckDisk == nil {
		c.CheckDisk = func() error { return nil }
	}
	if c.Language == nil {
		c.Language = languages.Get
	}
	if c.ShareCode == nil {
		c.ShareCode = func(_ context.Context, _, _, _ string, compile func() error) error { return compile() }
	}
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	return nil
}

// Submit submits an attempt and returns immediately. done is called exactly
// once, from the host's goroutine. It must not block, but can call Submit.
func (h *Host) Submit(a *Attempt, done func(Result)) {
	h.push(&job{a: a, done: done})
}

func (h *Host) push(j *job) {
	if !h.post(j) {
		j.done(Result{}) // the loop has ended
	}
}

// Kill ends all attempts with this id, running or waiting. They fail with
// errType.
func (h *Host) Kill(id queue.ID, errType string) {
	h.post(killEvent{match: func(a *Attempt) bool { return a.ID == id }, errType: errType})
}

// KillAll ends all attempts like Kill.
func (h *Host) KillAll(errType string) {
	h.post(killEvent{match: func(*Attempt) bool { return true }, errType: errType})
}

// Drop hands back the waiting attempts with this id. Running ones continue.
func (h *Host) Drop(id queue.ID) { h.post(dropEvent{id}) }

// Interrupt works like Drop, but also cancels a running attempt. It is killed unless it ends or waits within frame.CancelGrace.
func (h *Host) Interrupt(id queue.ID) { h.post(interruptEvent{id}) }

// TakeBack hands back all waiting attempts that were submitted longer than
// olderThan ago.
func (h *Host) TakeBack(olderThan time.Duration) {
	h.post(takeBackEvent{olderThan: olderThan})
}

// Compile compiles a module, or imports a script module, unless the result is in
// the cache. The error explains to users why this is not possible.
func (h *Host) Compile(ctx context.Context, m Module) error {
	r, err := h.compiler.ensure(ctx, m)
	if err == nil {
		h.warm.add(&m, r.code)
	}
	r.close()
	return err
}

// Describe returns the manifest of a reactor or a script module, which its
// function windrow_describe creates. For a script module, Compile has stored it.
func (h *Host) Describe(ctx context.Context, m Module) ([]byte, error) {
	r, err := h.compiler.ensure(ctx, m)
	if err != nil {
		return nil, err
	}
	defer r.close()
	if r.image != nil {
		return r.image.manifest, nil
	}
	m.Kind = KindReactor
	got := make(chan Result, 1)
	a := &Attempt{Module: m, Timeout: describeTimeout, MaxOutput: maxManifest, Output: OutputJSON}
	if id, err := newID(); err == nil {
		a.ID = id
	}
	h.push(&job{a: a, describe: true, done: func(r Result) { got <- r }})
	select {
	case r := <-got:
		switch {
		case r.LocalFault:
			return nil, errors.New("describe: " + r.Outcome.Error.Message)
		case r.Outcome.Error != nil && r.Outcome.Error.Type != queue.ErrWorkerLost:
			return nil, refusal(fmt.Sprintf("describe: %s: %s%s", r.Outcome.Error.Type, r.Outcome.Error.Message, lastWords(r.Outcome.Log)))
		case !r.Outcome.OK:
			return nil, ErrClosed
		}
		return r.Outcome.Result, nil
	case <-ctx.Done():
		h.Kill(a.ID, queue.ErrRevoked)
		return nil, ctx.Err()
	}
}

// lastWords returns the end of the guest's log for an error message.
func lastWords(log []byte) string {
	if len(log) == 0 {
		return ""
	}
	return "; end of its log: " + text(log[max(0, len(log)-1024):])
}

const (
	describeTimeout = 10 * time.Second
	maxManifest     = 8 << 20
)

// ErrClosed reports that the host has been closed.
var ErrClosed = errors.New("the sandbox host is closed")

// Layers returns the names of the protection layers around a guest.
func (h *Host) Layers() []string { return h.layers }

// Close waits for running attempts until ctx is done, and then kills them.
// Killed attempts fail as worker_lost, and waiting ones are handed back. When
// Close returns, all children have ended.
func (h *Host) Close(ctx context.Context) error {
	h.mu.Lock()
	if h.in.closing == nil {
		h.in.closing = &closing{now: make(chan struct{})}
	}
	c := h.in.closing
	h.mu.Unlock()
	h.post(c)
	var err error
	select {
	case <-h.stopped:
	case <-ctx.Done():
		err = ctx.Err()
		c.once.Do(func() { close(c.now) })
		h.post(wakeEvent{})
		<-h.stopped
	}
	h.compiler.close()
	h.work.Wait()
	h.spawner.close()
	return err
}

// closing stops the host. Running attempts can finish until now is closed.
type closing struct {
	once sync.Once
	now  chan struct{}
}

func (c *closing) apply(l *loop) { l.closing = c }

// post sends an event to the loop. It returns false and drops the event if the
// loop has ended.
func (h *Host) post(e event) bool {
	h.mu.Lock()
	open := !h.in.closed
	if open {
		h.in.events = append(h.in.events, e)
	}
	h.mu.Unlock()
	if open {
		h.signal()
	}
	return open
}

func (h *Host) signal() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

type wakeEvent struct{}

func (wakeEvent) apply(*loop) {}

// Waiting returns the number of attempts that have waited for some milliseconds, for the network or for a time.
func (h *Host) Waiting() int { return int(h.waiting.Load()) }

// SetConcurrency changes the maximum number of concurrent attempts. Running
// attempts beyond the new limit continue.
func (h *Host) SetConcurrency(n int) { h.post(concurrencyEvent(n)) }
