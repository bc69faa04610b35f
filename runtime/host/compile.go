package host

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/turns"
	"github.com/windrow-dev/windrow/runtime/frame"
	languages "github.com/windrow-dev/windrow/runtime/language"
	wasm "github.com/windrow-dev/windrow/runtime/module"
)

// compiler fills the cache, which has a directory for each digest. A child
// process compiles into a directory with a temporary name. The parent renames
// it once it is complete. Compiled code is executed later, so only compile
// children write to the cache, and each one only to its own directory. The
// node's user owns that directory again before it gets its final name.
type compiler struct {
	h       *Host
	ctx     context.Context
	cancel  context.CancelFunc
	turns   chan struct{} // limits concurrent compilations of modules
	own     chan struct{} // the same for language runtimes, so that modules need not wait for them
	imports importSlots
	cache   *diskCache
	key     *imageKey
	work    sync.WaitGroup
	link    func(from, to string) error // os.Link, except in tests

	// Each namespace compiles one module at a time, and imports one. With little memory, both are the
	// same table. So nothing may wait for one turn while it holds the other.
	compiling, importing *turns.Table
	refused              refusals // of imports

	mu        sync.Mutex
	running   map[string]*compilation
	languages map[string]*language          // by directory
	otherSDKs map[string]*languages.Runtime // by Module.SDK; at most one for each language and release
	renewed   map[string]bool               // digests of the Wasm whose machine code this process has deleted
	closed    bool
}

// compilation is a running compilation. Its error is valid once done is closed.
type compilation struct {
	done    chan struct{}
	err     error
	callers int // number of callers that wait; guarded by the compiler's mutex
}

// refusal is an error in the module itself, which would occur on every node.
type refusal string

func (r refusal) Error() string { return string(r) }

// ModuleFault returns an error for which IsModuleFault is true. It restores an error of another node.
func ModuleFault(message string) error { return refusal(message) }

// IsModuleFault reports whether an error of Compile or Describe has its cause in
// the module. Otherwise, this node could not do it, or not now.
func IsModuleFault(err error) bool {
	_, refused := errors.AsType[refusal](err)
	return refused || errors.Is(err, errCompileTime)
}

// compilesAtOnce limits concurrent compilations. Each can use all cores and 2 GiB
// of memory.
const compilesAtOnce = 1

// importBesideCompile is the least Config.Memory with which a namespace can import one module while it compiles another.
// It allows as much for the compiler as for the largest import, which is enough for usual modules.
const importBesideCompile = 2 * maxImport

// importsAtOnce returns the maximum number of concurrent imports. Each can need a
// core and maxImport. All together get as much memory as the attempts. But there are at least two:
// a namespace imports one module at a time, so it can never take all.
func importsAtOnce(c *Config, cores int) int {
	return int(max(2, min(c.Memory/maxImport, int64(cores))))
}

// tmpPrefix is the prefix of incomplete directories.
const tmpPrefix = "tmp-"

