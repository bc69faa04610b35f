package host

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/turns"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// imageBuild creates an image in a sandbox that does nothing else.
type imageBuild struct {
	libraries []string       // names of the directories of the libraries in code
	code      string         // directory with the compiled language runtime
	from      []*storedImage // images to start from
	archive   *os.File       // files for the guest
	dir       string         // directory for the new image
	within    time.Duration  // time limit
	cpu       time.Duration  // limit of the processor time; 0 for none
	slot      *importSlot    // nil if no tenant's code runs
	manifest  []byte         // nil to let the module describe itself
	// packagesKey identifies the packages of the archive if they are exactly its parts.
	packagesKey   string
	env           *Environment // for the import
	key           *imageKey    // nil unless env has secrets
	cold          bool         // the runtime must not preload anything after the import
	preloadFailed bool         // the build has failed after the import itself had succeeded
	crashed       bool         // the sandbox has died, and left no log that tells in which step
}

// preloadNotice is the line that Python's runtime logs when an import has succeeded, and it starts to prepare the libraries
// that the module uses.
const preloadNotice = "windrow: preloading\n"

const (
	// importWithin and importCPU limit the time for loading a module, and its processor
	// time. Large projects need some seconds, but minutes on a busy machine.
	importWithin = 5 * time.Minute
	importCPU    = time.Minute
	// importSlack is the address space for the new image and its archive, beside
	// that of an attempt.
	importSlack = mapSlack + 2*maxImport
	// maxImport limits the memory of an import, and so the size of an image, in bytes.
	maxImport = 512 << 20
)

// script returns the image of a script module, and creates it first if needed. It adds all its directories to a lease.
func (c *compiler) script(ctx context.Context, m Module, held *lease) (*language, *storedImage, error) {
	l, err := c.languageFor(ctx, &m, held)
	if err != nil {
		return nil, nil, err
	}
	dir, err := c.imageDirectory(&m)
	if err != nil {
		return nil, nil, err
	}
	held.keep(dir)
	if linked, image, err := c.openScript(l, &m, dir, held); err == nil {
		return linked, image, nil
	}
	if err := c.once(ctx, dir, func() error { return c.importScript(l, m, dir) }); err != nil {
		return nil, nil, err
	}
	return c.openScript(l, &m, dir, held)
}

// prepareDependencies does all the work for a script module that comes before its import.
func (c *compiler) prepareDependencies(ctx context.Context, m Module) error {
	held := c.cache.lease(m.Namespace)
	defer held.release()
	l, err := c.languageFor(ctx, &m, held)
	if err != nil {
		return err
	}
	dir, err := c.imageDirectory(&m)
	if err != nil {
		return err
	}
	m.skipImport = true
	dir += ".dependencies" // never created; it keeps real imports from sharing this run
	return c.once(ctx, dir, func() error { return c.importScript(l, m, dir) })
}

// openScript opens the image of a script module, and returns the language runtime with its libraries.
func (c *compiler) openScript(l *language, m *Module, dir string, held *lease) (*language, *storedImage, error) {
	image, err := openEncrypted(dir, l.base.id, c.keyFor(m))
	if err != nil {
		return nil, nil, err
	}
	if l, err = c.withLibraries(l, image.libraries, held); err != nil {
		image.close()
		return nil, nil, err
	}
	return l, image, nil
}

// importScript creates the image of a script module when it is its turn.
func (c *compiler) importScript(l *language, m Module, dir string) error {
	held := c.cache.lease(m.Namespace)
	defer held.release()
	if _, image, err := c.openScript(l, &m, dir, held); err == nil {
		image.close()
		return nil
	}
	if err := c.refused.find(dir); err != nil {
		return err
	}
	create := func() error { return c.createImage(l, m, dir, held) }
	err := c.inTurn(c.importing, m.Namespace, dir, create)
	if errors.Is(err, errLibraryMissing) { // compiling can take minutes, for which other imports must not wait
		err = c.inTurn(c.compiling, m.Namespace, dir, func() error { return c.compileLibraries(l, &m, held) })
		if err == nil {
			err = c.inTurn(c.importing, m.Namespace, dir, create)
		}
	}
	if IsModuleFault(err) {
		held.release() // nothing needs its libraries
	}
	c.refused.add(dir, err)
	c.trimCache()
	return err
}

