// Package checkout finds the repository in which a test runs, and coordinates the test processes
// that share its folder bin/test.
package checkout

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"
)

// start is the folder of the test's package. Some tests change the working directory later.
var start, errStart = os.Getwd()

var findRoot = sync.OnceValues(func() (string, error) {
	if errStart != nil {
		return "", errStart
	}
	for dir := start; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "cmd", "node")); err == nil {
			return dir, nil
		}
	}
	return "", fmt.Errorf("%s is not in the repository", start)
})

// Tests and their programs are not beside the wheelhouse, so they could not find it.
func init() { //nolint:gochecknoinits // some tests only start programs
	if root, err := findRoot(); err == nil && os.Getenv("WINDROW_WHEELHOUSE") == "" {
		_ = os.Setenv("WINDROW_WHEELHOUSE", filepath.Join(root, "packaging", "wheelhouse")) // the name is valid
	}
}

// Root returns the folder of the repository.
func Root(t testing.TB) string {
	t.Helper()
	root, err := findRoot()
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// Shared returns a folder for files that tests create once for all packages. They remain for the
// next run, until make clean deletes them.
func Shared(t testing.TB, name string) string {
	t.Helper()
	dir := filepath.Join(Root(t), "bin", "test", name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Lock waits until no other process or goroutine holds the lock of a path. The lock ends with the
// process at the latest.
func Lock(ctx context.Context, path string) (unlock func(), err error) {
	file, err := os.OpenFile(path+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	tick := time.NewTicker(20 * time.Millisecond) // a flock that blocks cannot be cancelled
	defer tick.Stop()
	for {
		err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return func() { _ = file.Close() }, nil
		}
		if errors.Is(err, syscall.EWOULDBLOCK) {
			select {
			case <-tick.C:
				continue
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		_ = file.Close()
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
}

// OnlyFull skips a slow test under go test -short, as in make test. CI runs it.
func OnlyFull(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("run make test FULL=1, as make ci does")
	}
}

// Prepared reports whether make has patched wazero and fetched Python's interpreter in this clone.
func Prepared() bool {
	root, rootErr := findRoot()
	_, engineErr := os.Stat(filepath.Join(root, "go.work"))
	_, pythonErr := os.Stat(filepath.Join(root, "runtime/language/python/core/dist/core.wasm.gz"))
	return errors.Join(rootErr, engineErr, pythonErr) == nil && usesWorkspace
}

// usesWorkspace is read at the start, because tests change the environment.
var usesWorkspace = os.Getenv("GOWORK") != "off"

// NeedsMake skips a test in a clone that is not prepared.
func NeedsMake(t testing.TB) {
	t.Helper()
	if !Prepared() {
		t.Skip("needs make, which patches wazero and fetches Python's interpreter: run make build")
	}
}
