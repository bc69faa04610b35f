package lower

import (
	"bytes"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

func moduleWith(code ...byte) []byte {
	m := wasm.Module{Memories: []wasm.Size{{Min: 1}}}
	m.Tags = []uint32{m.AddType(wasm.FuncType{}), m.AddType(wasm.FuncType{Params: wasm.Types(wasm.I32)})}
	m.AddGlobal(wasm.Global{Type: wasm.ExnRef, Mutable: true, Value: []byte{wasm.OpRefNull, wasm.ExnRef}})
	m.AddExport("f", wasm.KindFunction, m.AddFunction(wasm.FuncType{}, slices.Concat([]byte{1, 1, wasm.ExnRef}, code, []byte{wasm.OpEnd})))
	m.AddExport("t", wasm.KindTag, 0)
	return m.Encode()
}

func FuzzModule(f *testing.F) {
	for _, code := range [][]byte{
		{wasm.OpTry, wasm.Void, wasm.OpCall, 0, wasm.OpCatch, 1, wasm.OpThrow, 1, wasm.OpCatchAll, wasm.OpRethrow, 0, wasm.OpEnd},
		{wasm.OpI32Const, 0, wasm.OpTry, 1, wasm.OpThrow, 1, wasm.OpDelegate, 0, wasm.OpRefFunc, 0, wasm.OpDrop},
		{wasm.OpBlock, wasm.ExnRef, wasm.OpTryTable, wasm.ExnRef, 1, 3, 0, wasm.OpThrow, 0, wasm.OpEnd, wasm.OpEnd, wasm.OpThrowRef},
		{wasm.OpGlobalGet, 0, wasm.OpRefNull, wasm.ExnRef, wasm.OpI32Const, 0, wasm.OpSelectTyped, 1, wasm.ExnRef, wasm.OpLocalSet, 0},
		{wasm.OpI32Const, 0, wasm.OpI32Const, 0, 0xfe, 0x1e, 2, 0, wasm.OpDrop},
	} {
		if _, err := wasm.Decode(moduleWith(code...), wasm.Options{Extended: true}); err != nil {
			f.Fatal(err)
		}
		f.Add(moduleWith(code...))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := wasm.Decode(b, wasm.Options{Extended: true, Limits: wasm.Limits{Locals: 50_000}})
		if err != nil || len(m.Imports) != m.Imported(wasm.KindFunction) {
			return
		}
		if _, _, err := wasm.Normalize(b); err == nil && m.Extensions != 0 {
			t.Error("the engine would get an extension")
		}
		Module(m)
		if _, _, err := wasm.Normalize(m.Encode()); err != nil {
			t.Error(err)
		}
	})
}

func TestFold_wrapsAround(t *testing.T) {
	code := slices.Concat(wasm.Const(50), wasm.Const(1<<31+4), wasm.Const(2), []byte{wasm.OpI32Mul, wasm.OpI32Sub})
	if got := Fold(code); !bytes.Equal(got, wasm.Const(42)) {
		t.Errorf("got %x", got)
	}
}
