package host

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/test/guests"
)

func TestImages_leastRecentlyUsedAreDeletedFirst(t *testing.T) {
	h := newHost(t, withScripts)
	state(t, h, program(t, "one"), "one", "few") // its sandbox continues to use the image
	images := h.compiler.cache
	images.mu.Lock()
	found, err := images.list()
	if err != nil || len(found) != 1 {
		t.Fatal(found, err)
	}
	images.max = found[0].size * 5 / 2
	images.mu.Unlock()
	for _, text := range []string{"two", "six"} {
		if err := h.Compile(t.Context(), program(t, text)); err != nil {
			t.Fatal(err)
		}
	}
	for text, want := range map[string]bool{"one": true, "two": false, "six": true} {
		_, err := os.Stat(filepath.Join(h.cfg.CacheDir, "program-"+text+revision, imageFile))
		if exists := err == nil; exists != want {
			t.Errorf("the image of %s exists: %t", text, exists)
		}
	}
	state(t, h, program(t, "two"), "two", "few")
}

func TestCache_oneNamespaceCannotPushOutOthers(t *testing.T) {
	c := &diskCache{dir: t.TempDir(), max: 4 * leastEntry, uses: map[string]*directoryUse{}}
	add := func(namespace, name string) {
		held := c.lease(namespace)
		defer held.release()
		dir := filepath.Join(c.dir, name+revision)
		held.keep(dir)
		if err := errors.Join(os.Mkdir(dir, 0o700), c.trim()); err != nil {
			t.Fatal(err)
		}
	}
	add("modest", "oldest")
	for name := range strings.SplitSeq("abcdefgh", "") {
		add("greedy", name)
	}
	if left, err := c.list(); err != nil || len(left) != 4 || !hasFile(c.dir, "oldest"+revision) {
		t.Errorf("%v remain, %v", left, err)
	}
}

func TestImages_ofEarlierPushesAreDeleted(t *testing.T) {
	h := newHost(t, withScripts)
	push := func(name, text string) {
		m := program(t, text)
		m.Name = name
		if err := h.Compile(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	push("stable", "once")
	for text := range strings.SplitSeq("abcdefghijk", "") {
		push("busy", text)
	}
	for text, want := range map[string]bool{"once": true, "a": false, "b": false, "d": true, "k": true} {
		if exists := hasFile(h.cfg.CacheDir, "program-"+text+revision); exists != want {
			t.Errorf("the image of %s exists: %t", text, exists)
		}
	}
}

func TestImages_needDiskSpace(t *testing.T) {
	full := errors.New("disk full")
	var low atomic.Bool
	h := newHost(t, withScripts, func(c *Config) {
		c.CheckDisk = func() error {
			if low.Load() {
				return full
			}
			return nil
		}
	})
	state(t, h, program(t, "one"), "one", "few")
	low.Store(true)
	state(t, h, program(t, "one"), "one", "few") // it has an image
	if err := h.Compile(t.Context(), program(t, "two")); !errors.Is(err, full) {
		t.Errorf("import with a full disk: %v", err)
	}
	low.Store(false)
	state(t, h, program(t, "two"), "two", "few")
}

func TestCache_deletesCompiledCodeThatIsNotInUse(t *testing.T) {
	h := newLanguageHost(t)
	wasm := addGuest(t, guests.Add)
	used, unused := withLibraries(t, nil), withLibraries(t, map[string]string{"more.so": library{}.encode()})
	held, err := h.compiler.ensure(t.Context(), used)
	if err = errors.Join(err, h.Compile(t.Context(), unused), h.Compile(t.Context(), wasm)); err != nil {
		t.Fatal(err)
	}
	expect := func(limit int64, libraries, linked, all int) {
		t.Helper()
		h.compiler.cache.mu.Lock()
		h.compiler.cache.max = limit
		h.compiler.cache.mu.Unlock()
		h.compiler.trimCache()
		for pattern, want := range map[string]int{libraryPrefix + "*": libraries, linkedPrefix + "*": linked, "*" + revision: all} {
			if dirs, _ := filepath.Glob(filepath.Join(h.cfg.CacheDir, pattern)); len(dirs) != want {
				t.Errorf("with the limit %d, the cache has %v", limit, dirs)
			}
		}
	}
	expect(defaultCacheSize, 3, 1, 8) // also two images, the Wasm module and the runtime
	expect(0, 2, 1, 5)
	held.close()
	expect(0, 0, 0, 1)
	for _, a := range []*Attempt{call(unused, "call", `{"args":["jumps"]}`), call(wasm, "add", `{"args":[3,4]}`)} {
		if err := h.Compile(t.Context(), a.Module); err != nil {
			t.Fatal(err)
		}
		if o := run(t, h, a); string(o.Result) != "7" {
			t.Errorf("got %s %+v", o.Result, o.Error)
		}
	}
}
