// Package compiled lets the nodes of all tests share compiled code. A guest in Go takes seconds to
// compile, and Python half a minute.
//
// The first node that needs a module compiles it as usual, and the others get links to its files.
// Each node still compiles small modules itself, so that tests of compiling can use those. Tests
// must not change the files of large modules, because they would change them for all nodes.
package compiled

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/cpu"

	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// OverlayEnv is an environment variable with a file for go build -overlay.
// Mutation tests use it to build a windrowd that breaks a promise. Its nodes share no code.
const OverlayEnv = "WINDROW_TEST_OVERLAY"

// LinkerFlag gives a program the version of wazero that test binaries have, because Go does not tell them
// the real one. Compiled code is valid for one version only.
const LinkerFlag = "-X github.com/tetratelabs/wazero/internal/version.version=dev"

const (
	// minShared is the size in bytes from which modules are shared.
	minShared = 512 << 10
	// keepUnused is the time after which unused code is deleted.
	keepUnused = 3 * 24 * time.Hour
)

// Cache is a folder with compiled code. If it is empty, nothing is shared.
type Cache string

var opened struct {
	once  sync.Once
	cache Cache
	err   error
}

// Open returns the cache for this machine and for the compiler in this checkout.
func Open(t testing.TB) Cache {
	t.Helper()
	if os.Getenv(OverlayEnv) != "" {
		return ""
	}
	root, all := checkout.Root(t), checkout.Shared(t, "compiled")
	opened.once.Do(func() { opened.cache, opened.err = open(root, all) })
	if opened.err != nil {
		t.Fatalf("open the compiled code of the tests: %v", opened.err)
	}
	return opened.cache
}

// open creates the cache in the folder all, and deletes the code of other compilers and unused code.
func open(root, all string) (Cache, error) {
	version, err := compilerVersion(root)
	if err != nil {
		return "", err
	}
	dir := filepath.Join(all, version)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	return Cache(dir), errors.Join(
		removeIf(all, func(f fs.FileInfo) bool { return f.Name() != version }),
		removeIf(dir, func(f fs.FileInfo) bool { return f.IsDir() && time.Since(f.ModTime()) > keepUnused }))
}

// compilerVersion returns a digest of everything but the module on which compiled code depends.
func compilerVersion(root string) (string, error) {
	sum := sha256.New()
	fmt.Fprintln(sum, runtime.Version(), runtime.GOOS, runtime.GOARCH, cpu.X86, cpu.ARM64, LinkerFlag, checkout.Prepared())
	for _, pattern := range []string{
		"go.mod", "runtime/engine/*.patch", "runtime/frame/*.go", "runtime/host/*.go", "runtime/link/*.go", "runtime/module/*.go", "runtime/sandbox/*.go",
		"runtime/durable/unwind/*.go", "runtime/wasm/*.go",
	} {
		files, _ := fs.Glob(os.DirFS(root), pattern) // the pattern is valid
		if len(files) == 0 {
			return "", fmt.Errorf("%s has moved: update compilerVersion", pattern)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			text, err := os.ReadFile(filepath.Join(root, file))
			if err != nil {
				return "", err
			}
			sum.Write(text)
		}
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil)), nil
}

func removeIf(dir string, remove func(fs.FileInfo) bool) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if info, gone := e.Info(); gone == nil && remove(info) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// Share fills a directory with the code of a module from the cache. If the cache lacks it, Share calls
// compile, and adds the result. It is a value for host.Config.ShareCode.
func (c Cache) Share(ctx context.Context, name, module, dir string, compile func() error) error {
	if info, err := os.Stat(module); c == "" || err != nil || info.Size() < minShared {
		return compile()
	}
	kept := filepath.Join(string(c), name)
	unlock, err := checkout.Lock(ctx, kept)
	if err != nil {
		return err
	}
	defer unlock()
	if now := time.Now(); os.Chtimes(kept, now, now) == nil {
		return linkAll(kept, dir)
	}
	if err := compile(); err != nil {
		return err
	}
	incomplete := kept + ".tmp"
	if err := os.RemoveAll(incomplete); err != nil { // of a node that was killed
		return err
	}
	if err := linkAll(dir, incomplete); err != nil {
		return err
	}
	return os.Rename(incomplete, kept)
}

// linkAll gives a directory the files of another one, with the same permissions.
func linkAll(from, to string) error {
	return filepath.Walk(from, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		target := to + strings.TrimPrefix(path, from)
		switch {
		case info.IsDir():
			err = os.MkdirAll(target, 0o700)
		case os.Link(path, target) != nil: // it is on another file system
			err = copyFile(path, target)
		}
		if err != nil {
			return err
		}
		return os.Chmod(target, info.Mode().Perm())
	})
}

func copyFile(from, to string) error {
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