// inTurn waits for a turn of a namespace, and then works on a directory if that is still wanted.
func (c *compiler) inTurn(table *turns.Table, namespace, dir string, work func() error) error {
	release, err := table.Take(c.ctx, namespace)
	if err != nil {
		return ErrClosed
	}
	defer release()
	if !c.wanted(dir) {
		return errUnwanted
	}
	if err := c.h.cfg.CheckDisk(); err != nil {
		return err
	}
	return work()
}

// createImage creates the image of a script module. It compiles no library, but returns errLibraryMissing.
func (c *compiler) createImage(l *language, m Module, dir string, held *lease) error {
	tmp, err := os.MkdirTemp(c.h.cfg.CacheDir, tmpPrefix)
	if err != nil {
		return fmt.Errorf("import a module: %w", err)
	}
	defer os.RemoveAll(tmp) //nolint:errcheck // a complete image has moved away; sweepCache deletes the rest
	b := &imageBuild{from: []*storedImage{l.base}, dir: filepath.Join(tmp, "image"), within: c.h.cfg.importWithin, cpu: m.Env.importCPU()}
	packages := c.cache.lease(m.Namespace)
	defer packages.release()
	defer func() {
		_ = b.archive.Close() // it was only read, or is nil
		for _, image := range b.from[1:] {
			image.close()
		}
	}()
	known := c.knownPackages(l, &m, b, tmp, packages)
	if !known {
		if b.archive, err = openArchive(&m, tmp); err != nil {
			return err
		}
	}
	if archive := b.archive; !known && l.symbols != "" {
		defer archive.Close()
		if b.archive, b.libraries, err = c.unpack(l, archive, tmp, held, false); err != nil {
			return err
		}
	}
	if l, err = c.withLibraries(l, b.libraries, held); err != nil {
		return err
	}
	if b.slot, err = c.imports.take(c.ctx); err != nil {
		return err
	}
	defer b.slot.release()
	if !c.wanted(dir) {
		return errUnwanted
	}
	b.code = l.dir
	b.env, b.key = m.Env, c.keyFor(&m)
	if err := os.Mkdir(b.dir, 0o700); err != nil {
		return err
	}
	if whole := b.archive; !known && m.Language == "python" {
		defer whole.Close()
		if err := c.compilePackages(l, &m, b, tmp, packages); err != nil {
			c.h.log.Warn("failed to compile the packages of a module ahead, importing it without", "digest", m.Digest, "error", err)
		}
		if err := rewind(whole); err != nil {
			return err
		}
	}
	if m.skipImport {
		return nil
	}
	if err := c.buildWarmImage(b, &m); err != nil {
		if errors.Is(err, errStaleCode) {
			c.forgetLanguage(l)
		}
		return err
	}
	if err := os.RemoveAll(dir); err != nil { // it is damaged, or belongs to an old runtime
		return err
	}
	return os.Rename(b.dir, dir)
}

// buildWarmImage builds the image of a script. Preloading is optional, but can exceed a limit of the import, or fail after it
// has changed a library's state. The module is then imported once more, without it.
func (c *compiler) buildWarmImage(b *imageBuild, m *Module) error {
	err := c.buildImage(b)
	canHelp := b.preloadFailed || b.crashed && m.Language == "python"
	if err == nil || !canHelp {
		return err
	}
	c.h.log.Info("failed to preload the libraries of a module, importing it without", "module", m.Name, "namespace", m.Namespace)
	if err := errors.Join(rewind(b.archive), os.RemoveAll(b.dir), os.Mkdir(b.dir, 0o700)); err != nil {
		return err
	}
	b.cold = true
	return c.buildImage(b)
}

