// Package python_test runs the language runtime python in sandboxes.
package python_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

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

// TestPurePackages uses popular packages in pure Python in a sandbox, with testdata/packages.py.
func TestPurePackages(t *testing.T) {
	folder := os.Getenv("WINDROW_PYTHON_PACKAGES")
	if folder == "" {
		t.Skip("run it with WINDROW_PYTHON_PACKAGES, a folder with the packages that testdata/packages.py imports")
	}
	h := newHost(t)
	m := scriptModule(t, folder)
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	var names []string
	if err := json.Unmarshal(run(t, h, m, "names", "[]"), &names); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) { report(t, run(t, h, m, "run", `["`+name+`"]`)) })
	}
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
func scriptModule(t *testing.T, folder string) host.Module {
	files := map[string]string{"job.py": "testdata/packages.py"}
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && !strings.HasSuffix(path, ".pyc") {
			files["site-packages"+strings.TrimPrefix(filepath.ToSlash(path), filepath.ToSlash(folder))] = path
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

// run returns the result of a task.
func run(t *testing.T, h *host.Host, m host.Module, task, args string) []byte {
	done := make(chan host.Result, 1)
	h.Submit(&host.Attempt{
		Module: m, Task: task, Number: 1, Input: []byte(`{"args":` + args + `}`), Timeout: 15 * time.Minute, MemoryLimit: host.MaxMemoryLimit,
	}, func(r host.Result) { done <- r })
	r := <-done
	if r.Outcome.Error != nil {
		t.Fatalf("%+v\n%s", r.Outcome.Error, r.Outcome.Log)
	}
	return r.Outcome.Result
}
