package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestDocs runs the commands in the README, the tutorials and the guide to the
// SDK, and compares the output with the documented one.
func TestDocs(t *testing.T) {
	checkout.NeedsMake(t)
	t.Parallel()
	for _, c := range []struct{ file, from, to string }{
		{"README.md", "## Your own task", "## Two commands"},
		{"docs/first-task.md", "# Your first task", "## Next steps"},
		{"docs/first-workflow.md", "# Your first workflow", "## Next steps"},
		{"docs/go.md", "## A complete example", "## Input"},
	} {
		t.Run(filepath.Base(c.file), func(t *testing.T) {
			t.Parallel()
			docs.Check(t, inprocess.Start(t), c.file, c.from, c.to)
		})
	}
}

// TestDemo runs the same program as `make demo`.
func TestDemo(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	bin := t.TempDir()
	for _, program := range []string{testnode.Binary(t), testnode.CommandLine(t)} {
		if err := os.Symlink(program, filepath.Join(bin, filepath.Base(program))); err != nil {
			t.Fatal(err)
		}
	}
	for name, mode := range map[string]string{"log-etl": "exe", "grade-updates": "exe", "course-structure": "c-shared", "sales-etl": "c-shared"} {
		goIn(t, "../..", wasip1, "build", "-buildmode="+mode, "-buildvcs=false", "-ldflags=-s -w", "-o", filepath.Join(bin, "wasm", name+".wasm"), "./examples/wasm/"+name)
	}
	out := goIn(t, "../..", append(testnode.Env(t), "CGO_ENABLED=0"), "run", "./examples/demo", "-bin", bin)
	for _, promised := range []string{"for review", "kill -9 of the node", "byte for byte, those expected",
		"byte for byte the one expected", "waits for a person", "a report of", "once a tick", "a shell script as a module: 422"} {
		if !strings.Contains(out, promised) {
			t.Errorf("the demo does not say %q:\n%s", promised, out)
		}
	}
}

// TestNewcomer follows the README in a new clone, from `git clone` to a custom
// task, and prints the duration of each step.
func TestNewcomer(t *testing.T) {
	onlyLong(t, "long")
	out, err := exec.CommandContext(t.Context(), "../../tools/newcomer.sh").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)
}
