package python

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/docs"
)

// TestUnpinned pushes requirements without versions, and compares the values of tasks with those of native Python.
// A release on PyPI can break this without any commit, so a scheduled job runs it. python3 must be Python 3.14.
func TestUnpinned(t *testing.T) {
	if os.Getenv("WINDROW_LONG") == "" {
		t.Skip("run make python-unpinned")
	}
	for _, name := range []string{"PIP_CONSTRAINT", "UV_CONSTRAINT"} {
		t.Setenv(name, os.DevNull)
	}
	dir, native := t.TempDir(), t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/unpinned")); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"-m", "pip", "install", "--quiet", "--no-compile", "--target", native, "-r", "requirements.txt"},
		{"tasks.py"},
	} {
		cmd := exec.CommandContext(t.Context(), "python3", args...)
		cmd.Dir, cmd.Env = dir, pythonEnv(t, native)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	archive, err := project.Build(t.Context(), dir, project.Options{Entry: "tasks:", CacheDir: t.TempDir(), Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	c := testnode.Start(t).Client()
	if _, _, err := c.Modules.Push(t.Context(), "unpinned", bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
	for line := range strings.SplitSeq(docs.Read(t, filepath.Join(dir, "native.txt")), "\n") {
		expression, want, _ := strings.Cut(line, "\t")
		if got := answer(t, c, "tasks.evaluate", expression); got != want {
			t.Errorf("%s gives %s, but %s in native Python", expression, got, want)
		}
	}
}