// openArchive opens the source archive of a module. If it has parts, it joins them in the folder tmp.
func openArchive(m *Module, tmp string) (*os.File, error) {
	if len(m.Parts) == 0 {
		return os.Open(m.Path)
	}
	whole, err := os.Create(filepath.Join(tmp, "source.tar.gz"))
	if err != nil {
		return nil, err
	}
	for _, path := range append([]string{m.Path}, m.Parts...) {
		piece, err := os.Open(path)
		if err == nil {
			_, err = io.Copy(whole, piece)
			err = errors.Join(err, piece.Close())
		}
		if err != nil {
			return nil, errors.Join(err, whole.Close())
		}
	}
	if _, err := whole.Seek(0, io.SeekStart); err != nil {
		return nil, errors.Join(err, whole.Close())
	}
	return whole, nil
}

// buildImage runs a sandbox that loads an archive and stores its memory.
func (c *compiler) buildImage(b *imageBuild) error {
	out, err := b.key.create(b.dir)
	if err != nil {
		return fmt.Errorf("create an image: %w", err)
	}
	defer out.Close()
	if err := out.Truncate(maxImport); err != nil { // the sandbox cannot change the length
		return fmt.Errorf("create an image: %w", err)
	}
	index := imageIndex{Base: b.from[0].id, Libraries: b.libraries, Manifest: b.manifest}
	err = c.withChild(b, func(p *proc) error {
		index.Image, err = p.load(b, out)
		if err != nil || index.Base == "" || b.manifest != nil {
			return err
		}
		index.Manifest, err = p.describe(&storedImage{file: out, info: index.Image})
		return err
	})
	if err != nil {
		return err
	}
	return index.store(b.dir, out, b.key)
}

// withChild starts a sandbox for a language runtime, and ends it after the
// function has returned.
func (c *compiler) withChild(b *imageBuild, use func(*proc) error) error {
	// The child's own deadline comes first, because only its log tells whether the import or preloading took too long.
	ctx, cancel := context.WithTimeoutCause(c.ctx, b.within+b.within/10, errImportTime)
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	p, err := c.h.spawner.start(&spec{args: c.h.cfg.SandboxArgs, module: filepath.Join(b.code, frame.ModuleFile), dir: b.code})
	if err != nil {
		return err
	}
	defer p.close()
	stop := context.AfterFunc(ctx, func() { _ = p.Kill() }) // fails if the child has already ended
	defer stop()
	var said []byte
	var watchers sync.WaitGroup
	watchers.Go(func() { said = drainStderr(p.stderr) })
	running, exited := context.WithCancel(ctx)
	if b.slot != nil {
		watchers.Go(func() {
			if err := b.slot.watch(running, p.page); err != nil {
				abort(err)
			}
		})
	}
	err = use(p)
	exited()
	_ = p.Kill() // it has nothing more to do
	_, _ = p.Wait()
	watchers.Wait()
	_, refused := errors.AsType[refusal](err)
	switch {
	case err == nil || refused:
		return err
	case errors.Is(context.Cause(ctx), errImportTime), errors.Is(context.Cause(ctx), errManySleep):
		return context.Cause(ctx)
	case ctx.Err() != nil:
		return ErrClosed
	}
	b.crashed = !errors.Is(err, errStaleCode)
	if outOfMemory(said) {
		return refusal("importing the module needs too much memory")
	}
	return fmt.Errorf("import the module: %w: %s", err, firstLine(said))
}

// errStaleCode reports that a child cannot load compiled code, because it is damaged, or belongs to another engine or processor.
var errStaleCode = errors.New("the compiled code cannot be loaded")

const errImportTime = refusal("importing the module takes too long: do slow work in a task, not at the top level of the module")

// importLoad returns the first frame for a child that creates an image.
func importLoad() []byte {
	load := frame.Load{Reactor: true, Script: true, Memory: 2 * maxImport, Slack: importSlack}
	return frame.End(load.Append(frame.Begin(nil, frame.KindLoad)))
}

