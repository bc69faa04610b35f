package sandbox

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/test/guests"
)

// Loading skips the validation and maps the code from its file, so damage must be noticed in another way.
func TestLoadEngine_noticesDamagedFiles(t *testing.T) {
	t.Run("copied code", func(t *testing.T) { checkDamages(t, "add") })
	t.Run("mapped code", func(t *testing.T) { checkDamages(t, "addrust") })
}

func checkDamages(t *testing.T, guest string) {
	dir := t.TempDir()
	if err := compileWithOutline(t.Context(), prepared(t, guests.Wasm(guest)).Encode(), dir, false); err != nil {
		t.Fatal(err)
	}
	code, err := codeFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	outline := filepath.Join(dir, frame.ModuleFile)
	load := func() error {
		b, err := os.ReadFile(outline)
		if err != nil {
			t.Fatal(err)
		}
		_, err = loadEngine(t.Context(), b, dir, false)
		return err
	}
	flip := func(at func(size int) int) func([]byte) []byte {
		return func(b []byte) []byte {
			b[at(len(b))] ^= 1
			return b
		}
	}
	damages := map[string]func([]byte) []byte{
		"the middle": flip(func(size int) int { return size / 2 }),
		"cut":        func(b []byte) []byte { return b[:len(b)/2] },
	}
	if Patched() { // only then does the code's file end with code
		damages["the end"] = flip(func(size int) int { return size - 20 })
		damages["the offset of a function"] = func(b []byte) []byte {
			const magic, countSize = len("WAZEVO"), 4
			versionSize := 1 + int(b[magic])
			b[magic+versionSize+countSize] ^= 16
			return b
		}
	}
	for _, file := range []string{code, outline} {
		intact, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		replace := func(content []byte) {
			if err := errors.Join(os.Remove(file), os.WriteFile(file, content, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		for name, damage := range damages {
			replace(damage(bytes.Clone(intact)))
			if load() == nil {
				t.Errorf("%s, %s: the damage was not noticed", filepath.Base(file), name)
			}
		}
		replace(intact)
		if err := load(); err != nil {
			t.Fatal(err)
		}
	}
}
