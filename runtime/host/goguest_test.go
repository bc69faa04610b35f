package host

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// buildGuest builds a guest in testdata, and returns it as a module of a kind.
func buildGuest(t testing.TB, name, kind string) Module {
	t.Helper()
	checkout.OnlyFull(t) // it builds a Go guest
	path := filepath.Join(t.TempDir(), name+".wasm")
	mode := map[string]string{KindCommand: "exe", KindReactor: "c-shared"}[kind]
	build := exec.Command("go", "build", "-buildmode="+mode, "-buildvcs=false", "-o", path, "./testdata/"+name)
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return moduleFile(t, path, kind)
}

func TestGoReactor(t *testing.T) {
	h := newHost(t)
	m := buildGuest(t, "goreactor", KindReactor)
	if b, err := h.Describe(t.Context(), m); err != nil || string(b) != `{"abi":1,"tasks":[{"name":"sum"}]}` {
		t.Errorf("%s, %v", b, err)
	}
	for range 3 {
		o := run(t, h, call(m, "sum", `{"args":[1,2,39]}`))
		if string(o.Result) != "42" || string(o.Log) != "adding\n" {
			t.Errorf("%s %+v, log %q", o.Result, o.Error, o.Log)
		}
	}
	// The attempts of one process share an instance, and find nothing of each other.
	for i := range 50 {
		var got struct{ Runs, Held int }
		o := run(t, h, call(m, "state", `{"args":[0,100000]}`))
		if err := json.Unmarshal(o.Result, &got); err != nil || got.Runs != 1 || got.Held != 0 {
			t.Errorf("attempt %d: %s %+v", i, o.Result, o.Error)
		}
		t.Logf("processor time %s, memory %d", time.Duration(o.Usage.CPUNanos), o.Usage.MemoryBytes)
	}
	if o := run(t, h, call(m, "sum", `{"args":"none"}`)); o.OK || o.Error.Type != "bad_envelope" {
		t.Errorf("%+v", o.Error)
	}
}

// TestGoGuest runs a Go program, which includes a scheduler, timers and a
// garbage collector.
func TestGoGuest(t *testing.T) {
	h := newHost(t)
	m := buildGuest(t, "goguest", KindCommand)
	m.Name = "printer"
	var got struct {
		In      string
		Slept   int
		Random  string
		NoFiles bool `json:"no_files"`
		Env     []string
		Args    []string
		Width   int
	}
	seen := map[string]bool{}
	for range 3 {
		a := attempt(m, "hello")
		a.Args = []string{"-width", "80"}
		o := run(t, h, a)
		if err := json.Unmarshal(o.Result, &got); err != nil {
			t.Fatalf("%v: %s %+v", err, o.Result, o.Error)
		}
		if got.In != "hello" || got.Slept < 25 || !got.NoFiles || len(got.Env) != 2 || got.Width != 80 ||
			!slices.Equal(got.Args, []string{"printer", "-width", "80"}) || seen[got.Random] || string(o.Log) != "slept\n" {
			t.Errorf("%s, log %q", o.Result, o.Log)
		}
		seen[got.Random] = true
		t.Logf("wall %s, cpu %s, memory %d", time.Duration(o.Usage.WallNanos), time.Duration(o.Usage.CPUNanos), o.Usage.MemoryBytes)
	}
	for range 2 { // the second attempt finds nothing of the first one
		if o := run(t, h, attempt(m, "files")); string(o.Result) != `"relative \"\\x00\\x00\\x00\\x00\\x00\"\nmoved \"one\\ntwo\\n\""` {
			t.Errorf("%s, log %q", o.Result, o.Log)
		}
	}
	// The log of a killed attempt contains its beginning and its end.
	var log []byte
	chatter := within(2*time.Second, attempt(m, "chatter"))
	chatter.OnLog = func(b []byte) { log = append(log, b...) }
	if o := run(t, h, chatter); o.OK || o.Error.Type != queue.ErrTimeout || !bytes.HasPrefix(log, []byte("line 0\nline 1\n")) {
		t.Errorf("%+v, a log of %d bytes: %.50s", o.Error, len(log), log)
	}
	if _, end, cut := bytes.Cut(log, []byte(" bytes omitted\n")); cut && len(end) != frame.MaxLogEnd || !cut && len(log) > DefaultMaxLog {
		t.Errorf("the log has %d bytes, %d at its end", len(log), len(end))
	}
	for _, c := range []struct{ input, want string }{
		{"panic", queue.ErrExitCode}, {"hog", queue.ErrOutOfMemory}, {"recurse", queue.ErrOutOfMemory}, {"select", queue.ErrExitCode},
	} {
		o := run(t, h, within(4*time.Minute, attempt(m, c.input)))
		if o.OK || o.Error.Type != c.want {
			t.Errorf("%s: %+v %s", c.input, o.Error, o.Log)
		}
	}
	look(h, func(l *loop) {
		for _, c := range l.children {
			t.Logf("a child holds %d MiB", c.memoryUse()>>20)
		}
	})
}
