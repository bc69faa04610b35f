package host

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/klauspost/compress/gzip"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/link"
	"github.com/windrow-dev/windrow/runtime/source"
)

// The compiled parts of Python's packages are libraries: Wasm modules in the source archive. A node compiles
// each one once, whichever modules contain it. A sandbox gets one directory with links to the code of its
// language runtime and of all libraries of its module.

// libraryList is the file in which the guest finds the path of each library.
const libraryList = source.Root + ".windrow/libraries"

// Prefixes of the directories of a library, and of a language runtime with libraries.
const libraryPrefix, linkedPrefix = "library-", "linked-"

// maxOutlines limits the declarations in all libraries of a module, in bytes. Each of its sandboxes reads them, and needs
// many times as much memory.
const maxOutlines = 8 << 20

// unpacking copies a source archive, and replaces each library by what the guest needs of it.
type unpacking struct {
	c                    *compiler
	ctx                  context.Context
	symbols              []byte // of the language runtime
	tmp                  string
	out                  *tar.Writer
	held                 *lease
	mayCompile           bool
	size, outlines, code int64    // of the replacements, the declarations and the compiled code, in bytes
	names                []string // of the libraries' directories
	paths                bytes.Buffer
}

var errLibraryMissing = errors.New("a library of the module has not been compiled")

// compileLibraries compiles the libraries of a script module, and adds them to a lease.
func (c *compiler) compileLibraries(l *language, m *Module, held *lease) error {
	return c.inTemporary(func(tmp string) error {
		archive, err := openArchive(m, tmp)
		if err != nil {
			return err
		}
		defer archive.Close()
		unpacked, _, err := c.unpack(l, archive, tmp, held, true)
		if err != nil {
			return err
		}
		return unpacked.Close()
	})
}

// unpack returns an uncompressed copy of a source archive for the guest in the folder tmp, and the names of its libraries.
// With mayCompile, it compiles those that the cache lacks. Otherwise it fails with errLibraryMissing.
func (c *compiler) unpack(l *language, archive io.Reader, tmp string, held *lease, mayCompile bool) (unpacked *os.File, libraries []string, err error) {
	ctx, cancel := context.WithTimeoutCause(c.ctx, c.h.cfg.CompileTimeout, ErrBusy)
	defer cancel()
	z, err := gzip.NewReader(archive)
	if err != nil {
		return nil, nil, err
	}
	if unpacked, err = os.Create(filepath.Join(tmp, "unpacked.tar")); err != nil {
		return nil, nil, err
	}
	buffer := bufio.NewWriter(unpacked)
	u := unpacking{c: c, ctx: ctx, symbols: []byte(l.symbols), tmp: tmp, held: held, mayCompile: mayCompile, out: tar.NewWriter(buffer)}
	if err = u.copyAll(tar.NewReader(z)); err == nil {
		err = errors.Join(u.out.Close(), buffer.Flush())
	}
	if err == nil {
		_, err = unpacked.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, nil, errors.Join(err, unpacked.Close())
	}
	return unpacked, u.names, nil
}

func (u *unpacking) copyAll(in *tar.Reader) error {
	content := bufio.NewReader(in)
	for {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return u.add(&tar.Header{Typeflag: tar.TypeReg, Name: libraryList, Mode: 0o644}, int64(u.paths.Len()), &u.paths)
		}
		if err != nil {
			return err
		}
		content.Reset(in)
		if isLibrary(h.Name, content) {
			err = u.replace(h, content)
		} else {
			err = u.add(h, h.Size, content)
		}
		if err != nil {
			return err
		}
	}
}

// isLibrary reports whether a file is a library for Wasm, such as _speedups.abi3.so or libpq.so.5.
func isLibrary(name string, content *bufio.Reader) bool {
	if !strings.Contains(path.Base(name)+".", ".so.") {
		return false
	}
	start, _ := content.Peek(4) // a shorter file is none
	return string(start) == "\x00asm"
}

