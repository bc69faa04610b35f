package host

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/windrow-dev/windrow/runtime/frame"
	languages "github.com/windrow-dev/windrow/runtime/language"
)

// language is a compiled language runtime, with the libraries of a module. Its base image is open as long as the host.
type language struct {
	dir       string // with all the compiled code
	own       string // directory of the runtime alone
	id        string // of the base image in that directory; empty for saved code
	base      *storedImage
	symbols   string // content of frame.SymbolsFile; empty if it can have no libraries
	libraries string // names of their directories, separated by spaces
	wasm      string // digests of the Wasm of the runtime and the libraries, separated by spaces
}

// PrepareLanguage compiles a language runtime, unless this node has done so before.
// Otherwise, the first module in this language would wait for it.
func (h *Host) PrepareLanguage(ctx context.Context, name string) error {
	_, err := h.compiler.language(ctx, name, "")
	return err
}

// runtime returns this node's interpreter for a language, with the SDK that Module.SDK describes.
func (c *compiler) runtime(ctx context.Context, name, sdk string) (*languages.Runtime, error) {
	own, err := c.h.cfg.Language(name)
	if err != nil {
		return nil, refusal(err.Error())
	}
	if sdk == "" || sdk == own.SDKDigest {
		return own, nil
	}
	c.mu.Lock()
	other := c.otherSDKs[sdk]
	c.mu.Unlock()
	if other != nil {
		return other, nil
	}
	archive, err := c.h.cfg.FetchSDK(ctx, sdk)
	if err != nil {
		return nil, fmt.Errorf("fetch the SDK of the module: %w", err)
	}
	other = own.WithSDK(archive)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.otherSDKs[sdk] = other
	return other, nil
}

// language returns a language runtime, and compiles it first if needed. Runtimes with different SDKs share their machine code.
func (c *compiler) language(ctx context.Context, name, sdk string) (*language, error) {
	l, err := c.runtime(ctx, name, sdk)
	if err != nil {
		return nil, err
	}
	dir, err := c.directory(l.Digest)
	if err != nil {
		return nil, err
	}
	if found := c.openLanguage(dir); found != nil {
		return found, nil
	}
	err = c.once(ctx, dir, func() error {
		if c.openLanguage(dir) != nil {
			return nil
		}
		if err := os.RemoveAll(dir); err != nil { // it is damaged
			return err
		}
		err := c.compileLanguage(l, dir)
		if errors.Is(err, errStaleCode) { // it has been deleted
			err = c.compileLanguage(l, dir)
		}
		return err
	})
	if errors.Is(err, errCompileTime) { // the user's module is not at fault
		return nil, fmt.Errorf("prepare %s: this machine is too slow to compile it in time: raise the limit with windrowd --module-limits", name)
	}
	if err != nil {
		return nil, fmt.Errorf("prepare %s: %w", name, err)
	}
	if found := c.openLanguage(dir); found != nil {
		return found, nil
	}
	return nil, errors.New("the files of a language runtime are damaged; they will be created again")
}

// openLanguage opens a compiled language runtime, or returns nil.
func (c *compiler) openLanguage(dir string) *language {
	c.mu.Lock()
	defer c.mu.Unlock()
	if found := c.languages[dir]; found != nil || c.closed {
		return found
	}
	base, err := openStored(dir, "")
	if err != nil {
		return nil
	}
	symbols, err := os.ReadFile(filepath.Join(dir, frame.SymbolsFile))
	wasm, missing := wasmDigest(dir)
	if missing != nil || !hasIntactData(dir) || err != nil && !errors.Is(err, os.ErrNotExist) {
		base.close()
		return nil
	}
	l := &language{dir: dir, own: dir, id: base.id, base: base, symbols: string(symbols), wasm: wasm}
	c.languages[dir] = l
	return l
}

// forgetLanguage deletes a compiled language runtime with which a child failed to
// start. All namespaces share the runtime, so it stays if only libraries are at fault.
func (c *compiler) forgetLanguage(l *language) {
	if l.libraries != "" && c.forgetLibraries(l) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.languages[l.own]; known == nil || known.id != l.id {
		return
	}
	c.forgetWasm(strings.Fields(l.wasm), append(strings.Fields(l.libraries), filepath.Base(l.dir), filepath.Base(l.own))...)
}

// forgetWasm deletes some directories, and all with the Wasm, because they have links to the same files. The caller holds the lock.
func (c *compiler) forgetWasm(digests []string, names ...string) {
	compiled := c.compiledWasm()
	for _, digest := range digests {
		names, c.renewed[digest] = append(names, compiled[digest]...), true
	}
	for _, name := range names {
		delete(c.languages, c.path(name))
		_ = os.RemoveAll(filepath.Join(c.h.cfg.CacheDir, name)) // the next use checks what remains
	}
}

// compileLanguage compiles a language runtime and creates its base image.
func (c *compiler) compileLanguage(l *languages.Runtime, dir string) error {
	wasm, err := l.Wasm()
	if err != nil {
		return err
	}
	file, err := temporary(c.h.cfg.CacheDir, wasm)
	if err != nil {
		return err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // sweepCache tries again
	defer file.Close()
	return c.create(c.own, file.Name(), dir, func(tmp string) error {
		name := fmt.Sprintf("%x%s", sha256.Sum256(wasm), revision) // the code does not depend on the SDK
		if err := c.h.cfg.ShareCode(c.ctx, name, file.Name(), tmp, func() error { return c.rewriteAndFill(file.Name(), tmp, frame.ArgLanguage) }); err != nil {
			return err
		}
		err := c.buildBase(l, tmp, tmp)
		if errors.Is(err, errStaleCode) { // the code comes from the runtime of an earlier release, which had another engine
			c.forgetCodeOf(tmp)
		}
		return err
	})
}

// forgetCodeOf deletes all directories that share the machine code of the given one.
func (c *compiler) forgetCodeOf(dir string) {
	digest, err := wasmDigest(dir)
	if err != nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forgetWasm([]string{digest})
}

// buildBase creates a base image in dir. code is the directory with the compiled language runtime.
func (c *compiler) buildBase(l *languages.Runtime, code, dir string) error {
	initial, err := openInitial(filepath.Join(code, frame.InitialFile))
	if err != nil {
		return err
	}
	defer initial.close()
	files, err := l.Files()
	if err != nil {
		return err
	}
	sdk, err := temporary(c.h.cfg.CacheDir, files)
	if err != nil {
		return err
	}
	defer os.Remove(sdk.Name()) //nolint:errcheck // sweepCache tries again
	defer sdk.Close()
	return c.buildImage(&imageBuild{code: code, from: []*storedImage{initial}, archive: sdk, dir: dir, within: compileWithin})
}

// openInitial opens the initial memory of a language runtime as an image.
func openInitial(path string) (*storedImage, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	st, err := file.Stat()
	if err != nil {
		_ = file.Close()
		return nil, err
	}
	m := frame.Image{Base: true, Size: st.Size(), Parts: []frame.Part{{Start: 0, End: st.Size()}}}
	return &storedImage{file: file, info: m.Append(nil)}, nil
}

// temporary creates a file that sweepCache deletes if this process does not.
func temporary(dir string, content []byte) (*os.File, error) {
	file, err := os.CreateTemp(dir, tmpPrefix)
	if err != nil {
		return nil, err
	}
	if _, err = file.Write(content); err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		_ = file.Close()
		_ = os.Remove(file.Name())
		return nil, err
	}
	return file, nil
}