// load lets a child load an archive, and returns the description of the image
// that it has stored in out.
func (p *proc) load(b *imageBuild, out *os.File) ([]byte, error) {
	text := importLoad()
	for _, s := range b.from {
		if err := p.passImage(s); err != nil {
			return nil, err
		}
		text = append(text, s.frame()...)
	}
	if err := errors.Join(p.pass(b.archive), p.pass(out)); err != nil {
		return nil, err
	}
	input := b.env.JSON()
	if b.cold {
		input = withMember(input, "=cold", []byte("true"))
	}
	r, err := p.attempt(text, frame.Attempt{Seq: 1, Load: true, Input: input, Timeout: int64(b.within), CPU: int64(b.cpu), MaxOutput: frame.SoftFrame / 2})
	if err != nil {
		b.preloadFailed = r != nil && bytes.Contains(r.Tail, []byte(preloadNotice))
		return nil, err
	}
	m, err := frame.DecodeImage(r.Output)
	if err != nil {
		return nil, err
	}
	if m.Bytes() > maxImport || !m.Initialized || m.Base != (b.from[0].id == "") {
		return nil, fmt.Errorf("%w: unexpected image", frame.ErrProtocol)
	}
	return m.Append(nil), out.Truncate(m.Bytes())
}

// describe returns the manifest of the module in an image.
func (p *proc) describe(s *storedImage) ([]byte, error) {
	if err := p.passImage(s); err != nil {
		return nil, err
	}
	r, err := p.attempt(s.frame(), frame.Attempt{Seq: 2, Describe: true, Timeout: int64(importWithin), CPU: int64(importCPU), MaxOutput: maxManifest})
	if err != nil {
		return nil, err
	}
	manifest, err := render(OutputJSON, r.Output, maxManifest)
	if err != nil {
		return nil, refusal("describe: " + err.Error())
	}
	return manifest, nil
}

// attempt sends frames and an attempt to a child, and waits for its result.
func (p *proc) attempt(frames []byte, a frame.Attempt) (*frame.Result, error) {
	a.Number, a.Memory, a.MaxLog = 1, maxImport, DefaultMaxLog
	if _, err := p.toChild.Write(append(frames, frame.End(a.Append(frame.Begin(nil, frame.KindAttempts)))...)); err != nil {
		return nil, err
	}
	r, err := p.result()
	if err == nil && r.Exit != frame.ExitOK {
		err = importError(r)
	}
	return r, err
}

// result waits for the next result of a child.
func (p *proc) result() (*frame.Result, error) {
	r := frame.NewReader(p.fromChild, true) // the child sends nothing after the result
	for {
		kind, body, err := r.Next(maxManifest + frame.SoftFrame)
		if err == nil {
			err = p.checkOrder(kind)
		}
		switch {
		case err != nil:
			return nil, err
		case kind == frame.KindFailed:
			return nil, fmt.Errorf("%w: %s", errStaleCode, text([]byte(frame.DecodeFailed(body))))
		case kind != frame.KindMessages:
			continue
		}
		messages, err := frame.DecodeMessages(body)
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			if m.Result != nil {
				return m.Result, nil
			}
		}
	}
}

// importError explains to users why their module cannot be imported.
func importError(r *frame.Result) error {
	if r.Exit == frame.ExitTimeout || r.Exit == frame.ExitCPU {
		return errImportTime
	}
	e := failure(&Attempt{MemoryLimit: maxImport}, r)
	if e.Type == queue.ErrUnavailable {
		return errors.New(e.Message)
	}
	text := e.Type + ": " + e.Message
	if e.Trace != "" {
		text += "\n" + strings.TrimRight(e.Trace, "\n")
	} else {
		text += lastWords(r.Tail)
	}
	return refusal(text)
}

// frame returns the message that makes a child use the image. The file must be
// passed before it.
func (s *storedImage) frame() []byte {
	return frame.End(append(frame.Begin(nil, frame.KindImage), s.info...))
}
