package host

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/test/guests"
)

func TestImports_waitOnlyForTheirNamespace(t *testing.T) {
	h := newHost(t, withScripts)
	state(t, h, program(t, "one"), "one", "few") // the language runtime is ready
	release, err := h.compiler.importing.Take(t.Context(), "busy")
	if err != nil {
		t.Fatal(err)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	m := program(t, "two")
	m.Namespace = "busy"
	if err := h.Compile(gone, m); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	m.Namespace = "other"
	if err := h.Compile(t.Context(), m); err != nil {
		t.Error(err)
	}

	m.Namespace = "busy"
	dir, err := h.compiler.imageDirectory(&m)
	if err != nil {
		t.Fatal(err)
	}
	h.compiler.mu.Lock()
	run := h.compiler.running[dir]
	h.compiler.mu.Unlock()
	release()
	<-run.done
	if _, err := os.Stat(dir); !errors.Is(run.err, errUnwanted) || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the import ran although its caller has gone: %v, %v", run.err, err)
	}
	if err := h.Compile(t.Context(), m); err != nil {
		t.Error(err)
	}
	if n := h.compiler.importing.Len(); n > 0 {
		t.Errorf("%d namespaces remain", n)
	}
}

func TestImports_doNotWaitForCompilations(t *testing.T) {
	h := newLanguageHost(t)
	if err := h.PrepareLanguage(t.Context(), "python"); err != nil {
		t.Fatal(err)
	}
	for i, slow := range []Module{addGuest(t, guests.Add), withLibraries(t, nil)} {
		h.compiler.turns <- struct{}{} // no compilation can end
		compiled := make(chan error, 1)
		go func() { compiled <- h.Compile(t.Context(), slow) }()
		eventually(t, "the compilation has its namespace's turn", func() bool { return h.compiler.compiling.Len() > 0 })
		file := filepath.Join(t.TempDir(), "job.py")
		if err := os.WriteFile(file, fmt.Appendf(nil, "from windrow import task\n@task\ndef number(): return %d\n", i), 0o600); err != nil {
			t.Fatal(err)
		}
		quick := sourceModule(t, source.Manifest{Language: "python", Entry: "job"}, map[string]string{"job.py": file})
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		err := h.Compile(ctx, quick)
		cancel()
		<-h.compiler.turns
		if err := errors.Join(err, <-compiled); err != nil {
			t.Fatalf("beside a %s: %v", slow.Kind, err)
		}
	}
}

func TestImports_refusalsAreRemembered(t *testing.T) {
	h := newHost(t, withScripts)
	m := program(t, "bad")
	first := h.Compile(t.Context(), m)
	if err := os.WriteFile(m.Path, []byte("good"), 0o600); err != nil { // only a second import can notice it
		t.Fatal(err)
	}
	if err := h.Compile(t.Context(), m); !IsModuleFault(err) || err.Error() != first.Error() {
		t.Errorf("%v after %v", err, first)
	}
	for dir, r := range h.compiler.refused.recent {
		r.until = time.Now()
		h.compiler.refused.recent[dir] = r
	}
	if err := h.Compile(t.Context(), m); err != nil {
		t.Error(err)
	}
}

func TestImportsAtOnce(t *testing.T) {
	for memory, want := range map[int64]int{256 << 20: 2, 1600 << 20: 3, 1 << 40: 8} {
		if got := importsAtOnce(&Config{Memory: memory}, 8); got != want {
			t.Errorf("%d bytes: got %d", memory, got)
		}
	}
}