func (u *unpacking) add(h *tar.Header, size int64, content io.Reader) error {
	h.Size = size
	if err := u.out.WriteHeader(h); err != nil {
		return err
	}
	_, err := io.Copy(u.out, content)
	return err
}

// replace adds a line with the number of a library, and the file that the compile child has written for it.
func (u *unpacking) replace(h *tar.Header, content io.Reader) error {
	if len(u.names) == link.MaxLibraries {
		return refusal(fmt.Sprintf("the module has more than %d libraries: remove packages that the tasks do not need", link.MaxLibraries))
	}
	dir, err := u.compile(content)
	if IsModuleFault(err) {
		return refusal(fmt.Sprintf("the library %s cannot be used: %v", strings.TrimPrefix(h.Name, source.Root), err))
	}
	if err != nil {
		return err
	}
	file, err := os.Open(filepath.Join(dir, frame.LibraryFile))
	if err != nil {
		return err
	}
	defer file.Close()
	st, err := file.Stat()
	if err != nil {
		return err
	}
	if err := u.count(dir, st.Size()); err != nil {
		return err
	}
	number := strconv.Itoa(len(u.names)) + "\n"
	u.names = append(u.names, filepath.Base(dir))
	u.paths.WriteString("/" + h.Name + "\n")
	return u.add(h, int64(len(number))+st.Size(), io.MultiReader(strings.NewReader(number), file))
}

// count adds a library with data of a size to the totals of the module. No module can need more than half of the cache, because
// directories in use are never deleted.
func (u *unpacking) count(dir string, data int64) error {
	outline, err := os.Stat(filepath.Join(dir, frame.ModuleFile))
	if err != nil {
		return err
	}
	code, _ := measure(dir)
	u.size, u.outlines, u.code = u.size+data, u.outlines+outline.Size(), u.code+code
	var what string
	switch {
	case u.size > source.MaxUnpacked:
		what = "too much data"
	case u.outlines > maxOutlines:
		what = "too many functions and imports"
	case u.code > u.c.h.cfg.CacheSize/2:
		what = "too much code"
	default:
		return nil
	}
	return refusal("the libraries of the module have " + what + ": remove packages that the tasks do not need")
}

// compile returns the directory with the code of a library, and fills it first if needed.
func (u *unpacking) compile(library io.Reader) (string, error) {
	input, err := os.CreateTemp(u.c.h.cfg.CacheDir, tmpPrefix)
	if err != nil {
		return "", err
	}
	defer os.Remove(input.Name()) //nolint:errcheck // sweepCache tries again
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(input, sum), io.MultiReader(bytes.NewReader(frame.BeginPair(u.symbols)), library))
	if err = errors.Join(err, input.Close()); err != nil {
		return "", err
	}
	dir := filepath.Join(u.c.h.cfg.CacheDir, libraryPrefix+hex.EncodeToString(sum.Sum(nil))+revision)
	if err := u.c.refused.find(dir); err != nil {
		return "", err
	}
	if u.ctx.Err() != nil { // those that are compiled remain for the next try
		return "", context.Cause(u.ctx)
	}
	u.held.keep(dir)
	if isCompiledLibrary(dir) {
		return dir, nil
	}
	if !u.mayCompile {
		return "", errLibraryMissing
	}
	return dir, u.c.once(u.c.ctx, dir, func() error {
		if isCompiledLibrary(dir) {
			return nil
		}
		if err := errors.Join(os.RemoveAll(dir), u.c.h.cfg.CheckDisk()); err != nil {
			return err
		}
		err := u.c.create(u.c.turns, input.Name(), dir, func(tmp string) error { return u.c.rewriteAndFill(input.Name(), tmp, frame.ArgLibrary) })
		u.c.refused.add(dir, err)
		return err
	})
}

func isCompiledLibrary(dir string) bool {
	_, err := wasmDigest(dir)
	return err == nil && hasIntactData(dir)
}

