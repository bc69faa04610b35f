package host

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
	"github.com/windrow-dev/windrow/runtime/frame"
	languages "github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/sandbox"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

var codeKey = recordkey.Ring{{1}}

type memoryBlobs struct {
	mu         sync.Mutex
	values     map[string][]byte
	puts, gets int
}

func newBlobs() *memoryBlobs { return &memoryBlobs{values: map[string][]byte{}} }

func (b *memoryBlobs) Put(_ context.Context, value []byte) (string, error) {
	digest := fmt.Sprintf("sha256:%x", sha256.Sum256(value))
	b.mu.Lock()
	defer b.mu.Unlock()
	b.values[digest], b.puts = value, b.puts+1
	return digest, nil
}

func (b *memoryBlobs) Get(_ context.Context, digest string) ([]byte, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.gets++
	if b.values[digest] == nil {
		return nil, os.ErrNotExist
	}
	return b.values[digest], nil
}

func currentCode(t *testing.T, h *Host, m Module) *Code {
	t.Helper()
	r, err := h.compiler.ensure(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	r.close()
	return r.code
}

// module saves code, and returns a module that has nothing else.
func (b *memoryBlobs) module(t *testing.T, code *Code) Module {
	t.Helper()
	list, err := new(CodeStore).Save(t.Context(), b, codeKey, code)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := new(CodeStore).Load(t.Context(), b, recordkey.Ring{{2}}, Module{}, list); !errors.Is(err, recordkey.ErrOpen) {
		t.Fatalf("with another key: %v", err)
	}
	m, err := new(CodeStore).Load(t.Context(), b, codeKey, Module{}, list)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// withRelease gives a host another SDK, and adds a global with each given name to its runtime.
func withRelease(globals ...string) func(*Config) {
	return func(c *Config) {
		c.Language = func(string) (*languages.Runtime, error) {
			b, readErr := os.ReadFile("testdata/language.wasm")
			m, err := wasm.Decode(b, wasm.Options{})
			for _, name := range globals {
				m.AddExport(name, wasm.KindGlobal, m.AddGlobal(wasm.Global{Type: wasm.I32, Value: wasm.Const(0)}))
			}
			return &languages.Runtime{Digest: "later", Files: func() ([]byte, error) { return []byte("new "), nil },
				Wasm: func() ([]byte, error) { return m.Encode(), nil }}, errors.Join(readErr, err)
		}
	}
}

func TestSavedCode_fetchesOnlyWhatAHostLacks(t *testing.T) {
	first, blobs, fresh := newHost(t, withScripts), newBlobs(), program(t, "one")
	old := blobs.module(t, currentCode(t, first, fresh))
	for name, c := range map[string]struct {
		h               *Host
		gets, sandboxes int
	}{
		"the same host": {first, 0, 1}, "another host": {newHost(t, withScripts), 2, 2},
		"another SDK": {newHost(t, withRelease()), 2, 2}, "another runtime": {newHost(t, withRelease("x")), 3, 2},
	} {
		blobs.gets = 0
		pids := map[int]bool{}
		for range 10 {
			if o := run(t, c.h, call(fresh, "few", `{}`)); !o.OK {
				t.Fatalf("%s: %+v", name, o.Error)
			}
			state(t, c.h, old, "one", "few")
			look(c.h, func(l *loop) {
				for _, child := range l.children {
					pids[child.Pid] = true
				}
			})
		}
		if blobs.gets != c.gets || len(pids) != c.sandboxes {
			t.Errorf("%s has fetched %d pieces and started %d sandboxes", name, blobs.gets, len(pids))
		}
	}
	blobs.gets = 0
	h := newHost(t, withScripts)
	for _, old.Namespace = range []string{"a", "b"} {
		state(t, h, old, "one", "few")
	}
	if blobs.gets != 5 {
		t.Errorf("two namespaces have fetched %d pieces instead of a runtime and two images each", blobs.gets)
	}
}

func TestSavedCode_survivesRestartsAndKeepsSecrets(t *testing.T) {
	const text = "marker4711"
	h, blobs, m := newHost(t, withScripts), newBlobs(), program(t, text)
	m.Digest, m.Env = "program", NewEnvironment(map[string]string{"KEY": "x"}, true)
	old, dir := blobs.module(t, currentCode(t, h, m)), h.cfg.CacheDir
	for _, skip := range [][]string{nil, {sandbox.SkipGuardPages}, nil} { // the machine code does not fit, as on another processor
		if err := h.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		h = newHost(t, withScripts, func(c *Config) {
			c.CacheDir, c.SandboxArgs, c.CompileArgs = dir, append(c.SandboxArgs, skip...), append(c.CompileArgs, skip...)
		})
		state(t, h, old, text, "few")
		state(t, h, m, text, "few")
		if found := filesWith(t, dir, text); len(found) > 0 {
			t.Errorf("memory of the module is on disk in the clear: %v", found)
		}
	}
}

// A release with a new SDK takes the machine code of the old runtime, which a new engine cannot load.
func TestLanguage_survivesANewSDKAndEngine(t *testing.T) {
	old, m := newHost(t, withScripts), program(t, "one")
	state(t, old, m, "one", "few")
	if err := old.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	h := newHost(t, withRelease(), func(c *Config) {
		c.CacheDir = old.cfg.CacheDir
		c.SandboxArgs, c.CompileArgs = append(c.SandboxArgs, sandbox.SkipGuardPages), append(c.CompileArgs, sandbox.SkipGuardPages)
	})
	if o := run(t, h, call(m, "few", `{}`)); !o.OK {
		t.Errorf("%+v", o.Error)
	}
}

func TestSavedCode_countsTowardsTheCache(t *testing.T) {
	old := newBlobs().module(t, currentCode(t, newHost(t, withScripts), program(t, "one")))
	h := newHost(t, func(c *Config) { c.CacheSize = 1 })
	if err := h.Compile(t.Context(), old); err != nil {
		t.Fatal(err)
	}
	h.compiler.trimCache()
	if left, _ := os.ReadDir(h.cfg.CacheDir); len(left) > 0 {
		t.Errorf("%v remain", left)
	}
	state(t, h, old, "one", "few")
}

func TestSavedCode_neverRunsOnANewImport(t *testing.T) {
	h, m := newHost(t, withScripts), program(t, "one")
	state(t, h, m, "one", "few")
	old := newBlobs().module(t, currentCode(t, h, m))
	if err := os.WriteFile(m.Path, []byte("two"), 0o600); err != nil {
		t.Fatal(err)
	}
	got := make(chan Result, 1)
	look(h, func(l *loop) { // the attempt waits with the fresh ones while their code is replaced
		l.accept(&job{a: call(old, "few", `{}`), done: func(r Result) { got <- r }})
		lostEvent{id: old.saved.ID}.apply(l)
	})
	if o := await(t, got).Outcome; !bytes.Contains(o.Result, []byte("sdk one")) {
		t.Errorf("got %s %+v", o.Result, o.Error)
	}
	state(t, h, m, "two", "few")
}

func TestSavedCode_damageIsNoticed(t *testing.T) {
	h, blobs, m := newHost(t, withScripts), newBlobs(), program(t, "one")
	for _, file := range []string{"language" + revision + "/" + frame.WasmFile, "program-one" + revision + "/" + imageFile} {
		state(t, h, m, "one", "few")
		code, path := currentCode(t, h, m), h.compiler.path(file)
		if err := errors.Join(os.Remove(path), os.WriteFile(path, []byte("damaged"), 0o600)); err != nil {
			t.Fatal(err)
		}
		if _, err := new(CodeStore).Save(t.Context(), blobs, codeKey, code); !errors.Is(err, ErrCodeLost) {
			t.Errorf("saving a damaged %s: %v", file, err)
		}
	}
	state(t, h, m, "one", "few")
	old, other := blobs.module(t, currentCode(t, h, m)), newHost(t)
	old.saved.Sizes[0]--
	if err := other.Compile(t.Context(), old); !errors.Is(err, errSavedCode) {
		t.Errorf("Wasm with another digest: %v", err)
	}
	clear(blobs.values)
	if r := await(t, submit(other, call(old, "few", `{}`))); !r.LocalFault {
		t.Errorf("without blobs: %+v", r.Outcome.Error)
	}
}

// The leader checks and counts only the list of a record. Its index must not lead a node to other blobs, or fill its memory.
func TestCodeStore_refusesAForgedIndex(t *testing.T) {
	blobs := newBlobs()
	honest := blobs.module(t, currentCode(t, newHost(t, withScripts), program(t, "one"))).saved
	for name, forge := range map[string]func(*codeIndex){
		"honest":          func(*codeIndex) {},
		"foreign blob":    func(x *codeIndex) { x.Runtime = []string{"sha256:foreign"} },
		"repeated pieces": func(x *codeIndex) { x.Base.Pieces = slices.Repeat(x.Base.Pieces, 1000) },
		"huge":            func(x *codeIndex) { x.Base.Image = make([]byte, 4<<20) },
	} {
		x := honest.codeIndex
		forge(&x)
		index, err := honest.sealed.put(t.Context(), func(w io.Writer) error { return json.NewEncoder(w).Encode(x) })
		if err != nil {
			t.Fatal(err)
		}
		list := slices.Concat(index, honest.Runtime, honest.Base.Pieces, honest.Script.Pieces)
		if _, err := new(CodeStore).Load(t.Context(), blobs, codeKey, Module{}, list); (err == nil) != (name == "honest") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// All namespaces share linked code, and saved code chooses the id of its base image.
func TestSavedCode_cannotTakeThePlaceOfOtherLibraries(t *testing.T) {
	h := newHost(t, withScripts)
	name, held := currentCode(t, h, program(t, "one")).dirs[0], h.compiler.cache.lease("")
	defer held.release()
	linked := func(base string, libraries ...string) string {
		l, err := h.compiler.withLibraries(&language{dir: h.compiler.path(name), base: &storedImage{id: base}}, libraries, held)
		if err != nil {
			t.Fatal(err)
		}
		return l.dir
	}
	if linked("base"+name+" ", name) == linked("base", name, name) {
		t.Error("a module with two libraries has got the code of one")
	}
}

func TestCodeStore_putsOnceUntilBlobsCanBeCollected(t *testing.T) {
	code := currentCode(t, newHost(t, withScripts), program(t, "one"))
	synctest.Test(t, func(t *testing.T) {
		store, blobs := new(CodeStore), newBlobs()
		for round := 1; round <= 2; round++ {
			var all sync.WaitGroup
			for range 1000 {
				all.Go(func() {
					if list, err := store.Save(t.Context(), blobs, codeKey, code); err != nil || len(list) != 4 {
						t.Error(list, err)
					}
				})
			}
			all.Wait()
			if blobs.puts != 4*round || len(blobs.values) != 4 {
				t.Errorf("round %d: %d puts of %d blobs", round, blobs.puts, len(blobs.values))
			}
			<-time.After(CodeAge/2 + 1)
		}
	})
}

func TestPieces_splitLargeData(t *testing.T) {
	data, blobs := make([]byte, maxPiece+1<<20), newBlobs()
	_, _ = rand.Read(data)
	p := pieces{blobs, codeKey}
	list, err := p.put(t.Context(), func(w io.Writer) error { _, err := w.Write(data); return err })
	var got bytes.Buffer
	err = errors.Join(err, p.get(t.Context(), list, func(r io.Reader) error { _, err := got.ReadFrom(r); return err }))
	if err != nil || len(list) != 2 || len(blobs.values[list[0]]) > 16<<20 || !bytes.Equal(got.Bytes(), data) {
		t.Errorf("%d pieces, %d bytes: %v", len(list), got.Len(), err)
	}
}

func TestLanguage_newSDKKeepsTheMachineCode(t *testing.T) {
	dir := t.TempDir()
	var files []os.FileInfo
	for _, release := range []func(*Config){withScripts, withRelease()} {
		h := newHost(t, release, func(c *Config) { c.CacheDir = dir })
		st, err := os.Stat(filepath.Join(dir, currentCode(t, h, program(t, "one")).dirs[0], frame.ModuleFile))
		files = append(files, st)
		if err != nil {
			t.Fatal(err)
		}
	}
	if !os.SameFile(files[0], files[1]) {
		t.Error("the runtime was compiled again")
	}
}

// Otherwise each node would compile the runtime of each other one.
func TestLanguage_isRewrittenAlikeOnAllNodes(t *testing.T) {
	h := newLanguageHost(t)
	for _, name := range []string{"python", "javascript"} {
		compiled, err := h.compiler.language(t.Context(), name, "")
		if err != nil {
			t.Fatal(err)
		}
		l, _ := h.cfg.Language(name)
		wasm, err := l.Wasm()
		file, dir := h.compiler.path(tmpPrefix+name+".wasm"), h.compiler.path(tmpPrefix+name)
		err = errors.Join(err, os.WriteFile(file, wasm, 0o600), os.Mkdir(dir, 0o700), h.compiler.rewriteAndFill(file, dir, frame.ArgLanguage))
		if again, _ := wasmDigest(dir); err != nil || again != compiled.wasm {
			t.Errorf("%s: %s, then %s: %v", name, compiled.wasm, again, err)
		}
	}
}

// The hosts take turns: the first one, one with another hash seed and environment, and one that has no Python.
func TestSavedCode_pythonContinuesOnOtherHosts(t *testing.T) {
	hosts := []*Host{newLanguageHost(t, func(c *Config) { c.OwnBases = true }), newLanguageHost(t), newLanguageHost(t, withRelease())}
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "job"}, map[string]string{
		"job.py": "testdata/oldcode.py", "cases.so": "testdata/libraries/cases.so", "x.libs/libshared.so": "testdata/libraries/libshared.so"})
	m.Env = NewEnvironment(map[string]string{"REGION": "us"}, true)
	other := currentCode(t, hosts[1], m)
	m.Env = NewEnvironment(map[string]string{"REGION": "eu"}, true)
	var code *Code
	start := call(m, "steps", `{"args":[30]}`)
	start.OnCode = func(c *Code) { code = c }
	first, blobs, began := run(t, hosts[0], start), newBlobs(), time.Now()
	if first.Defer == nil || code.Base.ID == other.Base.ID || !slices.Equal(code.Wasm, other.Wasm) {
		t.Fatalf("%+v on %+v, beside %+v", first.Error, code, other)
	}
	old := blobs.module(t, code)
	t.Log("saved in", time.Since(began))
	finish := func(m Module, hosts []*Host) string {
		a, o := start, first
		for i := 0; o.Defer != nil; i++ {
			a = continued(a, &o, `{}`)
			a.Module = m
			o = run(t, hosts[i%len(hosts)], a)
		}
		if !o.OK {
			t.Fatalf("%+v", o.Error)
		}
		return string(o.Result)
	}
	blobs.gets = 0
	if got, want := finish(old, hosts), finish(m, hosts[:1]); got != want || blobs.gets != 2+4 {
		t.Errorf("got %s after fetching %d pieces, want %s", got, blobs.gets, want)
	}
}
