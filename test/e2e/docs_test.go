package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestDocs runs the commands in the tutorials and the guide to the
// SDK, and compares the output with the documented one.
func TestDocs(t *testing.T) {
	checkout.NeedsMake(t)
	t.Parallel()
	for _, c := range []struct{ file, from, to string }{
		{"docs/tutorials/first-task.md", "# Your first task", "## Next steps"},
		{"docs/tutorials/first-workflow.md", "# Your first workflow", "## Next steps"},
		{"docs/guides/go.md", "## A complete example", "## Input"},
	} {
		t.Run(filepath.Base(c.file), func(t *testing.T) {
			t.Parallel()
			docs.Check(t, inprocess.Start(t), c.file, c.from, c.to)
		})
	}
}

// TestReadme follows the README on the nodes of make cluster. Then it runs the curl examples of the guides, which
// use the README's module.
func TestReadme(t *testing.T) {
	checkout.NeedsMake(t)
	checkout.OnlyFull(t)
	t.Parallel()
	port := testnode.FreePorts(t, 14)
	url := func(node int) string { return fmt.Sprint("http://127.0.0.1:", port+node) }
	shell := docs.NewShell(t, url(0), url(1))
	shell.Install(testnode.Binary(t))
	goIn(t, "../..", wasip1, "build", "-buildmode=c-shared", "-ldflags=-s -w", "-o", filepath.Join(shell.Dir, "bin/wasm/hello.wasm"), "./examples/wasm/hello")

	cluster := exec.CommandContext(t.Context(), filepath.Join(checkout.Root(t), "tools/cluster.sh"))
	cluster.Dir = shell.Dir
	cluster.Env = slices.Concat(os.Environ(), testnode.Env(t), []string{fmt.Sprint("PORT=", port)})
	cluster.Stderr = t.Output()
	cluster.Cancel = func() error { return cluster.Process.Signal(syscall.SIGTERM) } // a background job ignores SIGINT
	keyboard, inErr := cluster.StdinPipe()
	screen, outErr := cluster.StdoutPipe()
	if err := errors.Join(inErr, outErr, cluster.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Wait() })
	lines := bufio.NewScanner(screen)
	expect := func(text string) {
		for !strings.Contains(lines.Text(), text) {
			if !lines.Scan() {
				t.Fatalf("make cluster has ended without printing %q", text)
			}
		}
	}

	expect("Ctrl-C")
	shell.Check("README.md", "## Run a workflow on a cluster", "## What you can rely on")
	for _, guide := range []string{"modules", "tasks", "files", "durable-functions", "queues", "canvas", "workflows", "schedules", "assets"} {
		shell.Check("docs/guides/"+guide+".md", "## Try it with curl", "\n## ")
	}
	shell.Check("docs/guides/schedules.md", "## Start a backfill with curl", "\n#")
	fmt.Fprintln(keyboard)
	expect("All nodes are running")
	if err := cluster.Cancel(); err != nil {
		t.Fatal(err)
	}
	expect("All nodes have stopped")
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
	for _, promised := range []string{"for review", "kill -9", "students, exactly as expected",
		"a course of", "approved it", "a report of", "one for each tick", "uploading a shell script: 422"} {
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
