// Package javascript_test runs the language runtime javascript in sandboxes.
package javascript_test

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/sandbox"
	"github.com/windrow-dev/windrow/test/testnode/compiled"
)

// TestMain runs the test binary as its own sandbox, like the node.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 {
		switch os.Args[1] {
		case "sandbox-child":
			os.Exit(sandbox.Main(os.Args[2:]...))
		case "compile-child":
			os.Exit(sandbox.CompileMain())
		}
	}
	os.Exit(m.Run())
}

// newHost starts a host for scripts.
func newHost(t testing.TB) *host.Host {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	h, err := host.New(host.Config{
		Executable: exe, SandboxArgs: []string{"sandbox-child"}, CompileArgs: []string{"compile-child"},
		CacheDir: t.TempDir(), ShareCode: compiled.Open(t).Share,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := h.Close(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	return h
}

// module returns a module of a file or a folder.
func module(t testing.TB, path string) host.Module {
	t.Helper()
	a, err := project.Build(t.Context(), path, project.Options{})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "archive")
	if err := os.WriteFile(file, a.Bytes, 0o600); err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(a.Bytes)
	return host.Module{Kind: host.KindScript, Language: a.Language, Path: file, Digest: hex.EncodeToString(sum[:])}
}

// script returns a module with this source.
func script(t testing.TB, text string) host.Module {
	t.Helper()
	file := filepath.Join(t.TempDir(), "job.js")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return module(t, file)
}

func run(t testing.TB, h *host.Host, m host.Module, task, call string) queue.Outcome {
	t.Helper()
	return submit(h, &host.Attempt{Module: m, Task: task, Input: []byte(call)})
}

func submit(h *host.Host, a *host.Attempt) queue.Outcome {
	a.ID, a.Number, a.Timeout, a.MaxOutput, a.MaxLog = queue.ID{1}, 1, time.Minute, 1<<20, 1<<20
	done := make(chan host.Result, 1)
	h.Submit(a, func(r host.Result) { done <- r })
	return (<-done).Outcome
}

// TestRuntime runs all tasks of the files in testdata, each of which checks something.
func TestRuntime(t *testing.T) {
	h := newHost(t)
	for _, name := range []string{"platform.js", "modules.js"} {
		m := module(t, filepath.Join("testdata", name))
		text, err := h.Describe(t.Context(), m)
		if err != nil {
			t.Fatal(err)
		}
		var manifest struct{ Tasks []struct{ Name string } }
		if err := json.Unmarshal(text, &manifest); err != nil || len(manifest.Tasks) == 0 {
			t.Fatalf("%s %v", text, err)
		}
		for _, task := range manifest.Tasks {
			if o := run(t, h, m, task.Name, `{}`); !o.OK {
				t.Errorf("%s: %+v\n%s", task.Name, o.Error, o.Log)
			}
		}
	}
}

func TestAttempts_startWithTheSameState(t *testing.T) {
	h := newHost(t)
	m := script(t, `import { task } from "windrow";
		let n = 0;
		globalThis.marks = [];
		task("mark", () => { n++; marks.push(n); Array.prototype.mark ??= 0; Array.prototype.mark++; return [n, marks.length, [].mark, Math.random()]; })`)
	seen := map[string]bool{}
	for range 20 {
		o := run(t, h, m, "mark", `{}`)
		if !strings.HasPrefix(string(o.Result), "[1,1,1,0.") || seen[string(o.Result)] {
			t.Fatalf("%s %+v", o.Result, o.Error)
		}
		seen[string(o.Result)] = true
	}
}

func TestErrors_nameTheLine(t *testing.T) {
	h := newHost(t)
	for source, want := range map[string]string{
		"import 'windrow';\nnull.x;":                   "job.js:2",
		"await fetch('http://a')":                      "not available at import time",
		"import 'windrow';\nawait new Promise(x => x)": "nothing can settle",
	} {
		if err := h.Compile(t.Context(), script(t, source)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", source, err)
		}
	}
	m := script(t, "import { task } from 'windrow';\ntask('wrong', () =>\n null.x)")
	if o := run(t, h, m, "wrong", `{}`); o.OK || o.Error.Type != "TypeError" || !strings.Contains(string(o.Log), "job.js:3") {
		t.Errorf("%+v %s", o.Error, o.Log)
	}
}

func TestMemory_isLimited(t *testing.T) {
	h := newHost(t)
	m := script(t, `import { task } from "windrow"; task("fill", () => { for (const l = []; ; ) l.push(new Uint8Array(1 << 20)); })`)
	if o := run(t, h, m, "fill", `{}`); o.OK || o.Error.Type != queue.ErrOutOfMemory {
		t.Errorf("%+v", o.Error)
	}
}

func TestIntegers_areNeverRounded(t *testing.T) {
	h, m := newHost(t), script(t, `import { task } from "windrow"; task("echo", (x) => x)`)
	for input, ok := range map[string]bool{`{"id":[-9007199254740993]}`: false, `[1e+30,"9007199254740993",9007199254740991]`: true} {
		if o := run(t, h, m, "echo", `{"input":`+input+`}`); o.OK != ok || ok && string(o.Result) != input {
			t.Errorf("%s: %s %+v", input, o.Result, o.Error)
		}
	}
}

func TestChildren_areStartedByTheCluster(t *testing.T) {
	m := script(t, `import { task } from "windrow";
		const add = task("add", (x, y) => x + y);
		task("total", async () => (await add.delay(1, 2).get()) + 1)`)
	if o := run(t, newHost(t), m, "total", `{}`); !o.OK || len(o.Children) != 1 || o.Defer == nil {
		t.Errorf("%+v %+v", o, o.Error)
	}
}
