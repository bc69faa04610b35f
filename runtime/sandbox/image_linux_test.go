package sandbox

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// goReactor returns a runner for the Go reactor in testdata, which can reuse
// instances.
func goReactor(t testing.TB) *runner {
	t.Helper()
	checkout.OnlyFull(t) // it builds a Go guest
	file := filepath.Join(t.TempDir(), "guest.wasm")
	build := exec.Command("go", "build", "-buildmode=c-shared", "-o", file, "../host/testdata/goreactor")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return reusable(t, file)
}

// reusable returns a runner for a reactor, which can reuse its instances.
func reusable(t testing.TB, file string) *runner {
	t.Helper()
	wasm, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	ctx := context.Background()
	e, err := newEngine(ctx, runnable(t, wasm), engineOptions{})
	if err != nil {
		t.Fatal(err)
	}
	pages := openPages(true)
	if pages == nil {
		t.Skip("this system has no images")
	}
	if err := pages.reserve(); err != nil {
		t.Fatal(err)
	}
	page := testPage()
	r, err := newRunner(ctx, e, &frame.Load{Reactor: true, Memory: 64 << 20}, page, newParentWriter(io.Discard), pages)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		pages.close()
		_ = page.Close()
	})
	return r
}

type guestState struct {
	Runs, Loads, Seen, Environment, Held, Goroutines int
	Random                                           []uint64
	Secret                                           [16]byte
	Hash                                             uint64
	After                                            bool
	Files                                            []string
}

func (r *runner) state(t testing.TB, seq uint64, args string) (got guestState, res frame.Result) {
	t.Helper()
	a := frame.Attempt{Seq: seq, Task: "state", Input: []byte(`{"args":[` + args + `]}`), Memory: 64 << 20, MaxOutput: 1 << 20, MaxLog: 1 << 10, Number: 1, Timeout: 1e10, Args: []byte("guest\x00")}
	res, _ = r.run(&a)
	if res.Exit != frame.ExitOK {
		t.Fatalf("%+v %s %s %s", res, res.Message, res.Trace, res.Tail)
	}
	if err := json.Unmarshal(res.Output, &got); err != nil {
		t.Fatalf("%v: %s", err, res.Output)
	}
	return got, res
}

// TestImage_attemptsStartFresh runs attempts that leave marks everywhere in one
// instance, and checks that none finds the marks of another.
func TestImage_attemptsStartFresh(t *testing.T) {
	r := goReactor(t)
	seen := map[string]bool{}
	t.Run("written pages", func(t *testing.T) { r.leaveMarks(t, 1, seen) })
	// Older kernels do not list the written pages.
	r.image.pages.pagemap = -1
	t.Run("compared pages", func(t *testing.T) { r.leaveMarks(t, 2001, seen) })
}

// leaveMarks runs attempts with numbers from first. No random value may be in
// seen.
func (r *runner) leaveMarks(t *testing.T, first int, seen map[string]bool) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	r.batch()
	reused := 0
	for i := range 1000 {
		args := ""
		switch {
		case i%50 == 49:
			args = "0"
		case i%50 == 48:
			args = "-2" // an open file: the instance ends with the attempt
		case i%50 == 24:
			args = "-1"
		case i%100 == 80:
			args = "9000000"
		}
		before := r.image.mod
		got, _ := r.state(t, uint64(first+i), args)
		if before != nil && before == r.image.mod {
			reused++
		}
		if got.Runs != 1 || got.Loads != 1 || got.Seen != 2 || got.Environment != 1 || got.Held != 0 || got.Goroutines != 1 || !got.After || len(got.Files) > 0 {
			t.Fatalf("attempt %d: %+v", i, got)
		}
		for _, s := range []string{fmt.Sprint(got.Random[0]), fmt.Sprint(got.Random[1]), fmt.Sprint(got.Secret), fmt.Sprint(got.Hash)} {
			if seen[s] {
				t.Fatalf("attempt %d: %s was drawn before", i, s)
			}
			seen[s] = true
		}
	}
	if reused < 900 {
		t.Errorf("only %d attempts reused an instance", reused)
	}
}

func BenchmarkGoReactor(b *testing.B) {
	r := goReactor(b)
	for _, c := range []struct{ name, args string }{{"small", ""}, {"file", "0"}, {"1 MB", "1000000"}, {"open file", "-2"}} {
		b.Run(c.name, func(b *testing.B) {
			seq, _ := r.page.Begun()
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			r.batch()
			var cpu int64
			for b.Loop() {
				seq++
				_, res := r.state(b, seq, c.args)
				cpu += res.CPU
			}
			b.ReportMetric(float64(cpu)/float64(b.N), "cpu-ns/op")
		})
	}
}
