package sandbox

import (
	"context"
	"io"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// wasiLoop returns a command that calls a function of WASI again and again.
func wasiLoop(name, types string, args []int, times int) []byte {
	code := []byte{1, 1, 0x7f, 0x03, 0x40} // one local, loop
	for i, a := range args {
		code = append(append(code, map[byte]byte{0x7f: 0x41, 0x7e: 0x42}[types[i]]), signed(a)...)
	}
	code = append(code, 0x10, 0, 0x1a)                         // call, drop
	code = append(code, 0x20, 0, 0x41, 1, 0x6a, 0x22, 0, 0x41) // i++
	code = append(append(code, signed(times)...), 0x48, 0x0d, 0, 0x0b, 0x0b)
	text := func(s string) []byte { return append(leb(len(s)), s...) }
	return slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		section(1, slices.Concat([]byte{0x60}, text(types), []byte{1, 0x7f}), []byte{0x60, 0, 0}),
		section(2, slices.Concat(text("wasi_snapshot_preview1"), text(name), []byte{0, 0})),
		section(3, []byte{1}),
		section(5, []byte{0, 1}),
		section(7, slices.Concat(text("_start"), []byte{0, 1}), slices.Concat(text("memory"), []byte{2, 0})),
		section(10, append(leb(len(code)), code...)))
}

// signed encodes a number that is not negative as a signed LEB128.
func signed(n int) (b []byte) {
	for ; n >= 64; n >>= 7 {
		b = append(b, byte(n&0x7f|0x80))
	}
	return append(b, byte(n))
}

// TestGarbage_ofWASIIsCollected verifies that a guest cannot fill the process with
// garbage, although the collector does not start by itself.
func TestGarbage_ofWASIIsCollected(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	for name, x := range map[string]struct {
		types string
		args  []int
		times int
	}{
		"path_filestat_get": {"\x7f\x7f\x7f\x7f\x7f", []int{3, 0, 0, 4000, 0}, 30_000},       // 4 KB for each call
		"fd_readdir":        {"\x7f\x7f\x7f\x7e\x7f", []int{3, 1000, 1000, 0, 100}, 400_000}, // 168 bytes
	} {
		ctx := context.Background()
		e, err := newEngine(ctx, runnable(t, wasiLoop(name, x.types, x.args, x.times)), engineOptions{})
		if err != nil {
			t.Fatal(err)
		}
		r, err := newRunner(ctx, e, &frame.Load{Memory: 1 << 20}, testPage(), newParentWriter(io.Discard), nil)
		if err != nil {
			t.Fatal(err)
		}
		runtime.GC()
		before := r.garbage.heap()
		if res, _ := r.run(&frame.Attempt{Seq: 1, Memory: 1 << 20, MaxOutput: 100, Number: 1}); res.Exit != frame.ExitOK {
			t.Fatalf("%s: %+v", name, res)
		}
		if grown := int64(r.garbage.heap() - before); grown > 2*smallHeap {
			t.Errorf("%s left %d MiB of garbage", name, grown>>20)
		}
	}
}
