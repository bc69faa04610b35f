package testnode

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/compiled"
)

// OverlayEnv is the environment variable with which mutation tests change windrowd.
const OverlayEnv = compiled.OverlayEnv

// Binary returns the path of windrowd, which has the hooks of the build tag testhooks.
func Binary(t testing.TB) string {
	t.Helper()
	dir, args := checkout.Shared(t, "programs"), []string{"-tags", "testhooks", "-ldflags=-s -w " + compiled.LinkerFlag}
	if change := os.Getenv(OverlayEnv); change != "" {
		dir, args = filepath.Dir(change), append(args, "-overlay", change)
	}
	return buildOnce(t, filepath.Join(dir, "windrowd"), append(args, "./cmd/node")...)
}

// CommandLine returns the path of windrow.
func CommandLine(t testing.TB) string {
	t.Helper()
	return buildOnce(t, filepath.Join(checkout.Shared(t, "programs"), "windrow"), "./cmd/windrow")
}

// builds has a func() error for each program that this process has asked for, by path.
var builds sync.Map

// buildOnce brings a program up to date. Go does not link it again if another package has done so.
func buildOnce(t testing.TB, path string, args ...string) string {
	t.Helper()
	root := checkout.Root(t)
	once, _ := builds.LoadOrStore(path, sync.OnceValue(func() error {
		unlock, err := checkout.Lock(context.Background(), path)
		if err != nil {
			return err
		}
		defer unlock()
		return build(root, path, args...)
	}))
	if err := once.(func() error)(); err != nil { //nolint:forcetypeassert // see builds
		t.Fatal(err)
	}
	return path
}

// Build builds windrowd from a source folder, with further arguments for go build, and returns its path.
func Build(t testing.TB, source string, args ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "windrowd")
	if err := build(source, path, append(args, "./cmd/node")...); err != nil {
		t.Fatal(err)
	}
	return path
}

// environment is that of the process before tests change it, for example to hide Go's cache.
var environment = os.Environ()

// build inherits GOFLAGS, so that it finds the packages of the tests in Go's cache.
func build(source, path string, args ...string) error {
	//nolint:gosec // whoever sets OverlayEnv runs the tests, too
	cmd := exec.Command("go", append([]string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", path}, args...)...)
	cmd.Dir, cmd.Env = source, append(slices.Clone(environment), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", filepath.Base(path), err, out)
	}
	return nil
}
