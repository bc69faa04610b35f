package sandbox

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"testing"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// BenchmarkStopChecks measures how much slower guests are because they check
// whether they must end. It runs each piece of work in turns without and with the
// checks, and compares the medians of the processor time. Use at least 20
// iterations (-benchtime 20x).
func BenchmarkStopChecks(b *testing.B) {
	goWork := filepath.Join(b.TempDir(), "go.wasm")
	build := exec.Command("go", "build", "-o", goWork, "testdata/work/work.go")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	for _, c := range []struct {
		language, file string
		work           map[string]int // rounds, each set for about 15 ms
	}{
		{"C", "testdata/work/c.wasm", map[string]int{"sha256": 12, "sort": 2, "json": 16, "sieve": 2, "matrix": 5}},
		{"Rust", "testdata/work/rust.wasm", map[string]int{"sort": 8, "map": 12, "words": 3}},
		{"Go", goWork, map[string]int{"sha256": 6, "json": 1, "sort": 3}},
	} {
		wasm, err := os.ReadFile(c.file)
		if err != nil {
			b.Fatal(err)
		}
		plain, checked := workRunner(b, wasm), workRunner(b, prepared(b, wasm).Encode())
		for work, rounds := range c.work {
			b.Run(c.language+"/"+work, func(b *testing.B) {
				args := []byte("work\x00" + work + "\x00" + strconv.Itoa(rounds) + "\x00")
				var before, after []int64
				for b.Loop() {
					first, want := plain.work(b, args)
					second, got := checked.work(b, args)
					if want != got {
						b.Fatalf("the result is %s, and %s with the checks", want, got)
					}
					before, after = append(before, first), append(after, second)
				}
				b.ReportMetric(100*(float64(median(after))/float64(median(before))-1), "%slower")
			})
		}
	}
}

func workRunner(b *testing.B, wasm []byte) *runner {
	ctx := context.Background()
	e, err := newEngine(ctx, normalized(b, wasm), engineOptions{})
	if err != nil {
		b.Fatal(err)
	}
	page := testPage()
	b.Cleanup(func() { _ = page.Close() })
	r, err := newRunner(ctx, e, &frame.Load{Memory: 64 << 20}, page, newParentWriter(io.Discard), nil)
	if err != nil {
		b.Fatal(err)
	}
	return r
}

// work runs an attempt and returns its processor time and its output.
func (r *runner) work(b *testing.B, args []byte) (cpu int64, output string) {
	a := frame.Attempt{Seq: 1, Args: args, Memory: 64 << 20, MaxOutput: 1 << 20, Timeout: 1e10, Number: 1}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	r.batch()
	res, _ := r.run(&a)
	if res.Exit != frame.ExitOK {
		b.Fatalf("%+v %s", res, res.Message)
	}
	return res.CPU, string(res.Output)
}

func median(list []int64) int64 {
	slices.Sort(list)
	return list[len(list)/2]
}
