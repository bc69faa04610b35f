package host

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	languages "github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/sandbox"
)

// withScripts lets a host run programs of testdata/language.c.
func withScripts(c *Config) {
	c.Language = func(name string) (*languages.Runtime, error) {
		if name != "test" {
			return nil, errors.New("no such language")
		}
		return &languages.Runtime{
			Digest: "language",
			Wasm:   func() ([]byte, error) { return os.ReadFile("testdata/language.wasm") },
			Files:  func() ([]byte, error) { return []byte("sdk "), nil },
		}, nil
	}
}

// program returns a script module with a text as its program.
func program(t testing.TB, text string) Module {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Module{Digest: "program-" + strings.ReplaceAll(text, " ", "-"), Path: path, Kind: KindScript, Language: "test"}
}

type programState struct {
	Program                          string
	Loads, Runs, Marks, Pages, Since int64
}

// state runs a task of a program and checks that it sees nothing of another attempt.
func state(t testing.TB, h *Host, m Module, text, task string) programState {
	t.Helper()
	var got programState
	o := run(t, h, call(m, task, `{}`))
	if err := json.Unmarshal(o.Result, &got); err != nil {
		t.Fatalf("%s: %v: %s %+v", text, err, o.Result, o.Error)
	}
	if got.Program != "sdk "+text || got.Loads != 43 || got.Runs != 1 || got.Marks != 0 || got.Since > 1e9 {
		t.Fatalf("%s: %+v", text, got)
	}
	return got
}

func TestScripts_seeNothingOfOthers(t *testing.T) {
	t.Run("new kernel", func(t *testing.T) { runInTurns(t, newHost(t, withScripts)) })
	t.Run("old kernel", func(t *testing.T) {
		runInTurns(t, newHost(t, withScripts, func(c *Config) { c.SandboxArgs = append(c.SandboxArgs, sandbox.SkipPageScan) }))
	})
}

func runInTurns(t *testing.T, h *Host) {
	texts := []string{"one", "two", "three large"}
	var modules []Module
	for _, text := range texts {
		modules = append(modules, program(t, text))
	}
	pages := []int64{0, 0, 32}
	least := state(t, h, modules[0], "one", "few").Pages
	for i := range 60 {
		task := []string{"few", "many", "grow", "exit", "few"}[i%5]
		if i%7 == 6 {
			if o := run(t, h, call(modules[i%3], "trap", `{}`)); o.OK || o.Error.Type != queue.ErrTrap {
				t.Errorf("trap: %s %+v", o.Result, o.Error)
			}
		}
		if got := state(t, h, modules[i%3], texts[i%3], task); got.Pages != least+pages[i%3] {
			t.Fatalf("%s starts with %d pages instead of %d", texts[i%3], got.Pages, least+pages[i%3])
		}
	}
}

func TestSandbox_servesOneVersionOfOneModule(t *testing.T) {
	for _, kind := range []string{"command", "script", "saved code"} {
		t.Run(kind, func(t *testing.T) {
			h := newHost(t, withScripts)
			m := program(t, "one")
			switch kind {
			case "command":
				m = guest(t, "tiny", KindCommand)
			case "saved code":
				m = newBlobs().module(t, currentCode(t, h, m))
			}
			for i, change := range []func(){
				func() {},
				func() { m.Name = "other" },
				func() { m.Version++ },
				func() { m.Namespace = "other" },
			} {
				change()
				for range 2 {
					if o := run(t, h, call(m, "few", `{}`)); !o.OK {
						t.Fatal(o.Error)
					}
				}
				look(h, func(l *loop) {
					if len(l.children) != i+1 {
						t.Errorf("%d sandboxes have served %d modules with the same bytes", len(l.children), i+1)
					}
				})
			}
		})
	}
}

