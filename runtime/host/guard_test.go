package host

import (
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/sandbox"
	"github.com/windrow-dev/windrow/runtime/source"
)

const outOfBounds = "out of bounds memory access"

// A sandbox sends results in batches. If a bad address ended it, the attempts before that one would run again.
func TestAccessOutOfBounds_hasAStackAndRepeatsNothing(t *testing.T) {
	h := newHost(t, func(c *Config) { c.Concurrency = 1 })
	m := guest(t, "acts", KindCommand)
	var results []<-chan Result
	for i := range 500 {
		a := attempt(m, either(i%5 == 4, "bounds", "count"))
		a.OnRestart = func() { t.Errorf("attempt %d starts again", i) }
		results = append(results, submit(h, a))
	}
	for i, result := range results {
		o := await(t, result).Outcome
		if o.OK == (i%5 == 4) || !o.OK && !isOutOfBounds(o) {
			t.Errorf("attempt %d: got %s %+v", i, o.Result, o.Error)
		}
	}
}

// isOutOfBounds also demands a stack trace, which only a sandbox that has survived can send.
func isOutOfBounds(o queue.Outcome) bool {
	return o.Error.Type == queue.ErrTrap && o.Error.Message == outOfBounds && o.Error.Trace != ""
}

// It holds with bounds checks and with guard pages. Package sandbox tries each instruction.
func TestPython_accessOutOfBoundsIsATrap(t *testing.T) {
	h := newLanguageHost(t)
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "edges"}, map[string]string{"edges.py": "testdata/edges.py"})
	touch := func(size, grow int64, write bool) queue.Outcome {
		a := call(m, "touch", fmt.Sprintf(`{"args":[%d,%d,%t]}`, size, grow, write))
		a.MemoryLimit = 64 << 20
		return run(t, h, a)
	}
	ready, err := h.compiler.ensure(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	defer ready.close()
	image, err := frame.DecodeImage(ready.image.info)
	if err != nil {
		t.Fatal(err)
	}
	const grow = 24 << 20
	plain := image.Size + touch(1, 0, false).Usage.MemoryBytes
	grown := image.Size + touch(1, grow, false).Usage.MemoryBytes
	for _, c := range []struct {
		size, grow int64
		ok         bool
	}{
		{plain, 0, true}, {plain + 1, 0, false}, {grown, grow, true}, {grown, 0, false}, {grown + 1, grow, false},
		{image.Size + 64<<20, 0, false}, {1 << 31, 0, false}, {1<<31 + 1, 0, false}, {1 << 32, 0, false},
	} {
		for _, write := range []bool{false, true} {
			touch(1, grow, false) // the next attempt follows a reset
			if o := touch(c.size, c.grow, write); o.OK != c.ok || !o.OK && !isOutOfBounds(o) {
				t.Errorf("%+v, write %t: got %s %+v", c, write, o.Result, o.Error)
			}
		}
	}
	if o := run(t, h, call(m, "touch_in_thread", `{"args":[2147483648]}`)); o.OK || !isOutOfBounds(o) {
		t.Errorf("in a thread: got %s %+v", o.Result, o.Error)
	}
	err = h.Compile(t.Context(), hostileModule(t, library{}, 1, "ctypes.c_char.from_address(-1).value"))
	if !IsModuleFault(err) || !strings.Contains(err.Error(), outOfBounds) {
		t.Errorf("in an import: got %v", err)
	}
}

func TestScripts_compiledAgainWithoutGuardPages(t *testing.T) {
	dir := t.TempDir()
	for i, skip := range [][]string{nil, {sandbox.SkipGuardPages}, nil} {
		t.Run(fmt.Sprint(skip), func(t *testing.T) {
			h := newHost(t, withScripts, func(c *Config) {
				c.CacheDir, c.SandboxArgs, c.CompileArgs = dir, append(c.SandboxArgs, skip...), append(c.CompileArgs, skip...)
			})
			text := []string{"one", "one", "two"}[i] // the last one needs an import
			state(t, h, program(t, text), text, "few")
		})
	}
}
