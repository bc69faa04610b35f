package module

import (
	"bytes"
	"testing"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// test/engine compares the resulting memory with that in V8.
func TestPrepare_joinsCloseDataSegments(t *testing.T) {
	at := func(start uint32) wasm.Data { return wasm.Data{Offset: wasm.Const(start), Bytes: []byte("ab")} }
	for name, c := range map[string]struct {
		data     []wasm.Data
		numbered bool
		want     int
	}{
		"close":        {data: []wasm.Data{at(0), at(2), at(4 + maxGap)}, want: 1},
		"out of order": {data: []wasm.Data{at(9), at(1000), at(3)}, want: 2},
		"far apart":    {data: []wasm.Data{at(0), at(3 + maxGap)}, want: 2},
		"overlapping":  {data: []wasm.Data{at(0), at(5), at(4)}, want: 3},
		"passive":      {data: []wasm.Data{at(4), at(8), {}}, want: 3},
		"numbered":     {data: []wasm.Data{at(0), at(2)}, numbered: true, want: 2},
	} {
		original := wasm.Module{Memories: []wasm.Size{{Min: 1}}, Data: c.data, DataCount: c.numbered}
		input := original.Encode()
		m, err := Prepare(input)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if len(m.Data) != c.want {
			t.Errorf("%s: got %d segments, want %d", name, len(m.Data), c.want)
		}
		if !bytes.Equal(input, original.Encode()) {
			t.Errorf("%s: the input has changed", name)
		}
	}
}