func newCompiler(h *Host) *compiler {
	c := &compiler{
		h: h, turns: make(chan struct{}, compilesAtOnce), own: make(chan struct{}, compilesAtOnce),
		imports: newImportSlots(importsAtOnce(&h.cfg, runtime.NumCPU())),
		running: map[string]*compilation{}, languages: map[string]*language{}, renewed: map[string]bool{}, key: newImageKey(),
		cache: &diskCache{dir: h.cfg.CacheDir, max: h.cfg.CacheSize, uses: map[string]*directoryUse{}}, link: os.Link,
		compiling: turns.New(1), importing: turns.New(1), refused: refusals{recent: map[string]recentRefusal{}},
		otherSDKs: map[string]*languages.Runtime{},
	}
	if h.cfg.Memory < importBesideCompile {
		c.importing = c.compiling
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

func (c *compiler) close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.cancel()
	c.work.Wait()
	for _, l := range c.languages {
		l.base.close()
	}
}

// isDigestName reports whether a text is a safe name for a directory in the
// cache.
func isDigestName(s string) bool {
	return isName(s, 128, "_-") && s[0] != '_' && s[0] != '-' && !strings.HasPrefix(s, tmpPrefix)
}

// imageDirectory returns the directory for the image of a script module. Each
// namespace has its own image, because the import may create secrets, such as
// random keys. So has each environment and SDK.
func (c *compiler) imageDirectory(m *Module) (string, error) {
	dir, err := c.directory(m.Digest)
	if err != nil || m.Namespace == "" && m.Env == nil && m.SDK == "" {
		return dir, err
	}
	if key := c.keyFor(m); key != nil {
		return filepath.Join(c.h.cfg.CacheDir, key.directory(m)), nil
	}
	sum := sha256.Sum256([]byte(m.SDK + m.Namespace + m.Env.identity()))
	return strings.TrimSuffix(dir, revision) + "." + hex.EncodeToString(sum[:16]) + revision, nil
}

// directory returns the directory for what is derived from a module. It may not
// exist yet.
func (c *compiler) directory(digest string) (string, error) {
	name := strings.TrimPrefix(digest, "sha256:")
	if !isDigestName(name) {
		return "", refusal(fmt.Sprintf("%q is not a valid digest", digest))
	}
	return filepath.Join(c.h.cfg.CacheDir, name+revision), nil
}

// revision ends the name of each directory. It changes with the code that the
// host adds to modules, so that all of them are compiled again.
var revision = ".r" + strconv.Itoa(wasm.Revision)

// ready contains what the children of a module need.
type ready struct {
	language *language    // nil unless the module is a script
	image    *storedImage // the same
	code     *Code        // the same
	base     *storedImage // of saved code; other base images stay open
	lease    *lease       // of its directories
}

// close can be called more than once.
func (r *ready) close() {
	r.image.close()
	r.base.close()
	r.lease.release()
}

// ensure compiles the module if needed, or creates its image. The caller closes
// the result.
func (c *compiler) ensure(ctx context.Context, m Module) (ready, error) {
	r := ready{lease: c.cache.lease(m.Namespace)}
	err := c.prepare(ctx, m, &r)
	if err == nil {
		if r.image != nil {
			c.cache.attribute(r.image.dir, m.Name)
		}
		return r, nil
	}
	r.close()
	if IsModuleFault(err) {
		return ready{}, err
	}
	if full := c.h.cfg.CheckDisk(); full != nil { // this can kill a sandbox that writes an image
		c.h.log.Warn("failed to prepare a module while the disk is almost full", "digest", m.Digest, "error", err)
		return ready{}, full
	}
	return ready{}, err
}

func (c *compiler) prepare(ctx context.Context, m Module, r *ready) (err error) {
	if m.saved != nil {
		return c.openSaved(ctx, m.saved, r)
	}
	if m.Kind == KindScript {
		r.language, r.image, err = c.script(ctx, m, r.lease)
		if errors.Is(err, errStaleCode) { // it has been deleted
			r.language, r.image, err = c.script(ctx, m, r.lease)
		}
		if err == nil {
			r.code = c.codeOf(&m, r)
		}
		return err
	}
	dir, err := c.directory(m.Digest)
	if err != nil {
		return err
	}
	r.lease.keep(dir)
	return c.once(ctx, dir, func() error {
		if _, err := os.Stat(dir); err == nil {
			markUsed(filepath.Join(dir, frame.ModuleFile))
			return nil
		}
		release, err := c.compiling.Take(c.ctx, m.Namespace)
		if err != nil {
			return ErrClosed
		}
		defer release()
		defer c.trimCache()
		return c.create(c.turns, m.Path, dir, func(tmp string) error { return c.compileModule(m.Path, tmp) })
	})
}

// compileModule is fill for an uploaded module. Several threads need more memory than one, and whether a module
// fits must not depend on the number of cores. So a single thread gets the last word.
func (c *compiler) compileModule(file, tmp string) error {
	err := c.fill(file, tmp)
	if !errors.Is(err, c.errCompileMemory()) {
		return err
	}
	if err := errors.Join(os.RemoveAll(tmp), os.Mkdir(tmp, 0o700)); err != nil {
		return fmt.Errorf("compile: %w", err)
	}
	return c.fill(file, tmp, frame.ArgOneThread)
}

func (c *compiler) errCompileMemory() error {
	return refusal(fmt.Sprintf("compiling the module needs more than %d GiB of memory. An administrator can raise this limit with windrowd --module-limits",
		2*max(c.h.cfg.CompileLimits, 1)))
}

// once runs f for a directory. Concurrent callers share one run. It continues if
// they give up, unless f finds out with wanted.
func (c *compiler) once(ctx context.Context, dir string, f func() error) error {
	c.mu.Lock()
	run := c.running[dir]
	if run == nil {
		if c.closed {
			c.mu.Unlock()
			return ErrClosed
		}
		run = &compilation{done: make(chan struct{})}
		c.running[dir] = run
		c.work.Go(func() {
			run.err = f()
			c.mu.Lock()
			if c.running[dir] == run {
				delete(c.running, dir)
			}
			c.mu.Unlock()
			close(run.done)
		})
	}
	run.callers++
	c.mu.Unlock()
	select {
	case <-run.done:
		return run.err
	case <-ctx.Done():
		c.mu.Lock()
		run.callers--
		c.mu.Unlock()
		return ctx.Err()
	}
}

// awaitRunning waits for the runs that once has started so far, whatever their outcome.
func (c *compiler) awaitRunning(ctx context.Context) error {
	c.mu.Lock()
	runs := slices.Collect(maps.Values(c.running))
	c.mu.Unlock()
	for _, run := range runs {
		select {
		case <-run.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// wanted reports whether a caller still waits for the run of a directory. If not,
// the run must end, and the next caller starts another one.
func (c *compiler) wanted(dir string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if run := c.running[dir]; run != nil && run.callers > 0 {
		return true
	}
	delete(c.running, dir)
	return false
}

// forget deletes compiled code with which a child failed to start. The language is
// nil if the module is not a script. The loop must not wait for this.
func (c *compiler) forget(m Module, l *language) {
	if m.saved != nil {
		m.saved.found.Store(nil)
		c.forgetSaved(l)
		return
	}
	dir, err := c.directory(m.Digest)
	if m.Kind == KindScript {
		dir, err = c.imageDirectory(&m)
	}
	if err != nil {
		return
	}
	if l != nil {
		c.forgetLanguage(l)
	}
	if err := os.RemoveAll(dir); err != nil {
		c.h.log.Warn("failed to delete compiled code", "digest", m.Digest, "error", err)
	}
}

// create waits for a turn, and lets fill write what is derived from a file. The directory has a temporary name until then.
func (c *compiler) create(turns chan struct{}, file, dir string, fill func(tmp string) error) (err error) {
	select {
	case turns <- struct{}{}:
		defer func() { <-turns }()
	case <-c.ctx.Done():
		return ErrClosed
	}
	if !c.wanted(dir) {
		return errUnwanted
	}
	tmp, err := os.MkdirTemp(c.h.cfg.CacheDir, tmpPrefix)
	if err != nil {
		return fmt.Errorf("compile: %w", err)
	}
	defer func() {
		if err != nil {
			_ = os.RemoveAll(tmp) // sweepCache tries again at the next start
		}
	}()
	start := time.Now()
	err = c.h.cfg.ShareCode(c.ctx, filepath.Base(dir), file, tmp, func() error { return fill(tmp) })
	if err != nil {
		return err
	}
	if err := os.Rename(tmp, dir); err != nil {
		return fmt.Errorf("compile: %w", err)
	}
	c.h.log.Debug("compiled a module", "digest", filepath.Base(dir), "took", time.Since(start))
	return nil
}

// fill lets a child compile a file in an empty directory, and takes the directory back.
func (c *compiler) fill(file, tmp string, args ...string) error {
	if owner := c.h.spawner.isolation.owner; owner != isolationOwnUser {
		if err := os.Chown(tmp, owner, owner); err != nil {
			return fmt.Errorf("compile: %w", err)
		}
	}
	if err := c.child(file, tmp, args); err != nil {
		return err
	}
	if err := errors.Join(seal(tmp), os.RemoveAll(filepath.Join(tmp, digestFile))); err != nil { // no child can claim other Wasm
		return fmt.Errorf("compile: %w", err)
	}
	return nil
}

// child runs a compile child to its end.
func (c *compiler) child(file, tmp string, args []string) error {
	ctx, cancel := context.WithTimeoutCause(c.ctx, c.h.cfg.CompileTimeout, ErrBusy)
	defer cancel()
	p, err := c.h.spawner.start(&spec{args: append(slices.Clone(c.h.cfg.CompileArgs), args...), compile: true, module: file, dir: tmp})
	if err != nil {
		return fmt.Errorf("compile: %w", err)
	}
	defer p.close()
	stop := context.AfterFunc(ctx, func() { _ = p.Kill() }) // fails if the child has already ended
	defer stop()
	var said []byte
	var drain sync.WaitGroup
	drain.Go(func() { said = drainStderr(p.stderr) })
	kind, body, err := frame.NewReader(p.fromChild, true).Next(frame.SoftFrame)
	if err != nil {
		_ = p.Kill() // its message was invalid, so the child is of no further use
	}
	state, werr := p.Wait()
	drain.Wait()
	limit := c.h.cfg.compileCPU * time.Duration(frame.CompileCPUTimes(args))
	switch {
	case err != nil && werr == nil && state.UserTime()+state.SystemTime() > limit*19/20:
		return errCompileTime // RLIMIT_CPU has killed it, or the time limit on a system without it
	case errors.Is(context.Cause(ctx), ErrBusy): // too late, whatever the outcome
		return ErrBusy
	case err == nil && kind == frame.KindReady && werr == nil && state.Success():
		return nil
	case err == nil && kind == frame.KindFailed && werr == nil && state.ExitCode() == frame.ExitNodeFault:
		return fmt.Errorf("compile: %s", text([]byte(frame.DecodeFailed(body))))
	case err == nil && kind == frame.KindFailed:
		return refusal(text([]byte(frame.DecodeFailed(body))))
	case ctx.Err() != nil:
		return ErrClosed
	case outOfMemory(said):
		return c.errCompileMemory()
	case werr != nil:
		return fmt.Errorf("compile: %w", werr)
	}
	return fmt.Errorf("the compiler exited with %s: %s", state, firstLine(said))
}

// compileWithin is the default of Config.CompileTimeout. Compiling takes seconds, but minutes on a
// busy machine, because it has a low priority. So only processor time counts against a module.
const compileWithin = 10 * time.Minute

var errCompileTime = errors.New("compiling the module takes too long. An administrator can raise this limit with windrowd --module-limits")

// ErrBusy reports that other programs left too little processor time for a compilation.
var ErrBusy = errors.New("the machine is too busy to compile the module: try again later")

// seal gives the files of a compile child to the node's user and makes them
// read-only. It refuses anything other than regular files and directories. The
// compiler processes hostile input, so the parent must not trust the child.
func seal(dir string) error {
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if !e.IsDir() && !e.Type().IsRegular() {
			return fmt.Errorf("the compiler created an unexpected %s", e.Type())
		}
		if err := os.Lchown(path, os.Geteuid(), os.Getegid()); err != nil {
			return err
		}
		mode := fs.FileMode(0o444)
		if e.IsDir() {
			mode = 0o755
		}
		return os.Chmod(path, mode)
	})
}

// sweepCache deletes the directories of interrupted compilations and of other
// revisions, and old images.
func sweepCache(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), revision) && !strings.HasPrefix(e.Name(), tmpPrefix) {
			continue
		}
		if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			return err
		}
	}
	return sweepImages(dir)
}

// maxStderr limits how many bytes of a dying child's stderr are kept. The first
// line has the reason, the rest is stack traces.
const maxStderr = 8 << 10

// drainStderr reads everything and returns the beginning.
func drainStderr(r io.Reader) []byte {
	said, _ := io.ReadAll(io.LimitReader(r, maxStderr)) // after an error, the part that was read still counts
	_, _ = io.Copy(io.Discard, r)
	return said
}

// outOfMemory reports whether the Go runtime ended because it could not
// allocate memory.
func outOfMemory(stderr []byte) bool {
	s := string(stderr)
	if strings.HasPrefix(s, frame.MissingLayer) {
		return false
	}
	return strings.Contains(s, "out of memory") || strings.Contains(s, "cannot allocate memory")
}

func firstLine(b []byte) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(b)), "\n")
	return text([]byte(line))
}
