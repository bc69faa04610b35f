package sandbox

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
)

// The code of a module runs from a file that several sandboxes can map.
func TestShareCode(t *testing.T) {
	wasm, err := os.ReadFile("../../test/guests/wasm/add.wasm")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	e, err := newEngine(t.Context(), runnable(t, wasm), dir, false)
	if err != nil {
		t.Fatal(err)
	}
	stored, err := codeFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(stored)
	if err != nil {
		t.Fatal(err)
	}
	code, err := codeIn(b)
	if err != nil || len(code) < os.Getpagesize() {
		t.Fatalf("%d bytes of code in %d: %v", len(code), len(b), err)
	}
	file := filepath.Join(t.TempDir(), "code")
	if err := os.WriteFile(file, code, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := shareCode(e.mod, file); err != nil {
		t.Fatal(err)
	}
	if maps, err := os.ReadFile("/proc/self/maps"); err != nil || !strings.Contains(string(maps), " r-xp ") || !strings.Contains(string(maps), file) {
		t.Errorf("the file is not mapped: %v\n%s", err, maps)
	}
	if err := e.link(t.Context(), &runner{engine: e}); err != nil {
		t.Fatal(err)
	}
	if _, err := e.rt.InstantiateModule(t.Context(), e.mod, wazero.NewModuleConfig().WithStartFunctions("_initialize")); err != nil {
		t.Errorf("the shared code does not run: %v", err)
	}

	other := filepath.Join(t.TempDir(), "other")
	if err := os.WriteFile(other, code[1:], 0o600); err != nil {
		t.Fatal(err)
	}
	if shareCode(e.mod, other) == nil {
		t.Error("other code was accepted")
	}
}

func TestCodeIn(t *testing.T) {
	for _, b := range []string{"", "WAZEVO", "WAZEVO\x01", "WAZEVO\x011\xff\xff\xff\xff", "WAZEVO\x011\x00\x00\x00\x00\x09\x00\x00\x00\x00\x00\x00\x00short", "other"} {
		if code, err := codeIn([]byte(b)); err == nil {
			t.Errorf("%q has code %q", b, code)
		}
	}
}
