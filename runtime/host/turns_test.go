package host

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"
)

func TestImports_waitOnlyForTheirNamespace(t *testing.T) {
	h := newHost(t, withScripts)
	state(t, h, program(t, "one"), "one", "few") // the language runtime is ready
	release, err := h.compiler.namespaces.Take(t.Context(), "busy")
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
	if n := h.compiler.namespaces.Len(); n > 0 {
		t.Errorf("%d namespaces remain", n)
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