// withLibraries returns a language runtime with compiled libraries, and adds their directories to a lease. It fails if one of them has been deleted.
func (c *compiler) withLibraries(l *language, names []string, held *lease) (*language, error) {
	if len(names) == 0 {
		return l, nil
	}
	linked := *l
	linked.libraries = strings.Join(names, " ")
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q %s", l.wasm, l.base.id, linked.libraries)) // saved code can have any id
	linked.dir = filepath.Join(c.h.cfg.CacheDir, linkedPrefix+hex.EncodeToString(sum[:])+revision)
	for _, name := range append(slices.Clip(names), filepath.Base(linked.dir)) {
		held.keep(filepath.Join(c.h.cfg.CacheDir, name))
		markUsed(filepath.Join(c.h.cfg.CacheDir, name, frame.LibraryFile))
	}
	for _, name := range names {
		digest, err := wasmDigest(filepath.Join(c.h.cfg.CacheDir, name))
		if err != nil {
			return nil, err
		}
		linked.wasm += " " + digest
	}
	return &linked, c.once(c.ctx, linked.dir, func() error {
		if _, err := os.Stat(linked.dir); err == nil {
			return nil
		}
		return c.inTemporary(func(tmp string) error {
			err := errors.Join(os.WriteFile(filepath.Join(tmp, frame.LibraryFile), nil, 0o600),
				c.linkCode(l.dir, tmp, frame.ModuleFile))
			for number, name := range names {
				err = errors.Join(err, c.linkCode(filepath.Join(c.h.cfg.CacheDir, name), tmp, frame.LibraryModuleFile(number)))
			}
			if err = errors.Join(err, seal(tmp)); err != nil {
				return fmt.Errorf("link libraries: %w", err)
			}
			return os.Rename(tmp, linked.dir)
		})
	})
}

// forgetLibraries deletes the libraries of a language runtime that do not load, and the links to them. It returns false if
// the fault is elsewhere.
func (c *compiler) forgetLibraries(l *language) bool {
	names, digests := strings.Fields(l.libraries), strings.Fields(l.wasm)[1:]
	failed, err := c.tryLibraries(l.dir, len(names))
	runtimeMayWork := len(failed) > 0 || err != nil && hasFile(l.own, frame.ModuleFile)
	if !runtimeMayWork {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, number := range failed {
		c.forgetWasm([]string{digests[number]}, names[number])
	}
	_ = os.RemoveAll(l.dir) // the next failure tries again
	return true
}

// tryLibraries lets a child load a directory with n libraries, and returns the numbers of those that fail. No guest runs in it.
func (c *compiler) tryLibraries(dir string, n int) (failed []int, err error) {
	err = c.withChild(&imageBuild{code: dir, within: c.h.cfg.patience}, func(p *proc) error {
		if _, err := p.toChild.Write(importLoad()); err != nil {
			return err
		}
		kind, body, err := frame.NewReader(p.fromChild, true).Next(frame.SoftFrame)
		if err == nil && kind == frame.KindFailed {
			failed, err = frame.DecodeFailedLibraries(body, n)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return failed, nil
}

// linkCode adds links to the compiled code in a directory to another one, in which frame.ModuleFile has the name moduleFile.
func (c *compiler) linkCode(from, to, moduleFile string) error {
	if err := c.linkOrCopy(filepath.Join(from, frame.ModuleFile), filepath.Join(to, moduleFile)); err != nil {
		return err
	}
	stored, _ := fs.Glob(os.DirFS(from), "*/*") // the engine's own files; the pattern is valid
	for _, file := range stored {
		err := os.MkdirAll(filepath.Join(to, path.Dir(file)), 0o700)
		if err == nil && !hasFile(to, file) { // or the module has this library twice
			err = c.linkOrCopy(filepath.Join(from, file), filepath.Join(to, file))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// linkOrCopy copies a file that has too many links. Otherwise one namespace could make a library unusable for all.
func (c *compiler) linkOrCopy(from, to string) error {
	err := c.link(from, to)
	if !errors.Is(err, syscall.EMLINK) {
		return err
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
