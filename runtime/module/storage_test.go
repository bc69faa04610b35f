package module

import (
	"bytes"
	"testing"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

func TestTakeData_movesSegmentsToTheMemory(t *testing.T) {
	const size = 2 * wasm.PageSize
	withData := func(data ...wasm.Data) *wasm.Module {
		return &wasm.Module{Memories: []wasm.Size{{Min: 2}}, Data: data, DataCount: true}
	}
	m := withData(wasm.Data{Offset: wasm.Const(3), Bytes: []byte("ab")}, wasm.Data{Offset: wasm.Const(size - 1), Bytes: []byte("c")})
	initial, err := TakeData(m)
	if err != nil || !bytes.Equal(m.Encode(), module(section(secMemory, list([]byte{0, 2})))) {
		t.Fatalf("%x, %v", m.Encode(), err)
	}
	if len(initial) != size || string(initial[3:5]) != "ab" || initial[size-1] != 'c' || bytes.Count(initial, []byte{0}) != size-3 {
		t.Errorf("%d bytes, %q", len(initial), bytes.Trim(initial, "\x00"))
	}
	for name, offset := range map[string][]byte{"passive": nil, "outside": wasm.Const(size - 1)} {
		if _, err := TakeData(withData(wasm.Data{Offset: offset, Bytes: []byte("ab")})); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
