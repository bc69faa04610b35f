// Package python_test runs the language runtime python in sandboxes.
package python_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/sandbox"
	"github.com/windrow-dev/windrow/runtime/source"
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

// suite is a job that runs tests in a folder of its archive.
type suite struct{ variable, job, at string }

// TestPythonSuites runs the suites of the jobs in testdata in a sandbox. They need
// files that are not in the repository; README.md says how to run them.
func TestPythonSuites(t *testing.T) {
	for _, suite := range []suite{
		{"WINDROW_CPYTHON_TESTS", "testdata/cpython.py", "test"},
		{"WINDROW_PYTHON_PACKAGES", "testdata/packages.py", "site-packages"},
		{"WINDROW_DATA_TESTS", "testdata/data.py", "site-packages"},
		{"WINDROW_PYDANTIC_TESTS", "testdata/validation.py", "site-packages"},
	} {
		t.Run(filepath.Base(suite.job), func(t *testing.T) {
			folder := os.Getenv(suite.variable)
			if folder == "" {
				t.Skip("run it with the files of its project, see runtime/language/python/README.md")
			}
			runSuite(t, suite, folder)
		})
	}
}

func runSuite(t *testing.T, s suite, folder string) {
	h := newHost(t)
	m := scriptModule(t, s, folder)
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	result, failure := runTask(t, h, m, "names", "[]")
	if failure != nil {
		t.Fatal(failure)
	}
	var names []string
	if err := json.Unmarshal(result, &names); err != nil {
		t.Fatal(err)
	}
	for _, name := range selected(names, strings.Fields(os.Getenv("WINDROW_SUITES"))) {
		t.Run(name, func(t *testing.T) { runTests(t, h, m, name) })
	}
}

// selected returns the names in the wanted folders, and all other wanted names.
func selected(names, wanted []string) []string {
	if len(wanted) == 0 {
		return names
	}
	var s []string
	for _, w := range wanted {
		before := len(s)
		for _, name := range names {
			if strings.HasPrefix(name, strings.TrimSuffix(w, "/")+"/") {
				s = append(s, name)
			}
		}
		if len(s) == before {
			s = append(s, w)
		}
	}
	return s
}

// runTests runs the tests of a suite. If one of them ends the attempt, it fails, and
// the others run again without it.
func runTests(t *testing.T, h *host.Host, m host.Module, name string) {
	args := []any{name}
	var without []string
	for {
		text, err := json.Marshal(args)
		if err != nil {
			t.Fatal(err)
		}
		o := attempt(t, h, m, "run", string(text))
		if o.Error == nil {
			report(t, o.Result)
			return
		}
		test := lastTest(string(o.Log))
		t.Errorf("%s: %s: %s", test, o.Error.Type, o.Error.Message)
		if test == "" || o.Error.Type == queue.ErrTimeout || slices.Contains(without, test) || len(without) == 20 {
			return
		}
		without = append(without, test)
		args = []any{name, without}
	}
}

// lastTest returns the test that was running when the log ended.
func lastTest(log string) string {
	lines := strings.Split(log, "\n")
	for _, line := range slices.Backward(lines) {
		if strings.Contains(line, ".py::") {
			return line
		}
	}
	return ""
}

func report(t *testing.T, result []byte) {
	var r struct {
		Summary string
		Failed  []string
	}
	if err := json.Unmarshal(result, &r); err != nil {
		t.Fatal(err)
	}
	t.Log(r.Summary)
	for _, f := range r.Failed {
		t.Error(f)
	}
}

func newHost(t *testing.T) *host.Host {
	executable, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	h, err := host.New(host.Config{
		Executable: executable, SandboxArgs: []string{"sandbox-child"}, CompileArgs: []string{"compile-child"},
		CacheDir: t.TempDir(), Concurrency: 2, CompileLimits: 10,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := h.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return h
}

// scriptModule packs a job and all files of a folder.
func scriptModule(t *testing.T, s suite, folder string) host.Module {
	files := map[string]string{"job.py": s.job, "results.py": "testdata/results.py"}
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && !strings.HasSuffix(path, ".pyc") {
			files[s.at+strings.TrimPrefix(filepath.ToSlash(path), filepath.ToSlash(folder))] = path
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	manifest := source.Manifest{Language: "python", Entry: "job"}
	if err := source.Write(&b, manifest, files); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "job.tar.gz")
	if err := os.WriteFile(path, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return host.Module{Digest: module.Digest(b.Bytes()), Path: path, Kind: host.KindScript, Language: manifest.Language}
}

func runTask(t *testing.T, h *host.Host, m host.Module, task, args string) (json.RawMessage, *queue.Error) {
	o := attempt(t, h, m, task, args)
	return json.RawMessage(o.Result), o.Error
}

func attempt(t *testing.T, h *host.Host, m host.Module, task, args string) queue.Outcome {
	done := make(chan host.Result, 1)
	h.Submit(&host.Attempt{
		Module: m, Task: task, Number: 1, Input: []byte(`{"args":` + args + `}`), Timeout: 15 * time.Minute, MemoryLimit: host.MaxMemoryLimit,
	}, func(r host.Result) { done <- r })
	r := <-done
	if testing.Verbose() && len(r.Outcome.Log) > 0 {
		t.Logf("log:\n%s", r.Outcome.Log)
	}
	return r.Outcome
}