func TestScripts_hostileImportCannotDeleteTheLanguage(t *testing.T) {
	h := newHost(t, withScripts, func(c *Config) { c.Executable, _ = os.Executable() })
	ready, err := h.compiler.ensure(t.Context(), program(t, "one"))
	if err != nil {
		t.Fatal(err)
	}
	ready.close()
	look(h, func(l *loop) { l.h.cfg.SandboxArgs = []string{"hostile-child", "blame"} })
	if err := h.Compile(t.Context(), program(t, "two")); !errors.Is(err, frame.ErrProtocol) {
		t.Errorf("the import has ended with %v", err)
	}
	if again := h.compiler.openLanguage(ready.language.dir); again != ready.language {
		t.Error("the language runtime was deleted")
	}
}

func TestScripts_namespacesHaveTheirOwnBaseImages(t *testing.T) {
	own := func(c *Config) { c.OwnBases = true }
	bases := func(h *Host) (ids []string) {
		for _, namespace := range []string{"default", "sales", "hr", "sales"} {
			m := program(t, "one")
			m.Namespace = namespace
			state(t, h, m, "one", "few")
			look(h, func(l *loop) {
				for _, c := range l.children {
					if c.m.Namespace == namespace && !slices.Contains(ids, c.language.base.id) {
						ids = append(ids, c.language.base.id)
					}
				}
			})
		}
		return ids
	}
	h := newHost(t, withScripts, own)
	first := bases(h)
	entries, _ := h.compiler.cache.list()
	for _, e := range entries {
		if h.compiler.languages[e.dir] != nil {
			t.Errorf("the cache can delete %s, which is open", e.dir)
		}
	}
	if err := h.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	again := bases(newHost(t, withScripts, own, func(c *Config) { c.CacheDir = h.cfg.CacheDir }))
	if len(first) != 3 || !slices.Equal(first, again) {
		t.Errorf("three namespaces have the base images %v, and after a restart %v", first, again)
	}
}

func TestScripts_memoryLimitDoesNotIncludeTheImage(t *testing.T) {
	h := newHost(t, withScripts)
	m := program(t, "large") // the image has more than 2 MiB
	a := call(m, "grow", `{}`)
	a.MemoryLimit = 3 << 16
	if o := run(t, h, a); !o.OK || o.Usage.MemoryBytes != 3<<16 {
		t.Errorf("%+v, %d bytes", o.Error, o.Usage.MemoryBytes)
	}
	a.MemoryLimit--
	if o := run(t, h, a); o.OK || o.Error.Type != queue.ErrOutOfMemory {
		t.Errorf("%s %+v", o.Result, o.Error)
	}
}

func TestScripts_describe(t *testing.T) {
	h := newHost(t, withScripts)
	b, err := h.Describe(context.Background(), program(t, "one"))
	if err != nil || string(b) != `{"abi":1,"tasks":[{"name":"state"}]}` {
		t.Errorf("%s %v", b, err)
	}
}

func TestScripts_importErrorRefusesTheModule(t *testing.T) {
	h := newHost(t, withScripts)
	unknown := program(t, "one")
	unknown.Language = "cobol"
	for _, c := range []struct {
		m    Module
		want string
	}{
		{program(t, "bad"), "SyntaxError: it is bad\nline 1"},
		{unknown, "no such language"},
	} {
		if err := h.Compile(context.Background(), c.m); err == nil || err.Error() != c.want {
			t.Errorf("%v instead of %q", err, c.want)
		}
		if o := run(t, h, call(c.m, "few", `{}`)); o.OK || o.Error.Type != queue.ErrUnavailable || o.Error.Message != c.want {
			t.Errorf("%+v instead of %q", o.Error, c.want)
		}
	}
}

func TestScripts_slowImportRefusesTheModule(t *testing.T) {
	h := newHost(t, withScripts)
	state(t, h, program(t, "one"), "one", "few") // the language runtime is ready
	h.cfg.importWithin = 100 * time.Millisecond
	if err := h.Compile(context.Background(), program(t, "slow")); !errors.Is(err, errImportTime) {
		t.Error(err)
	}
}

