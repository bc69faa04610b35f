package host

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// One child rewrites a language runtime or a library, and another one compiles the result. That one sees nothing else. So all
// directories with the same Wasm can share its machine code, even if a hostile library has taken over the first child.

// digestFile contains the digest of frame.WasmFile. Only the host writes it, after the compiled code.
const digestFile = "rewritten.sha256"

func wasmDigest(dir string) (string, error) {
	b, err := os.ReadFile(filepath.Join(dir, digestFile))
	if err == nil && len(b) != 2*sha256.Size {
		err = errStaleCode
	}
	return string(b), err
}

// dataDigestFile contains the digest of dataFiles. Images copy those, and would give damaged bytes a valid checksum.
const dataDigestFile = "data.sha256"

// dataFiles are the files that rewriting can create beside the Wasm.
var dataFiles = []string{frame.InitialFile, frame.SymbolsFile, frame.LibraryFile}

func dataDigest(dir string) (string, error) {
	var digests []string
	for _, name := range dataFiles {
		digest, err := copyFile(io.Discard, filepath.Join(dir, name))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", err
		}
		digests = append(digests, digest)
	}
	return strings.Join(digests, "\n"), nil
}

func storeDataDigest(dir string) error {
	digest, err := dataDigest(dir)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, dataDigestFile), []byte(digest), 0o600)
}

func hasIntactData(dir string) bool {
	stored, errStored := os.ReadFile(filepath.Join(dir, dataDigestFile))
	digest, err := dataDigest(dir)
	return errStored == nil && err == nil && digest == string(stored)
}

// compiledWasm returns the names of the directories with language runtimes and libraries, by the digest of their Wasm.
func (c *compiler) compiledWasm() map[string][]string {
	found := map[string][]string{}
	entries, _ := os.ReadDir(c.h.cfg.CacheDir) // what is not found is compiled
	for _, e := range entries {
		if digest, err := wasmDigest(filepath.Join(c.h.cfg.CacheDir, e.Name())); err == nil && !strings.HasPrefix(e.Name(), tmpPrefix) {
			found[digest] = append(found[digest], e.Name())
		}
	}
	return found
}

// copyFile writes a file to w, and returns its digest.
func copyFile(w io.Writer, path string) (digest string, err error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(w, sum), file)
	return hex.EncodeToString(sum.Sum(nil)), err
}

// inTemporary calls f with an empty directory, and deletes it unless f has moved it.
func (c *compiler) inTemporary(f func(tmp string) error) error {
	tmp, err := os.MkdirTemp(c.h.cfg.CacheDir, tmpPrefix)
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp) //nolint:errcheck // sweepCache tries again
	return f(tmp)
}

// rewriteAndFill is like fill. kind is frame.ArgLanguage or frame.ArgLibrary.
func (c *compiler) rewriteAndFill(file, dir, kind string) error {
	return c.inTemporary(func(tmp string) error {
		err := c.unpackOrFill(file, tmp, kind, frame.ArgRewrite)
		for _, name := range dataFiles {
			if err == nil && hasFile(tmp, name) {
				err = os.Link(filepath.Join(tmp, name), filepath.Join(dir, name))
			}
		}
		if err != nil {
			return err
		}
		if err := storeDataDigest(dir); err != nil {
			return err
		}
		return c.fillRewritten(filepath.Join(tmp, frame.WasmFile), dir, kind)
	})
}

// fillRewritten adds rewritten Wasm and its machine code to a directory. It compiles only what the cache lacks.
func (c *compiler) fillRewritten(file, dir, kind string) error {
	digest, err := copyFile(io.Discard, file)
	if err != nil {
		return err
	}
	take := func(from string) error {
		return errors.Join(c.linkCode(from, dir, frame.ModuleFile), os.Link(file, filepath.Join(dir, frame.WasmFile)),
			os.WriteFile(filepath.Join(dir, digestFile), []byte(digest), 0o600), seal(dir))
	}
	held := c.cache.lease("")
	defer held.release()
	for _, name := range c.compiledWasm()[digest] {
		from := filepath.Join(c.h.cfg.CacheDir, name)
		held.keep(from)
		if hasFile(from, frame.ModuleFile) {
			return take(from)
		}
	}
	return c.inTemporary(func(tmp string) error {
		if err := c.unpackOrFill(file, tmp, kind, frame.ArgRewritten); err != nil {
			return err
		}
		return take(tmp)
	})
}
