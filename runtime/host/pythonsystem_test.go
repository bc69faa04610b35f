package host

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/runtime/source"
)

func TestPython_behavesAsOnLinux(t *testing.T) {
	h := newLanguageHost(t)
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "linux"}, map[string]string{"linux.py": "testdata/linux.py"})
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	a := call(m, "run", `{}`)
	a.Timeout = time.Minute
	if o := run(t, h, a); string(o.Result) != `""` {
		t.Errorf("%s %+v", strings.ReplaceAll(string(o.Result), `\n`, "\n"), o.Error)
	}
}

// The expectations of the previous test are those of a real Python.
func TestPython_onLinuxAgrees(t *testing.T) {
	python, err := exec.LookPath("python3.14")
	if err != nil || runtime.GOOS != "linux" {
		t.Log("there is no python3.14 to compare with")
		return
	}
	if out, err := exec.CommandContext(t.Context(), python, "-B", "testdata/linux.py").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// withLibraries returns the module in testdata/libraries, with further files.
func withLibraries(t *testing.T, more map[string]string) Module {
	const dir = "testdata/libraries/"
	files := map[string]string{"job.py": dir + "job.py", "cases.so": dir + "cases.so", "late/cases.so": dir + "cases.so", "x.libs/libshared.so": dir + "libshared.so"}
	for name, content := range more {
		files[name] = filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(files[name], []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return sourceModule(t, source.Manifest{Language: "python", Entry: "job"}, files)
}

func TestLibraries(t *testing.T) {
	h := newLanguageHost(t)
	m := withLibraries(t, map[string]string{"native.so": "\x7fELF"})
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	for range 2 { // no attempt sees what an earlier one has done
		for _, c := range []struct{ task, args, want, failure string }{
			{task: "call", args: `"unwind"`, want: `"~~~own logic logic n3 ~againown ~4 5 returned "`},
			{task: "call", args: `"jumps"`, want: "7"},
			{task: "call", args: `"uses_other"`, want: "42"},
			{task: "call", args: `"counts"`, want: "11"},
			{task: "call", args: `"counts", "/app/late/cases.so"`, want: "1"},
			{task: "call", args: `"escapes"`, failure: "unreachable"},
			{task: "call", args: `"unresolved"`, failure: "called the function nobody_defines, which the sandbox does not have"},
			{task: "call", args: `"exits"`, failure: "compiled code has called exit(0)"},
			{task: "call", args: `"missing"`, failure: "undefined symbol: missing"},
			{task: "call", args: `"f", "/app/native.so"`, failure: "not a library of the upload for the platform"},
			{task: "forked", want: `[["before","child"],true]`},
			{task: "waits_forever", failure: "this would wait forever"},
		} {
			o := run(t, h, call(m, c.task, `{"args":[`+c.args+`]}`))
			if string(o.Result) != c.want && c.failure == "" || c.failure != "" && (o.OK || !strings.Contains(o.Error.Message, c.failure)) {
				t.Errorf("%s(%s): got %s %+v", c.task, c.args, o.Result, o.Error)
			}
		}
	}
	t.Run("an endless loop ends at the deadline", func(t *testing.T) {
		a := call(m, "call", `{"args":["spins"]}`)
		a.Timeout = 50 * time.Millisecond
		if o := run(t, h, a); o.OK || o.Error.Type != "timeout" {
			t.Errorf("got %s %+v", o.Result, o.Error)
		}
	})
	t.Run("the soft time limit interrupts", func(t *testing.T) {
		for _, how := range []string{"sleep", "compute"} {
			for limit := 300 * time.Millisecond; ; limit *= 4 {
				a := call(m, "interrupted", `{"args":["`+how+`"]}`)
				a.SoftTimeout, a.Timeout = limit, a.Timeout+limit
				o := run(t, h, a)
				if o.Error != nil && o.Error.Type == "soft_timeout" && limit < 10*time.Second {
					continue // on a busy machine, the limit can pass before the task's try
				}
				if string(o.Result) != `"cleaned up"` {
					t.Errorf("%s: got %s %+v", how, o.Result, o.Error)
				}
				break
			}
		}
	})
	t.Run("an attempt waits for its threads, but not for daemons", func(t *testing.T) {
		if o := run(t, h, call(m, "leaves_threads", `{}`)); !o.OK || !strings.Contains(string(o.Log), "the thread has finished") {
			t.Errorf("got %+v %s", o.Error, o.Log)
		}
	})
	t.Run("attempts have other process ids and random numbers", func(t *testing.T) {
		for _, task := range []string{"process", "sqlite_random"} {
			seen := map[string]bool{}
			for range 20 {
				seen[string(run(t, h, call(m, task, `{}`)).Result)] = true
			}
			if len(seen) < 19 {
				t.Errorf("%s: got %v", task, seen)
			}
		}
	})
	t.Run("deleted code is compiled again", func(t *testing.T) {
		for _, kind := range []string{"library-*", "linked-*"} {
			dirs, _ := filepath.Glob(filepath.Join(h.cfg.CacheDir, kind))
			if want := map[string]int{"library-*": 2, "linked-*": 1}[kind]; len(dirs) != want {
				t.Errorf("the cache has %v", dirs)
			}
			for _, dir := range dirs {
				if err := os.RemoveAll(dir); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := h.Compile(t.Context(), m); err != nil {
			t.Error(err)
		}
	})
	t.Run("files with too many links are copied", func(t *testing.T) {
		h.compiler.link = func(string, string) error { return &os.LinkError{Err: syscall.EMLINK} }
		defer func() { h.compiler.link = os.Link }()
		shared, err := os.ReadFile("testdata/libraries/libshared.so")
		if err != nil {
			t.Fatal(err)
		}
		other := withLibraries(t, map[string]string{"again.so": string(shared)})
		if err := h.Compile(t.Context(), other); err != nil {
			t.Fatal(err)
		}
		if o := run(t, h, call(other, "call", `{"args":["uses_other"]}`)); string(o.Result) != "42" {
			t.Errorf("got %s %+v", o.Result, o.Error)
		}
	})
	t.Run("an archive can be in several files", func(t *testing.T) {
		whole, err := os.ReadFile(m.Path)
		pieces := m
		pieces.Digest, pieces.Path, pieces.Parts = "pieces", filepath.Join(t.TempDir(), "head"), []string{filepath.Join(t.TempDir(), "part")}
		err = errors.Join(err, os.WriteFile(pieces.Path, whole[:100], 0o600), os.WriteFile(pieces.Parts[0], whole[100:], 0o600))
		if err = errors.Join(err, h.Compile(t.Context(), pieces)); err != nil {
			t.Error(err)
		}
	})
	t.Run("a damaged library refuses only its own module", func(t *testing.T) {
		err := h.Compile(t.Context(), withLibraries(t, map[string]string{"bad.abi3.so": "\x00asm\x01\x00\x00\x00\x01\x09"}))
		if !IsModuleFault(err) || !strings.Contains(err.Error(), "the library bad.abi3.so cannot be used") {
			t.Errorf("got %v", err)
		}
		if o := run(t, h, call(m, "call", `{"args":["jumps"]}`)); !o.OK {
			t.Errorf("got %+v", o.Error)
		}
	})
}