// TestScripts_damagedImagesAreReplaced damages each file of the cache.
func TestScripts_damagedImagesAreReplaced(t *testing.T) {
	h := newHost(t, withScripts)
	m := program(t, "one")
	state(t, h, m, "one", "few")
	dir := h.cfg.CacheDir
	if err := h.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{
		"program-one/image", "program-one/image.json", "language/image", "language/image.json", "language/module.wasm", "language/initial",
	} {
		for _, damage := range []string{"missing", "changed", "cut"} {
			folder, file := filepath.Split(name)
			path := filepath.Join(dir, filepath.Clean(folder)+revision, file)
			b, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
			if damage == "changed" {
				b[len(b)/2] ^= 0x10
			} else {
				b = b[:len(b)/2]
			}
			if damage != "missing" {
				if err := os.WriteFile(path, b, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			h := newHost(t, withScripts, func(c *Config) { c.CacheDir = dir })
			state(t, h, m, "one", "few")
			if err := h.Close(context.Background()); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestScripts_namespacesShareNoImage(t *testing.T) {
	h := newHost(t, withScripts)
	m := program(t, "one")
	for i, namespace := range []string{"", "a", "b", "a"} {
		m.Namespace = namespace
		if err := h.Compile(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		found, err := filepath.Glob(filepath.Join(h.cfg.CacheDir, "program-one*", imageFile))
		if want := min(i+1, 3); err != nil || len(found) != want {
			t.Errorf("%d images instead of %d: %v", len(found), want, err)
		}
	}
}

// TestScripts_failedStartKeepsTheLanguage covers sandboxes that end before they are
// ready, for example because the node has no memory left.
func TestScripts_failedStartKeepsTheLanguage(t *testing.T) {
	h := newHost(t, withScripts, func(c *Config) { c.Executable, _ = os.Executable() })
	m := program(t, "one")
	ready, err := h.compiler.ensure(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	ready.close()
	honest := h.cfg.SandboxArgs
	look(h, func(l *loop) { l.h.cfg.SandboxArgs = []string{"hostile-child", "die"} })
	if r := await(t, submit(h, call(m, "few", "{}"))); !r.LocalFault {
		t.Errorf("%+v, %+v", r, r.Outcome.Error)
	}
	look(h, func(l *loop) { l.h.cfg.SandboxArgs = honest })
	state(t, h, m, "one", "few")
	if again := h.compiler.openLanguage(ready.language.dir); again != ready.language {
		t.Error("the language runtime was compiled again")
	}
}

// TestLoop_doesNotWaitForTheCache reports damaged code while the cache is in use.
func TestLoop_doesNotWaitForTheCache(t *testing.T) {
	h := newHost(t, withScripts)
	m := program(t, "one")
	state(t, h, m, "one", "few")
	var old *language
	reported := make(chan struct{})
	h.compiler.mu.Lock()
	go func() {
		look(h, func(l *loop) {
			for _, m := range l.modules {
				old = m.ready.language
				l.startFailed(m, "test", true)
			}
		})
		close(reported)
	}()
	select {
	case <-reported:
	case <-time.After(3 * time.Minute):
		t.Error("the loop waits for the cache")
	}
	h.compiler.mu.Unlock()
	<-reported
	state(t, h, m, "one", "few")
	if again := h.compiler.openLanguage(old.dir); again == old {
		t.Error("the damaged language runtime is still in use")
	}
}

func TestScripts_unusedImagesAreDeleted(t *testing.T) {
	h := newHost(t, withScripts)
	for _, text := range []string{"old", "new"} {
		if err := h.Compile(t.Context(), program(t, text)); err != nil {
			t.Fatal(err)
		}
	}
	dir := h.cfg.CacheDir
	before := time.Now().Add(-keepImages - time.Hour)
	for _, name := range []string{"program-old", "program-new"} {
		if err := os.Chtimes(filepath.Join(dir, name+revision, indexFile), before, before); err != nil {
			t.Fatal(err)
		}
	}
	state(t, h, program(t, "new"), "new", "few")
	newHost(t, withScripts, func(c *Config) { c.CacheDir = dir })
	if _, err := os.Stat(filepath.Join(dir, "program-old"+revision)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the unused image still exists: %v", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "program-new"+revision, imageFile)); err != nil {
		t.Error(err)
	}
}
