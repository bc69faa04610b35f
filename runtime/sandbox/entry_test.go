package sandbox

import (
	"slices"
	"testing"

	"github.com/tetratelabs/wazero"
)

// TestEntries_useThePreparedStack fails if a new version of wazero has other private
// fields. Attempts would still work, but each one would allocate a stack.
func TestEntries_useThePreparedStack(t *testing.T) {
	wasm := slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		section(1, []byte{0x60, 0, 0}), section(3, []byte{0}), section(7, []byte{1, 'f', 0, 0}), section(10, []byte{2, 0, 0x0b}))
	e, err := newEngine(t.Context(), normalized(t, wasm), engineOptions{})
	if err != nil {
		t.Fatal(err)
	}
	mod, err := e.rt.InstantiateModule(t.Context(), e.mod, wazero.NewModuleConfig())
	if err != nil {
		t.Fatal(err)
	}
	var entries entries
	fn, err := entries.find(mod, "f")
	if err == nil {
		_, err = fn.Call(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(entries.first, func(b byte) bool { return b != 0 }) {
		t.Error("the call did not use the prepared stack: adapt replaceStack to this version of wazero")
	}
}
