package host

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/guests"
)

// manyLocals is a module of 37 bytes with one function that has 2^28 locals.
// Compiling it would need 6 GiB.
var manyLocals = []byte("\x00asm\x01\x00\x00\x00" +
	"\x01\x04\x01\x60\x00\x00" + // type () -> ()
	"\x03\x02\x01\x00" + // one function
	"\x0a\x0b\x01\x09\x01\x80\x80\x80\x80\x01\x7f\x01\x0b") // its body

func write(t *testing.T, name string, b []byte) Module {
	t.Helper()
	path := filepath.Join(t.TempDir(), name+".wasm")
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
	return Module{Digest: name, Path: path, Kind: KindCommand}
}

func TestCompile(t *testing.T) {
	h := newHost(t)
	m := guest(t, "acts", KindCommand)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			if err := h.Compile(context.Background(), m); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	dir, err := h.compiler.directory(m.Digest)
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	err = filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		if !e.IsDir() {
			found++
		}
		if info.Mode().Perm()&0o222 != 0 && !e.IsDir() {
			t.Errorf("%s is %s", path, info.Mode())
		}
		return nil
	})
	if err != nil || found != 2 {
		t.Errorf("%d files, %v", found, err)
	}
	if info, err := os.Stat(h.cfg.CacheDir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("%s, %v", info.Mode(), err)
	}
	if rest, _ := filepath.Glob(filepath.Join(h.cfg.CacheDir, tmpPrefix+"*")); len(rest) > 0 {
		t.Errorf("left behind: %v", rest)
	}
}

func TestCompileRefuses(t *testing.T) {
	h := newHost(t)
	for _, c := range []struct {
		m    Module
		want string
	}{
		{write(t, "text", []byte("no module")), "not a WebAssembly module"},
		{write(t, "cut", manyLocals[:20]), ""},
		{write(t, "locals", manyLocals), "memory"},
		{guest(t, "foreign", KindCommand), "env.abort"},
		{Module{Digest: "gone", Path: "/nonesuch"}, "no such file"},
		{Module{Digest: "a/b"}, "digest"},
		{Module{Digest: "tmp-1"}, "digest"},
		{Module{}, "digest"},
	} {
		start := time.Now()
		err := h.Compile(context.Background(), c.m)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.m.Digest, err)
		}
		if IsModuleFault(err) != (c.m.Digest != "gone") {
			t.Errorf("%s: fault of the module: %t", c.m.Digest, IsModuleFault(err))
		}
		t.Logf("%s, after %s: %v", c.m.Digest, time.Since(start).Round(time.Millisecond), err)
	}
	entries, err := os.ReadDir(h.cfg.CacheDir)
	if err != nil || len(entries) > 0 {
		t.Errorf("left behind: %v, %v", entries, err)
	}
}

func TestCompile_reportsFullDisk(t *testing.T) {
	full := errors.New("disk full")
	h := newHost(t, func(c *Config) { c.CheckDisk = func() error { return full } })
	if err := h.Compile(t.Context(), Module{Digest: "gone", Path: "/nonesuch"}); !errors.Is(err, full) {
		t.Error(err)
	}
	if err := h.Compile(t.Context(), write(t, "text", []byte("no module"))); !IsModuleFault(err) {
		t.Error(err)
	}
}

func TestCompile_busyMachineIsNoFaultOfTheModule(t *testing.T) {
	h := newHost(t, func(c *Config) { c.CompileTimeout = time.Nanosecond })
	if err := h.Compile(t.Context(), guest(t, "acts", KindCommand)); !errors.Is(err, ErrBusy) || IsModuleFault(err) {
		t.Error(err)
	}
}

func TestCompile_processorTimeCountsAgainstTheModule(t *testing.T) {
	h := newHost(t, func(c *Config) { c.CompileArgs, c.compileCPU = []string{"hostile-child", "die"}, time.Nanosecond })
	if err := h.Compile(t.Context(), guest(t, "acts", KindCommand)); !errors.Is(err, errCompileTime) || !IsModuleFault(err) {
		t.Error(err)
	}
}

func TestCompile_endsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := newHost(t).Compile(ctx, guest(t, "acts", KindCommand)); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestSeal verifies that a compile child can only leave regular files and
// directories.
func TestSeal(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink("/etc/passwd", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	if err := seal(dir); err == nil {
		t.Error("a symbolic link was kept")
	}
}

func TestCompile_doesNotWaitForLanguages(t *testing.T) {
	h := newHost(t)
	h.compiler.own <- struct{}{} // a new node prepares its languages
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := h.Compile(ctx, addGuest(t, guests.Add)); err != nil {
		t.Fatal(err)
	}
}
