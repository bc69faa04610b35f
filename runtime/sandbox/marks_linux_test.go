package sandbox

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// mark runs an attempt of testdata/marks.wat and returns its output.
func (r *runner) mark(t testing.TB, what string) []byte {
	t.Helper()
	out := r.markWithin(t, what, 4<<20)
	if r.image.mod == nil && what != "s" {
		t.Fatalf("%s: there is no image", what)
	}
	return out
}

// markWithin works like mark, with a memory limit in bytes.
func (r *runner) markWithin(t testing.TB, what string, limit int64) []byte {
	t.Helper()
	seq, _ := r.page.Begun()
	a := frame.Attempt{Seq: seq + 1, Task: "marks", Input: []byte("{" + what + "}"), Memory: limit, MaxOutput: 1 << 10, Number: 1, Timeout: 1e10}
	res, _ := r.run(&a)
	if res.Exit != frame.ExitOK {
		t.Fatalf("%s: %+v %s", what, res, res.Message)
	}
	return bytes.Clone(res.Output)
}

// TestImage_rootDirectoryIsNew checks the directory that an instance keeps open.
func TestImage_rootDirectoryIsNew(t *testing.T) {
	r := reusable(t, "../host/testdata/marks.wasm")
	event := r.mark(t, "p")
	r.mark(t, "t")
	if got := r.mark(t, "p"); !bytes.Equal(got, event) {
		t.Errorf("a poll returns %x, and %x after an attempt that used files", event, got)
	}
	if got := r.mark(t, "s"); bytes.Contains(got, []byte{0xae, 0x08, 0, 0, 0, 0, 0, 0}) {
		t.Errorf("the root directory has the times of the previous attempt: %x", got)
	}
}

// TestImage_stackIsNew checks that an attempt gets the initial stack of the
// engine. It would otherwise keep its memory, and overflow at another depth.
func TestImage_stackIsNew(t *testing.T) {
	r := reusable(t, "../host/testdata/marks.wasm")
	r.mark(t, "n")
	before := heapBytes()
	r.mark(t, "r")
	r.mark(t, "n")
	if more := heapBytes() - before; more > 1<<20 {
		t.Errorf("the process keeps %d bytes of the previous attempt's stack", more)
	}
	runtime.KeepAlive(r)
}

// TestImage_ignoresOtherLimits checks that an initialization with too little
// memory has no effect on attempts with more.
func TestImage_ignoresOtherLimits(t *testing.T) {
	r := reusable(t, "../host/testdata/marks.wasm")
	for _, c := range []struct {
		limit int64
		want  int32
	}{{1 << 20, -1}, {4 << 20, 1}, {1 << 20, -1}, {4 << 20, 1}} {
		if got := int32(binary.LittleEndian.Uint32(r.markWithin(t, "g", c.limit))); got != c.want {
			t.Errorf("with %d bytes, memory.grow returned %d instead of %d", c.limit, got, c.want)
		}
	}
}

// TestImage_largeMemoryHasNone checks a memory of 62 MiB. Its image would use as
// much again, which the parent does not reserve.
func TestImage_largeMemoryHasNone(t *testing.T) {
	wasm, err := os.ReadFile("../host/testdata/marks.wasm")
	if err != nil {
		t.Fatal(err)
	}
	large := bytes.Replace(wasm, []byte{5, 3, 1, 0, 1}, []byte{5, 4, 1, 0, 0xe8, 7}, 1) // the memory section
	file := filepath.Join(t.TempDir(), "large.wasm")
	if err := os.WriteFile(file, large, 0o600); err != nil {
		t.Fatal(err)
	}
	r := reusable(t, file)
	r.markWithin(t, "n", 80<<20)
	if r.image.mod != nil {
		t.Errorf("an image has %d bytes", r.image.size)
	}
}

// TestImage_clockContinues checks that timers of the initialization have as much
// time left as in a new instance.
func TestImage_clockContinues(t *testing.T) {
	r := reusable(t, "../host/testdata/marks.wasm")
	const pause = 400 * time.Millisecond
	for began := time.Now(); time.Since(began) < pause; {
		r.mark(t, "n")
	}
	got := r.mark(t, "c")
	since := time.Duration(binary.LittleEndian.Uint64(got[8:]) - binary.LittleEndian.Uint64(got))
	if since <= 0 || since > pause/2 {
		t.Errorf("the initialization was %s ago", since)
	}
}

func heapBytes() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
